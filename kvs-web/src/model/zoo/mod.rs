//! The zoo's page, on which the type `KVSServer<V, Storage, Router>` is the control above a running cluster.
//!
//! - `parts` offers other parts for the type of a store, and `program` writes it as Rust.
//! - `opening` has the run with which a store opens, and `retell` repeats a run in another store.
//! - `guarantees` lists what a store gives and lacks, and `numbers` compares a run with that of the store before.

pub mod guarantees;
pub mod numbers;
pub mod opening;
pub mod parts;
mod program;
pub mod retell;

use kvs_draw::keyspace::holders;
use kvs_draw::player::Player;
use kvs_process::model::{ObjectType, Value};

/// The five stores of the KVS Zoo that this project is named after: their names here, and their titles there.
pub const PRESETS: [(&str, &str); 5] = [
    ("local", "Local"),
    ("replicated", "Replicated"),
    ("sharded", "Sharded"),
    ("sharded-replicated", "Sharded + replicated"),
    ("linearizable", "Linearizable"),
];

/// Says whether the running replicas agree on the key of the latest request. None unless they merge values, and one
/// of them has a value.
pub fn agreement(player: &Player) -> Option<String> {
    player.config().values.merging()?;
    let object = player.config().workload().object();
    let latest = player.history().latest(player.now()).next()?;
    let key = latest.op().key().cloned().or_else(|| object.map(ObjectType::key))?;
    let world = player.world();
    let running = holders(player, &key).into_iter().filter(|server| world.is_up(*server));
    let reads: Vec<_> = running.filter_map(|server| Some(world.node(server).as_server()?.read(&key))).collect();
    let [first, _, ..] = &reads[..] else { return None };
    if reads.iter().any(|read| read != first) {
        return Some(format!("The replicas differ on `{key}`."));
    }
    let held: Vec<&str> = first.values()?.iter().map(Value::as_str).collect();
    let agreed = format!("The replicas agree that `{key}` is {}.", held.join(" and "));
    match held.len() {
        0 => None,
        2.. if object.is_none() => Some(agreed + " They keep concurrent writes as **siblings**."),
        _ => Some(agreed),
    }
}
