//! Checks expectations against the current state of a run.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_core::command::{BatchData, BatchResult, KVStoreError};
use kvs_core::op::{BatchOperation, KVSOperation, KVSResponse, Key, Outcome, ShownValues, Value};
use kvs_core::process::NodeId;
use kvs_core::routing::view::ShardName;
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::status::ServerRole;
use kvs_core::storage::StorageRef;
use kvs_core::zoo::Architecture;

use super::super::Expected;
use super::{Interpreter, Problem};
use crate::Operation;
use crate::world::World;

impl Interpreter<'_> {
    pub(super) fn expect_held(&self, node: NodeId, key: &Key, values: &[Value]) -> Result<(), Problem> {
        let found = match self
            .world()
            .node(node)
            .as_server()
            .filter(|_| self.world().is_up(node))
            .map(|server| server.read(key))
        {
            Some(answer) => ShownValues(answer.values().unwrap_or_default()).to_string(),
            None => "a server that is down".into(),
        };
        let expected = ShownValues(values).to_string();
        expect(expected == found, || (expected, found))
    }

    /// Checks the client's last notifications, as many as are expected. If none are expected, there must be none at
    /// all.
    pub(super) fn expect_heard(&self, client: NodeId, expected: &[String]) -> Result<(), Problem> {
        let all = self.story.notices.get(&client).map_or(&[][..], Vec::as_slice);
        let last = if expected.is_empty() { all } else { &all[all.len().saturating_sub(expected.len())..] };
        let words = |notices: &[String]| if notices.is_empty() { "nothing".into() } else { notices.join(" | ") };
        expect(expected == last, || (words(expected), words(last)))
    }

    pub(super) fn expect_mark(&self, mark: &str, node: NodeId) -> Result<(), Problem> {
        let left: Vec<&str> = self.story.marks.iter().filter(|(at, _)| *at == node).map(|(_, mark)| mark.0).collect();
        let found = if left.is_empty() { "none".into() } else { left.join("; ") };
        expect(left.contains(&mark), || (format!("the mark \"{mark}\" at {}", self.names.name(node)), found))
    }
}

pub(super) fn expect(holds: bool, words: impl FnOnce() -> (String, String)) -> Result<(), Problem> {
    if holds {
        return Ok(());
    }
    let (expected, found) = words();
    Err(Problem::Expected { expected, found })
}

/// Converts an operation's current state to the outcome that an expectation can name.
pub(super) fn ended(operation: &Operation) -> Expected {
    match operation.ended.as_ref().map(|ended| &ended.outcome) {
        None => Expected::Pending,
        Some(Outcome::Maybe) => Expected::Unknown,
        Some(Outcome::MaybeClosed) => Expected::UnknownClosed,
        Some(Outcome::Ok(KVSResponse::PutAt(version))) => Expected::OkAt(*version),
        Some(Outcome::Ok(KVSResponse::GetAt(versioned))) => Expected::ValueAt(versioned.clone()),
        Some(Outcome::Ok(KVSResponse::Refused(KVStoreError::VersionMismatch { actual, .. }))) => {
            Expected::RefusedAt(*actual)
        }
        Some(Outcome::Ok(KVSResponse::GetResult { values, .. })) => Expected::Values(values.clone()),
        Some(Outcome::Unavailable) => Expected::Unavailable,
        // Only servers give the answers of the transaction protocol, and no schedule has a user's types.
        Some(Outcome::Ok(
            KVSResponse::PutOk
            | KVSResponse::DeleteOk
            | KVSResponse::Cleared
            | KVSResponse::Transaction(_)
            | KVSResponse::Custom(_),
        )) => Expected::Ok,
        Some(Outcome::Ok(result)) if result.refusal().is_some() => Expected::Refused,
        Some(Outcome::Ok(KVSResponse::Exists(is_there))) => Expected::Values(answer(*is_there)),
        Some(Outcome::Ok(KVSResponse::Size(size))) => Expected::Values(number(*size)),
        Some(Outcome::Ok(KVSResponse::Keys(keys))) => Expected::Values(names(keys)),
        Some(Outcome::Ok(KVSResponse::Batch(results))) => {
            let commands = match operation.op() {
                KVSOperation::Batch(commands) => &commands[..],
                _ => &[],
            };
            let found: Vec<Vec<Value>> = commands.iter().zip(results.iter()).filter_map(found).collect();
            if found.is_empty() { Expected::Ok } else { Expected::Batch(found) }
        }
        Some(Outcome::Ok(KVSResponse::Refused(_))) => Expected::Refused,
        Some(Outcome::Ok(result @ (KVSResponse::Items(_) | KVSResponse::All { .. }))) => {
            Expected::Items(result.items().iter().map(|item| (item.key.clone(), item.values.clone())).collect())
        }
    }
}

fn answer(is_there: bool) -> Vec<Value> {
    Value::new(if is_there { "yes" } else { "no" }).into_iter().collect()
}

fn number(number: u64) -> Vec<Value> {
    Value::new(&format!("{number}")).into_iter().collect()
}

fn names(keys: &[Key]) -> Vec<Value> {
    keys.iter().filter_map(|key| Value::new(key.as_str()).ok()).collect()
}

/// Returns the result of a read in a batch; None for writes and failed commands.
fn found((command, result): (&BatchOperation, &BatchResult)) -> Option<Vec<Value>> {
    match result {
        BatchResult::Success(BatchData::Done) | BatchResult::Error(_) => None,
        _ if command.is_write() => None,
        BatchResult::Success(BatchData::Value(value)) => Some([value.clone()].into()),
        BatchResult::Success(BatchData::Answer(is_there)) => Some(answer(*is_there)),
        BatchResult::Success(BatchData::Keys(keys)) => Some(names(keys)),
        BatchResult::Success(BatchData::Count(count)) => Some(number(*count)),
        BatchResult::NotFound => Some(Vec::new()),
    }
}

pub(super) fn is_idle(world: &World) -> bool {
    world.node_ids().filter_map(|node| world.node(node).as_client()).all(kvs_core::server::Client::is_idle)
}

/// Whether all running servers of each shard have the same data, all views are in effect, and no handoff is in
/// progress.
pub(super) fn agrees(world: &World, store: &Architecture) -> bool {
    let up = world.node_ids().filter(|node| world.is_up(*node));
    let servers = up.filter_map(|node| Some((node, world.node(node).as_server()?)));
    let mut first_of: SortedMap<Option<&ShardName>, StorageRef<'_>> = SortedMap::new();
    let (mut epochs, mut terms) = (SortedSet::new(), SortedMap::new());
    let waits_for_all = store.properties().waits_for_all;
    for (node, server) in servers {
        let status = server.status();
        if status.role == Some(ServerRole::Idle) {
            continue;
        }
        let mut shard = None;
        if let Some(shards) = status.shards {
            if !shards.is_settled {
                return false;
            }
            let view = shards.map.view();
            epochs.insert(view.epoch);
            shard = shards.group.or_else(|| Some(&view.shard_of(node)?.name));
            if shard.is_none() {
                continue;
            }
        }
        // In a new view, the state transfer may still be in progress.
        let is_starting = status.role.is_some_and(ServerRole::is_leading) && !status.leads;
        if waits_for_all && (is_starting || *terms.entry(shard).or_insert(status.term) != status.term) {
            return false;
        }
        let first = first_of.entry(shard).or_insert(server.storage());
        let is_same = match (*first, server.storage()) {
            (StorageRef::Machine(first), StorageRef::Machine(store)) => first.save() == store.save(),
            (StorageRef::Lattice(first), StorageRef::Lattice(store)) => first.iter().eq(store.iter()),
            (StorageRef::Versioned(first), StorageRef::Versioned(store)) => first.iter().eq(store.iter()),
            _ => false,
        };
        if !is_same {
            return false;
        }
    }
    epochs.len() <= 1
}
