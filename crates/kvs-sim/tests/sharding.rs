//! The handoff of keys when shards join or leave a running cluster.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

mod judge;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_process::model::Key;
use kvs_sim::Input;
use kvs_sim::check::play;
use kvs_sim::schedule::ScheduleOutcome;

use crate::helpers::{parse, run, world_of};

/// Runs all parts of a schedule file, and returns the outcome of the first.
fn run_schedule_file(name: &str) -> ScheduleOutcome {
    let schedule = parse(&crate::known::schedules()[name]);
    let mut outcomes: Vec<_> = schedule.parts().map(|part| play(part, &mut ())).collect();
    for outcome in &outcomes {
        assert_eq!(outcome.failure, None, "{name}");
    }
    outcomes.remove(0)
}

struct MovedKeys {
    /// The number of all keys, moved or not.
    total: usize,
    /// How many keys each shard has gained.
    gained: BTreeMap<String, u32>,
}

/// Compares the owners of the stored keys before and after the first change of shards.
fn moved_keys(outcome: &ScheduleOutcome) -> MovedKeys {
    let recording = &outcome.recording;
    let first = recording.config.initial_shard_map();
    let view = recording.inputs().iter().find_map(|(_, input)| match input {
        Input::View { view, .. } => Some(view.clone()),
        _ => None,
    });
    let last = first.with_view(Arc::new(view.expect("a change of views")));

    let world = world_of(outcome);
    let mut kept: BTreeMap<Key, BTreeSet<String>> = BTreeMap::new();
    for server in recording.config.server_ids() {
        let server = world.node(server).as_server().expect("a server");
        let map = server.status().shards.expect("shards").map;
        for key in server.storage().keys() {
            kept.entry(key.clone())
                .or_default()
                .insert(map.shard_of(&key).name.to_string());
        }
    }

    let mut gained = BTreeMap::new();
    for (key, shards) in &kept {
        assert_eq!(shards.len(), 1, "{key} is kept by {shards:?}");
        let from = &first.shard_of(key).name;
        let to = &last.shard_of(key).name;
        if from != to {
            *gained.entry(to.to_string()).or_default() += 1;
        }
    }
    MovedKeys {
        total: kept.len(),
        gained,
    }
}

/// The captions of the book's scene state this share.
#[test]
fn fourth_shard_with_modulo_placement_moves_three_quarters_of_the_keys() {
    let MovedKeys { total, gained } = moved_keys(&run_schedule_file("growing_pains"));

    assert_eq!(total, 240);
    assert_eq!(gained.len(), 4, "{gained:?}");
    assert!((165..=195).contains(&gained.values().sum::<u32>()), "{gained:?}");
}

#[test]
fn fourth_shard_on_a_ring_takes_a_quarter_of_the_keys() {
    let MovedKeys { total, gained } =
        moved_keys(&run("zoo sharded routing=sticky router=ring virtual-nodes=3 clients=8
            fill 240
            settle
            join S4
            settle
            run 3s"));

    assert_eq!(total, 240);
    assert_eq!(gained.len(), 1, "{gained:?}");
    assert!((40..=80).contains(&gained["S4"]), "{gained:?}");
}

#[test]
fn third_shard_takes_a_third_of_the_keys() {
    let MovedKeys { total, gained } = moved_keys(&run_schedule_file("a_shard_joins"));

    assert_eq!(total, 60);
    assert_eq!(gained.len(), 1, "{gained:?}");
    assert!((12..=28).contains(&gained["C"]), "{gained:?}");
}

#[test]
fn reads_of_lost_keys_wait_until_the_loss_is_declared() {
    run("zoo sharded routing=sticky retries=20
         put k2=gone expect ok
         cut S2 | S4
         join S4
         run 300ms
         C1: get k2
         run 200ms
         wipe S2
         run 1s
         expect C1 pending
         lost S2
         run 1s
         expect C1 none");
}

/// The expected values are those that `fill` has written.
#[test]
fn paused_server_catches_up_after_two_view_changes() {
    run("zoo sharded routing=sticky
         fill 30
         settle
         pause S1
         join S4
         leave S2
         run 2s
         resume S1
         settle
         get k1 expect 4.1
         get k4 expect 5.4
         get k12 expect 5.12
         expect linearizable holds");
}
