//! The requests that clients send to servers, and the responses.
//!
//! Besides an operation or its result, both carry a summary of what the client has [`Seen`]. That lets a server keep
//! the client's session causally consistent, even if the client has so far talked to other servers.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::data::SortedMap;
use crate::model::{Dependencies, HybridTimestamp, KVSOperation, KVSResponse, Key, RequestId, Value, VectorClock};
use crate::time::Time;

/// A request from a client to a server. `C` is the type of the operation, which can be a state machine's own command
/// type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request<C = KVSOperation> {
    /// Identifies the request. A retry has the same ID.
    pub id: RequestId,
    /// The operation.
    pub op: C,
    /// When the client started the operation, by the client's wall clock.
    pub called: Time,
    /// The causal context that the client has read for this key. A write replaces only the values that this context
    /// covers.
    pub context: VectorClock,
    /// The versions and updates, of all keys, that the client's session has seen.
    pub seen: Seen,
    /// The epoch of the shard map by which the client routed the request.
    pub epoch: u32,
}

impl Request {
    /// Creates the request of a client that has seen no values and no shard map, and whose clock is at zero.
    pub fn new(id: RequestId, op: KVSOperation) -> Self {
        Self {
            id,
            op,
            called: Time::ZERO,
            context: VectorClock::default(),
            seen: Seen::default(),
            epoch: 0,
        }
    }

    /// Splits a multi-key read into one request per shard, and returns each part with the index of its shard. Other
    /// requests stay whole, and a request without keys goes to shard 0.
    pub fn split(self: &Arc<Self>, shard_of: &dyn Fn(&Key) -> usize) -> Vec<(usize, Arc<Self>)> {
        let mut keys_by_shard: SortedMap<usize, Vec<Key>> = SortedMap::new();
        for key in self.op.keys() {
            keys_by_shard.entry(shard_of(key)).or_default().push(key.clone());
        }
        if keys_by_shard.len() <= 1 {
            let shard = keys_by_shard.keys().next().copied().unwrap_or(0);
            return vec![(shard, self.clone())];
        }

        keys_by_shard
            .into_iter()
            .map(|(shard, keys)| {
                let part = Self {
                    op: KVSOperation::MGet(keys.into()),
                    ..Self::clone(self)
                };
                (shard, Arc::new(part))
            })
            .collect()
    }
}

/// A response from a server to a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Response {
    /// The ID of the request.
    pub id: RequestId,
    /// The result.
    pub result: KVSResponse,
    /// The versions and updates that the result depends on. The client adds them to what its session has seen.
    pub seen: Seen,
}

/// The versions and updates that a session has seen. The client sends them with every request, to any server. Each kind
/// of store uses one of the fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    /// The updates seen, in stores with causal delivery. A replica delays the request until it has applied them.
    pub updates: VectorClock,
    /// The latest version seen of each key, in stores that track dependencies. Reads wait for these versions.
    pub versions: Option<Arc<Dependencies>>,
    /// The latest timestamp seen, in stores with hybrid logical clocks. The session's next write gets a later
    /// timestamp.
    pub time: HybridTimestamp,
}

/// A put or a deletion of one key. Figures and explanations use this type to follow a write through messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// The key.
    pub key: Key,
    /// The new value; None for a deletion.
    pub value: Option<Value>,
}

impl Write {
    /// Returns what an operation writes to a key. None if it doesn't write the key.
    pub fn from_op(op: &KVSOperation, key: &Key) -> Option<Self> {
        // If a batch puts the key several times, the last put wins.
        let last_put = op.puts().into_iter().rfind(|(written, _)| *written == key);
        if last_put.is_none() && !op.writes(key) {
            return None;
        }

        let value = last_put.map(|(_, value)| value.clone());
        Some(Self {
            key: key.clone(),
            value,
        })
    }

    /// Whether a read of the key that returned `values` reflects this write.
    pub fn is_reflected_in(&self, values: &[Value]) -> bool {
        match &self.value {
            Some(value) => values.contains(value),
            None => values.is_empty(),
        }
    }

    /// Whether any of `requests` performs this write.
    pub fn is_among(&self, requests: &[Arc<Request>]) -> bool {
        requests
            .iter()
            .any(|request| Self::from_op(&request.op, &self.key).as_ref() == Some(self))
    }
}
