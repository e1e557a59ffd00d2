//! The methods of a [`Cluster`] and its clients that exist only for particular value types.
//!
//! Each `impl` block covers one kind of values, so the signatures can differ: `get` returns a list for [`Siblings`],
//! for example, and a value with its version for [`Versioned`].

use std::time::Duration;

use kvs_process::data::Encoded;
use kvs_process::message::Watch;
use kvs_process::model::{
    BatchOperation, BatchResult, CrdtWrite, CustomOp, KVSOperation as Op, KVSResponse, Key, Value,
};
use kvs_sim::Input;

use super::client::{Client, impl_string_requests};
use crate::data::decode;
use crate::smr::{Metrics, Notice};
use crate::time::Span;
use crate::values::{Causal, KVStoreSMR, LastWriteWins, Siblings, Version, Versioned};
use crate::{Cluster, Crdt, Error, NodeId};

impl Cluster<KVStoreSMR> {
    /// Returns a replica's state, serialized as for a transfer to another replica. Equal states give equal bytes. Use
    /// [`KVStoreSMR::deserialize_state`] to restore the state.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, if it is down or not a replica, or if its state has more
    /// than 64 MiB.
    pub fn snapshot(&self, server: NodeId) -> Result<Vec<u8>, Error> {
        self.state_machine(server)?.serialize_state().map_err(Error::invalid)
    }

    /// Returns a replica's metrics since it started.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if it is down or not a replica.
    pub fn metrics(&self, server: NodeId) -> Result<Metrics, Error> {
        Ok(self.state_machine(server)?.metrics())
    }

    fn state_machine(&self, server: NodeId) -> Result<&KVStoreSMR, Error> {
        let machine = self
            .running_node(server)?
            .as_server()
            .and_then(|server| server.storage().machine());
        machine.ok_or_else(|| Error::Invalid(format!("{} is no replica", self.name(server))))
    }

    fn first_server(&self) -> NodeId {
        self.runner.config().entry_points().next().unwrap_or(NodeId(0))
    }

    /// Returns the notifications that a client has received since the last call.
    fn take_notices(&mut self, client: NodeId) -> Vec<Notice> {
        self.notices
            .0
            .extract_if(.., |(node, _)| *node == client)
            .map(|(_, notice)| notice)
            .collect()
    }
}

/// The requests for a store whose values are your own [`Crdt`]. Stores of built-in registers refuse these requests, so
/// use `put`, `get` and `delete` there.
impl<V: Crdt> Client<'_, V> {
    /// Asks a replica to apply `update` to the value of `key`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of [any
    /// request](Client#errors).
    pub fn update(&mut self, key: &str, update: V::Update) -> Result<(), Error> {
        self.write(CrdtWrite::<V, _>::Update(update).to_op(Key::new(key)?))
    }

    /// Asks a replica to merge `value` into the current value of `key`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unknown`] if no reply comes: the write may still take effect. See also the errors of [any
    /// request](Client#errors).
    pub fn merge(&mut self, key: &str, value: V) -> Result<(), Error> {
        self.write(CrdtWrite::<V, V::Update>::Merge(value).to_op(Key::new(key)?))
    }

    /// Reads the value of `key` from a replica. Returns `None` if that replica has no value for the key.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn value(&mut self, key: &str) -> Result<Option<V>, Error> {
        let data = Encoded {
            bytes: [].into(),
            text: "read".into(),
        };
        let read = CustomOp {
            key: Key::new(key)?,
            is_write: false,
            data,
        };
        self.send(Op::Custom(read.into()), |response| match response {
            KVSResponse::Custom(value) => Some(Some(decode(&value.bytes))),
            // If the key is missing, the server sends the response of an ordinary get, with no values.
            response => response.values().map(|_| None),
        })
    }
}

impl_string_requests!(LastWriteWins, Causal, KVStoreSMR);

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
        self.send(Op::Exists(Key::new(key)?), |response| match response {
            KVSResponse::Exists(exists) => Some(*exists),
            _ => None,
        })
    }

    /// Returns all keys, in order.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn list_keys(&mut self) -> Result<Vec<String>, Error> {
        self.send(Op::ListKeys, |response| match response {
            KVSResponse::Keys(keys) => Some(keys.iter().map(|key| key.as_str().into()).collect()),
            _ => None,
        })
    }

    /// Returns the number of keys.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn size(&mut self) -> Result<u64, Error> {
        self.send(Op::Size, |response| match response {
            KVSResponse::Size(size) => Some(*size),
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
    /// Returns [`Error::Invalid`] if the batch is empty or has more than 16 operations. If the store refuses an
    /// operation, returns [`Error::Refused`] with the reason. See also the errors of [any request](Client#errors).
    pub fn batch(&mut self, operations: impl IntoIterator<Item = BatchOperation>) -> Result<Vec<BatchResult>, Error> {
        self.send(Op::Batch(operations.into_iter().collect()), |response| match response {
            KVSResponse::Batch(results) => Some(results.to_vec()),
            _ => None,
        })
    }

    /// Subscribes to changes of all keys that start with `prefix`. The client subscribes at the replica chosen with
    /// [`at`](Self::at), or else at the first replica. The subscription takes effect when the request reaches that
    /// replica.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if the store's notifications are off, if the prefix is too long for a key, if the
    /// server passed to [`at`](Self::at) doesn't exist, or if this client exceeds the cluster's limit of eight clients.
    pub fn subscribe(&mut self, prefix: &str) -> Result<(), Error> {
        let server = self.target()?.unwrap_or_else(|| self.cluster.first_server());
        let watch = Watch {
            server,
            prefix: Key::new(prefix)?,
            is_on: true,
        };
        self.cluster.act(Input::Watch {
            client: self.node.clone()?,
            watch: watch.into(),
        })
    }

    /// Returns the notifications that have arrived since the last call, in order. No time passes.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if this client exceeds the cluster's limit of eight clients.
    pub fn notifications(&mut self) -> Result<Vec<Notice>, Error> {
        Ok(self.cluster.take_notices(self.node.clone()?))
    }
}

impl Client<'_, Versioned> {
    /// Stores a value if the key has the `expected` version, and returns the new version. Pass [`Version::ABSENT`] to
    /// create a key.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the key has another version, or if it unexpectedly exists or is missing. Returns
    /// [`Error::Unknown`] if the client can't tell whether the write took effect. See also the errors of
    /// [any request](Client#errors).
    pub fn put(&mut self, key: &str, value: &str, expected: Version) -> Result<Version, Error> {
        self.send(
            Op::PutIf(Key::new(key)?, Value::new(value)?, expected),
            |response| match response {
                KVSResponse::PutAt(version) => Some(*version),
                _ => None,
            },
        )
    }

    /// Returns the value of a key with its version; None if it has none.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Unavailable`] if no reply comes. See also the errors of [any request](Client#errors).
    pub fn get(&mut self, key: &str) -> Result<Option<Versioned>, Error> {
        self.send(Op::Get(Key::new(key)?), |response| match response {
            KVSResponse::GetAt(versioned) => Some(Some(versioned.clone())),
            // If the key is missing, the server sends the response of an ordinary get, with no values.
            response => response.values().map(|_| None),
        })
    }
}
