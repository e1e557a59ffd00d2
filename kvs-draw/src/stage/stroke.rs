//! The methods of [`Stage`] that turn a *stroke*, a line that the reader drags across the stage, into a network
//! partition. Clients are drawn as people, and are called that here.

use kvs_process::process::NodeId;
use kvs_sim::{Input, Links};

use super::Stage;
use crate::geometry::{Curve, Segment};

/// The minimum length of a line that the reader drags, in pixels. A shorter line is ignored, because it was probably
/// meant as a click.
const STROKE_LENGTH_MIN: f64 = 24.0;

impl Stage<'_> {
    /// Returns the inputs that heal all cut links and then partition the network along `stroke`, a line that the reader
    /// has dragged. Returns no inputs if the stroke is too short or separates nothing.
    ///
    /// The stroke, extended in both directions, divides the servers and clients into two sides. A client that always
    /// uses certain servers stays connected to them, though. If all servers are on one side, the stroke cuts off the
    /// clients whose links it crosses.
    pub fn partition_by(&self, stroke: Segment) -> Vec<Input> {
        if stroke.length() < STROKE_LENGTH_MIN {
            return Vec::new();
        }

        let is_right = |node: &NodeId| {
            self.layout
                .position_of(*node)
                .is_some_and(|at| stroke.side_of(at) > 0.0)
        };
        let (mut right, mut left): (Vec<NodeId>, Vec<NodeId>) = self.servers.iter().copied().partition(is_right);
        let people = self.layout.seats.iter().map(|seat| seat.client);
        if left.is_empty() || right.is_empty() {
            left = self.servers.clone();
            right = people.filter(|person| self.crosses_link_of(stroke, *person)).collect();
        } else {
            // A person who uses servers on both sides joins neither side, and so keeps all links.
            for person in people {
                let anchors = self.anchors_of(person);
                if anchors.iter().all(is_right) {
                    right.push(person);
                } else if !anchors.iter().any(is_right) {
                    left.push(person);
                }
            }
        }
        if right.is_empty() {
            return Vec::new();
        }

        let cut = Input::Cut(Links::Between(vec![left, right]));
        if self.world.cuts().next().is_some() {
            vec![Input::HealAll, cut]
        } else {
            vec![cut]
        }
    }

    /// Whether a stroke crosses the link from a person to any server, even if that link isn't drawn.
    fn crosses_link_of(&self, stroke: Segment, person: NodeId) -> bool {
        self.servers
            .iter()
            .filter_map(|server| self.link_curve(person, *server, 0.0))
            .flat_map(Curve::pieces)
            .any(|piece| piece.crossed_by(stroke).is_some())
    }

    /// Returns the nodes whose positions decide which side of a partition the client `person` joins. These are the
    /// servers that the client always uses. If there are none, the client's own position decides.
    fn anchors_of(&self, person: NodeId) -> Vec<NodeId> {
        let button_targets: Vec<NodeId> = self.options.servers_of(person).collect();
        if !button_targets.is_empty() {
            button_targets
        } else if self.config.is_ordered() {
            vec![person]
        } else {
            vec![self.server_of(person).unwrap_or(person)]
        }
    }
}
