//! Traces values and messages back to the clients that wrote them, so that pictures can color them by client.
//!
//! This works for any protocol, because it only compares keys and values with the latest writes in the run's history.
//! It ignores [open traffic](is_open_traffic), the stream of generated requests that puts load on a store.

use kvs_process::message::Message;
use kvs_process::model::{ClientId, Key, RequestId, Value, Write};
use kvs_process::process::NodeId;

use super::Player;

/// How many of the latest operations are searched for writes.
const OPERATIONS_MAX: usize = 60;
/// The maximum number of operations to scan when looking for writes. Unlike `OPERATIONS_MAX`, this includes the
/// generated background requests that the search skips.
const SCANNED_OPERATIONS_MAX: usize = 3_000;
/// How many of the latest writes a message is compared with, to find out which one it carries.
const CARRIED_WRITES_MAX: usize = 8;
/// How many servers are checked for whether they still have a value.
const SERVERS_MAX: usize = 5;

/// A write, and the client that requested it.
pub struct ClientWrite {
    /// The key and its new value.
    pub write: Write,
    /// The writer.
    pub client: NodeId,
}

/// The latest writes before a player's current moment.
pub struct RecentWrites<'a> {
    player: &'a Player,
    /// The writes, newest first. Refused writes and generated background load are left out.
    writes: Vec<ClientWrite>,
    has_open_traffic: bool,
}

impl<'a> RecentWrites<'a> {
    /// Collects the writes from the player's history.
    pub fn new(player: &'a Player) -> Self {
        let now = player.now();
        let history = player.history();
        let has_open_traffic = history
            .latest(now)
            .take(OPERATIONS_MAX)
            .any(|operation| is_open_traffic(operation.id));
        let operations = history
            .latest(now)
            .take(SCANNED_OPERATIONS_MAX)
            .filter(|operation| !is_open_traffic(operation.id))
            .take(OPERATIONS_MAX);

        let mut writes = Vec::new();
        for operation in operations {
            let ended = operation.ended.as_ref();
            if ended.is_some_and(|ended| ended.at <= now && ended.outcome.is_refused()) {
                continue;
            }
            let client = operation.client();
            let op = operation.op();
            let puts = op.puts();
            // An operation without puts can still write, as a deletion does.
            if puts.is_empty()
                && let Some(key) = op.written()
                && let Some(write) = Write::from_op(op, key)
            {
                writes.push(ClientWrite { write, client });
            }
            for (key, value) in puts {
                let write = Write {
                    key: key.clone(),
                    value: Some(value.clone()),
                };
                writes.push(ClientWrite { write, client });
            }
        }
        Self {
            player,
            writes,
            has_open_traffic,
        }
    }

    /// Whether any of the latest operations is [generated load](is_open_traffic).
    pub(super) fn has_open_traffic(&self) -> bool {
        self.has_open_traffic
    }

    /// Whether more than one of the writes is to this key.
    pub fn has_several_to(&self, key: &Key) -> bool {
        self.writes.iter().filter(|recent| recent.write.key == *key).count() > 1
    }

    /// Returns the latest write to this key.
    pub fn latest_to(&self, key: &Key) -> Option<&Write> {
        self.writes
            .iter()
            .map(|recent| &recent.write)
            .find(|write| write.key == *key)
    }

    /// Returns the client that wrote this value, unless the same client has overwritten it since.
    pub fn writer_of(&self, key: &Key, value: &Value) -> Option<NodeId> {
        let writes_to_key = || self.writes.iter().filter(|recent| recent.write.key == *key);
        let origin = writes_to_key().find(|recent| recent.write.value.as_ref() == Some(value))?;
        let latest_by_writer = writes_to_key().find(|recent| recent.client == origin.client)?;
        let is_current = latest_by_writer.write == origin.write || self.is_one_of_several(key, value);
        is_current.then_some(origin.client)
    }

    /// Whether some server has this value as one of several for the key, as in a set. If so, a later write hasn't
    /// replaced it.
    fn is_one_of_several(&self, key: &Key, value: &Value) -> bool {
        self.player
            .config()
            .server_ids()
            .take(SERVERS_MAX)
            .filter_map(|node| self.player.world().node(node).as_server())
            .any(|server| {
                server
                    .read(key)
                    .values()
                    .is_some_and(|values| values.len() > 1 && values.contains(value))
            })
    }

    /// Returns the newest write that a message carries, with its client.
    pub fn write_in(&self, message: &Message) -> Option<&ClientWrite> {
        let label = message.label();
        let mut latest = self.writes.iter().take(CARRIED_WRITES_MAX);
        latest.find(|recent| label.carries(&recent.write))
    }
}

/// Whether a request is *open traffic*: generated load, which a client sends on behalf of anonymous users.
pub fn is_open_traffic(id: RequestId) -> bool {
    id.client.session >= ClientId::FIRST_OPEN_SESSION
}
