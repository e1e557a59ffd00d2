//! The part of a client that a store can replace.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Serialize, Serializer};

use crate::client::{ClientNode, Connection};
use crate::data::{Boxable, Boxed};
use crate::message::{Call, Message, Traffic};
use crate::model::{KVSOperation, Request, Response};
use crate::process::{Context, Inspect, NodeId};

/// A store's own client library, which decides how a client carries out its user's operations.
///
/// The default methods implement the plain client: it sends an operation as one request, retries until a response
/// arrives or the retries are used up, and reports the outcome. A library overrides the methods in which it differs,
/// using the building blocks of [`Connection`]. A store installs its library in
/// [`StoreProtocol::client`](crate::store::StoreProtocol::client).
///
/// Like a server, a library is plain state, which needs `#[derive(Clone, Debug, PartialEq, Serialize)]`.
pub trait ClientLibrary: Boxable + Inspect {
    /// Starts the user's next operation. Called when an operation is waiting and no request is pending.
    fn start(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if let Some(call) = connection.waiting_calls_mut().pop_front() {
            let request = connection.announce(call.op.clone(), cx);
            connection.send(request, call.to, call, self, cx);
        }
    }

    /// Sends a request to `server`. This is called for the first attempt, and for each retry after a timeout.
    #[track_caller]
    fn transmit(&mut self, server: NodeId, request: &Arc<Request>, cx: &mut Context<'_, ClientNode>) {
        cx.send(server, Message::Request(request.clone()));
    }

    /// Handles a server's response. It can be a duplicate, or belong to an earlier request.
    fn on_response(
        &mut self,
        from: NodeId,
        response: &Response,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        if let Some(result) = connection.collect(from, response, cx) {
            connection.succeed(result, cx);
        }
    }

    /// Handles the retry timer, which fires if the pending request gets no response in time.
    fn on_timeout(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if let Some(pending) = connection.retry(self, cx) {
            let may_take_effect = pending.request.op.is_write();
            connection.give_up(&pending, may_take_effect, cx);
        }
    }

    /// Handles a message that the plain client doesn't know, such as [one of the library's own](Message::to_library).
    fn on_message(
        &mut self,
        from: NodeId,
        message: &Message,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        let _ = (from, message, connection, cx);
    }

    /// Handles one of the library's [own timers](super::ClientTimer::Library).
    fn on_timer(&mut self, name: &str, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        let _ = (name, connection, cx);
    }

    /// Generates the next operations to run when the client is set to produce random `traffic`.
    fn random_operations(
        &mut self,
        traffic: Traffic,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) -> Vec<KVSOperation> {
        let key = cx.random_below(traffic.keys) + 1;
        let is_read = cx.random_below(100) < traffic.reads_percent;
        connection
            .generate_operation(key, is_read, cx.me())
            .into_iter()
            .collect()
    }

    /// Returns the user's call that caused the pending request. None if no request is pending, or if the library sent
    /// it on its own initiative.
    fn call(&self, connection: &Connection) -> Option<Call> {
        connection.call()
    }

    /// Converts the randomly generated requests that the client has just started into explicit calls, so that an edited
    /// run can repeat the same operations.
    fn calls_of_traffic(&self, announced: &[Arc<Request>], connection: &Connection) -> Vec<Call> {
        let _ = announced;
        self.call(connection).into_iter().collect()
    }

    /// Whether the user has begun a transaction that has not ended.
    fn is_in_transaction(&self) -> bool {
        false
    }
}

/// A client library with its type erased.
pub(in crate::client) type AnyLibrary = Boxed<dyn ClientLibrary>;

impl AnyLibrary {
    pub(in crate::client) fn new(library: impl ClientLibrary) -> Self {
        Self(Box::new(library))
    }

    pub(in crate::client) fn is_plain(&self) -> bool {
        self.downcast_ref::<Plain>().is_some()
    }
}

impl Serialize for AnyLibrary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize(&*self.0, serializer)
    }
}

/// The library that overrides nothing.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(in crate::client) struct Plain;

impl ClientLibrary for Plain {}
