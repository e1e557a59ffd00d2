//! Finds the messages that show an anomaly in a picture of the cluster.
//!
//! There are at most three: the request of a write, a message that should have carried the write to another server but
//! didn't, and the wrong answer.

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::{Message, Payload};
use kvs_process::model::{Key, RequestId, Write};
use kvs_process::process::NodeId;
use kvs_process::store::Node;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::check::{Anomaly, AnomalyKind};
use kvs_sim::world::{Observer, World};
use kvs_sim::{Operation, Runner};
use serde::{Deserialize, Serialize};

use super::Contradiction;
use super::contradiction::values_at;
use super::operations::write_of;
use super::original::{OriginalRun, Transit};

/// A message, sent or missing, on the way from the client that wrote to the client that got the wrong answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hop {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The part that the message plays in the anomaly.
    pub role: HopRole,
}

/// The role of a message in an explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HopRole {
    /// The message was correct.
    Fine,
    /// The message was never sent or never arrived.
    Missing,
    /// The message carried a wrong answer, or confirmed a write that was lost later.
    Wrong,
}

/// Returns the messages that show the anomaly, in order: the write's request, a message that should have passed the
/// write on, and the wrong answer. The second is only looked for in a small run, because finding it takes another
/// replay.
pub(super) fn find(
    original: &OriginalRun,
    anomaly: &Anomaly,
    contradiction: &Contradiction,
    is_small: bool,
) -> Vec<Hop> {
    let operations = original.operations();
    let write = &operations[contradiction.write().unwrap_or(anomaly.subject)];
    let mut path = Vec::new();

    if let Some(request) = original.routes.requests.get(&write.id) {
        let Transit { from, to, .. } = request.transit;
        path.push(Hop {
            from,
            to,
            role: HopRole::Fine,
        });
    }
    if is_small && let Some(hop) = find_missing_hop(original, anomaly, contradiction, write) {
        path.push(hop);
    }
    if anomaly.kind != AnomalyKind::Divergence
        && let Some(answer) = original
            .routes
            .answer(operations[anomaly.subject].id, contradiction.key())
    {
        let Transit { from, to, .. } = answer.transit;
        path.push(Hop {
            from,
            to,
            role: HopRole::Wrong,
        });
    }
    path
}

/// Finds a message that should have brought `write` to a server that lacks it.
fn find_missing_hop(
    original: &OriginalRun,
    anomaly: &Anomaly,
    contradiction: &Contradiction,
    write: &Operation,
) -> Option<Hop> {
    match contradiction {
        Contradiction::Missed { key, .. } => {
            let read = &original.operations()[anomaly.subject];
            let answer = &original.routes.answer(read.id, Some(key))?.answer;
            WriteSpread::trace(original, write, key, answer.at)?.missing_hop_to(answer.server)
        }
        Contradiction::Diverged { key, replicas } => {
            let spread = WriteSpread::trace(original, write, key, anomaly.at)?;
            replicas
                .iter()
                .find_map(|replica| spread.missing_hop_to(replica.server))
        }
        Contradiction::Lost => {
            let spread = WriteSpread::trace(original, write, write.op().key()?, anomaly.at)?;
            spread.lost.iter().find_map(|hop| spread.missing_hop_to(hop.to))
        }
        _ => None,
    }
}

/// How far a write has spread through the cluster.
///
/// Two writes of the same value to the same key can't be told apart, so a server that has either one counts as reached.
/// This errs on the side of not reporting a missing message.
struct WriteSpread {
    request: RequestId,
    write: Write,
    /// The first server that had the write in its log or its values.
    origin: Option<NodeId>,
    /// The nodes that have received the write, have had it in their logs or values, or would ignore it.
    reached: SortedSet<NodeId>,
    /// The messages between servers that carried the write and were lost.
    lost: Vec<Hop>,
    /// The first message between servers that carried the write, with its sender.
    carrier: Option<(NodeId, Message)>,
}

impl WriteSpread {
    /// Replays the run, and tracks which servers get the value that `operation` writes to `key`. Returns `None` if no
    /// server has that value by `until`.
    fn trace(original: &OriginalRun, operation: &Operation, key: &Key, until: Time) -> Option<Self> {
        let request = operation.id;
        let write = write_of(operation, key)?;
        let mut spread = Self {
            request,
            write,
            origin: None,
            reached: SortedSet::new(),
            lost: Vec::new(),
            carrier: None,
        };

        // Skip ahead to the call of the write.
        let mut runner = Runner::new(original.run.runner.recording().clone(), &mut ());
        while runner.history().operations().iter().all(|begun| begun.id != request) && runner.has_step_by(until) {
            runner.step(&mut ());
        }

        while runner.has_step_by(until) && runner.step(&mut spread) {
            for server in original.config().server_ids() {
                let is_stored =
                    values_at(runner.world(), server, key).is_some_and(|values| spread.write.is_reflected_in(&values));
                let mut log = runner.world().node(server).status().log.into_iter().flatten();
                if is_stored || log.any(|entry| entry.has(request)) {
                    spread.origin.get_or_insert(server);
                    spread.reached.insert(server);
                }
            }
        }
        for server in original.config().server_ids() {
            if spread.would_ignore(server, runner.world()) {
                spread.reached.insert(server);
            }
        }
        spread.origin.is_some().then_some(spread)
    }

    /// Whether a server would keep its own value if the write arrived now. Then a missing message is not the cause.
    fn would_ignore(&self, server: NodeId, world: &World) -> bool {
        let Some((from, message)) = &self.carrier else {
            return false;
        };
        let has_value = values_at(world, server, &self.write.key).is_some_and(|values| !values.is_empty());
        // A log takes more than one message to change a value.
        if !has_value || self.reached.contains(&server) || world.node(server).status().log.is_some() {
            return false;
        }
        let state = |node: &Node| Some((node.as_server()?.lines(), node.status().waiting));
        state(&world.after_receiving(*from, server, message)) == state(world.node(server))
    }

    /// Returns the message that should have brought the write to `server`, or `None` if the write did get there. This
    /// is a lost message if there is one, and otherwise a hypothetical message from the first server that had the
    /// write.
    fn missing_hop_to(&self, server: NodeId) -> Option<Hop> {
        if self.reached.contains(&server) {
            return None;
        }
        let unsent = Hop {
            from: self.origin?,
            to: server,
            role: HopRole::Missing,
        };
        Some(self.lost.iter().copied().find(|hop| hop.to == server).unwrap_or(unsent))
    }
}

impl Observer for WriteSpread {
    fn on_event(&mut self, _: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Sent {
                from,
                message: message @ Message::Peer(_),
                ..
            } if message.carries(&self.write) => {
                self.carrier.get_or_insert((from, message.clone()));
            }
            WorldEvent::Delivered { to, message, .. } => {
                let is_the_request = message.as_request().is_some_and(|request| request.id == self.request);
                if message.carries(&self.write) || is_the_request {
                    self.reached.insert(to);
                }
            }
            WorldEvent::Lost {
                from,
                to,
                message: message @ Message::Peer(_),
                ..
            } if message.carries(&self.write) => {
                self.lost.push(Hop {
                    from,
                    to,
                    role: HopRole::Missing,
                });
            }
            _ => {}
        }
    }
}
