//! Translates a run for another store, keeping the same requests and faults at the same times.
//!
//! The nodes of the two stores are matched by their *site*. The first client and the first replica of each shard are in
//! Berlin, the second ones in Tokyo, and so on. So a partition that isolates Tokyo does so in both stores, however many
//! servers Tokyo has. Requests are adapted to the store's values: a put may become an addition to a set or a counter,
//! and vice versa.

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Keyless, ObjectModel, UpdateType, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};
use kvs_sim::edit::renumbered;
use kvs_sim::{Input, Links, Recording, Sim};

/// The key that a request gets when it comes from a store without keys, such as a counter.
const KEY: &str = "cart";
/// The values that replace increments when a run moves from a counter to another store, indexed by client.
const ITEMS: [&str; 4] = ["milk", "eggs", "tea", "rice"];
/// The site of the view service, which appoints the primary in a primary-backup store. It is the third site, away from
/// the first two clients.
const VIEW_SERVICE_SITE: usize = 2;

/// Translates a run for the store `config`. Leaves out the inputs that are impossible there.
pub fn translate_run(run: &Recording, config: &ClusterConfig) -> Recording {
    let old = &run.config;
    let nodes = NodeMapping {
        old: positions(old),
        new: positions(config),
    };
    let counterpart = |node| nodes.counterpart(node);
    // A cut that assigns every server to a side is a full partition. Its translation must also assign a side to the
    // nodes that only the new store has.
    let is_partition = |sides: &[Vec<NodeId>]| {
        old.server_ids()
            .all(|server| sides.iter().any(|side| side.contains(&server)))
    };

    let mut translated = Recording::new(config.clone(), run.seed);
    let mut sim = Sim::new(config, run.seed, &mut ());
    for (at, input) in run.inputs() {
        let input = match input {
            Input::Cut(Links::Between(sides)) if is_partition(sides) => nodes.partition(sides).map(Input::Cut),
            Input::Heal(Links::Between(sides)) if is_partition(sides) => nodes.partition(sides).map(Input::Heal),
            Input::Call { client, call } => {
                let call = Call {
                    op: translate_request(&call.op, *client, old, config),
                    to: call.to.and_then(counterpart),
                };
                counterpart(*client).map(|client| Input::Call {
                    client,
                    call: call.into(),
                })
            }
            // An input about a particular message or layout of shards means nothing in a different store.
            Input::Message { .. } => None,
            Input::View { .. } if old.sharding != config.sharding => None,
            _ => renumbered(input, &counterpart),
        };
        let Some(input) = input else { continue };
        if sim.dry_run(&input).is_ok() {
            translated.record(*at, input);
        }
    }
    translated
}

/// Rewrites a request for the store `from` so that it suits the value type of the store `to`. For example, a put may
/// become an addition to a set. A request without an equivalent is returned unchanged.
pub(super) fn translate_request(
    op: &KVSOperation,
    client: NodeId,
    from: &ClusterConfig,
    to: &ClusterConfig,
) -> KVSOperation {
    let client_index = client.index() - from.servers as usize;
    if from.workload() == to.workload() {
        return op.clone();
    }
    if matches!(op, KVSOperation::Get(_) | KVSOperation::Keyless(Keyless::Read)) {
        return match to.workload().object() {
            Some(_) => KVSOperation::Keyless(Keyless::Read),
            None => KVSOperation::Get(Key::abridged(KEY)),
        };
    }

    let Some(value) = written_value(op, client_index, from) else {
        return op.clone();
    };
    let Some(object) = to.workload().object() else {
        return KVSOperation::Put(Key::abridged(KEY), value);
    };

    // The new store holds one object, such as a set or a counter, so the put becomes that object's first kind of
    // update. A set can add the value itself. Other objects get an argument that depends on the client's number.
    let update = &object.updates[0];
    let number = client.0 - from.servers + 1;
    update.request(match object.model {
        Some(ObjectModel::Set) => value,
        Some(ObjectModel::Counter) => UpdateType::unique_argument(number),
        None => (update.argument)(number),
    })
}

/// Returns the value that a put with the same meaning as `op` would write, if there is such a put.
fn written_value(op: &KVSOperation, client_index: usize, config: &ClusterConfig) -> Option<Value> {
    // Only an object's first kind of update corresponds to a put. A removal from a set, for example, doesn't.
    let first_verb = config.workload().object().map(|object| object.updates[0].verb);
    if op.as_update().is_some_and(|(verb, _)| Some(verb) != first_verb) {
        return None;
    }
    if config.workload().model() == Some(ObjectModel::Counter) {
        return Some(Value::abridged(ITEMS[client_index % ITEMS.len()]));
    }
    match op {
        KVSOperation::Put(_, value) | KVSOperation::Keyless(Keyless::Update { argument: value, .. }) => {
            Some(value.clone())
        }
        _ => None,
    }
}

/// Matches the nodes of the old store with those of the new store. Both lists are indexed by node.
struct NodeMapping {
    old: Vec<NodePosition>,
    new: Vec<NodePosition>,
}

impl NodeMapping {
    /// Returns the new node that has the same position as an old node.
    fn counterpart(&self, node: NodeId) -> Option<NodeId> {
        self.old.get(node.index())?.same_among(&self.new)
    }

    /// Translates a partition: each node of the new store joins the same side as its closest match in the old store.
    /// Returns `None` if that leaves fewer than two sides.
    fn partition(&self, old_sides: &[Vec<NodeId>]) -> Option<Links> {
        let mut sides = Vec::new();
        for old_side in old_sides {
            let side: Vec<NodeId> = self
                .new
                .iter()
                .filter(|position| old_side.contains(&position.nearest_among(&self.old)))
                .map(|position| position.node)
                .collect();
            if !side.is_empty() {
                sides.push(side);
            }
        }
        (sides.len() > 1).then_some(Links::Between(sides))
    }
}

/// The position of a node, in terms that mean the same in all stores.
#[derive(Clone, Copy)]
struct NodePosition {
    node: NodeId,
    role: Role,
    shard: u32,
    site: usize,
}

impl NodePosition {
    /// Returns the node of another store that has the same role, shard and site.
    fn same_among(self, others: &[Self]) -> Option<NodeId> {
        others
            .iter()
            .find(|other| other.role == self.role && other.shard == self.shard && other.site == self.site)
            .map(|other| other.node)
    }

    /// Returns this node's closest match among the nodes of another store. Prefers a node with the same role, shard and
    /// site, then any node at the same site, and falls back to the first server.
    fn nearest_among(self, others: &[Self]) -> NodeId {
        let neighbor = others
            .iter()
            .find(|other| other.site == self.site)
            .map(|other| other.node);
        self.same_among(others).or(neighbor).unwrap_or(NodeId(0))
    }
}

/// Returns the positions of all nodes, in the order of their IDs.
fn positions(config: &ClusterConfig) -> Vec<NodePosition> {
    // A node's site is its index among the nodes with the same role and shard. If each shard has only one server, that
    // would put all servers at the first site, so they all count as shard 0 instead.
    let has_replicated_shards = config.shard_size().is_some_and(|size| size > 1);
    let mut positions: Vec<NodePosition> = Vec::new();
    for node in config.server_ids().chain(config.client_ids()) {
        let role = match config.role(node) {
            Role::Server => Role::Replica,
            role => role,
        };
        let shard = if has_replicated_shards && role != Role::Client {
            config.shard_index(node).unwrap_or(0)
        } else {
            0
        };
        let site = if role == Role::ViewService {
            VIEW_SERVICE_SITE
        } else {
            positions
                .iter()
                .filter(|other| other.role == role && other.shard == shard)
                .count()
        };
        positions.push(NodePosition {
            node,
            role,
            shard,
            site,
        });
    }
    positions
}
