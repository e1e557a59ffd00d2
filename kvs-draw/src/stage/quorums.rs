//! Outlines the servers that have answered the last write, and those that have answered the last read.

use kvs_process::message::Color;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_sim::{Operation, TraceEvent};

use super::Stage;
use super::shapes::{path, step, text, width_of};
use crate::geometry::{Area, Point, convex_hull, point};
use crate::markup::{Element, element, number};

/// The height of the line with the labels, at the bottom of the stage.
pub(super) const LABELS: f64 = 18.0;
/// How many of the latest trace entries are read.
const ENTRIES_MAX: usize = 4_000;

impl Stage<'_> {
    pub(super) fn quorums(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        if !self.direction.shows_quorums {
            return Vec::new();
        }
        let (read_quorum, write_quorum) = self.config.protocol.quorums(self.config.servers);
        let mut outlines = Vec::new();
        for (is_write, most, padding, verb) in
            [(true, write_quorum, 13.0, "stored"), (false, read_quorum, 7.0, "answered")]
        {
            let mut operations = self.player.history().latest(self.player.now());
            let Some(operation) = operations.find(|operation| operation.op().is_write() == is_write) else { continue };
            let mut members = self.answerers(operation);
            // A coordinator that is no replica of the key only passes the write on.
            let stores = |key: &Key| self.world.node(members[0]).as_server().is_some_and(|it| it.storage().holds(key));
            if !members.is_empty() && self.world.is_up(members[0]) && !operation.op().written().is_none_or(stores) {
                members.remove(0);
            }
            members.truncate(most as usize);
            let points: Vec<Point> = members.iter().filter_map(|server| self.layout.position_of(*server)).collect();
            if points.is_empty() {
                continue;
            }
            let subject =
                if is_write { self.request_words(operation.op()) } else { self.name(operation.client()).into() };
            let label = format!("{} {verb} {subject}", members.len());
            let (whole, side) = (self.layout.whole, if is_write { -1.0 } else { 1.0 });
            let x = whole.middle().x + side * (whole.width() / 4.0).min(130.0);
            let at = point(x, whole.bottom - LABELS / 2.0 - 4.0);
            taken.push(Area::around(at, width_of(&label, 13.0), 15.0));
            let quorum = element("g").key(verb).with("class", format!("quorum f-{}", self.hue_of(operation.client())));
            let outline = outline(&convex_hull(points), self.layout.radius + padding);
            outlines.push(quorum.child(path("outline", outline)).child(text("", at, 13.0, &label)));
        }
        outlines
    }

    /// Returns the server that has coordinated an operation, and those whose answers reached it before it replied.
    fn answerers(&self, operation: &Operation) -> Vec<NodeId> {
        let answer = if operation.op().is_write() { Color::Ack } else { Color::Answer };
        let trace = self.player.trace();
        let first = trace.partition_point(|entry| entry.time < operation.called);
        let mut members = Vec::new();
        for entry in trace[first..].iter().take(ENTRIES_MAX) {
            match &entry.what {
                TraceEvent::Delivered { to, message, .. }
                    if message.as_request().is_some_and(|it| it.id == operation.id) =>
                {
                    // A retry at another server begins anew.
                    if members.first() != Some(to) {
                        members = vec![*to];
                    }
                }
                TraceEvent::Delivered { from, to, message, .. } if members.first() == Some(to) => {
                    let label = message.label();
                    if label.look().color == answer && !label.is_idle && !members.contains(from) {
                        members.push(*from);
                    }
                }
                TraceEvent::Sent { message, .. } if message.as_response().is_some_and(|it| it.id == operation.id) => {
                    break;
                }
                _ => {}
            }
        }
        members
    }
}

/// Returns the path around a convex hull, at a distance from its corners.
fn outline(hull: &[Point], distance: f64) -> String {
    let arc = format!("A{0} {0} 0 0 1 ", number(distance));
    if let [only] = *hull {
        let radius = point(distance, 0.0);
        return step("M", only + radius) + &step(&arc, only - radius) + &step(&arc, only + radius);
    }
    let edges = hull.iter().zip(hull.iter().cycle().skip(1)).map(|(&from, &to)| {
        let outwards = from.direction_to(to).turned() * -distance;
        (from + outwards, to + outwards)
    });
    let edges: Vec<(Point, Point)> = edges.collect();
    let mut outline = edges.last().map(|(_, end)| step("M", *end)).unwrap_or_default();
    for (start, end) in edges {
        outline += &(step(&arc, start) + &step("L", end));
    }
    outline
}
