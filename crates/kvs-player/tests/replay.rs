//! After any commands, the player is in the same state as a fresh replay of its recording.

use kvs_player::{Command, Player};
use kvs_process::message::Traffic;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, History, Input, Links, Replay, Trace, TraceEvent};
use proptest::prelude::*;

use super::{player, put_by};

fn any_command() -> impl Strategy<Value = Command> {
    let node = (0..6_u32).prop_map(NodeId);
    let traffic = Traffic {
        every: Span::from_ms(40),
        keys: 2,
        reads_percent: 30,
    };
    prop_oneof![
        3 => (2..6_u32, "[a-c]").prop_map(|(client, value)| put_by(NodeId(client), &value)),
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

struct FreshReplay {
    replay: Replay,
    history: History,
    trace: Trace,
}

/// Replays the player's recording up to the player's current step.
fn fresh_replay(player: &Player) -> FreshReplay {
    let recording = player.recording();
    let mut history = History::default();
    let mut trace = Trace::default();
    let mut replay = Replay::new(recording, &mut (&mut history, &mut trace));
    while replay.progress() < player.progress() && replay.step(recording, &mut (&mut history, &mut trace)) {}
    FreshReplay { replay, history, trace }
}

#[track_caller]
fn assert_same_nodes(player: &Player, replay: &Replay) {
    let world = replay.sim().world();
    for node in world.node_ids() {
        assert_eq!(
            format!("{:?}", player.world().node(node)),
            format!("{:?}", world.node(node))
        );
    }
}

/// Only the player traces inputs, so those are left out.
#[track_caller]
fn assert_same_trace(player: &Player, trace: &Trace) {
    let mut entries = Vec::from_iter(player.trace());
    entries.retain(|entry| !matches!(entry.event, TraceEvent::Input(_)));
    assert_eq!(entries, Vec::from_iter(trace.entries()));
}

/// A player that was rewound also knows later operations.
#[track_caller]
fn assert_history_starts_with(player: &Player, history: &History) {
    let operations = &player.history().whole().expect("a short run").operations()[..history.operations().len()];
    for (operation, expected) in operations.iter().zip(history.operations()) {
        assert_eq!(operation.id, expected.id);
        assert_eq!(operation.called, expected.called);
    }
}

proptest! {
    #[test]
    fn after_any_commands_the_present_equals_a_replay_of_the_recording(
        store in prop_oneof![Just("local"), Just("replicated")],
        commands in proptest::collection::vec(any_command(), 1..40),
    ) {
        let mut player = player(store);
        for command in commands {
            // Some random commands are invalid. The property must hold after those, too.
            let _result = player.apply(command);

            let fresh = fresh_replay(&player);
            assert_same_nodes(&player, &fresh.replay);
            assert_same_trace(&player, &fresh.trace);
            assert_history_starts_with(&player, &fresh.history);
            prop_assert!(player.now() <= player.horizon());
        }
    }
}
