//! State machines, and how their commands travel.

mod key_value;
mod state;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::{Any, TypeId};

pub use key_value::KeyValue;
pub use state::{AnyMachine, MachineState};

use crate::data::{AnyData, Data, Erased, encode, fail};
use crate::model::{CustomOp, KVSOperation, KVSResponse, Key, Request, TooLong, Value};
use crate::random::Random;
use crate::time::Time;

/// The replicated state of a machine at one moment. It is encoded only for a disk or a real network.
pub type Snapshot = Erased<dyn AnyData>;

/// One value of this type is the state of one replica.
///
/// A machine with commands of its own needs only the methods up to [`invariant`](Self::invariant). A machine whose
/// commands are [`KVSOperation`]s, such as [`KeyValue`], keeps all keys in one value. Servers call the further methods
/// only on such a machine.
pub trait StateMachine: Data + Default {
    /// A request of a client.
    type Command: Data;
    /// The reply to a command.
    type Response: Data;

    /// Executes a command. The result must depend only on the state and the command: if you need the time, make it
    /// part of the command. All replicas then trust the clock that it came from, so prefer a server's to a client's.
    ///
    /// The checks call this more often than replicas would, and on copies. So it must have no other effects.
    fn apply_command(&mut self, command: &Self::Command) -> Self::Response;

    /// Returns a command for a `hunt`.
    fn random_command(random: &mut Random<'_>) -> Self::Command;

    /// Whether a command never changes the state. Such commands may take a faster path, such as
    /// `KVSServer::local_reads`, and make the check of linearizability faster.
    fn is_read(command: &Self::Command) -> bool {
        (command as &dyn Any).downcast_ref::<KVSOperation>().is_some_and(|op| !op.is_write())
    }

    /// Returns the key of a command, of at most 64 characters. By default, all commands have the same one.
    ///
    /// Each key has a machine of its own. So commands with different keys can't affect each other, and
    /// `Sharded` can put them on different shards. A `Process` for this machine has
    /// to keep the keys apart, too.
    fn key(command: &Self::Command) -> String {
        let key = (command as &dyn Any).downcast_ref::<KVSOperation>().and_then(KVSOperation::key);
        key.map_or("", Key::as_str).into()
    }

    /// Checks the state after each command that a built-in backend executes.
    ///
    /// # Errors
    ///
    /// Returns what is wrong. The run then fails.
    fn invariant(&self) -> Result<(), String> {
        Ok(())
    }

    /// Begins the next slot of the log. `logged` is the time of its newest request, and equal at all replicas. `local`
    /// is the replica's own wall clock: a machine that depends on it is not deterministic.
    fn begin_next_slot(&mut self, logged: Time, local: Time) {
        let _ = (logged, local);
    }

    /// Answers a read that is not in the log. Other replicas don't see it, so it must not change the replicated state.
    fn read_locally(&mut self, command: &Self::Command) -> Self::Response {
        self.clone().apply_command(command)
    }

    /// Whether a read must go through the log in any read mode, because its response depends on time that has passed
    /// since the last slot. `called` is the client's wall clock.
    fn needs_slot(&self, read: &Self::Command, called: Time) -> bool {
        let _ = (read, called);
        false
    }

    /// Returns the keys in order, for pictures and checks.
    fn stored_keys(&self) -> Vec<Key> {
        Vec::new()
    }

    /// Returns the value of a key, for pictures and checks. Reads that the machine refuses as unsupported, such as
    /// those of several keys, get these values.
    fn stored_value(&self, key: &Key) -> Option<Value> {
        let _ = key;
        None
    }

    /// Describes a key in one line, such as `x = 1`. None if there is nothing to show.
    fn describe(&self, key: &Key) -> Option<String> {
        Some(format!("{key} = {}", self.stored_value(key)?))
    }

    /// Returns the replicated state. Replicas that have executed the same commands return equal ones.
    fn snapshot(&self) -> Snapshot {
        Snapshot::of(self.clone())
    }

    /// Replaces the replicated state with a [`snapshot`](Self::snapshot). Returns None, and changes nothing, if it is
    /// that of another type of machine.
    fn restore(&mut self, snapshot: &Snapshot) -> Option<()> {
        *self = snapshot.to()?;
        Some(())
    }

    /// Removes the keys that don't meet a condition. Shards need this and [`take_over`](Self::take_over) to move keys.
    ///
    /// # Panics
    ///
    /// Panics by default.
    fn retain_keys(&mut self, keeps: &dyn Fn(&Key) -> bool) {
        let _ = keeps;
        fail("keys can't move: the state machine must implement `retain_keys`".into())
    }

    /// Adds the keys that another shard hands over.
    ///
    /// # Panics
    ///
    /// Panics by default.
    fn take_over(&mut self, moved: &Self) {
        let _ = moved;
        fail("keys can't move: the state machine must implement `take_over`".into())
    }
}

/// Whether the commands of a machine are the operations that all stores and all judges know.
pub fn takes_operations<M: StateMachine>() -> bool {
    TypeId::of::<M::Command>() == TypeId::of::<KVSOperation>()
}

/// Returns a value as a `T` if that is its type. Otherwise returns it as it is.
fn cast<T: Any, U: Any>(value: U) -> Result<T, U> {
    let mut value = Some(value);
    let same = (&mut value as &mut dyn Any).downcast_mut::<Option<T>>().and_then(Option::take);
    match (same, value) {
        (Some(same), _) => Ok(same),
        (None, Some(other)) => Err(other),
        (None, None) => unreachable!("only a value of the type `T` is taken"),
    }
}

/// Converts a command to the operation that a client sends. Fails if its key is too long.
pub fn to_op<M: StateMachine>(command: M::Command) -> Result<KVSOperation, TooLong> {
    cast(command).or_else(|command| {
        let (key, is_write) = (Key::new(&M::key(&command))?, !M::is_read(&command));
        Ok(KVSOperation::Custom(Arc::new(CustomOp { key, is_write, data: encode(&command) })))
    })
}

/// Converts an operation to a command. None if the machine has no such command.
pub fn from_op<M: StateMachine>(op: &KVSOperation) -> Option<M::Command> {
    match cast(op.clone()) {
        Ok(command) => Some(command),
        Err(KVSOperation::Custom(op)) => op.data.to(),
        Err(_) => None,
    }
}

/// Converts the operation of a request to a command. None if the machine has no such command.
pub(crate) fn from_request<M: StateMachine>(request: &Request) -> Option<Request<M::Command>> {
    let Request { id, called, epoch, .. } = *request;
    let op = from_op::<M>(&request.op)?;
    Some(Request { id, op, called, context: request.context.clone(), seen: request.seen.clone(), epoch })
}

pub(crate) fn to_answer<M: StateMachine>(response: M::Response) -> KVSResponse {
    cast(response).unwrap_or_else(|response| KVSResponse::Custom(encode(&response)))
}

/// Converts a server's response to that of the machine. None if the machine has no such response.
pub fn from_answer<M: StateMachine>(answer: &KVSResponse) -> Option<M::Response> {
    match cast(answer.clone()) {
        Ok(response) => Some(response),
        Err(KVSResponse::Custom(response)) => response.to(),
        Err(_) => None,
    }
}
