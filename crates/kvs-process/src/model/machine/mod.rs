//! Replicated state machines.
//!
//! A [`StateMachine`] is deterministic, so replicas that apply the same commands in the same order reach the same
//! state. [`KeyValue`] is the basic implementation. Servers hold a machine of any type as a [`MachineState`], and
//! `convert` translates its commands and responses to the types that clients and servers exchange.

mod convert;
mod key_value;
mod state;

use alloc::string::String;
use alloc::vec::Vec;
use core::any::Any;

pub use convert::{from_op, from_response, takes_operations, to_op};
pub(crate) use convert::{from_request, to_response};
pub use key_value::KeyValue;
pub use state::{AnyMachine, MachineState};

use crate::data::{AnyData, Data, Erased, fail};
use crate::model::{KVSOperation, Key, Value};
use crate::random::Random;
use crate::time::Time;

/// The replicated state of a machine at one moment. It is encoded only for a disk or a real network.
pub type Snapshot = Erased<dyn AnyData>;

/// The state of one replica, and the commands that change it.
///
/// A machine with its own command type needs only the methods up to [`invariant`](Self::invariant). The remaining
/// methods are called only on machines whose commands are [`KVSOperation`]s. Such a machine holds all keys in one
/// instance, as [`KeyValue`] does.
pub trait StateMachine: Data + Default {
    /// A request of a client.
    type Command: Data;
    /// The reply to a command.
    type Response: Data;

    /// Executes a command. The result must depend only on the state and the command. If you need the current time, put
    /// it in the command. All replicas then rely on the clock that supplied that time, so prefer a server's clock to a
    /// client's.
    ///
    /// This method must have no side effects, because the checkers also call it, on copies of the state.
    fn apply_command(&mut self, command: &Self::Command) -> Self::Response;

    /// Generates a random command for a `hunt`.
    fn random_command(random: &mut Random<'_>) -> Self::Command;

    /// Whether a command never changes the state. Such commands may take a faster path, such as
    /// `KVSServer::local_reads`, and make the check of linearizability faster.
    fn is_read(command: &Self::Command) -> bool {
        (command as &dyn Any)
            .downcast_ref::<KVSOperation>()
            .is_some_and(|op| !op.is_write())
    }

    /// Returns the key of a command, of at most 64 characters. By default, all commands have the same key.
    ///
    /// Each key gets its own instance of the machine. Commands with different keys therefore can't affect each other,
    /// and `Sharded` can put them on different shards. If you write a `Process` for this machine, it must also keep a
    /// separate state per key.
    fn key(command: &Self::Command) -> String {
        let key = (command as &dyn Any)
            .downcast_ref::<KVSOperation>()
            .and_then(KVSOperation::key);
        key.map_or("", Key::as_str).into()
    }

    /// Checks the state after each command that a built-in backend executes.
    ///
    /// # Errors
    ///
    /// Returns a description of the violation, which fails the run.
    fn invariant(&self) -> Result<(), String> {
        Ok(())
    }

    /// Called before the commands of each log slot are executed. `logged` is the time of the slot's newest request, and
    /// is the same at all replicas. `local` is this replica's wall clock, so a machine that uses it is not
    /// deterministic.
    fn begin_next_slot(&mut self, logged: Time, local: Time) {
        let _ = (logged, local);
    }

    /// Answers a read without going through the replicated log. Other replicas never see this read, so it must not
    /// change the replicated state.
    fn read_locally(&mut self, command: &Self::Command) -> Self::Response {
        self.clone().apply_command(command)
    }

    /// Whether `read` must go through the log even if the store normally answers reads locally. That is the case if the
    /// response depends on the time that has passed since the last log slot. `called` is when the client started the
    /// read, by its own wall clock.
    fn needs_slot(&self, read: &Self::Command, called: Time) -> bool {
        let _ = (read, called);
        false
    }

    /// Returns the keys in order, for pictures and checks.
    fn stored_keys(&self) -> Vec<Key> {
        Vec::new()
    }

    /// Returns the value of a key, for pictures and checks. The server also uses it to answer reads that the machine
    /// doesn't support, such as multi-key reads.
    fn stored_value(&self, key: &Key) -> Option<Value> {
        let _ = key;
        None
    }

    /// Describes a key in one line, such as `x = 1`. None if there is nothing to show.
    fn describe(&self, key: &Key) -> Option<String> {
        Some(format!("{key} = {}", self.stored_value(key)?))
    }

    /// Returns the replicated state. Replicas that have executed the same commands return equal snapshots.
    fn snapshot(&self) -> Snapshot {
        Snapshot::from_data(self.clone())
    }

    /// Replaces the replicated state with a [`snapshot`](Self::snapshot). Returns `None` and changes nothing if the
    /// snapshot was taken from a different type of machine.
    fn restore(&mut self, snapshot: &Snapshot) -> Option<()> {
        *self = snapshot.to()?;
        Some(())
    }

    /// Removes the keys for which `keep` returns false. To move keys between shards, a machine must implement this
    /// method and [`take_over`](Self::take_over).
    ///
    /// # Panics
    ///
    /// The default implementation always panics.
    fn retain_keys(&mut self, keep: &dyn Fn(&Key) -> bool) {
        let _ = keep;
        fail("keys can't move: the state machine must implement `retain_keys`".into())
    }

    /// Adds the keys that another shard hands over.
    ///
    /// # Panics
    ///
    /// The default implementation always panics.
    fn take_over(&mut self, moved: &Self) {
        let _ = moved;
        fail("keys can't move: the state machine must implement `take_over`".into())
    }
}
