//! Repeats a run in another store: the same requests and faults at the same times.
//!
//! Nodes correspond by their *site*. The first client and the first replica of each shard are in Berlin, the second
//! ones in Tokyo, and so on. So a wall around Tokyo stays there, however many servers Tokyo has.

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Keyless, ObjectModel, UpdateType, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};
use kvs_sim::edit::renumbered;
use kvs_sim::{Input, Links, Recording, Sim};

/// The key of requests that had none.
const KEY: &str = "cart";
/// The value that each client writes in place of a number.
const ITEMS: [&str; 4] = ["milk", "eggs", "tea", "rice"];
/// The site of a view service: Lima, where neither Alice nor Bob is.
const THIRD_SITE: usize = 2;

/// The position of a node, in terms that mean the same in all stores.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Place {
    node: NodeId,
    role: Role,
    shard: u32,
    site: usize,
}

/// Returns the places of all nodes, in their order. Shards of one server each stand at different sites.
fn places(config: &ClusterConfig) -> Vec<Place> {
    let has_rows = config.shard_size().is_some_and(|size| size > 1);
    let mut places: Vec<Place> = Vec::new();
    for node in config.server_ids().chain(config.client_ids()) {
        let role = match config.role(node) {
            Role::Server => Role::Replica,
            role => role,
        };
        let shard = if has_rows && role != Role::Client { config.shard_index(node).unwrap_or(0) } else { 0 };
        let before = places.iter().filter(|other| (other.role, other.shard) == (role, shard)).count();
        places.push(Place { node, role, shard, site: if role == Role::ViewService { THIRD_SITE } else { before } });
    }
    places
}

impl Place {
    /// Returns the node of another store that has the same place.
    fn same_among(self, others: &[Self]) -> Option<NodeId> {
        others.iter().find(|other| **other == Self { node: other.node, ..self }).map(|other| other.node)
    }

    /// Returns the nearest node of another store: the same one, else one at the same site, else the first server.
    fn nearest_among(self, others: &[Self]) -> NodeId {
        let neighbor = others.iter().find(|other| other.site == self.site).map(|other| other.node);
        self.same_among(others).or(neighbor).unwrap_or(NodeId(0))
    }
}

/// Returns the run in another store. Leaves out the inputs that are impossible there.
pub fn retold(run: &Recording, config: &ClusterConfig) -> Recording {
    let old = &run.config;
    let (before, after) = (places(old), places(config));
    let same = |node: NodeId| before.get(node.index())?.same_among(&after);
    let side_of = |side: &Vec<NodeId>| {
        after.iter().filter(|place| side.contains(&place.nearest_among(&before))).map(|place| place.node).collect()
    };
    let is_wall =
        |sides: &[Vec<NodeId>]| old.server_ids().all(|server| sides.iter().any(|side| side.contains(&server)));
    let wall = |sides: &[Vec<NodeId>]| {
        let sides: Vec<Vec<NodeId>> = sides.iter().map(side_of).filter(|side: &Vec<_>| !side.is_empty()).collect();
        (sides.len() > 1).then_some(Links::Between(sides))
    };

    let mut retold = Recording::new(config.clone(), run.seed);
    let mut sim = Sim::new(config, run.seed, &mut ());
    for (at, input) in run.inputs() {
        let input = match input {
            Input::Cut(Links::Between(sides)) if is_wall(sides) => wall(sides).map(Input::Cut),
            Input::Heal(Links::Between(sides)) if is_wall(sides) => wall(sides).map(Input::Heal),
            Input::Call { client, call } => {
                let call = Call { op: request(&call.op, *client, old, config), to: call.to.and_then(same) };
                same(*client).map(|client| Input::Call { client, call: call.into() })
            }
            // The other store has other messages, and may have other shards.
            Input::Message { .. } => None,
            Input::View { .. } if old.sharding != config.sharding => None,
            _ => renumbered(input, &same),
        };
        if let Some(input) = input.filter(|input| sim.foresee(input).is_ok()) {
            retold.record(*at, input);
        }
    }
    retold
}

/// Translates a request of a client of one store to the values of another. To a counter, the first client adds 1, the
/// second 2, and so on.
pub(super) fn request(op: &KVSOperation, client: NodeId, from: &ClusterConfig, to: &ClusterConfig) -> KVSOperation {
    let person = client.index() - from.servers as usize;
    let written = match op {
        _ if from.workload() == to.workload() => return op.clone(),
        KVSOperation::Get(_) | KVSOperation::Keyless(Keyless::Read) => None,
        // Only an object's first update stands for a write. Another one, such as a removal, would change its meaning.
        _ if is_further_update(op, from) => return op.clone(),
        _ if from.workload().model() == Some(ObjectModel::Counter) => {
            Some(Value::abridged(ITEMS[person % ITEMS.len()]))
        }
        KVSOperation::Put(_, value) | KVSOperation::Keyless(Keyless::Update { argument: value, .. }) => {
            Some(value.clone())
        }
        _ => return op.clone(),
    };
    match (to.workload().object(), written) {
        (None, None) => KVSOperation::Get(Key::abridged(KEY)),
        (None, Some(value)) => KVSOperation::Put(Key::abridged(KEY), value),
        (Some(_), None) => KVSOperation::Keyless(Keyless::Read),
        (Some(object), Some(value)) => {
            let update = &object.updates[0];
            let number = client.0 - from.servers + 1;
            update.request(match object.model {
                Some(ObjectModel::Set) => value,
                Some(ObjectModel::Counter) => UpdateType::unique_argument(number),
                None => (update.argument)(number),
            })
        }
    }
}

fn is_further_update(op: &KVSOperation, config: &ClusterConfig) -> bool {
    let first = config.workload().object().map(|object| object.updates[0].verb);
    op.as_update().is_some_and(|(verb, _)| Some(verb) != first)
}
