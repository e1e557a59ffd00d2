//! The methods of [`Stage`] that compute the lines along which links run and messages travel.
//!
//! Links are straight, except that the link of a person (a client) bends around servers in its way. All lengths are in
//! pixels.

use kvs_process::process::NodeId;

use super::Stage;
use crate::geometry::{Curve, Point, Segment};

/// Where a cut is marked, as a fraction of the link's length. It is off center, because links often cross in the
/// middle.
pub(super) const CUT_POSITION: f64 = 0.41;
/// The bends to try when a client's link must curve around a server, in order of preference. Each is the offset of the
/// link's middle in server radii, where positive means downward.
const DETOURS: [f64; 8] = [0.5, -0.5, 1.0, -1.0, 1.5, -1.5, 2.0, -2.0];
/// The minimum gap between a curved link and a server that it passes.
const CLEARANCE: f64 = 10.0;

impl Stage<'_> {
    /// Returns the straight line from the edge of one node to the edge of another, shifted to its right by `offset`.
    /// Returns None if either node is hidden.
    pub(super) fn lane(&self, from: NodeId, to: NodeId, offset: f64) -> Option<Segment> {
        let start = self.layout.position_of(from)?;
        let end = self.layout.position_of(to)?;
        let direction = start.direction_to(end);
        let shift = direction.perpendicular() * offset;
        // Shorten each end by at most half the distance. Otherwise, the line between two close nodes would point
        // backward.
        let inset_max = start.distance(end) / 2.0;
        Some(Segment {
            from: start + shift + direction * self.layout.radius_of(from).min(inset_max),
            to: end + shift - direction * self.layout.radius_of(to).min(inset_max),
        })
    }

    /// Like [`Self::lane`], but bends a person's link around the servers in its way.
    pub(super) fn link_curve(&self, from: NodeId, to: NodeId, offset: f64) -> Option<Curve> {
        let lane = self.lane(from, to, offset)?;
        // `detour` takes the server first, and servers have lower IDs than clients.
        let Some(control) = self.detour(from.min(to), from.max(to)) else {
            return Some(Curve::straight(lane));
        };
        let shift = lane.direction().perpendicular() * offset;
        let edge_of = |node: NodeId| {
            let center = self.layout.position_of(node)?;
            Some(center + shift + center.direction_to(control) * self.layout.radius_of(node))
        };
        Some(Curve {
            from: edge_of(from)?,
            control: control + shift,
            to: edge_of(to)?,
        })
    }

    /// Returns where a message stops on a cut link, as a fraction of `curve`. It stops at the line drawn between the
    /// sides of a partition, or else at the bar drawn across the link.
    pub(super) fn cut_position(&self, from: NodeId, to: NodeId, curve: Curve) -> f64 {
        let mark_position = if from < to { CUT_POSITION } else { 1.0 - CUT_POSITION };
        self.wall.first_crossing(curve.chord()).unwrap_or(mark_position)
    }

    /// Returns the Bézier control point that bends a client's link around the other servers, so that the link doesn't
    /// seem to end at one of them. Returns `None` if the link should stay straight, because nothing is in its way or no
    /// bend helps.
    fn detour(&self, server: NodeId, person: NodeId) -> Option<Point> {
        if self.config.is_server(person) || self.layout.servers_are_dots() {
            return None;
        }
        let from = self.layout.position_of(server)?;
        let to = self.layout.position_of(person)?;
        let radius = self.layout.server_radius;
        let obstacles: Vec<Point> = self
            .servers
            .iter()
            .filter(|other| **other != server)
            .filter_map(|other| self.layout.position_of(*other))
            .collect();

        // Prefer bending downward, because a link that arrives from above would end at the server's menu button.
        let across = from.direction_to(to).perpendicular();
        let down = across * across.y.signum();
        let bent = |radii: f64| {
            // The middle of a quadratic curve moves half as far as its control point.
            let control = from.towards(to, 0.5) + down * (2.0 * radii * radius);
            Curve { from, control, to }
        };

        if self.is_clear(bent(0.0), &obstacles, radius) {
            return None;
        }
        DETOURS
            .into_iter()
            .map(bent)
            .find(|curve| self.is_clear(*curve, &obstacles, radius + CLEARANCE))
            .map(|curve| curve.control)
    }

    /// Whether a curve stays on the stage, and keeps more than `distance` away from all obstacles.
    fn is_clear(&self, curve: Curve, obstacles: &[Point], distance: f64) -> bool {
        curve.pieces().map(|piece| piece.to).all(|at| {
            let is_on_stage = self.layout.whole.keep_inside(at, CLEARANCE, CLEARANCE) == at;
            is_on_stage && obstacles.iter().all(|obstacle| obstacle.distance(at) > distance)
        })
    }
}
