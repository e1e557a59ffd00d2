//! Invariants of a replica, compared with a reference state machine.
//!
//! - **exactly-once execution**: the state of a replica equals executing the slots in order, each request once.

use alloc::vec::Vec;

use kvs_process::model::MachineState;
use kvs_process::process::Server;
use kvs_process::replication::LogCommand;
use kvs_process::store::invariant::{InvariantResult, check};

use crate::storage::{Group, KVSCore, Machine};

/// A state machine that executes the decided commands outside of any server, to show what the replicas should contain.
#[derive(Clone)]
pub(in crate::stores) struct ReferenceMachine {
    machine: Machine,
    /// `states[n]` is the machine's data after `n` slots.
    states: Vec<KVSCore>,
}

impl Default for ReferenceMachine {
    /// Creates a machine for a store without shards.
    fn default() -> Self {
        Self::new(None)
    }
}

impl ReferenceMachine {
    /// Creates a machine that has executed nothing. In a sharded store, `group` says which keys the machine owns.
    pub(in crate::stores) fn new(group: Option<Group>) -> Self {
        let dedupe = true;
        let machine = Machine::new(MachineState::new(KVSCore::default()), dedupe, group);
        Self {
            machine,
            states: [KVSCore::default()].into(),
        }
    }

    /// Returns the number of slots executed so far.
    pub(in crate::stores) fn executed(&self) -> u64 {
        self.states.len() as u64 - 1
    }

    /// Executes the command that was decided for the next slot.
    pub(in crate::stores) fn execute(&mut self, command: &LogCommand) {
        for request in command.requests() {
            self.machine.execute(request);
        }
        if let Some(core) = self.machine.state.get::<KVSCore>() {
            self.states.push(core.clone());
        }
    }

    /// Checks that a server's data equals that of the reference after the same number of slots.
    pub(in crate::stores) fn check(&self, server: &Server, applied: Option<u64>) -> InvariantResult {
        let Some(applied) = applied else { return Ok(()) };
        let Some(core) = server.storage().machine::<KVSCore>() else {
            return Ok(());
        };
        let expected = usize::try_from(applied)
            .ok()
            .and_then(|applied| self.states.get(applied));
        check(
            expected.is_none_or(|expected| expected == core),
            "exactly-once execution",
            || format!("after {applied} slots, its state differs from executing each request once and in order"),
        )
    }
}
