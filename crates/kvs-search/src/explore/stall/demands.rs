//! Lists the requests that a store must serve to pass a progress check.
//!
//! A store can stall on one kind of request while it serves all others. So the list has a read, a write, and one
//! request of each other kind that the store takes. It also tests that a client's retry succeeds after a lost reply.

use alloc::vec::Vec;

use kvs_process::model::{BatchOperation, KVSOperation, Key, OperationKind, Value, Version, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;
use kvs_sim::Runner;

use super::site::HealthySite;
use crate::explore::custom;
use crate::explore::random::{RunRng, reads_several_keys};

/// A request that must succeed if a client tries long enough.
#[derive(Clone)]
pub(super) struct Demand {
    pub(super) client: NodeId,
    pub(super) request: DemandedRequest,
    /// The servers that the client tries in turn. One of them must serve the request. If the list is empty, the client
    /// has to find a server by itself.
    pub(super) servers: Vec<NodeId>,
    pub(super) first_reply: FirstReply,
}

impl Demand {
    fn new(client: NodeId, request: DemandedRequest, servers: Vec<NodeId>) -> Self {
        Self {
            client,
            request,
            servers,
            first_reply: FirstReply::Arrives,
        }
    }
}

/// Whether the network delivers the first reply to each request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FirstReply {
    Arrives,
    /// The first reply is dropped, so only the client's retry can succeed.
    IsLost,
}

/// The kind of request that the client of a [`Demand`] keeps sending until it succeeds.
#[derive(Clone)]
pub(super) enum DemandedRequest {
    /// A get. In a store without keys, a read of its single object.
    Read(Key),
    /// A put of a new value. In a store without keys, an update of its single object.
    Write(Key),
    /// The request that the store's custom specification generates from this seed. All attempts use the same seed, or
    /// else a kind of request that works could hide a kind that stalls.
    Custom(u64),
    /// An operation that is sent unchanged in each attempt.
    Other(KVSOperation),
}

impl DemandedRequest {
    /// Replaces this request with a random custom one if the store has a custom specification.
    fn or_custom(self, config: &ClusterConfig, random: &mut RunRng) -> Self {
        if config.custom.specification.is_some() {
            Self::Custom(random.next_seed())
        } else {
            self
        }
    }

    /// Returns the operation to send in one attempt at this request. The caller must pass a different `number` for each
    /// attempt in the run.
    pub(super) fn operation(&self, number: u32, runner: &Runner) -> Option<KVSOperation> {
        let config = runner.config();
        let keyless_request = || {
            let is_read = matches!(self, Self::Read(_));
            config.workload().request(is_read, number)
        };
        match self {
            Self::Read(key) => keyless_request().or(Some(KVSOperation::Get(key.clone()))),
            Self::Write(key) => {
                let value = Value::abridged(&format!("last{}", runner.history().operations().len()));
                keyless_request().or(Some(KVSOperation::Put(key.clone(), value)))
            }
            Self::Custom(seed) => custom::request(config, number, &mut Stream::new(*seed, StreamPurpose::Workload)),
            Self::Other(op) => Some(op.clone()),
        }
    }
}

/// Returns the requests that the cluster must serve while only `servers` are up and reachable. Clients try `servers` in
/// order, so the caller should put the leader first, if there is one.
pub(super) fn for_cluster(servers: &[NodeId], runner: &Runner) -> Vec<Demand> {
    let config = runner.config();
    let Some(client) = config.client_ids().next() else {
        return Vec::new();
    };
    let mut random = RunRng::new(runner.recording().seed);
    let key = recent_keys(runner).remove(0);

    // If clients can find the right server, it is enough that one server answers. Otherwise, a client may be tied to
    // any of the servers, so each server is tested separately.
    let one_is_enough =
        config.routing == RoutingOptions::Leader || config.custom.router.is_some() || config.has_views();
    let group_size = if one_is_enough { usize::MAX } else { 1 };
    let groups: Vec<&[NodeId]> = servers.chunks(group_size).collect();
    let sampled_group = random.pick(&groups, servers);

    // These come first, so that no earlier demand has helped a client to find a server.
    let mut demands = if config.routing == RoutingOptions::Failover {
        for_failover(runner)
    } else {
        Vec::new()
    };
    for group in groups {
        for request in read_and_write(&key, config, &mut random) {
            demands.push(Demand::new(client, request, group.to_vec()));
        }
    }

    // Operations other than reads and writes go to just one random group of servers. Runs with other seeds cover the
    // other groups.
    for op in other_operations(config, &key) {
        let request = DemandedRequest::Other(op);
        demands.push(Demand::new(client, request, sampled_group.to_vec()));
    }

    if config.client.retries > 0 && !config.has_transactions() {
        for request in read_and_write(&key, config, &mut random) {
            demands.push(Demand {
                client,
                request,
                servers: servers.to_vec(),
                first_reply: FirstReply::IsLost,
            });
        }
    }
    demands
}

/// Returns the requests that each client must get served without being told which servers are up.
pub(super) fn for_failover(runner: &Runner) -> Vec<Demand> {
    let config = runner.config();
    let mut random = RunRng::new(runner.recording().seed);
    let keys = recent_keys(runner);
    let mut demands = Vec::new();

    for (client, key) in config.client_ids().zip(keys.iter().cycle()) {
        let mut requests = read_and_write(key, config, &mut random);
        // A read and a write find their server in different ways, and the second request profits from the first.
        if random.one_in(2) {
            requests.reverse();
        }
        demands.extend(requests.map(|request| Demand::new(client, request, Vec::new())));
    }
    demands
}

/// Returns a read and a write of `key`. The read comes first, because it must succeed without the help of a new write.
fn read_and_write(key: &Key, config: &ClusterConfig, random: &mut RunRng) -> [DemandedRequest; 2] {
    let read = DemandedRequest::Read(key.clone()).or_custom(config, random);
    let write = DemandedRequest::Write(key.clone()).or_custom(config, random);
    [read, write]
}

/// Returns the requests that `site` must serve while it is cut off: each of its clients reads and writes the recently
/// used keys. Returns `None` if any of these keys has no owner among the site's servers.
pub(super) fn for_site(site: &HealthySite, runner: &Runner) -> Option<Vec<Demand>> {
    let map = runner.config().initial_shard_map();
    let mut random = RunRng::new(runner.recording().seed);
    let mut demands = Vec::new();

    // Each key is read twice, because reading one key can make a client depend on a newer version of a key that it has
    // already read.
    for kind in [DemandedRequest::Read, DemandedRequest::Read, DemandedRequest::Write] {
        for key in recent_keys(runner) {
            let owner = *site.servers.iter().find(|server| map.owns(**server, &key))?;
            for &client in &site.clients {
                let request = kind(key.clone()).or_custom(runner.config(), &mut random);
                demands.push(Demand::new(client, request, vec![owner]));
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
    if config.supports(OperationKind::CompareAndSet) {
        operations.push(Cas(key.clone(), value.clone(), value.clone()));
    }
    if config.supports(OperationKind::ConditionalPut) {
        operations.push(PutIf(key.clone(), value.clone(), Version::ABSENT));
    }
    if config.supports(OperationKind::Delete) {
        operations.push(Delete(key.clone()));
    }
    if config.supports(OperationKind::Command) {
        let batch = Batch([BatchOperation::Get(key.clone())].into_iter().collect());
        operations.extend([
            PutFor(key.clone(), value, Span::from_secs(1)),
            Exists(key.clone()),
            batch,
        ]);
        operations.extend([ListKeys, Size, Clear]);
    }
    operations
}

/// Returns the most recently used keys, latest first. The list is never empty.
fn recent_keys(runner: &Runner) -> Vec<Key> {
    const KEYS_MAX: usize = 4;

    let mut keys = Vec::new();
    let operations = runner.history().operations();
    for key in operations.iter().rev().filter_map(|operation| operation.op().key()) {
        if keys.len() < KEYS_MAX && !keys.contains(key) {
            keys.push(key.clone());
        }
    }
    if keys.is_empty() { vec![numbered_key(1)] } else { keys }
}
