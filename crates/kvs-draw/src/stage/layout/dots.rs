//! Places servers that are too many for cards, and are only dots.

use std::f64::consts::PI;

use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;

use crate::geometry::{Area, EPSILON, Point, point};

/// With more shards than this, their rows stand in several blocks.
const ROWS_MAX: u32 = 8;
/// The greatest distance between neighbors. Servers that are farther apart no longer look like a group.
const SPACING_MAX: f64 = 120.0;

/// Spreads the servers over `room`.
pub(super) fn place(config: &ClusterConfig, servers: &[NodeId], room: Area) -> Vec<(NodeId, Area)> {
    let places: Vec<Point> = match config.shard_size().filter(|size| *size > 1) {
        Some(size) => servers.iter().map(|server| in_row_of_shard(*server, size)).collect(),
        None => (0..servers.len()).map(|index| in_disc(index, servers.len())).collect(),
    };

    let even_spacing = (room.width() * room.height() / servers.len().max(1) as f64)
        .abs()
        .sqrt();
    let diameter = (even_spacing * 0.3).clamp(3.0, 24.0);
    let extent = Area::enclosing(&places);
    let stretch = |length: f64, extent: f64| ((length - diameter) / extent.max(EPSILON)).min(SPACING_MAX);
    let spacing = point(
        stretch(room.width(), extent.width()),
        stretch(room.height(), extent.height()),
    );

    let mut areas = Vec::new();
    for (&server, place) in servers.iter().zip(places) {
        let offset = place - extent.middle();
        let middle = room.middle() + point(offset.x * spacing.x, offset.y * spacing.y);
        areas.push((server, Area::around(middle, diameter, diameter)));
    }
    areas
}

fn in_row_of_shard(server: NodeId, shard_size: u32) -> Point {
    let shard = server.0 / shard_size;
    let column = shard / ROWS_MAX * (shard_size + 1) + server.0 % shard_size;
    point(column.into(), (shard % ROWS_MAX).into())
}

/// The pattern of a sunflower has the same density everywhere.
fn in_disc(index: usize, count: usize) -> Point {
    let golden_angle = PI * (3.0 - 5.0_f64.sqrt());
    Point::at_angle(PI + index as f64 * golden_angle) * ((count - index) as f64).sqrt()
}
