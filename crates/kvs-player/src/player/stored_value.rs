//! A server's keys and values as text, so that figures can show and compare them whatever the store's value type is.

use kvs_process::model::{Key, StoredCrdt, VectorClock};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::Node;
use kvs_process::time::Time;

/// The maximum number of keys that are read from a server's storage.
const KEYS_MAX: usize = 8;

/// A key and its value on one server, prepared for display.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoredValue {
    /// The key, as text.
    pub key: String,
    /// The value that a read returns.
    pub value: String,
    /// The same as a client has written it, without a version.
    pub written: String,
    /// A newer value that the server has stored, but doesn't return to clients yet.
    pub held_back: Option<String>,
    /// The parts of `value`, if it has several: concurrent versions (siblings), or the elements of a set.
    pub siblings: Vec<String>,
    /// The value's vector clock. Empty if the store has no vector clocks.
    pub clock: VectorClock,
    /// The timestamp of the write, in a store in which the last write wins.
    pub timestamp: Option<Time>,
}

impl StoredValue {
    /// Returns one item for each of a server's first `KEYS_MAX` keys. Returns nothing if the node is a client.
    pub fn per_key(node: &Node) -> Vec<Self> {
        let Some(server) = node.as_server() else {
            return Vec::new();
        };
        server
            .storage()
            .keys()
            .iter()
            .take(KEYS_MAX)
            .map(|key| Self::read(server, key))
            .collect()
    }

    /// Like [`Self::per_key`], but if the server lists its concurrent values (siblings) separately, returns one item
    /// for each of them.
    pub fn per_sibling(node: &Node) -> Vec<Self> {
        let Some(siblings) = node.as_server().and_then(Server::siblings) else {
            return Self::per_key(node);
        };
        siblings
            .iter()
            .map(|(key, value)| Self {
                key: key.to_string(),
                value: value.to_string(),
                written: value.to_string(),
                ..Self::default()
            })
            .collect()
    }

    fn read(server: &Server, key: &Key) -> Self {
        let clock = server.storage().entry(key).context;
        let timestamp = server.storage().crdt(key).and_then(StoredCrdt::timestamp);
        let response = server.read(key);
        let siblings = match response.values() {
            Some(values) if values.len() > 1 => values.iter().map(ToString::to_string).collect(),
            _ => Vec::new(),
        };
        let written = match response.values() {
            Some([only]) => only.to_string(),
            _ => response.to_string(),
        };
        Self {
            key: key.to_string(),
            value: response.to_string(),
            written,
            held_back: server.held_back(key).map(|newer| newer.to_string()),
            siblings,
            clock,
            timestamp: timestamp.map(|timestamp| timestamp.time),
        }
    }

    /// Whether `others` has an item with the same key and value.
    pub fn is_among(&self, others: &[Self]) -> bool {
        others
            .iter()
            .any(|other| other.key == self.key && other.value == self.value)
    }

    /// Returns the newest value that the server has, even if it still holds that value back from clients.
    pub fn newest(&self) -> &str {
        self.held_back.as_ref().unwrap_or(&self.value)
    }

    /// Whether both have the same newest value, clock and timestamp. It doesn't matter whether a server still hides
    /// that value from clients.
    pub fn is_same_version(&self, other: &Self) -> bool {
        self.newest() == other.newest() && self.clock == other.clock && self.timestamp == other.timestamp
    }

    /// Formats the key and the value, as in `x = 1`.
    pub fn line(&self) -> String {
        format!("{} = {}", self.key, self.value)
    }
}

/// Returns how many of the writes in a clock were made at this replica.
pub fn writes_at(clock: &VectorClock, node: NodeId) -> u64 {
    clock
        .iter()
        .filter(|(replica, _)| replica.node == node)
        .map(|(_, count)| count)
        .sum()
}
