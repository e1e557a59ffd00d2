//! Finds the loops that enclose the sides of a partition which nobody has drawn.

use kvs_process::process::NodeId;

use super::region::Region;
use crate::geometry::{Area, point};
use crate::stage::cluster::Stage;
use crate::stage::layout::Layout;

/// The distances to try between a loop and the nodes on both of its sides.
const LOOP_CLEARANCES: [f64; 2] = [7.0, 4.0];
/// The same if the outline of a quorum lies between them.
const QUORUM_CLEARANCE: f64 = 13.0;
/// The least distance between a loop and the edge of the stage.
const EDGE_GAP: f64 = 5.0;
/// The distances to try by which one side of a loop moves outward.
const RUN_UPS: [f64; 3] = [36.0, 22.0, 10.0];

/// Returns regions that enclose each side of a partition but the largest.
pub(super) fn around_sides(stage: &Stage<'_>, sides: &[Vec<NodeId>]) -> Vec<Region> {
    let largest = sides.iter().rev().max_by_key(|side| side.len());
    let mut regions = Vec::new();
    for side in sides.iter().filter(|side| Some(*side) != largest) {
        let mut others = stage.view.nodes();
        others.retain(|node| !side.contains(node));
        let outside = stage.layout.areas_of(&others);
        let inside = stage.layout.areas_of(side);
        if !inside.is_empty() && !outside.is_empty() {
            match hull_beside_quorums(stage, &inside, &outside) {
                Some(hull) => regions.push(hull),
                None => regions.extend(loops_around(&inside, &outside, &stage.layout)),
            }
        }
    }
    regions
}

/// Returns a loop that follows the outline of a quorum, because a wider one would run through the other quorum.
fn hull_beside_quorums(stage: &Stage<'_>, inside: &[Area], outside: &[Area]) -> Option<Region> {
    if !stage.view.options.shows_quorums || !stage.layout.has_cards() {
        return None;
    }
    let hull = Region::around(inside, QUORUM_CLEARANCE);
    let is_clear = !outside.iter().any(|card| hull.touches(card.shrunk(-QUORUM_CLEARANCE)));
    is_clear.then(|| kept_on_stage(hull, &stage.layout))
}

/// Keeps a loop off the edges of the stage, and off the remarks below it.
fn kept_on_stage(region: Region, layout: &Layout) -> Region {
    region.squeezed_into(Area::from(layout.places.stage()).shrunk(EDGE_GAP))
}

/// Returns one loop around all cards `inside`, or else as few as it takes to leave out those `outside`.
fn loops_around(inside: &[Area], outside: &[Area], layout: &Layout) -> Vec<Region> {
    if let Some(region) = one_loop(inside, outside, layout) {
        return vec![region];
    }
    let tightest = LOOP_CLEARANCES[LOOP_CLEARANCES.len() - 1];
    if !layout.has_cards() {
        return inside.chunks(1).map(|dot| Region::around(dot, tightest)).collect();
    }

    let mut islands: Vec<Vec<Area>> = Vec::new();
    for &card in inside {
        let can_join = |island: &&mut Vec<Area>| one_loop(&[&island[..], &[card]].concat(), outside, layout).is_some();
        match islands.iter_mut().find(can_join) {
            Some(island) => island.push(card),
            None => islands.push(vec![card]),
        }
    }

    // Loops that meet become one, or they would look like a wall within the side.
    let mut loops: Vec<Region> = Vec::new();
    for island in islands {
        let mut region = one_loop(&island, outside, layout).unwrap_or_else(|| Region::around(&island, tightest));
        for other in std::mem::take(&mut loops) {
            match region.union(&other) {
                Some(union) if !outside.iter().any(|card| union.contains(card.middle())) => region = union,
                _ => loops.push(other),
            }
        }
        loops.push(region);
    }
    loops
}

/// Returns a rounded rectangle around some cards, or else their convex hull, unless it would touch one `outside`.
fn one_loop(inside: &[Area], outside: &[Area], layout: &Layout) -> Option<Region> {
    let mut rectangle = Area::enclosing(&Area::corners_of(inside));
    // The lanes of a grid must stay outside, because other sites use them.
    if !layout.places.shares_lanes() {
        rectangle = with_run_up(rectangle, outside);
    }
    for areas in [&[rectangle], inside] {
        for clearance in LOOP_CLEARANCES {
            let region = Region::around(areas, clearance);
            if !outside.iter().any(|card| region.touches(card.shrunk(-clearance))) {
                return Some(kept_on_stage(region, layout));
            }
        }
    }
    None
}

/// Moves each side of a rectangle toward the cards `outside`, but less than halfway, so that a message is seen flying
/// before it dies.
fn with_run_up(mut rectangle: Area, outside: &[Area]) -> Area {
    for side in [point(0.0, -1.0), point(0.0, 1.0), point(-1.0, 0.0), point(1.0, 0.0)] {
        let moved = |distance: f64| {
            let corners = Area::corners_of(&[rectangle]);
            let shifted = corners.iter().map(|corner| *corner + side * distance);
            Area::enclosing(&shifted.chain(corners.iter().copied()).collect::<Vec<_>>())
        };
        let has_room = |distance: &f64| {
            let way_to_cards = moved(2.0 * distance).shrunk(-LOOP_CLEARANCES[1]);
            !outside.iter().any(|card| card.overlaps(way_to_cards))
        };
        rectangle = RUN_UPS.into_iter().find(has_room).map_or(rectangle, moved);
    }
    rectangle
}
