//! Drives the player with commands. After each one, the present must match a fresh replay of the recording.

use std::sync::Arc;

use kvs_draw::command::{Command, Speed};
use kvs_draw::keyspace::Keyspace;
use kvs_draw::player::Player;
use kvs_process::message::{Call, Traffic};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::routing::map::count_moved_keys;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, History, Input, Links, Recording, Replay, Trace, TraceEntry, TraceEvent};
use proptest::prelude::*;

use crate::support::catalog;

const SEED: u64 = 7;
const OTHER_SEED: u64 = 8;

fn player(store: &str) -> Player {
    Player::new(Recording::new(catalog().get(store).config(), SEED))
}

fn put(client: u32, value: &str) -> Command {
    let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new(value).expect("short"));
    Command::input(Input::Call {
        client: NodeId(client),
        call: Arc::new(Call { op, to: None }),
    })
}

fn apply(player: &mut Player, command: Command) {
    // A rejected command must leave the player unchanged. The checks that follow cover that.
    let _refused = player.apply(command).map(|_changes| ());
}

/// The observable state of the present.
fn look(player: &Player) -> (Time, String, Vec<TraceEntry>) {
    let world = player.world();
    let nodes: Vec<String> = world
        .node_ids()
        .map(|node| format!("{:?} {}", world.node(node), world.is_up(node)))
        .collect();
    let cuts: Vec<_> = world.cuts().collect();
    (
        player.now(),
        format!("{nodes:?} {:?} {cuts:?}", world.in_flight()),
        player.trace().to_vec(),
    )
}

/// Checks that a fresh replay to the same step has the same world, trace and history.
fn assert_matches_replay(player: &Player) {
    let recording = player.recording();
    let mut history = History::default();
    let mut trace = Trace::default();
    let mut replay = Replay::new(recording, &mut (&mut history, &mut trace));
    while replay.progress() < player.progress() && replay.step(recording, &mut (&mut history, &mut trace)) {}

    for node in replay.sim().world().node_ids() {
        assert_eq!(
            format!("{:?}", replay.sim().world().node(node)),
            format!("{:?}", player.world().node(node))
        );
    }

    let told = player
        .trace()
        .iter()
        .filter(|entry| !matches!(entry.event, TraceEvent::Input(_)));
    assert!(told.eq(trace.entries()), "the trace is that of a fresh replay");

    let lived = &player.history().whole().expect("a short run").operations()[..history.operations().len()];
    for (mine, fresh) in lived.iter().zip(history.operations()) {
        assert_eq!(mine.id, fresh.id);
        assert_eq!(mine.called, fresh.called);
    }
    assert!(player.now() <= player.horizon());
}

#[test]
fn a_step_back_reverts_an_event_and_a_step_forward_repeats_it() {
    for store in catalog().stores() {
        let mut player = player(store.name);
        apply(&mut player, put(store.config().servers, "x"));
        let mut seen = vec![look(&player)];
        for _ in 0..60 {
            apply(&mut player, Command::StepForward);
            seen.push(look(&player));
        }
        seen.dedup();

        for before in seen.iter().rev().skip(1) {
            apply(&mut player, Command::StepBack);
            assert_eq!(&look(&player), before, "{store:?}");
        }

        for after in seen.iter().skip(1) {
            apply(&mut player, Command::StepForward);
            assert_eq!(&look(&player), after, "{store:?}");
        }
    }
}

#[test]
fn undo_restores_the_old_branch_and_redo_the_new_one() {
    let mut player = player("replicated");
    apply(&mut player, put(3, "x"));
    apply(&mut player, Command::Seek(Time::from_us(3_000_000)));
    let old = look(&player);
    apply(&mut player, Command::Seek(Time::from_us(40_000)));
    apply(&mut player, Command::input(Input::Crash(NodeId(0))));

    assert_eq!(
        player.horizon(),
        Time::from_us(40_000),
        "the discarded part does not count"
    );

    apply(&mut player, Command::Seek(Time::from_us(3_000_000)));
    let new = look(&player);
    assert_ne!(new, old);

    apply(&mut player, Command::Undo);
    assert_eq!(look(&player), old);

    apply(&mut player, Command::Redo);
    assert_eq!(look(&player), new);
}

#[test]
fn a_rejected_command_changes_nothing_and_names_the_reason() {
    let mut player = player("replicated");
    apply(&mut player, put(3, "x"));
    apply(&mut player, Command::Seek(Time::from_us(500_000)));
    apply(&mut player, Command::Seek(Time::from_us(100_000)));
    let present = look(&player);
    let horizon = player.horizon();
    let recording = player.recording().clone();
    let set = |name, value: &str| Command::SetOption {
        name,
        value: value.into(),
    };
    let refusals = [
        (Command::input(Input::Restart(NodeId(0))), "the server is already up"),
        (Command::input(Input::Crash(NodeId(99))), "there is no such node"),
        (Command::input(Input::Crash(NodeId(3))), "only a server can do that"),
        (
            set("replicas", "none"),
            "`replicas` must be a number from 1 to 1000, not `none`",
        ),
        (
            set("latency-min", "9s"),
            "latency-min (9s) must not be longer than latency-max (60ms)",
        ),
    ];

    for (command, sentence) in refusals {
        assert_eq!(player.apply(command).expect_err(sentence).to_string(), sentence);
        assert_eq!(look(&player), present, "{sentence}");
        assert_eq!(player.horizon(), horizon, "{sentence}");
        assert_eq!(player.recording(), &recording, "{sentence}");
    }
}

#[test]
fn time_passes_at_the_chosen_speed_and_not_at_all_while_paused() {
    let mut player = player("replicated");
    assert!(!player.advance(1_000.0).any());

    apply(&mut player, Command::Play);
    let spans_us = [
        400, 1_000, 2_000, 4_000, 10_000, 20_000, 40_000, 100_000, 200_000, 400_000, 1_000_000,
    ];
    for (speed, us) in Speed::all().zip(spans_us) {
        apply(&mut player, Command::SetSpeed(speed));
        let before = player.now();
        let _changes = player.advance(20.0);
        assert_eq!(player.now().since(before), Span::from_us(us), "{}", speed.label());
    }
}

fn command() -> impl Strategy<Value = Command> {
    let node = (0..6_u32).prop_map(NodeId);
    let traffic = Traffic {
        every: Span::from_ms(40),
        keys: 2,
        reads_percent: 30,
    };
    prop_oneof![
        3 => (2..6_u32, "[a-c]").prop_map(|(client, value)| put(client, &value)),
        4 => Just(Command::StepForward),
        3 => Just(Command::StepBack),
        3 => (0..3_000_000_u64).prop_map(|us| Command::Seek(Time::from_us(us))),
        1 => Just(Command::Undo),
        1 => Just(Command::Redo),
        1 => Just(Command::Restart),
        1 => node.clone().prop_map(|node| Command::input(Input::Crash(node))),
        1 => node.clone().prop_map(|node| Command::input(Input::Restart(node))),
        1 => (node.clone(), node).prop_map(|(a, b)| Command::input(Input::Cut(Links::pair(a, b)))),
        1 => (0..60_u64).prop_map(|id| Command::input(Input::Message { id: Sequence(id), fate: Fate::Hold })),
        1 => Just(Command::input(Input::Traffic(Some(traffic)))),
    ]
}

proptest! {
    #[test]
    fn after_any_commands_the_present_equals_a_replay_of_the_recording(
        store in prop_oneof![Just("local"), Just("replicated")],
        commands in proptest::collection::vec(command(), 1..40),
    ) {
        let mut player = player(store);
        for command in commands {
            apply(&mut player, command);
            assert_matches_replay(&player);
        }
    }
}

#[test]
fn the_ring_marks_keys_moved_by_the_current_shard_map() {
    let mut config = catalog().get("sharded").config();
    config.set("routing", "sticky").unwrap();
    let first = config.initial_shard_map();
    let mut player = Player::new(Recording::new(config, SEED));
    let seconds = |seconds: u64| Command::Seek(Time::from_us(seconds * 1_000_000));
    apply(&mut player, Command::input(Input::Fill(40)));
    apply(&mut player, seconds(2));
    let before = Keyspace::new(&player).expect("there are shards");

    assert_eq!(before.epoch, 1);
    assert_eq!(before.keys.len(), 40);
    assert_eq!(before.describe_moves(), None);

    let joins = player
        .sim()
        .membership_change(&[NodeId(3)], true)
        .expect("a server stands by");
    let Input::View { view, .. } = joins.clone() else {
        panic!("{joins:?}")
    };
    let keys: Vec<Key> = before.keys.iter().map(|dot| dot.key.clone()).collect();
    let wanted = count_moved_keys(&first, &first.with_view(Arc::new(view)), &keys);
    apply(&mut player, Command::input(joins));
    apply(&mut player, seconds(4));
    let after = Keyspace::new(&player).expect("there are shards");
    assert_eq!(after.epoch, 2);
    assert_eq!(after.keys.len(), 40);
    assert_eq!(after.moved, wanted);
    assert!(wanted > 0);
    assert!(after.describe_moves().is_some());

    apply(&mut player, seconds(1));
    assert_eq!(
        Keyspace::new(&player).map(|keyspace| keyspace.epoch),
        Some(1),
        "the view is still to come"
    );
}

/// Returns a run with three replicas, shortly after a write.
fn after_a_write() -> Player {
    let mut player = player("replicated");
    apply(&mut player, put(3, "x"));
    apply(&mut player, Command::Seek(Time::from_us(400_000)));
    player
}

fn grow_to_five_servers(player: &mut Player) -> ClusterConfig {
    let mut larger = player.config().clone();
    larger.servers = 5;
    apply(player, Command::Reconfigure(Box::new(larger.clone())));
    larger
}

#[test]
fn reconfiguring_keeps_the_seed_the_time_and_the_requests() {
    let mut player = after_a_write();
    let now = player.now();

    let larger = grow_to_five_servers(&mut player);

    assert_eq!(player.config(), &larger);
    assert_eq!(player.recording().seed, SEED);
    assert_eq!(player.now(), now);
    let inputs = player.recording().inputs();
    assert!(
        matches!(inputs, [(_, Input::Call { client: NodeId(5), .. })]),
        "C1 has another ID"
    );
}

#[test]
fn replaced_runs_are_restored_one_by_one() {
    let mut player = after_a_write();
    let first = player.recording().clone();
    let first_time = player.now();

    // Each of these commands replaces the run, except for the rejected one and the put.
    let larger = grow_to_five_servers(&mut player);
    apply(
        &mut player,
        Command::SetOption {
            name: "loss",
            value: "10%".into(),
        },
    );
    let mut refused = larger.clone();
    refused.links.latency_min = Span::from_secs(9);
    assert!(player.apply(Command::Reconfigure(Box::new(refused))).is_err());
    apply(&mut player, put(5, "y"));
    let lossy = player.recording().clone();
    apply(&mut player, Command::Restart);
    apply(&mut player, Command::Reseed(OTHER_SEED));

    // Undo goes back one command at a time.
    apply(&mut player, Command::Undo);
    assert!(player.recording().inputs().is_empty());
    assert_eq!(player.recording().seed, SEED);
    apply(&mut player, Command::Undo);
    assert_eq!(player.recording(), &lossy);
    apply(&mut player, Command::Undo);
    assert_eq!(
        player.recording().inputs().len(),
        1,
        "what was done before the restart can be undone, too"
    );

    // Restoring goes back one run at a time.
    apply(&mut player, Command::RestoreReplaced);
    assert_eq!(player.config(), &larger);
    apply(&mut player, Command::RestoreReplaced);
    assert_eq!(player.recording(), &first);
    assert_eq!(player.now(), first_time);
    assert!(!player.can_restore_replaced());
    assert!(!player.apply(Command::RestoreReplaced).expect("it may").any());

    // Redo retraces both.
    apply(&mut player, Command::Redo);
    apply(&mut player, Command::Redo);
    assert_eq!(player.recording().config, lossy.config);
    apply(&mut player, Command::Redo);
    assert_eq!(player.recording(), &lossy, "first comes what was undone in this run");
    apply(&mut player, Command::Redo);
    apply(&mut player, Command::Redo);
    assert_eq!(player.recording().seed, OTHER_SEED);
    assert!(!player.can_redo());
}

#[test]
fn opening_a_run_can_be_undone_and_an_input_then_discards_it() {
    let other = after_a_write();
    let mut player = player("replicated");
    apply(&mut player, Command::Reseed(OTHER_SEED));

    apply(
        &mut player,
        Command::Open(Box::new(other.recording().clone()), other.now()),
    );
    assert_eq!(player.recording(), other.recording());
    assert_eq!(player.now(), other.now());

    apply(&mut player, Command::Undo);
    assert_eq!(player.recording().seed, OTHER_SEED);

    apply(&mut player, put(3, "z"));
    assert!(!player.can_redo(), "an input starts another future");
}

#[test]
fn loading_a_run_discards_the_replaced_runs() {
    let mut player = after_a_write();
    let load = Command::Load(Box::new(player.recording().clone()), player.now());
    grow_to_five_servers(&mut player);

    apply(&mut player, load);

    assert!(!player.can_restore_replaced());
}

#[test]
fn an_input_cancels_the_steps_back_that_wait_for_a_seek() {
    let mut player = player("local");
    apply(&mut player, put(1, "a"));
    player.set_step_limit(1);
    apply(&mut player, Command::Seek(Time::from_us(1_000_000)));
    apply(&mut player, Command::StepsBack(2));
    assert!(player.is_seeking());
    apply(&mut player, put(2, "b"));

    let start = player.now();
    apply(&mut player, Command::Play);
    let _changes = player.advance_by(Span::from_ms(10), || true);
    assert_eq!(player.now(), start + Span::from_ms(10));
}
