//! The requests that a client of a [`Cluster`] can send.

use std::time::Duration;

use kvs_process::data::Encoded;
use kvs_process::message::{Call, Watch};
use kvs_process::model::{
    BatchOperation, BatchResult, Change, CustomOp, KVSOperation as Op, KVSResponse as Answer, Key, Value,
};
use kvs_sim::Input;

use crate::data::decode;
use crate::machine::{from_answer, to_op};
use crate::smr::Notice;
use crate::{
    Causal, Cluster, Crdt, Error, KVStoreSMR, KeyValue, LastWriteWins, NodeId, Siblings, Span, StateMachine, Version,
    Versioned,
};

/// A client of a [`Cluster`]. Its requests depend on the values `V`.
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
/// - [`Error::Invalid`] if a key has more than 64 characters or a string more than 256, if [`at`](Self::at) names no
///   server, if eight other clients were used before, or if the reply doesn't fit the request.
/// - [`Error::Failed`] if your code panics or breaks its laws or invariants meanwhile.
pub struct Client<'a, V> {
    cluster: &'a mut Cluster<V>,
    node: Result<NodeId, Error>,
    server: Option<String>,
}

impl<'a, V> Client<'a, V> {
    pub(crate) fn new(cluster: &'a mut Cluster<V>, node: Result<NodeId, Error>) -> Self {
        Self { cluster, node, server: None }
    }

    /// Sends the requests to this server, not to the one that the router chooses.
    #[must_use]
    pub fn at(self, server: &str) -> Self {
        Self { server: Some(server.into()), ..self }
    }

    fn target(&self) -> Result<Option<NodeId>, Error> {
        self.server.as_deref().map(|name| self.cluster.server(name)).transpose()
    }

    /// Sends a request, and interprets the answer. `result` returns None for an answer to another kind of request.
    fn send<T>(&mut self, op: Op, result: impl FnOnce(&Answer) -> Option<T>) -> Result<T, Error> {
        let (to, asked) = (self.target()?, op.to_string());
        let answer = self.cluster.call(self.node.clone()?, Call { op, to })?;
        result(&answer).ok_or_else(|| Error::Invalid(format!("`{answer}` is no reply to `{asked}`")))
    }

    fn write(&mut self, op: Op) -> Result<(), Error> {
        self.send(op, |answer| answer.is_confirmation().then_some(()))
    }

    fn read(&mut self, key: &str) -> Result<Vec<String>, Error> {
        self.send(Op::Get(Key::new(key)?), |answer| {
            Some(answer.values()?.iter().map(|it| it.as_str().into()).collect())
        })
    }
}

impl<M: StateMachine> Client<'_, M> {
    /// Has the state machine execute a command, and returns its response.
    ///
    /// # Errors
    ///
    /// Without a reply, returns [`Error::Unknown`] if the command may still take effect, and otherwise
    /// [`Error::Unavailable`]. See also the errors of [any request](Client#errors).
    pub fn call(&mut self, command: M::Command) -> Result<M::Response, Error> {
        self.send(to_op::<M>(command)?, from_answer::<M>)
    }

    /// Sends a command without waiting for its response, which [`Cluster::check`] judges all the same. No time passes.
    /// If this client still waits for an earlier request, it sends the command when that has ended.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if the command's key is too long, if [`at`](Self::at) names no server, or if eight
    /// other clients were used before.
    pub fn start(&mut self, command: M::Command) -> Result<(), Error> {
        let call = Call { op: to_op::<M>(command)?, to: self.target()? };
        self.cluster.act(Input::Call { client: self.node.clone()?, call: call.into() })
    }
}

/// The requests for your own [`Crdt`]. The built-in registers refuse them: they have `put`, `get` and `delete`.
impl<V: Crdt> Client<'_, V> {
    /// Has a replica apply an update to the value of a key.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of [any
    /// request](Client#errors).
    pub fn update(&mut self, key: &str, update: V::Update) -> Result<(), Error> {
        self.write(Change::<V, _>::Update(update).to_op(Key::new(key)?))
    }

    /// Has a replica merge a value into that of a key.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of [any
    /// request](Client#errors).
    pub fn merge(&mut self, key: &str, value: V) -> Result<(), Error> {
        self.write(Change::<V, V::Update>::Merge(value).to_op(Key::new(key)?))
    }

    /// Returns a replica's value of a key; None if it has none.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn value(&mut self, key: &str) -> Result<Option<V>, Error> {
        let data = Encoded { bytes: [].into(), text: "read".into() };
        self.send(Op::Custom(CustomOp { key: Key::new(key)?, is_write: false, data }.into()), |answer| match answer {
            Answer::Custom(value) => Some(Some(decode(&value.bytes))),
            answer => answer.values().map(|_| None),
        })
    }
}

macro_rules! strings {
    ($($Values:ty),*) => {$(
        impl Client<'_, $Values> {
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

            /// Deletes a key. A [`Process`](crate::Process) refuses this.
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

strings!(KeyValue, LastWriteWins, Causal, KVStoreSMR);

impl Client<'_, Siblings> {
    /// Stores a value under a key. It replaces the siblings that this client has read or written.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of [any
    /// request](Client#errors).
    pub fn put(&mut self, key: &str, value: &str) -> Result<(), Error> {
        self.write(Op::Put(Key::new(key)?, Value::new(value)?))
    }

    /// Returns all concurrent values of a key, in alphabetical order.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn get(&mut self, key: &str) -> Result<Vec<String>, Error> {
        self.read(key)
    }

    /// Deletes the siblings that this client has read or written.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of [any
    /// request](Client#errors).
    pub fn delete(&mut self, key: &str) -> Result<(), Error> {
        self.write(Op::Delete(Key::new(key)?))
    }
}

impl Client<'_, KVStoreSMR> {
    /// Stores a value that expires after this time.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the key is empty, the value too large, or the store full. See also the errors of
    /// [any request](Client#errors).
    pub fn put_for(&mut self, key: &str, value: &str, ttl: Duration) -> Result<(), Error> {
        self.write(Op::PutFor(Key::new(key)?, Value::new(value)?, Span::from(ttl)))
    }

    /// Returns whether a key has a value.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn exists(&mut self, key: &str) -> Result<bool, Error> {
        self.send(Op::Exists(Key::new(key)?), |answer| match answer {
            Answer::Exists(exists) => Some(*exists),
            _ => None,
        })
    }

    /// Returns all keys, in order.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn list_keys(&mut self) -> Result<Vec<String>, Error> {
        self.send(Op::ListKeys, |answer| match answer {
            Answer::Keys(keys) => Some(keys.iter().map(|key| key.as_str().into()).collect()),
            _ => None,
        })
    }

    /// Returns the number of keys.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn size(&mut self) -> Result<u64, Error> {
        self.send(Op::Size, |answer| match answer {
            Answer::Size(size) => Some(*size),
            _ => None,
        })
    }

    /// Deletes all keys.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of [any
    /// request](Client#errors).
    pub fn clear(&mut self) -> Result<(), Error> {
        self.write(Op::Clear)
    }

    /// Executes 1 to 16 operations atomically: if the store refuses one, none takes effect.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] for no operations or more than 16, and [`Error::Refused`] with the reason for which
    /// the store refused one. See also the errors of [any request](Client#errors).
    pub fn batch(&mut self, operations: impl IntoIterator<Item = BatchOperation>) -> Result<Vec<BatchResult>, Error> {
        self.send(Op::Batch(operations.into_iter().collect()), |answer| match answer {
            Answer::Batch(results) => Some(results.to_vec()),
            _ => None,
        })
    }

    /// Subscribes to the changes of all keys with this prefix, at the first replica or at the one named by
    /// [`at`](Self::at). The subscription begins when its message arrives.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if the store's notifications are off, if the prefix is too long for a key, if
    /// [`at`](Self::at) names no server, or if eight other clients were used before.
    pub fn subscribe(&mut self, prefix: &str) -> Result<(), Error> {
        let server = self.target()?.unwrap_or_else(|| self.cluster.first_server());
        let watch = Watch { server, prefix: Key::new(prefix)?, is_on: true };
        self.cluster.act(Input::Watch { client: self.node.clone()?, watch: watch.into() })
    }

    /// Returns the notifications that have arrived since the last call, in order. No time passes.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if eight other clients were used before this one.
    pub fn notifications(&mut self) -> Result<Vec<Notice>, Error> {
        Ok(self.cluster.take_notices(self.node.clone()?))
    }
}

impl Client<'_, Versioned> {
    /// Stores a value if the key has the `expected` version, or with [`Version::ABSENT`] if it doesn't exist. Returns
    /// the new version.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the key has another version, or if it exists or is missing against the
    /// expectation. Returns [`Error::Unknown`] if the client can't tell whether the write took effect. See also the
    /// errors of [any request](Client#errors).
    pub fn put(&mut self, key: &str, value: &str, expected: Version) -> Result<Version, Error> {
        self.send(Op::PutIf(Key::new(key)?, Value::new(value)?, expected), |answer| match answer {
            Answer::PutAt(version) => Some(*version),
            _ => None,
        })
    }

    /// Returns the value of a key with its version; None if it has none.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn get(&mut self, key: &str) -> Result<Option<Versioned>, Error> {
        self.send(Op::Get(Key::new(key)?), |answer| match answer {
            Answer::GetAt(versioned) => Some(Some(versioned.clone())),
            answer => answer.values().map(|_| None),
        })
    }
}
