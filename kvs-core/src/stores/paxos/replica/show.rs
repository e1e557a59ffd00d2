//! The replica's log and waits, as pictures show them.

use alloc::boxed::Box;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry, ServerRole, ServerStatus, Wait};

use super::Replica;

const WHY_SLOT_ORDER: &str = "All replicas execute the slots in the same order, so none may skip a slot.";

impl Replica {
    pub(super) fn server_status(&self) -> ServerStatus<'_> {
        let executed = self
            .executed
            .iter()
            .map(|(slot, command)| LogEntry::new(*slot, command, None, EntryState::Applied));
        let first_missing = self.buffer.has_gap().then_some(LogEntry {
            index: self.next_slot(),
            command: None,
            term: None,
            state: EntryState::Hole,
        });
        let waiting = self
            .buffer
            .waiting()
            .iter()
            .map(|(slot, command)| LogEntry::new(*slot, command, None, EntryState::Chosen));

        ServerStatus {
            term: self.leader_ballot.as_term(),
            log: Some(Box::new(executed.chain(first_missing).chain(waiting))),
            next_to_apply: self.next_slot(),
            ..ServerStatus::new(ServerRole::Replica)
        }
    }

    pub(super) fn server_waits(&self, me: NodeId) -> Vec<Wait> {
        if !self.is_behind() {
            return Vec::new();
        }

        let mut sources = self.cluster.replicas.to_vec();
        if let Some(leader) = self.leader()
            && !sources.contains(&leader)
        {
            sources.push(leader);
        }
        sources.retain(|source| *source != me);

        let blocked = self.buffer.waiting().values().flat_map(LogCommand::requests);
        let goal = format!("execute slot {}", self.next_slot());
        let wait = Wait::needing(goal, "the command for that slot", &sources).because(WHY_SLOT_ORDER);
        vec![wait.blocking(blocked.map(|request| request.id))]
    }

    /// Returns the slot after the last one that the replica knows to be chosen.
    pub(in crate::stores::paxos) fn chosen_end(&self) -> u64 {
        self.buffer
            .waiting()
            .last_key_value()
            .map_or(self.next_slot(), |(slot, _)| slot + 1)
    }
}
