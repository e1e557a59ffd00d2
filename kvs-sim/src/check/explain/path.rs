//! Finds the messages that show an anomaly on the stage: the write, where it didn't get to, and the wrong answer.

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::{Message, Payload};
use kvs_process::model::{RequestId, Write};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use serde::{Deserialize, Serialize};

use super::Contradiction;
use super::contradiction::{shown, write_of};
use super::record::{Record, Transit};
use crate::Runner;
use crate::check::{Anomaly, AnomalyKind};
use crate::world::Observer;

/// A message, sent or missing, on the way from the client that wrote to the client that got the wrong answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hop {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// Its role.
    pub role: HopRole,
}

/// The role of a message in an explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HopRole {
    /// It was correct.
    Fine,
    /// It was never sent or never arrived.
    Missing,
    /// It carried a wrong answer, or confirmed a write that was lost later.
    Wrong,
}

/// Returns the messages in order. Only in a small run is the write followed to find a missing one.
pub(super) fn find(record: &Record, anomaly: &Anomaly, found: &Contradiction, is_small: bool) -> Vec<Hop> {
    let write = found.operations().first().copied().unwrap_or(anomaly.subject);
    let answer = record.seen.answer(record.operations()[anomaly.subject].id, found.key());
    let mut path = Vec::new();
    if let Some(&(Transit { from, to, .. }, _)) = record.seen.requests.get(&record.operations()[write].id) {
        path.push(Hop { from, to, role: HopRole::Fine });
    }
    let missing = match (found, answer) {
        _ if !is_small => None,
        (Contradiction::Missed { .. }, Some((answer, _))) => {
            Spread::of(record, found, write, answer.at).and_then(|spread| spread.missing_link(answer.server))
        }
        (Contradiction::Diverged(_, sides), _) => Spread::of(record, found, write, anomaly.at)
            .and_then(|spread| sides.iter().find_map(|(server, _)| spread.missing_link(*server))),
        (Contradiction::Lost, _) => Spread::of(record, found, write, anomaly.at)
            .and_then(|spread| spread.lost.iter().find_map(|(_, server)| spread.missing_link(*server))),
        _ => None,
    };
    if let Some((from, to)) = missing {
        path.push(Hop { from, to, role: HopRole::Missing });
    }
    if let Some(&(_, Transit { from, to, .. })) = answer
        && anomaly.kind != AnomalyKind::Divergence
    {
        path.push(Hop { from, to, role: HopRole::Wrong });
    }
    path
}

/// How far a write has got. An equal write counts as the same, so in doubt no message is said to be missing.
struct Spread {
    request: RequestId,
    write: Write,
    /// The first server that has shown it.
    origin: Option<NodeId>,
    /// The nodes that have received it, or have had it in their logs or values.
    reached: SortedSet<NodeId>,
    /// The links on which it was lost.
    lost: Vec<(NodeId, NodeId)>,
}

impl Spread {
    /// Follows a write from its call up to an instant. None if no server can be seen to have it.
    fn of(record: &Record, found: &Contradiction, write: usize, until: Time) -> Option<Self> {
        let operation = &record.operations()[write];
        let key = found.key().or(operation.op().key())?;
        let (request, write) = (operation.id, write_of(operation, key)?);
        let mut spread = Self { request, write, origin: None, reached: SortedSet::new(), lost: Vec::new() };
        let mut runner = Runner::new(record.run.runner.recording().clone(), &mut ());
        while runner.history().operations().iter().all(|begun| begun.id != request) && runner.has_step_by(until) {
            runner.step(&mut ());
        }
        while runner.has_step_by(until) && runner.step(&mut spread) {
            for server in record.config().server_ids() {
                let is_shown = shown(runner.world(), server, key).is_some_and(|values| spread.write.is_in(&values));
                let mut log = runner.world().node(server).status().log.into_iter().flatten();
                if is_shown || log.any(|entry| entry.has(request)) {
                    spread.origin.get_or_insert(server);
                    spread.reached.insert(server);
                }
            }
        }
        spread.origin.is_some().then_some(spread)
    }

    /// If the write has not reached a server: returns the link on which it was lost, or could have come.
    fn missing_link(&self, server: NodeId) -> Option<(NodeId, NodeId)> {
        if self.reached.contains(&server) {
            return None;
        }
        self.lost.iter().copied().find(|(_, to)| *to == server).or(Some((self.origin?, server)))
    }
}

impl Observer for Spread {
    fn saw(&mut self, _: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered { to, message, .. }
                if message.carries(&self.write) || message.as_request().is_some_and(|it| it.id == self.request) =>
            {
                self.reached.insert(to);
            }
            WorldEvent::Lost { from, to, message: message @ Message::Peer(_), .. } if message.carries(&self.write) => {
                self.lost.push((from, to));
            }
            _ => {}
        }
    }
}
