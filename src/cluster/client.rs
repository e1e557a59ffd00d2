//! The requests that a client of a [`Cluster`] can send.
//!
//! Which methods a [`Client`] has depends on the store's value type. This file has those for state machines and plain
//! strings; `built_in.rs` has the rest.

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation as Op, KVSResponse, Key, Value};
use kvs_sim::Input;

use crate::machine::{from_response, to_op};
use crate::values::KeyValue;
use crate::{Cluster, Error, NodeId, StateMachine};

/// A client of a [`Cluster`]. Which requests it can send depends on the store's value type `V`.
///
/// Each request waits for its reply, while simulated time passes. A client of a built-in backend retries for a few
/// seconds.
///
/// # Errors
///
/// Any request can fail with:
///
/// - [`Error::Unavailable`] or [`Error::Unknown`] if no reply comes.
/// - [`Error::Refused`] if the store refuses it.
/// - [`Error::Invalid`] if a key has more than 64 characters or a string more than 256, if the server passed to
///   [`at`](Self::at) doesn't exist, if this client exceeds the cluster's limit of eight clients, or if the reply
///   doesn't fit the request.
/// - [`Error::Failed`] if your code panics or breaks its laws or invariants meanwhile.
pub struct Client<'a, V, P = ()> {
    pub(super) cluster: &'a mut Cluster<V, P>,
    /// This client's node, or an error if the cluster has run out of clients. Each request returns that
    /// error, so that [`Cluster::client`] doesn't have to return a `Result`.
    pub(super) node: Result<NodeId, Error>,
    /// The server that was chosen with [`at`](Self::at).
    server: Option<NodeId>,
}

impl<'a, V, P> Client<'a, V, P> {
    pub(crate) fn new(cluster: &'a mut Cluster<V, P>, node: Result<NodeId, Error>) -> Self {
        Self {
            cluster,
            node,
            server: None,
        }
    }

    /// Sends the requests to this server, not to the one that the router chooses.
    #[must_use]
    pub fn at(self, server: NodeId) -> Self {
        Self {
            server: Some(server),
            ..self
        }
    }

    /// Returns the server that was chosen with [`at`](Self::at), or an error if it doesn't exist.
    pub(super) fn target(&self) -> Result<Option<NodeId>, Error> {
        self.server
            .map(|server| self.cluster.check_server_id(server))
            .transpose()
    }

    /// Sends a request, and waits for the response. `extract` takes the result out of the response, or returns `None`
    /// if the response doesn't fit this kind of request.
    pub(super) fn send<T>(&mut self, op: Op, extract: impl FnOnce(&KVSResponse) -> Option<T>) -> Result<T, Error> {
        let to = self.target()?;
        let request = op.to_string();
        let response = self.cluster.call(self.node.clone()?, Call { op, to })?;
        extract(&response).ok_or_else(|| Error::Invalid(format!("`{response}` is no reply to `{request}`")))
    }

    pub(super) fn write(&mut self, op: Op) -> Result<(), Error> {
        self.send(op, |response| response.is_confirmation().then_some(()))
    }

    /// Returns all values of a key. There can be several if the store keeps concurrent writes.
    pub(super) fn read(&mut self, key: &str) -> Result<Vec<String>, Error> {
        self.send(Op::Get(Key::new(key)?), |response| {
            Some(response.values()?.iter().map(|value| value.as_str().into()).collect())
        })
    }
}

impl<M: StateMachine, P> Client<'_, M, P> {
    /// Sends a command to the state machine, and waits for its response.
    ///
    /// # Errors
    ///
    /// Without a reply, returns [`Error::Unknown`] if the command may still take effect, and otherwise
    /// [`Error::Unavailable`]. See also the errors of [any request](Client#errors).
    pub fn call(&mut self, command: M::Command) -> Result<M::Response, Error> {
        self.send(to_op::<M>(command)?, from_response::<M>)
    }

    /// Sends a command without waiting for its response, so no simulated time passes. [`Cluster::check`] still checks
    /// the response. If this client has an earlier request pending, the command is sent once that request has ended.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if the command's key is too long, if the server passed to [`at`](Self::at) doesn't
    /// exist, or if this client exceeds the cluster's limit of eight clients.
    pub fn start(&mut self, command: M::Command) -> Result<(), Error> {
        let call = Call {
            op: to_op::<M>(command)?,
            to: self.target()?,
        };
        self.cluster.act(Input::Call {
            client: self.node.clone()?,
            call: call.into(),
        })
    }
}

/// Implements `put`, `get` and `delete` for value types in which a key holds a single string.
macro_rules! impl_string_requests {
    ($($Values:ty),*) => {$(
        impl<P> Client<'_, $Values, P> {
            /// Stores a value under a key.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of
            /// [any request](Client#errors).
            pub fn put(&mut self, key: &str, value: &str) -> Result<(), Error> {
                self.write(Op::Put(Key::new(key)?, Value::new(value)?))
            }

            /// Returns the value of a key; None if it has none.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
            pub fn get(&mut self, key: &str) -> Result<Option<String>, Error> {
                Ok(self.read(key)?.pop())
            }

            /// Deletes a key.
            ///
            /// # Errors
            ///
            /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of
            /// [any request](Client#errors).
            pub fn delete(&mut self, key: &str) -> Result<(), Error> {
                self.write(Op::Delete(Key::new(key)?))
            }
        }
    )*};
}

#[cfg(feature = "stores")]
pub(super) use impl_string_requests;

impl_string_requests!(KeyValue);
