//! The methods of [`Stage`] that outline the quorums of the last write and the last read, so that the reader can see
//! whether they overlap.
//!
//! The quorums are reconstructed from the trace. Each consists of the coordinator, which received the client's request,
//! and the first servers that answered the coordinator. All lengths are in pixels.

use kvs_process::message::Color;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_sim::{Operation, TraceEvent};

use super::Stage;
use super::shapes::{path, path_command, text, text_area};
use crate::geometry::{Area, Point, Segment, convex_hull, point};
use crate::markup::{Element, element, number};

/// The height of the row of quorum labels at the bottom of the stage.
pub(super) const LABELS_HEIGHT: f64 = 18.0;
const LABEL_SIZE: f64 = 13.0;
const LABEL_BOTTOM_MARGIN: f64 = 4.0;
/// The greatest horizontal distance of a label from the middle of the stage.
const LABEL_OFFSET_MAX: f64 = 130.0;
/// The maximum number of trace entries, from the start of an operation, that are searched for the servers that answered
/// its coordinator.
const ENTRIES_MAX: usize = 4_000;

const WRITE_STYLE: QuorumStyle = QuorumStyle {
    verb: "stored",
    padding: 13.0,
    label_side: -1.0,
};
const READ_STYLE: QuorumStyle = QuorumStyle {
    verb: "answered",
    padding: 7.0,
    label_side: 1.0,
};

/// How a quorum is drawn. There is one style for writes and one for reads.
struct QuorumStyle {
    /// The verb in the quorum's label, such as `stored` in `3 stored x=1`.
    verb: &'static str,
    /// The distance between the outline and its servers. Reads and writes use different distances, so that neither
    /// outline covers the other.
    padding: f64,
    /// -1 puts the label to the left of the middle, and 1 to the right.
    label_side: f64,
}

impl Stage<'_> {
    /// Draws the quorums of the last write and the last read. Adds the areas of their labels to `taken`, so that
    /// messages don't cover them.
    pub(super) fn draw_quorums(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        if !self.options.shows_quorums {
            return Vec::new();
        }
        let latest = || self.player.history().latest(self.player.now());
        let last_write = latest().find(|operation| operation.op().is_write());
        let last_read = latest().find(|operation| !operation.op().is_write());
        last_write
            .into_iter()
            .chain(last_read)
            .filter_map(|operation| self.draw_quorum(operation, taken))
            .collect()
    }

    /// Draws an outline with a label such as `3 stored x=1`. Returns None if the quorum has no visible member.
    fn draw_quorum(&self, operation: &Operation, taken: &mut Vec<Area>) -> Option<Element> {
        let members = self.quorum_members(operation);
        let centers: Vec<Point> = members
            .iter()
            .filter_map(|server| self.layout.position_of(*server))
            .collect();
        if centers.is_empty() {
            return None;
        }

        let op = operation.op();
        let style = if op.is_write() { WRITE_STYLE } else { READ_STYLE };
        let object = if op.is_write() {
            self.request_words(op)
        } else {
            self.name(operation.client()).into()
        };
        let label = format!("{} {} {object}", members.len(), style.verb);

        let whole = self.layout.whole;
        let x = whole.middle().x + style.label_side * (whole.width() / 4.0).min(LABEL_OFFSET_MAX);
        let label_at = point(x, whole.bottom - LABELS_HEIGHT / 2.0 - LABEL_BOTTOM_MARGIN);
        taken.push(text_area(label_at, LABEL_SIZE, &label));

        let outline = outline(&convex_hull(centers), self.layout.server_radius + style.padding);
        let quorum = element("g")
            .key(style.verb)
            .with("class", format!("quorum f-{}", self.hue_of(operation.client())))
            .child(path("outline", outline))
            .child(text("", label_at, LABEL_SIZE, &label));
        Some(quorum)
    }

    /// Returns the servers that count toward an operation's quorum so far.
    fn quorum_members(&self, operation: &Operation) -> Vec<NodeId> {
        let mut members = self.participants(operation);

        // A coordinator that doesn't store the key only forwards the write, so it doesn't count.
        if let Some(&coordinator) = members.first()
            && self.world.is_up(coordinator)
            && let Some(key) = operation.op().written()
            && !self.stores_key(coordinator, key)
        {
            members.remove(0);
        }

        let (read_quorum, write_quorum) = self.config.protocol.quorums(self.config.servers);
        let size = if operation.op().is_write() {
            write_quorum
        } else {
            read_quorum
        };
        members.truncate(size as usize);
        members
    }

    fn stores_key(&self, node: NodeId, key: &Key) -> bool {
        let server = self.world.node(node).as_server();
        server.is_some_and(|server| server.storage().contains_key(key))
    }

    /// Returns the server that coordinated an operation, followed by the servers whose answers arrived before the
    /// coordinator replied to the client.
    fn participants(&self, operation: &Operation) -> Vec<NodeId> {
        // Each protocol has its own messages, so answers are recognized by the color category of their labels.
        let answer_color = if operation.op().is_write() {
            Color::Ack
        } else {
            Color::Answer
        };
        let trace = self.player.trace();
        let first = trace.partition_point(|entry| entry.time < operation.called);

        let mut members = Vec::new();
        for entry in trace[first..].iter().take(ENTRIES_MAX) {
            match &entry.event {
                TraceEvent::Delivered { to, message, .. }
                    if message.as_request().is_some_and(|request| request.id == operation.id) =>
                {
                    // If the client retries at another server, start over with that server as the coordinator.
                    let is_new_coordinator = members.first() != Some(to);
                    if is_new_coordinator {
                        members = vec![*to];
                    }
                }
                TraceEvent::Delivered { from, to, message, .. } if members.first() == Some(to) => {
                    let label = message.label();
                    if label.look().color == answer_color && !label.is_idle && !members.contains(from) {
                        members.push(*from);
                    }
                }
                TraceEvent::Sent { message, .. }
                    if message
                        .as_response()
                        .is_some_and(|response| response.id == operation.id) =>
                {
                    break;
                }
                _ => {}
            }
        }
        members
    }
}

/// Returns the SVG path data for a rounded outline that keeps a `distance` from a convex hull.
fn outline(hull: &[Point], distance: f64) -> String {
    let arc = format!("A{0} {0} 0 0 1 ", number(distance));
    if let [only] = *hull {
        // A single SVG arc can't form a full circle, so draw two halves.
        let radius = point(distance, 0.0);
        return path_command("M", only + radius)
            + &path_command(&arc, only - radius)
            + &path_command(&arc, only + radius);
    }

    // Move each edge outward, and join the edges with arcs around the corners.
    let edges: Vec<Segment> = hull
        .iter()
        .zip(hull.iter().cycle().skip(1))
        .map(|(&from, &to)| {
            let outward = from.direction_to(to).perpendicular() * -distance;
            Segment {
                from: from + outward,
                to: to + outward,
            }
        })
        .collect();
    let mut outline = edges.last().map(|edge| path_command("M", edge.to)).unwrap_or_default();
    for edge in edges {
        outline += &path_command(&arc, edge.from);
        outline += &path_command("L", edge.to);
    }
    outline
}
