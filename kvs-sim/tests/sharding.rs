//! The mapping of keys to shards: all nodes agree on it, keys are spread evenly, and a view change moves only the keys
//! that it must.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_check::Budget;
use kvs_process::data::SortedSet;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap, count_moved_keys};
use kvs_process::routing::ring::{PlacedBy, RingOptions};
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use kvs_sim::check::{CheckedRun, Judge, play};
use kvs_sim::schedule::{Schedule, ScheduleOutcome};
use kvs_sim::{Input, Replay};
use proptest::prelude::*;

use crate::support::parse_schedule;

fn keys(count: u32) -> Vec<Key> {
    (1..=count)
        .map(|number| Key::new(&format!("k{number}")).expect("short"))
        .collect()
}

fn map(placement: Placement, names: &[&str]) -> ShardMap {
    let shard = |(name, node): (&&str, u32)| Shard {
        name: ShardName::new(name).expect("a name"),
        nodes: [NodeId(node)].into(),
    };
    ShardMap::new(
        placement,
        Arc::new(ShardView {
            epoch: 1,
            shards: names.iter().zip(0..).map(shard).collect(),
        }),
    )
}

fn ring(virtual_nodes: u32) -> Placement {
    Placement::Ring(RingOptions {
        virtual_nodes,
        ..RingOptions::default()
    })
}

const FOUR: [&str; 4] = ["Shard1", "Shard2", "Shard3", "Shard4"];

/// Returns the percentage of keys in each shard.
fn shares(map: &ShardMap) -> Vec<f64> {
    let mut counts = vec![0_u32; map.view().shards.len()];
    keys(10_000).iter().for_each(|key| counts[map.owner(key)] += 1);
    counts.into_iter().map(|count| f64::from(count) / 100.0).collect()
}

#[test]
fn virtual_nodes_spread_keys_evenly() {
    let (few, many) = (shares(&map(ring(1), &FOUR)), shares(&map(ring(100), &FOUR)));
    assert!(many.iter().all(|share| (18.75..=31.25).contains(share)), "{many:?}");
    assert!(few.iter().any(|share| !(18.75..=31.25).contains(share)), "{few:?}");
    let modulo = shares(&map(Placement::Modulo, &FOUR));
    assert!(modulo.iter().all(|share| (24.0..=26.0).contains(share)), "{modulo:?}");
}

#[test]
fn joining_shard_takes_its_share_and_no_other_keys_move() {
    let before = map(ring(100), &FOUR[..3]);
    let after = map(ring(100), &FOUR);
    let all = keys(10_000);
    for key in &all {
        let (from, to) = (&before.shard_of(key).name, &after.shard_of(key).name);
        assert!(from == to || to.as_str() == "Shard4", "{key} moved from {from} to {to}");
    }
    let share = count_moved_keys(&before, &after, &all);
    assert!((1_900..=3_100).contains(&share), "{share} of 10000 moved");
    let by_modulo = count_moved_keys(
        &map(Placement::Modulo, &FOUR[..3]),
        &map(Placement::Modulo, &FOUR),
        &all,
    );
    assert!((7_300..=7_700).contains(&by_modulo), "{by_modulo} of 10000 moved");
}

/// M15: when a shard leaves, only its own keys move, unless shards are placed by their index instead of their name.
#[test]
fn leaving_shard_moves_only_its_own_keys() {
    let without_second = [FOUR[0], FOUR[2], FOUR[3]];
    let moved_from_others = |placed_by| {
        let placement = Placement::Ring(RingOptions {
            placed_by,
            ..RingOptions::default()
        });
        let (before, after) = (map(placement, &FOUR), map(placement, &without_second));
        let moves = |key: &&Key| before.shard_of(key).name != after.shard_of(key).name;
        let all = keys(10_000);
        all.iter()
            .filter(moves)
            .filter(|key| before.shard_of(key).name.as_str() != "Shard2")
            .count()
    };
    assert_eq!(moved_from_others(PlacedBy::Name), 0);
    assert!(moved_from_others(PlacedBy::Ordinal) > 1_000);
}

#[test]
fn every_key_belongs_to_a_shard() {
    let map = map(ring(100), &FOUR);
    for text in ["", "🦓", "Größe", " ", "a\nb"] {
        let key = Key::new(text).expect("short");
        assert!(map.owner(&key) < 4);
        assert_eq!(map.owner(&key), map.with_view(map.view().clone()).owner(&key));
    }
}

fn view() -> impl Strategy<Value = BTreeSet<usize>> {
    proptest::collection::btree_set(0..6_usize, 1..6)
}

proptest! {
    /// After a view change, a server waits for every shard that hands keys over to it.
    #[test]
    fn sources_include_every_shard_that_hands_over_keys(before in view(), after in view(), virtual_nodes in 1..9_u32) {
        const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
        let of = |members: &BTreeSet<usize>| {
            let shard = |place: &usize| Shard {
                name: ShardName::new(NAMES[*place]).expect("a name"),
                nodes: [NodeId(u32::try_from(*place).expect("few"))].into(),
            };
            let view = ShardView { epoch: 1, shards: members.iter().map(shard).collect() };
            ShardMap::new(ring(virtual_nodes), Arc::new(view))
        };
        let (before, after) = (of(&before), of(&after));
        let mut moves: BTreeMap<NodeId, SortedSet<ShardName>> = BTreeMap::new();
        for key in keys(2_000) {
            let (from, to) = (before.shard_of(&key), after.shard_of(&key));
            if from.name != to.name {
                moves.entry(to.nodes[0]).or_default().insert(from.name.clone());
            }
        }
        for shard in after.view().shards.iter() {
            let node = shard.nodes[0];
            let seen = moves.remove(&node).unwrap_or_default();
            prop_assert!(seen.is_subset(&after.handoff_sources(&before, node)));
        }
    }
}

// ---- simulated clusters

fn run(text: &str) -> ScheduleOutcome {
    played(&parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}")))
}

fn played(schedule: &Schedule) -> ScheduleOutcome {
    let outcome = play(schedule, &mut ());
    assert_eq!(outcome.failure, None, "{schedule}");
    outcome
}

/// Runs a scene or a scenario. With a fix, it has two runs.
fn known(name: &str) -> Vec<ScheduleOutcome> {
    parse_schedule(&crate::known::schedules()[name])
        .expect("a valid schedule")
        .parts()
        .map(played)
        .collect()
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
    let mut replay = Replay::new(recording, &mut ());
    replay.advance_to(outcome.end, recording, &mut ());
    let world = replay.sim().world();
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
        let (from, to) = (&first.shard_of(key).name, &last.shard_of(key).name);
        if from != to {
            *moved.entry(to.to_string()).or_default() += 1;
        }
    }
    (kept.len(), moved)
}

#[test]
fn moved_keys_match_the_captions_of_scenes() {
    let (keys, moved) = moves(&known("growing_pains")[0]);
    let all: u32 = moved.values().sum();
    assert!(
        keys == 240 && (165..=195).contains(&all) && moved.len() == 4,
        "about three quarters: {moved:?}"
    );
    let (keys, moved) = moves(&run(
        "zoo sharded routing=sticky router=ring virtual-nodes=3 clients=8\nfill 240\nsettle\njoin S4\nsettle\nrun 3s",
    ));
    assert!(keys == 240 && moved.len() == 1, "{keys} {moved:?}");
    assert!((40..=80).contains(&moved["S4"]), "about a quarter: {moved:?}");
    let (keys, moved) = moves(&known("a_shard_joins")[0]);
    assert!(
        keys == 60 && moved.len() == 1 && (12..=28).contains(&moved["C"]),
        "about a third, all to C: {moved:?}"
    );
}

#[test]
fn misrouted_requests_are_forwarded_and_answered() {
    run("zoo sharded routing=sticky misrouted=forwarded
         C1: put x=1 -> S1 expect ok
         expect mark \"sees that another shard owns the key\" S1
         expect S3 x = 1
         C2: get x -> S2 expect 1
         drop next Response S3->S1
         C1: put x=2 -> S1 expect ok
         C2: get x expect 2");
}

/// SR2: a write that anti-entropy has spread survives the loss of any two of three replicas.
#[test]
fn data_survives_the_loss_of_two_of_three_replicas() {
    for (one, other, left) in [("B1", "B2", "B3"), ("B1", "B3", "B2"), ("B2", "B3", "B1")] {
        run(&format!(
            "zoo sharded-replicated values=mv-register shards=2
             put x=1 expect ok
             put acl=2 expect ok
             settle
             wipe {one}
             wipe {other}
             get x -> {left} expect 1
             get acl -> {left} expect 2
             expect durable holds"
        ));
    }
}

/// C8: a server outside the view stores nothing and refuses requests.
#[test]
fn server_outside_the_view_refuses_requests() {
    run("zoo sharded-causal replicas=2 misrouted=refused
         put x=1 -> CR1 expect ok
         expect mark \"refuses the request, because its shard can't serve it\" CR1
         expect CR1 x = none
         expect B1 x = 1
         leave B2
         settle
         get x -> B2 expect 1
         expect mark \"refuses the request, because its shard can't serve it\" B2
         expect B2 x = none");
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

#[test]
fn invalid_schedules_get_clear_errors() {
    let refusals = [
        (
            "zoo sharded shards=0",
            "line 1, column 13: `shards` must be a number from 1 to 12, not `0`",
        ),
        (
            "zoo sharded virtual-nodes=0",
            "line 1, column 13: `virtual-nodes` must be a number from 1 to 1000, not `0`",
        ),
        (
            "zoo sharded replicas=3",
            "line 1, column 13: the store `sharded` has no option `replicas`",
        ),
        (
            "zoo sharded router=modulo virtual-nodes=8",
            "line 1, column 27: the store `sharded` has no option `virtual-nodes`",
        ),
        (
            "zoo sharded-replicated fanout=3",
            "line 1, column 1: fanout (3) must not exceed the number of other replicas",
        ),
        (
            "zoo sharded-replicated shards=12 replicas=9",
            "line 1, column 1: this needs 108 servers",
        ),
        (
            "zoo sharded-replicated values=mv-register read-context=nearest",
            "line 1, column 1: `read-context` has no effect without `values=causal`",
        ),
        (
            "zoo sharded routing=sticky\nview S1 = S9",
            "line 2, column 11: expected a server (S1, S2, S3, S4), not `S9`",
        ),
        (
            "zoo sharded\nview S1",
            "line 2, column 8: expected `=`, not the end of the line",
        ),
        ("zoo sharded\njoin C1", "line 2, column 6: expected a server"),
        ("zoo sharded\nmget", "line 2, column 5: expected a key"),
        (
            "ask \"why?\" = \"so\"",
            "line 1, column 12: expected the end of the line, not `=`",
        ),
        ("say hello", "line 1, column 5: expected a caption, in quotes"),
    ];
    for (text, sentence) in refusals {
        let error = parse_schedule(text).expect_err(text).to_string();
        assert!(error.starts_with(sentence), "{text}: {error}");
    }
    let failures = [
        ("zoo replicated\njoin R1", "line 2: this store has no shards"),
        (
            "zoo raft spares=0\nleave S1",
            "line 2: no server can join or leave: set spares to 1 or more",
        ),
        (
            "zoo primary-backup\njoin S1",
            "line 2: the view service announces the views here: set views=external to do it yourself",
        ),
        (
            "zoo sharded\nview 1: S1 = S1",
            "line 2: the next shard map must have epoch 2: epochs count up by one",
        ),
        (
            "zoo sharded\nview S1 = S1 | S1 = S2",
            "line 2: two shards have the same name",
        ),
        (
            "zoo sharded\nview S1 = S1 | S2 = S1",
            "line 2: a server can belong to only one shard",
        ),
        (
            "zoo sharded\nview S1 = S1 S2",
            "line 2: without replication, each shard has exactly one server",
        ),
        (
            "zoo sharded\nleave S1 S2 S3",
            "line 2: a shard map needs at least one shard",
        ),
        (
            "zoo sharded-replicated values=mv-register delivery=causal\nleave A1",
            "line 2: shards can't change with causal delivery: set delivery=eventual",
        ),
    ];
    for (text, sentence) in failures {
        let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{text}: {error}"));
        let failure = schedule.run(&mut ()).failure.map(|failure| failure.to_string());
        assert_eq!(failure.as_deref(), Some(sentence), "{text}");
    }
}

/// A judge that first saw another future of the run must return the same verdicts as a new one.
#[test]
fn reused_judge_ignores_an_undone_view() {
    let puts: String = (1..=9).map(|key| format!("C1: put k{key}=1 expect ok\n")).collect();
    let leaves = run("zoo sharded routing=sticky\nleave S1\nsettle");
    let joins = run(&format!(
        "zoo sharded routing=sticky\njoin S4\nsettle\n{puts}C1: getall -> S2\nsettle"
    ));
    let judgments = |judge: &mut Judge, outcome: &ScheduleOutcome| {
        let recording = &outcome.recording;
        let mut replay = Replay::new(recording, &mut ());
        replay.advance_to(outcome.end, recording, &mut ());
        let (history, inputs) = (&outcome.history, recording.inputs());
        let events = history.events().len();
        judge.judge(
            &CheckedRun::new(&recording.config, replay.sim().world(), history, events, inputs),
            Budget::PATIENT,
        )
    };
    let fresh = || Judge::new(&joins.recording.config);
    let mut follows = fresh();
    judgments(&mut follows, &leaves);
    assert_eq!(judgments(&mut follows, &joins), judgments(&mut fresh(), &joins));
}
