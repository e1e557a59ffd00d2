//! The queue from which a Rabia replica takes its next proposal.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::RequestId;
use kvs_process::replication::LogCommand;
use kvs_process::time::Time;
use serde::Serialize;

use crate::storage::{Machine, RequestStatus};

/// The sort key of a waiting command: oldest request first, by the clients' clocks. All replicas use the same order, so
/// replicas that know the same requests propose the same one.
type QueueKey = Vec<(Time, RequestId)>;

/// The commands that wait for a slot of the log: the priority queue `PQ` of the Rabia paper.
///
/// The paper also keeps a dictionary of requests that are already in the log. Here, the state machine's table of
/// executed requests serves that purpose.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Pending(SortedMap<QueueKey, LogCommand>);

impl Pending {
    /// Adds a command, unless all its requests are executed. Returns true if it was not waiting already.
    pub(super) fn add(&mut self, command: &LogCommand, machine: &Machine) -> bool {
        if is_executed(command, machine) {
            return false;
        }
        self.0.insert(queue_key(command), command.clone()).is_none()
    }

    pub(super) fn includes(&self, id: RequestId) -> bool {
        self.ids().any(|waiting| waiting == id)
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = RequestId> {
        self.0.keys().flatten().map(|(_, id)| *id)
    }

    /// Returns the next command to propose.
    pub(super) fn first(&self) -> Option<&LogCommand> {
        self.0.values().next()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes the commands whose requests `machine` has already executed.
    pub(super) fn remove_executed(&mut self, machine: &Machine) {
        self.0.retain(|_, command| !is_executed(command, machine));
    }

    /// Removes an executed command, and all others whose requests are executed.
    pub(super) fn remove(&mut self, executed: &LogCommand, machine: &Machine) {
        self.0
            .retain(|_, command| command != executed && !is_executed(command, machine));
    }
}

fn queue_key(command: &LogCommand) -> QueueKey {
    command
        .requests()
        .iter()
        .map(|request| (request.called, request.id))
        .collect()
}

/// Whether all requests of a command are executed.
fn is_executed(command: &LogCommand, machine: &Machine) -> bool {
    command
        .requests()
        .iter()
        .all(|request| machine.request_status(request) != RequestStatus::New)
}
