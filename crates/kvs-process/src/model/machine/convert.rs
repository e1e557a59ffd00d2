//! Conversions between the types of a [`StateMachine`] and the types that clients and servers exchange.
//!
//! Messages always carry a [`KVSOperation`] or a [`KVSResponse`]. If a machine uses these types itself, values pass
//! through unchanged. Otherwise they are encoded, and wrapped in the `Custom` variant.

use alloc::sync::Arc;
use core::any::{Any, TypeId};

use super::StateMachine;
use crate::data::encode;
use crate::model::{CustomOp, KVSOperation, KVSResponse, Key, Request, TooLong};

/// Whether the machine uses [`KVSOperation`] as its command type.
pub fn takes_operations<M: StateMachine>() -> bool {
    TypeId::of::<M::Command>() == TypeId::of::<KVSOperation>()
}

/// Converts a command to the operation that a client sends. Fails if its key is too long.
pub fn to_op<M: StateMachine>(command: M::Command) -> Result<KVSOperation, TooLong> {
    cast(command).or_else(|command| {
        let key = Key::new(&M::key(&command))?;
        let is_write = !M::is_read(&command);
        Ok(KVSOperation::Custom(Arc::new(CustomOp {
            key,
            is_write,
            data: encode(&command),
        })))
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
    Some(Request {
        id,
        op,
        called,
        context: request.context.clone(),
        seen: request.seen.clone(),
        epoch,
    })
}

/// Converts a machine's response to the response that a server sends.
pub(crate) fn to_response<M: StateMachine>(response: M::Response) -> KVSResponse {
    cast(response).unwrap_or_else(|response| KVSResponse::Custom(encode(&response)))
}

/// Converts a server's response to the machine's response type. Returns `None` if the machine has no such response.
pub fn from_response<M: StateMachine>(response: &KVSResponse) -> Option<M::Response> {
    match cast(response.clone()) {
        Ok(response) => Some(response),
        Err(KVSResponse::Custom(encoded)) => encoded.to(),
        Err(_) => None,
    }
}

/// Returns `Ok(value)` if `T` and `U` are the same type, and `Err(value)` otherwise.
fn cast<T: Any, U: Any>(value: U) -> Result<T, U> {
    // Wrapping the value in an `Option` lets us move it out through `&mut dyn Any`, without allocating a `Box`.
    let mut value = Some(value);
    let same = (&mut value as &mut dyn Any)
        .downcast_mut::<Option<T>>()
        .and_then(Option::take);
    match (same, value) {
        (Some(same), _) => Ok(same),
        (None, Some(other)) => Err(other),
        (None, None) => unreachable!("only a value of the type `T` is taken"),
    }
}
