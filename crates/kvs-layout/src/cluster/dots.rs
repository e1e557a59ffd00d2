//! Places servers that are too many for cards, and are only dots. The caller paints those.

use std::f64::consts::PI;

use kurbo::{Point, Rect, Size, Vec2};

use super::blocks::{Builder, COLUMNS_WIDTH_MIN, Placed};
use super::card::CardShape;
use super::content::Cluster;
use super::layout::MARGIN;
use super::seating::SeatedCard;
use crate::longest;

/// With more groups than this, their rows stand in several blocks.
const ROWS_MAX: usize = 8;
/// The greatest distance between neighbors. Servers that are farther apart no longer look like a group.
const SPACING_MAX: f64 = 120.0;
/// The room between the people and the dots.
const AISLE: f64 = 30.0;
/// The dots get at least this much height.
const HEIGHT_MIN: f64 = 150.0;

/// Places the people, and spreads the servers over the rest of this height.
pub(super) fn place(builder: &Builder<'_>, height: f64) -> Placed {
    let Builder { cluster, width, .. } = *builder;
    let height = height.max(HEIGHT_MIN);
    let beside = builder.people_in_column(height);
    let aisle = if beside.cards.is_empty() { 0.0 } else { AISLE };
    let above = builder.people_in_rows();
    let top = above.height + aisle;
    let bottom = height.max(top + HEIGHT_MIN);
    let (mut placed, room) = if width >= COLUMNS_WIDTH_MIN && beside.height <= bottom {
        let left = longest(beside.cards.iter().map(|card| card.area.x1)).max(MARGIN) + aisle;
        let room = Rect::new(left, 0.0, width - MARGIN, height.max(beside.height));
        (beside, room)
    } else {
        (above, Rect::new(MARGIN, top, width - MARGIN, bottom))
    };

    let servers = cluster.servers();
    let places = places_of(cluster, &servers);
    let even_spacing = (room.area() / servers.len().max(1) as f64).sqrt();
    let diameter = (0.3 * even_spacing).clamp(3.0, 24.0);
    let areas = places.iter().map(|place| Rect::from_points(*place, *place));
    let extent = areas.reduce(|all, area| all.union(area)).unwrap_or_default();
    let stretch = |length: f64, extent: f64| ((length - diameter) / extent).min(SPACING_MAX);
    let across = stretch(room.width(), extent.width());
    let down = stretch(room.height(), extent.height());

    for (server, place) in servers.into_iter().zip(places) {
        let offset = place - extent.center();
        let middle = room.center() + (offset.x * across, offset.y * down);
        let area = Rect::from_center_size(middle, Size::new(diameter, diameter));
        placed.cards.push(SeatedCard {
            is_dot: true,
            ..SeatedCard::at(cluster, server, CardShape::default(), area)
        });
    }
    placed.height = room.y1;
    placed
}

/// Returns a row for each group, or else the pattern of a sunflower, which has the same density everywhere.
fn places_of(cluster: &Cluster, servers: &[usize]) -> Vec<Point> {
    let group_of = |server: &usize| cluster.nodes[*server].group();
    if servers.iter().all(|server| group_of(server).is_none()) {
        let golden_angle = PI * (3.0 - 5.0_f64.sqrt());
        let radius = |index: usize| ((servers.len() - index) as f64).sqrt();
        let place = |index: usize| Vec2::from_angle(PI + index as f64 * golden_angle) * radius(index);
        return (0..servers.len()).map(|index| place(index).to_point()).collect();
    }

    let mut groups: Vec<Option<usize>> = servers.iter().map(group_of).collect();
    groups.sort_unstable();
    let block_width = groups.chunk_by(PartialEq::eq).map(<[_]>::len).max().unwrap_or(0) + 1;
    groups.dedup();
    let mut seated = vec![0; groups.len()];
    let place = |server: &usize| {
        let index = groups.partition_point(|group| *group < group_of(server));
        seated[index] += 1;
        Point::new(
            (index / ROWS_MAX * block_width + seated[index]) as f64,
            (index % ROWS_MAX) as f64,
        )
    };
    servers.iter().map(place).collect()
}
