//! The zoo's page, on which the type `KVSServer<V, Storage, Router>` is the control above a running cluster.
//!
//! - `parts` offers other parts for the type of a store, and `program` writes it as Rust.
//! - `opening` has the run with which a store opens, and `retell` repeats a run in another store.
//! - `guarantees` lists what a store gives and lacks, and `examples` has runs that show a lack.
//! - `numbers` counts the requests of a run, `cost` the messages of one request, and `swap` compares both with the
//!   store before.

pub mod cost;
pub mod examples;
pub mod guarantees;
pub mod numbers;
pub mod opening;
pub mod parts;
mod program;
pub mod retell;
pub mod swap;

use kvs_draw::keyspace::{Keyspace, holders};
use kvs_draw::player::Player;
use kvs_process::model::{ObjectType, Value};
use kvs_sim::Input;
use kvs_sim::words::{counted, list};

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

/// Says which keys have other owners, if the reader's last input has changed the shards.
pub fn moved_keys(player: &Player) -> Option<String> {
    /// With more keys than this, they are only counted.
    const NAMED_MAX: usize = 4;
    let (_, Input::View { .. }) = player.recording().inputs()[..player.inputs_done()].last()? else { return None };
    let keys = Keyspace::new(player)?;
    let moved: Vec<String> = keys.dots.iter().filter(|dot| dot.has_moved).map(|dot| format!("`{}`", dot.key)).collect();
    let share = format!("**{} of {}**", moved.len(), counted(keys.dots.len(), "key"));
    let names = if (1..=NAMED_MAX).contains(&moved.len()) { format!(": {}", list(moved)) } else { String::new() };
    let shards = counted(keys.shards.len(), "shard");
    Some(format!("The store now has {shards}. That moves {share}{names}. The others stay where they are."))
}
