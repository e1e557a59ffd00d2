//! The zoo, where the reader composes a running store by choosing the parts of `KVSServer<V, Storage, Router>`.
//!
//! - [`parts`] has the menu for each part, and `program` writes the chosen store as Rust.
//! - [`opening`] has the run with which a store opens, and [`translate`] carries a run over to another store.
//! - [`guarantees`] lists what a store gives and lacks, and [`examples`] has runs that violate a missing guarantee.
//! - [`stats`] counts the requests of a run, and [`cost`] the messages of one request. [`swap`] compares both with the
//!   previous store.

pub mod cost;
pub mod examples;
pub mod guarantees;
pub mod opening;
pub mod parts;
mod program;
pub mod stats;
pub mod swap;
pub mod translate;

use kvs_draw::keyspace::{Keyspace, servers_of_key};
use kvs_player::Player;
use kvs_process::model::{ObjectType, Value};
use kvs_sim::Input;
use kvs_sim::words::{counted, list};

/// The five stores of the original KVS Zoo, after which this project is named.
pub const PRESETS: [&str; 5] = ["local", "replicated", "sharded", "sharded-replicated", "linearizable"];

/// Says whether the running replicas agree on the key of the latest request. Returns `None` if the store doesn't merge
/// values, if fewer than two replicas are running, or if none of them has a value.
pub fn agreement(player: &Player) -> Option<String> {
    player.config().values.merging()?;
    let object = player.config().workload().object();
    let latest = player.history().latest(player.now()).next()?;
    let key = latest.op().key().cloned().or_else(|| object.map(ObjectType::key))?;

    let world = player.world();
    let reads: Vec<_> = servers_of_key(player, &key)
        .into_iter()
        .filter(|server| world.is_up(*server))
        .filter_map(|server| world.node(server).as_server())
        .map(|server| (server.read(&key), server.held_back(&key)))
        .collect();
    let [first, _, ..] = &reads[..] else { return None };
    if reads.iter().any(|read| read != first) {
        return Some(format!("The replicas differ on `{key}`."));
    }

    let held: Vec<&str> = first.0.values()?.iter().map(Value::as_str).collect();
    let running = if reads.len() < servers_of_key(player, &key).len() {
        "running "
    } else {
        ""
    };
    let opening = if world.cuts().next().is_some() {
        "For now, the"
    } else {
        "The"
    };
    let agreed = format!(
        "{opening} {running}replicas agree that `{key}` is `{}`.",
        held.join("` and `")
    );
    match held.len() {
        0 => None,
        // Several values under one key are siblings, unless they are the contents of an object such as a set.
        2.. if object.is_none() => Some(agreed + " They keep concurrent writes as **siblings**."),
        _ => Some(agreed),
    }
}

/// Says which keys have moved to another shard, if the reader's last input changed the shards.
pub fn moved_keys(player: &Player) -> Option<String> {
    /// If more keys than this have moved, the sentence gives only their number.
    const NAMED_MAX: usize = 4;

    let (_, last_input) = player.recording().inputs()[..player.inputs_done()].last()?;
    if !matches!(last_input, Input::View { .. }) {
        return None;
    }

    let keyspace = Keyspace::new(player)?;
    let moved: Vec<String> = keyspace
        .keys
        .iter()
        .filter(|entry| entry.has_moved)
        .map(|entry| format!("`{}`", entry.key))
        .collect();
    let share = format!("**{} of {}**", moved.len(), counted(keyspace.keys.len(), "key"));
    let names = if (1..=NAMED_MAX).contains(&moved.len()) {
        format!(": {}", list(moved))
    } else {
        String::new()
    };
    let at_first = counted(player.config().sharding.as_ref()?.shards as usize, "shard");
    let shards = keyspace.shards.len();
    Some(format!(
        "The store began with {at_first}, and now has {shards}. That moves {share}{names}. The others stay put."
    ))
}
