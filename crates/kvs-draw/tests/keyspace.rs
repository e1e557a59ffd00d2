//! A `Keyspace` shows where the keys of a sharded store are at the player's current time. Its epoch numbers the shard
//! maps.

use std::sync::Arc;

use kvs_draw::keyspace::Keyspace;
use kvs_player::{Command, Player};
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::count_moved_keys;
use kvs_process::routing::view::ShardView;
use kvs_process::time::Time;
use kvs_sim::{Input, Recording};

use crate::support::catalog;

const SEED: u64 = 7;
/// The server that is in no shard at first.
const SPARE: NodeId = NodeId(3);

fn seek_ms(ms: u64) -> Command {
    Command::Seek(Time::from_us(ms * 1_000))
}

#[track_caller]
fn apply(player: &mut Player, command: Command) {
    let _changes = player.apply(command).unwrap();
}

/// Returns a sharded store with 40 keys, at 2 s.
fn filled_store() -> Player {
    let mut config = catalog().get("sharded").config();
    config.set("routing", "sticky").unwrap();
    let mut player = Player::new(Recording::new(config, SEED));
    apply(&mut player, Command::input(Input::Fill(40)));
    apply(&mut player, seek_ms(2_000));
    player
}

/// Lets the spare server join, and plays until 4 s. Returns the new list of shards.
fn add_a_server(player: &mut Player) -> ShardView {
    let joins = true;
    let input = player.sim().membership_change(&[SPARE], joins).unwrap();
    let Input::View { view, .. } = input.clone() else {
        panic!("{input:?} changes no shards")
    };
    apply(player, Command::input(input));
    apply(player, seek_ms(4_000));
    view
}

#[test]
fn first_shard_map_has_moved_no_keys() {
    let player = filled_store();

    let keyspace = Keyspace::new(&player).unwrap();

    assert_eq!(keyspace.epoch, 1);
    assert_eq!(keyspace.keys.len(), 40);
    assert_eq!(keyspace.describe_moves(), None);
}

#[test]
fn keys_that_a_new_shard_map_moves_are_counted() {
    let mut player = filled_store();
    let old_map = player.config().initial_shard_map();
    let before = Keyspace::new(&player).unwrap();
    let keys: Vec<Key> = before.keys.iter().map(|dot| dot.key.clone()).collect();

    let new_map = old_map.with_view(Arc::new(add_a_server(&mut player)));

    let moved = count_moved_keys(&old_map, &new_map, &keys);
    assert_ne!(moved, 0);
    let after = Keyspace::new(&player).unwrap();
    assert_eq!(after.epoch, 2);
    assert_eq!(after.keys.len(), 40);
    assert_eq!(after.moved, moved);
    let description = after.describe_moves().unwrap();
    assert!(description.contains(&format!("{moved} of 40 keys")), "{description}");
}

#[test]
fn rewinding_brings_back_the_old_shard_map() {
    let mut player = filled_store();
    add_a_server(&mut player);

    apply(&mut player, seek_ms(1_000));

    assert_eq!(Keyspace::new(&player).unwrap().epoch, 1);
}
