//! A reference state machine that executes the decided slots in order, each request once.

use alloc::vec::Vec;

use kvs_core::consensus::LogCommand;
use kvs_core::machine::MachineState;
use kvs_core::server::Server;
use kvs_core::storage::{Group, KVSCore, Machine};

use super::{Found, check};

#[derive(Clone)]
pub(super) struct Reference {
    machine: Machine,
    /// Its data after each number of slots.
    states: Vec<KVSCore>,
}

impl Default for Reference {
    /// Creates a machine whose servers own all keys.
    fn default() -> Self {
        Self::new(None)
    }
}

impl Reference {
    /// Creates a machine that has executed nothing. `group`: the keys that the servers own, if the keys are divided
    /// into shards.
    pub(super) fn new(group: Option<Group>) -> Self {
        let machine = Machine::new(MachineState::new(KVSCore::default()), true, group);
        Self { machine, states: [KVSCore::default()].into() }
    }

    /// Returns the number of slots that it has executed.
    pub(super) fn executed(&self) -> u64 {
        self.states.len() as u64 - 1
    }

    /// Executes the command that was decided for the next slot.
    pub(super) fn execute(&mut self, command: &LogCommand) {
        for request in command.requests() {
            self.machine.execute(request);
        }
        self.states.extend(self.machine.state.get().cloned());
    }

    /// Checks that a server's data equals that of the reference after the same number of slots (P7).
    pub(super) fn look(&self, server: &Server) -> Found {
        let (Some(applied), Some(core)) = (server.applied(), server.storage().machine::<KVSCore>()) else {
            return Ok(());
        };
        let expected = usize::try_from(applied).ok().and_then(|applied| self.states.get(applied));
        check(expected.is_none_or(|expected| expected == core), "P7", || {
            format!("after {applied} slots, its state differs from executing each request once and in order")
        })
    }
}
