//! Bends the line between two nodes around the nodes in its way, so that it doesn't seem to end at one of them.

use crate::geometry::{Area, Curve};

/// How far the middle of a line may move sideways, in order of preference.
const BENDS: [f64; 11] = [0.0, 25.0, -25.0, 45.0, -45.0, 65.0, -65.0, 90.0, -90.0, 120.0, -120.0];
/// The room between a line and a node that it passes or ends at.
const CLEARANCE: f64 = 3.0;

/// Returns the line from the edge of `start` to the edge of `end` that is least hidden by `obstacles`.
pub(super) fn between(start: Area, end: Area, obstacles: &[Area], bounds: Area) -> Curve {
    let hidden_pieces = |curve: Curve| {
        let is_hidden = |at| !bounds.contains(at) || obstacles.iter().any(|area| area.contains(at));
        curve.pieces().filter(|piece| is_hidden(piece.to)).count()
    };

    let mut best = bent(start, end, 0.0);
    let mut fewest = usize::MAX;
    for bend in BENDS {
        let curve = bent(start, end, bend);
        let hidden = hidden_pieces(curve);
        if hidden == 0 {
            return curve;
        }
        if hidden < fewest {
            best = curve;
            fewest = hidden;
        }
    }
    best
}

fn bent(start: Area, end: Area, bend: f64) -> Curve {
    let from = start.edge_toward(end.middle());
    let to = end.edge_toward(start.middle());
    // The middle of a quadratic curve moves half as far as its control point.
    let control = from.towards(to, 0.5) + from.direction_to(to).perpendicular() * (2.0 * bend);
    Curve {
        from: start.shrunk(-CLEARANCE).edge_toward(control),
        control,
        to: end.shrunk(-CLEARANCE).edge_toward(control),
    }
}
