//! State machines, and how their commands travel.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use core::any::{Any, TypeId};

use serde::{Deserialize, Serialize};

use crate::custom::CustomOp;
use crate::data::{Data, Random, decode, encode};
use crate::op::{KVSOperation, KVSResponse, Key, TooLong, Value};
use crate::request::Request;

/// One value of this type is the state of one replica.
pub trait StateMachine: Data + Default {
    /// A request of a client.
    type Command: Data;
    /// What they get back.
    type Response: Data;

    /// Executes a command. The result must depend only on the state and the command: if you need the time, let the
    /// client put it into the command.
    ///
    /// The checks call this more often than replicas would, and on copies. So it must have no other effects.
    fn apply_command(&mut self, command: &Self::Command) -> Self::Response;

    /// Returns a command for a `hunt`.
    fn random_command(random: &mut Random<'_>) -> Self::Command;

    /// Whether a command never changes the state. Such commands may take a faster path, such as
    /// `KVSServer::local_reads`, and make the check of linearizability faster.
    fn is_read(command: &Self::Command) -> bool {
        let _ = command;
        false
    }

    /// Returns the key of a command, of at most 64 characters. By default, all commands have the same one.
    ///
    /// Each key has a machine of its own. So commands with different keys can't affect each other, and
    /// `Sharded` can put them on different shards. A `Process` for this machine has
    /// to keep the keys apart, too.
    fn key(command: &Self::Command) -> String {
        let _ = command;
        String::new()
    }

    /// Checks the state after each command that a built-in backend executes.
    ///
    /// # Errors
    ///
    /// Returns what is wrong. The run then fails.
    fn invariant(&self) -> Result<(), String> {
        Ok(())
    }
}

/// Whether a machine is [`KeyValue`]. Its commands travel as the operations that all stores and all judges know.
pub fn is_key_value<M: StateMachine>() -> bool {
    TypeId::of::<M>() == TypeId::of::<KeyValue>()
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
        Err(KVSOperation::Custom(op)) => Some(decode(&op.data.bytes)),
        Err(_) => None,
    }
}

/// Converts the operation of a request to a command. None if the machine has no such command.
pub(crate) fn from_request<M: StateMachine>(request: &Request) -> Option<Request<M::Command>> {
    let Request { id, called, epoch, .. } = *request;
    let op = from_op::<M>(&request.op)?;
    Some(Request { id, op, called, context: request.context.clone(), seen: request.seen.clone(), epoch })
}

/// Converts a response to the one that a server sends.
pub fn to_answer<M: StateMachine>(response: M::Response) -> KVSResponse {
    cast(response).unwrap_or_else(|response| KVSResponse::Custom(encode(&response)))
}

/// Converts a server's response to that of the machine. None if the machine has no such response.
pub fn from_answer<M: StateMachine>(answer: &KVSResponse) -> Option<M::Response> {
    match cast(answer.clone()) {
        Ok(response) => Some(response),
        Err(KVSResponse::Custom(response)) => Some(decode(&response.bytes)),
        Err(_) => None,
    }
}

/// One value under each key. It supports puts, gets and deletes.
///
/// It is also a [`StateMachine`], so a [`Process`](crate::process::Process) can keep its data in one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyValue(pub BTreeMap<Key, Value>);

impl StateMachine for KeyValue {
    type Command = KVSOperation;
    type Response = KVSResponse;

    fn apply_command(&mut self, command: &KVSOperation) -> KVSResponse {
        match command {
            KVSOperation::Put(key, value) => {
                self.0.insert(key.clone(), value.clone());
                KVSResponse::PutOk
            }
            KVSOperation::Delete(key) => {
                self.0.remove(key);
                KVSResponse::DeleteOk
            }
            KVSOperation::Get(key) => KVSResponse::found(self.0.get(key).cloned()),
            _ => KVSResponse::UNSUPPORTED,
        }
    }

    fn random_command(random: &mut Random<'_>) -> KVSOperation {
        let key = Key::abridged(random.pick(&["k1", "k2"]));
        match random.below(2) {
            0 => KVSOperation::Get(key),
            _ => KVSOperation::Put(key, Value::abridged(&format!("v{}", random.unique()))),
        }
    }

    fn is_read(command: &KVSOperation) -> bool {
        !command.is_write()
    }

    fn key(command: &KVSOperation) -> String {
        command.key().map_or("", Key::as_str).into()
    }
}
