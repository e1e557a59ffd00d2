//! The requests that clients send to servers, and the responses.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::data::SortedMap;
use crate::model::{Dependencies, HybridTimestamp, KVSOperation, KVSResponse, Key, RequestId, Value, VectorClock};
use crate::time::Time;

/// A request from a client to a server. `C` is the command of a state machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request<C = KVSOperation> {
    /// The request ID. A retry has the same one.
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
    /// Divides the request among the shards that own its keys. One without keys goes to the first shard.
    pub fn split(self: &Arc<Self>, shard_of: &dyn Fn(&Key) -> usize) -> Vec<(usize, Arc<Self>)> {
        let mut shards: SortedMap<usize, Vec<Key>> = SortedMap::new();
        for key in self.op.keys() {
            shards.entry(shard_of(key)).or_default().push(key.clone());
        }
        if shards.len() <= 1 {
            return vec![(shards.keys().next().copied().unwrap_or(0), self.clone())];
        }
        let part = |keys: Vec<Key>| Arc::new(Self { op: KVSOperation::MGet(keys.into()), ..(**self).clone() });
        shards.into_iter().map(|(shard, keys)| (shard, part(keys))).collect()
    }
}

/// A response from a server to a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Response {
    /// The ID of the request.
    pub id: RequestId,
    /// The result.
    pub result: KVSResponse,
    /// The versions and updates on which the result depends. The client's session has seen them from now on.
    pub seen: Seen,
}

/// The versions and updates that a session has seen. The client sends them with every request, to any server. Each kind
/// of store uses one of the fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    /// With causal delivery: the updates seen. A replica that lacks some of them delays the request.
    pub updates: VectorClock,
    /// With tracked dependencies: the latest version seen of each key. Reads wait for these versions.
    pub versions: Option<Arc<Dependencies>>,
    /// With hybrid logical clocks: the latest timestamp seen. A write gets a later one.
    pub time: HybridTimestamp,
}

/// A put or a deletion of one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// The key.
    pub key: Key,
    /// The new value; None for a deletion.
    pub value: Option<Value>,
}

impl Write {
    /// Returns what an operation writes to a key. None if it doesn't write the key.
    pub fn of(op: &KVSOperation, key: &Key) -> Option<Self> {
        let value = op.puts().into_iter().rev().find(|(written, _)| *written == key).map(|(_, value)| value.clone());
        (value.is_some() || op.writes(key)).then(|| Self { key: key.clone(), value })
    }

    /// Whether these values, read under the key, are the result of this write.
    pub fn is_in(&self, values: &[Value]) -> bool {
        self.value.as_ref().map_or(values.is_empty(), |value| values.contains(value))
    }

    /// Whether one of these requests is this write.
    pub fn is_among(&self, requests: &[Arc<Request>]) -> bool {
        requests.iter().any(|request| Self::of(&request.op, &self.key).as_ref() == Some(self))
    }
}
