//! Shapes the arrows of the request that the reader follows step by step, so that they avoid servers and each other.
//!
//! Each step of a [`RequestPath`] is one message, and gets one arrow. The arrows are laid out for the whole path at
//! once, so they hold still while the run plays. All lengths are in pixels.

use kvs_process::process::NodeId;
use kvs_sim::path::{PathStep, RequestPath};

use super::layout::StageLayout;
use super::path_labels::BADGE_DIAMETER;
use crate::geometry::{Curve, Point};

/// The offsets to try for the middle of an arrow, in order of preference. Positive is to the right of the arrow's
/// direction. Preferring the right keeps the arrows of a message and its reply apart.
const BENDS: [f64; 13] = [
    12.0, 28.0, -12.0, 44.0, -28.0, 62.0, -44.0, -62.0, 85.0, -85.0, 115.0, -115.0, 150.0,
];
/// The number of pieces into which an arrow is cut, to see whether it touches a node.
const SAMPLES: u32 = 12;
/// The room between an arrow and a node that it passes or ends at.
const CLEARANCE: f64 = 5.0;
/// An arrow starts at most this fraction of the way from a node's center to the arrow's control point.
const INSET_MAX: f64 = 0.8;

/// Returns an arrow for each step. A step has none if a server sends to itself, or if the sender or receiver is hidden.
pub(super) fn lay_out(path: &RequestPath, layout: &StageLayout, servers: &[NodeId]) -> Vec<Option<Curve>> {
    let mut arrows: Vec<Option<Curve>> = Vec::new();
    for step in &path.steps {
        let obstacles: Vec<Point> = if layout.servers_are_dots() {
            Vec::new()
        } else {
            servers
                .iter()
                .filter(|server| ![step.from, step.to].contains(server))
                .filter_map(|server| layout.position_of(*server))
                .collect()
        };

        // Choose the bend with the lowest cost, which is its overlap in pixels plus its index in `BENDS`. The index
        // makes the preferred bends win when the overlaps are similar.
        let best = BENDS
            .into_iter()
            .filter_map(|bend| bent_arrow(step, bend, layout))
            .enumerate()
            .map(|(rank, arrow)| (rank as f64 + overlap_penalty(arrow, layout, &obstacles, &arrows), arrow))
            .min_by(|(cost, _), (other_cost, _)| cost.total_cmp(other_cost));
        arrows.push(best.map(|(_, arrow)| arrow));
    }
    arrows
}

/// Returns an arrow from the sender's edge to the receiver's edge, with its middle moved to the right by `bend`.
fn bent_arrow(step: &PathStep, bend: f64, layout: &StageLayout) -> Option<Curve> {
    if step.from == step.to {
        return None;
    }
    let from = layout.position_of(step.from)?;
    let to = layout.position_of(step.to)?;
    // The middle of a quadratic curve moves half as far as its control point.
    let control = from.towards(to, 0.5) + from.direction_to(to).perpendicular() * (2.0 * bend);
    let edge = |center: Point, node: NodeId| {
        let inset = (layout.radius_of(node) + CLEARANCE / 2.0).min(center.distance(control) * INSET_MAX);
        center + center.direction_to(control) * inset
    };
    Some(Curve {
        from: edge(from, step.from),
        control,
        to: edge(to, step.to),
    })
}

/// Returns by how many pixels an arrow runs through other servers, leaves the stage, or lies on earlier arrows.
fn overlap_penalty(arrow: Curve, layout: &StageLayout, obstacles: &[Point], earlier: &[Option<Curve>]) -> f64 {
    let mut pixels = 0.0;
    for at in (1..SAMPLES).map(|sample| arrow.at(f64::from(sample) / f64::from(SAMPLES))) {
        let depth = |obstacle: &Point| (layout.server_radius + CLEARANCE - at.distance(*obstacle)).max(0.0);
        pixels += obstacles.iter().map(depth).sum::<f64>();
        pixels += at.distance(layout.below_bar().keep_inside(at, BADGE_DIAMETER, BADGE_DIAMETER));
    }
    // An arrow's number goes on a badge near its middle, so the middles should be at least a badge apart.
    for other in earlier.iter().flatten() {
        pixels += (BADGE_DIAMETER - arrow.at(0.5).distance(other.at(0.5))).max(0.0);
    }
    pixels
}
