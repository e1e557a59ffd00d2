//! Lists the requests that a trial insists on: a read, a write, and one of each other kind that the store takes.

use alloc::vec::Vec;

use kvs_process::model::{BatchOperation, KVSOperation, Key, OperationKind, Value, Version, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::random::{Purpose, Stream};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;

use super::site::HealthySite;
use crate::Runner;
use crate::explore::custom;
use crate::explore::random::{Random, reads_several_keys};

/// A request that must succeed if a client tries long enough.
#[derive(Clone)]
pub(super) struct Demand {
    pub(super) client: NodeId,
    pub(super) request: Request,
    /// The servers that are asked in turn. One of them must serve it.
    pub(super) asked: Vec<NodeId>,
    pub(super) first_reply: FirstReply,
}

/// Whether the network delivers the first reply to each request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FirstReply {
    Arrives,
    /// So only a retry can succeed.
    IsLost,
}

/// The operation of a [`Demand`].
#[derive(Clone)]
pub(super) enum Request {
    /// A get, or a read of the store's object.
    Read(Key),
    /// A put of a new value, or an update of the store's object.
    Write(Key),
    /// The request of a user's type that this seed draws. With another one for each attempt, a kind that is served
    /// would hide one that isn't.
    Custom(u64),
    Other(KVSOperation),
}

impl Request {
    /// Replaces a read or a write by any request of a user's type, if the store has such a type.
    fn fitted(self, config: &ClusterConfig, random: &mut Random) -> Self {
        if config.custom.specification.is_some() { Self::Custom(random.below(u32::MAX).into()) } else { self }
    }

    /// Returns the operation of an attempt. `number` is unique in the run.
    pub(super) fn operation(&self, number: u32, runner: &Runner) -> Option<KVSOperation> {
        let config = runner.config();
        match self {
            Self::Read(key) => config.workload().request(true, number).or(Some(KVSOperation::Get(key.clone()))),
            Self::Write(key) => {
                let value = Value::abridged(&format!("last{}", runner.history().operations().len()));
                config.workload().request(false, number).or(Some(KVSOperation::Put(key.clone(), value)))
            }
            Self::Custom(seed) => custom::request(config, number, &mut Stream::new(*seed, Purpose::Workload)),
            Self::Other(op) => Some(op.clone()),
        }
    }
}

/// Returns the demands on these servers, of which the first leads if any does.
pub(super) fn of_cluster(servers: &[NodeId], runner: &Runner) -> Vec<Demand> {
    let config = runner.config();
    let Some(client) = config.client_ids().next() else { return Vec::new() };
    let mut random = Random::new(runner.recording().seed);
    let key = recent_keys(runner).remove(0);
    // Other clients stay with their server, or ask all in turn. So each server must serve them.
    let one_is_enough =
        config.routing == RoutingOptions::Leader || config.custom.router.is_some() || config.has_views();
    let targets: Vec<&[NodeId]> = servers.chunks(if one_is_enough { usize::MAX } else { 1 }).collect();
    let one_target = random.pick(&targets, servers);
    // The read comes first, because it must not depend on a write that happens to follow.
    let mut read_and_write =
        || [Request::Read, Request::Write].map(|kind| kind(key.clone()).fitted(config, &mut random));
    let demand = |request, asked: &[NodeId], first_reply| Demand { client, request, asked: asked.into(), first_reply };

    let mut demands = Vec::new();
    for asked in &targets {
        demands.extend(read_and_write().map(|request| demand(request, asked, FirstReply::Arrives)));
    }
    // Other runs ask the other servers for these.
    let others = other_operations(config, &key).into_iter().map(Request::Other);
    demands.extend(others.map(|request| demand(request, one_target, FirstReply::Arrives)));
    if config.client.retries > 0 && !config.has_transactions() {
        demands.extend(read_and_write().map(|request| demand(request, servers, FirstReply::IsLost)));
    }
    demands
}

/// Lets each client of a site read and write the recent keys there. None if the site lacks one of the keys.
pub(super) fn of_site(site: &HealthySite, runner: &Runner) -> Option<Vec<Demand>> {
    let map = runner.config().first_map();
    let mut random = Random::new(runner.recording().seed);
    let mut demands = Vec::new();
    // A read can make its client depend on a key that it has read before, so it reads each key twice.
    for kind in [Request::Read, Request::Read, Request::Write] {
        for key in recent_keys(runner) {
            let owner = *site.servers.iter().find(|server| map.owns(**server, &key))?;
            for &client in &site.clients {
                let request = kind(key.clone()).fitted(runner.config(), &mut random);
                demands.push(Demand { client, request, asked: vec![owner], first_reply: FirstReply::Arrives });
            }
        }
    }
    Some(demands)
}

/// Returns one operation of each kind that random runs send to a store, other than gets and puts.
fn other_operations(config: &ClusterConfig, key: &Key) -> Vec<KVSOperation> {
    use kvs_process::model::OperationOf::{
        Batch, Cas, Clear, Delete, Exists, GetAll, ListKeys, MGet, PutFor, PutIf, Size,
    };
    let mut operations = Vec::new();
    if config.custom.specification.is_some() || !config.workload().has_keys() {
        return operations;
    }
    let value = Value::abridged("last");
    if reads_several_keys(config) {
        operations.extend([MGet((1..=4).map(numbered_key).collect()), GetAll]);
    }
    if config.takes(OperationKind::CompareAndSet) {
        operations.push(Cas(key.clone(), value.clone(), value.clone()));
    }
    if config.takes(OperationKind::ConditionalPut) {
        operations.push(PutIf(key.clone(), value.clone(), Version::ABSENT));
    }
    if config.takes(OperationKind::Delete) {
        operations.push(Delete(key.clone()));
    }
    if config.takes(OperationKind::Command) {
        let batch = Batch([BatchOperation::Get(key.clone())].into_iter().collect());
        operations.extend([PutFor(key.clone(), value, Span::from_secs(1)), Exists(key.clone()), batch]);
        operations.extend([ListKeys, Size, Clear]);
    }
    operations
}

/// Returns the keys that were used last, the latest first. There is at least one.
fn recent_keys(runner: &Runner) -> Vec<Key> {
    const KEYS_MAX: usize = 4;
    let mut keys = Vec::new();
    for key in runner.history().operations().iter().rev().filter_map(|operation| operation.op().key()) {
        if keys.len() < KEYS_MAX && !keys.contains(key) {
            keys.push(key.clone());
        }
    }
    if keys.is_empty() { vec![numbered_key(1)] } else { keys }
}
