//! Shards that join or leave a running cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_process::model::Key;
use kvs_sim::Input;
use kvs_sim::check::{Judge, play};
use kvs_sim::schedule::ScheduleOutcome;

use crate::helpers::{judgments, parse, run, world_of};

/// Runs a scene or a scenario, and its fix if it has one. Returns the run without the fix.
fn known(name: &str) -> ScheduleOutcome {
    let schedule = parse(&crate::known::schedules()[name]);
    let mut outcomes: Vec<_> = schedule.parts().map(|part| play(part, &mut ())).collect();
    for outcome in &outcomes {
        assert_eq!(outcome.failure, None, "{name}");
    }
    outcomes.remove(0)
}

/// Returns the number of keys at the end of a run, and how many of them moved to each shard.
fn moves(outcome: &ScheduleOutcome) -> (usize, BTreeMap<String, u32>) {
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

    let mut moved = BTreeMap::new();
    for (key, shards) in &kept {
        assert_eq!(shards.len(), 1, "{key} is kept by {shards:?}");
        let from = &first.shard_of(key).name;
        let to = &last.shard_of(key).name;
        if from != to {
            *moved.entry(to.to_string()).or_default() += 1;
        }
    }
    (kept.len(), moved)
}

/// The captions of the scene state this share.
#[test]
fn growing_pains_moves_three_quarters_of_the_keys() {
    let (keys, moved) = moves(&known("growing_pains"));

    assert_eq!(keys, 240);
    assert_eq!(moved.len(), 4, "{moved:?}");
    assert!((165..=195).contains(&moved.values().sum::<u32>()), "{moved:?}");
}

#[test]
fn fourth_shard_on_a_ring_takes_a_quarter_of_the_keys() {
    let (keys, moved) = moves(&run(
        "zoo sharded routing=sticky router=ring virtual-nodes=3 clients=8\nfill 240\nsettle\njoin S4\nsettle\nrun 3s",
    ));

    assert_eq!(keys, 240);
    assert_eq!(moved.len(), 1, "{moved:?}");
    assert!((40..=80).contains(&moved["S4"]), "{moved:?}");
}

#[test]
fn third_shard_takes_a_third_of_the_keys() {
    let (keys, moved) = moves(&known("a_shard_joins"));

    assert_eq!(keys, 60);
    assert_eq!(moved.len(), 1, "{moved:?}");
    assert!((12..=28).contains(&moved["C"]), "{moved:?}");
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

/// A judge that first saw another future of the run must return the same verdicts as a new one.
#[test]
fn reused_judge_ignores_an_undone_view() {
    let puts: String = (1..=9).map(|key| format!("C1: put k{key}=1 expect ok\n")).collect();
    let leaves = run("zoo sharded routing=sticky\nleave S1\nsettle");
    let joins = run(&format!(
        "zoo sharded routing=sticky\njoin S4\nsettle\n{puts}C1: getall -> S2\nsettle"
    ));
    let mut reused = Judge::new(&joins.recording.config);
    let mut fresh = Judge::new(&joins.recording.config);

    judgments(&mut reused, &leaves);

    assert_eq!(judgments(&mut reused, &joins), judgments(&mut fresh, &joins));
}
