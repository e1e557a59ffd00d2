//! Selects the quorums of the last write and the last read.
//!
//! They are reconstructed from the trace. Each consists of the coordinator, which received the client's request, and
//! the servers that answered the coordinator before it replied.

use kvs_layout::Style;
use kvs_layout::cluster::{Piece, Row};
use kvs_process::message::Color;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_sim::{Operation, TraceEvent};

use crate::stage::view::ClusterView;

/// The maximum number of trace entries, from the start of an operation, that are searched for the servers that answered
/// its coordinator.
const ENTRIES_MAX: usize = 4_000;

/// Returns a label for each outline, such as `write quorum: 3`, or `write: 2 so far` while it is incomplete.
pub(super) fn remarks(view: &ClusterView<'_>) -> Vec<Row> {
    let label = |(operation, members): (&Operation, Vec<NodeId>)| {
        let kind = if operation.op().is_write() { "write" } else { "read" };
        // Not every store states the sizes of its quorums, so only the reply tells that one is complete.
        let words = if operation.is_answered_by(view.player.now()) {
            format!("{kind} quorum: {}", members.len())
        } else {
            format!("{kind}: {} so far", members.len())
        };
        vec![Piece::Words(
            words,
            Style::LABEL.in_hue(view.hue_of(operation.client())),
        )]
    };
    latest(view).into_iter().map(label).collect()
}

/// Returns the last write and the last read, each with the members of its quorum, if the options ask for them.
pub(in crate::stage) fn latest<'a>(view: &'a ClusterView<'a>) -> Vec<(&'a Operation, Vec<NodeId>)> {
    if !view.options.shows_quorums {
        return Vec::new();
    }
    let mut quorums = Vec::new();
    for is_write in [true, false] {
        let mut latest = view.player.history().latest(view.player.now());
        let operation = latest.find(|operation| operation.op().is_write() == is_write);
        quorums.extend(operation.map(|operation| (operation, Quorum { view, operation }.members())));
    }
    quorums.retain(|(_, members)| !members.is_empty());
    quorums
}

struct Quorum<'a> {
    view: &'a ClusterView<'a>,
    operation: &'a Operation,
}

impl Quorum<'_> {
    /// Returns the servers that count toward an operation's quorum so far.
    fn members(&self) -> Vec<NodeId> {
        let operation = self.operation;
        let mut members = self.participants();

        // A coordinator that doesn't store the key only forwards the write, so it doesn't count.
        if let Some(&coordinator) = members.first()
            && self.view.world.is_up(coordinator)
            && let Some(key) = operation.op().written()
            && !self.stores_key(coordinator, key)
        {
            members.remove(0);
        }
        members
    }

    fn stores_key(&self, node: NodeId, key: &Key) -> bool {
        let server = self.view.world.node(node).as_server();
        server.is_some_and(|server| server.storage().contains_key(key))
    }

    /// Returns the server that coordinated an operation, followed by the servers whose answers arrived before the
    /// coordinator replied to the client.
    fn participants(&self) -> Vec<NodeId> {
        let operation = self.operation;
        // Each protocol has its own messages, so answers are recognized by the color category of their labels.
        let answer_color = if operation.op().is_write() {
            Color::Ack
        } else {
            Color::Answer
        };
        let trace = self.view.player.trace();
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
