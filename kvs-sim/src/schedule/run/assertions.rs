//! Checks expectations against the current state of a run.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, Outcome, ShownValues, Value,
};
use kvs_process::process::{Mark, NodeId};
use kvs_process::routing::view::ShardName;
use kvs_process::status::{ServerRole, StorageRef};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Time;

use super::super::print::outcome;
use super::super::{Expected, Statement};
use super::Problem;
use crate::world::{Observer, World};
use crate::{Operation, TraceEntry, TraceEvent};

/// The past events that expectations refer to.
#[derive(Clone, Default)]
pub struct Observations {
    marks: SortedSet<(NodeId, Mark)>,
    /// The notifications that each client has received.
    notices: SortedMap<NodeId, Vec<String>>,
}

impl Observations {
    /// Observes an entry of a trace.
    pub fn add(&mut self, entry: &TraceEntry) {
        match &entry.what {
            TraceEvent::Marked { node, mark, .. } => _ = self.marks.insert((*node, *mark)),
            TraceEvent::Told { node, message } => self.told(*node, message),
            _ => {}
        }
    }

    fn told(&mut self, client: NodeId, message: &Message) {
        if let Message::Noticed(noticed) = message {
            self.notices.entry(client).or_default().push(format!("{:#}", noticed.notice));
        }
    }
}

impl Observer for Observations {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Marked { node, mark, .. } => _ = self.marks.insert((node, mark)),
            WorldEvent::Told { node, message } => self.told(node, message),
            _ => {}
        }
    }
}

/// A run at one moment, as far as expectations refer to it.
pub struct RunState<'a> {
    /// The store and its options.
    pub config: &'a ClusterConfig,
    /// The names of the nodes.
    pub names: &'a Names,
    /// The world at that moment.
    pub world: &'a World,
    /// The events up to that moment.
    pub observed: &'a Observations,
    /// Returns the last operation that a client has called.
    pub last_operation: &'a dyn Fn(NodeId) -> Option<&'a Operation>,
}

impl RunState<'_> {
    /// Checks an expectation about the state of the run. All other statements pass, also those that expect a verdict or
    /// a violated invariant.
    pub fn check(&self, statement: &Statement) -> Result<(), Problem> {
        match statement {
            Statement::ExpectHeld { node, key, values } => self.expect_held(*node, key, values),
            Statement::ExpectAgree(agree) => {
                let found = agrees(self.world, self.config);
                let words = |agree: bool| if agree { "equal data" } else { "different data" };
                expect(*agree == found, || (words(*agree).into(), words(found).into()))
            }
            Statement::ExpectUp { node, up } => {
                let words = |up: bool| format!("{} {}", self.names.name(*node), if up { "up" } else { "down" });
                expect(self.world.is_up(*node) == *up, || (words(*up), words(!up)))
            }
            Statement::ExpectLast { client, expected } => self.expect_last(*client, expected),
            Statement::ExpectMark { mark, node } => self.expect_mark(mark, *node),
            Statement::ExpectHeard { client, notices } => self.expect_heard(*client, notices),
            _ => Ok(()),
        }
    }

    fn expect_last(&self, client: NodeId, expected: &Expected) -> Result<(), Problem> {
        let Some(last) = (self.last_operation)(client) else {
            return expect(false, || (outcome(expected), "no operation".into()));
        };
        // A run that was rewound knows its future.
        let ends_later = last.ended.as_ref().is_some_and(|ended| ended.at > self.world.now());
        let found = if ends_later { Expected::Pending } else { ended(last) };
        expect(expected.is_met_by(&found), || (outcome(expected), outcome(&found)))
    }

    fn expect_held(&self, node: NodeId, key: &Key, values: &[Value]) -> Result<(), Problem> {
        let found =
            match self.world.node(node).as_server().filter(|_| self.world.is_up(node)).map(|server| server.read(key)) {
                Some(answer) => ShownValues(answer.values().unwrap_or_default()).to_string(),
                None => "a server that is down".into(),
            };
        let expected = ShownValues(values).to_string();
        expect(expected == found, || (expected, found))
    }

    /// Checks the client's last notifications, as many as are expected. If none are expected, there must be none at
    /// all.
    fn expect_heard(&self, client: NodeId, expected: &[String]) -> Result<(), Problem> {
        let all = self.observed.notices.get(&client).map_or(&[][..], Vec::as_slice);
        let last = if expected.is_empty() { all } else { &all[all.len().saturating_sub(expected.len())..] };
        let words = |notices: &[String]| if notices.is_empty() { "nothing".into() } else { notices.join(" | ") };
        expect(expected == last, || (words(expected), words(last)))
    }

    fn expect_mark(&self, mark: &str, node: NodeId) -> Result<(), Problem> {
        let left: Vec<&str> =
            self.observed.marks.iter().filter(|(at, _)| *at == node).map(|(_, mark)| mark.0).collect();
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
    world.node_ids().filter_map(|node| world.node(node).as_client()).all(kvs_process::client::ClientNode::is_idle)
}

/// Whether all running servers of each shard have and show the same data, all views are in effect, and no handoff is
/// in progress.
pub(super) fn agrees(world: &World, config: &ClusterConfig) -> bool {
    let up = world.node_ids().filter(|node| world.is_up(*node));
    let servers = up.filter_map(|node| Some((node, world.node(node).as_server()?)));
    let mut first_of: SortedMap<Option<&ShardName>, StorageRef<'_>> = SortedMap::new();
    let (mut epochs, mut terms) = (SortedSet::new(), SortedMap::new());
    let waits_for_all = config.replication().waits_for_all();
    for (node, server) in servers {
        let status = server.status();
        if status.role == Some(ServerRole::Idle) {
            continue;
        }
        if let (Some(StorageRef::Lattice(shown)), StorageRef::Lattice(stored)) = (status.read_copy, server.storage())
            && !shown.iter().eq(stored.iter())
        {
            return false;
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
            (StorageRef::Machine(first), StorageRef::Machine(config)) => first.save() == config.save(),
            (StorageRef::Lattice(first), StorageRef::Lattice(config)) => first.iter().eq(config.iter()),
            (StorageRef::Versioned(first), StorageRef::Versioned(config)) => first == config,
            _ => false,
        };
        if !is_same {
            return false;
        }
    }
    epochs.len() <= 1
}
