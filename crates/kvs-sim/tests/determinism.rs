//! Runs are deterministic: their events depend only on the seed and the inputs so far, which a recording holds.
//!
//! A fingerprint is a hash of all events of a run. `tests/web` in the top folder checks the same ones in a browser.

#[path = "../../../tests/support/recordings.rs"]
mod recordings;

use std::{env, fs};

use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Replay, Trace, TraceEntry, TraceHash};
use recordings::{END, Fixed};

#[test]
fn recorded_runs_keep_their_fingerprints() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/support/fingerprints.txt");

    let found = recordings::fingerprints();

    if env::var_os("KVS_BLESS").is_some() {
        fs::write(path, &found).expect(path);
    }
    assert!(
        found == fs::read_to_string(path).expect(path),
        "a store does or says something else than before. If that is on purpose, run this test with KVS_BLESS=1, \
         which writes these lines to tests/support/fingerprints.txt:\n{found}"
    );
}

#[test]
fn replay_in_uneven_chunks_gives_the_same_run() {
    const UNEVEN_CHUNK: Span = Span::from_us(37_001);
    for Fixed { name, recording } in recordings::all() {
        let mut found = TraceHash::default();
        let mut replay = Replay::new(&recording, &mut found);

        let mut time = Time::ZERO;
        while time < END {
            time += UNEVEN_CHUNK;
            replay.advance_to(time.min(END), &recording, &mut found);
        }

        assert_eq!(found.digest(), recordings::hash(&recording), "{name}");
    }
}

#[test]
fn replay_step_by_step_gives_the_same_run() {
    for Fixed { name, recording } in recordings::all() {
        let mut found = TraceHash::default();
        let mut replay = Replay::new(&recording, &mut found);

        while replay.next_moment(&recording).is_some_and(|next| next.time <= END) {
            replay.step(&recording, &mut found);
        }

        assert_eq!(found.digest(), recordings::hash(&recording), "{name}");
    }
}

#[test]
fn cloned_replay_continues_like_the_original() {
    for Fixed { name, recording } in recordings::all() {
        let mut found = TraceHash::default();
        let mut replay = Replay::new(&recording, &mut found);

        for cloned_at in [Time::from_us(1_000_000), Time::from_us(2_500_001)] {
            replay.advance_to(cloned_at, &recording, &mut found);
            let copy = replay.clone();
            // Advancing the original must not affect the copy.
            replay.advance_to(END, &recording, &mut ());
            replay = copy;
        }
        replay.advance_to(END, &recording, &mut found);

        assert_eq!(found.digest(), recordings::hash(&recording), "{name}");
    }
}

/// After the last input of each recorded run. All partitions have healed by then.
const LATE: Moment = Moment {
    time: Time::from_us(6_000_000),
    events: 0,
};

fn recording_of(store: &str) -> Recording {
    let mut all = recordings::all().into_iter().map(|run| run.recording);
    all.find(|recording| recording.config.name() == store).expect(store)
}

fn trace(recording: &Recording) -> Vec<TraceEntry> {
    let mut trace = Trace::default();
    Replay::new(recording, &mut trace).advance_to(END, recording, &mut trace);
    trace.entries().to_vec()
}

#[test]
fn input_without_effect_does_not_change_later_random_choices() {
    let mut recording = recording_of("sharded-causal");
    let before = trace(&recording);

    recording.record(LATE, Input::HealAll);

    assert_eq!(trace(&recording), before);
}

#[test]
fn late_input_does_not_change_the_past() {
    let mut recording = recording_of("sharded-causal");
    let mut before = trace(&recording);

    recording.record(LATE, Input::Crash(NodeId(0)));

    let mut after = trace(&recording);
    assert_ne!(after, before, "the crash has no effect");
    before.retain(|entry| entry.time < LATE.time);
    after.retain(|entry| entry.time < LATE.time);
    assert_eq!(after, before);
}

/// A moment is a time and a count of events at that time. If a recorded count is never reached, the input is applied
/// anyway, and a new input must still be recorded after it.
#[test]
fn new_input_is_recorded_after_one_whose_event_count_was_never_reached() {
    const TOO_MANY_EVENTS: u32 = 7;
    let mut recording = recording_of("sharded-causal");
    recording.record(
        Moment {
            time: LATE.time + Span::from_us(1),
            events: TOO_MANY_EVENTS,
        },
        Input::HealAll,
    );
    let mut replay = Replay::new(&recording, &mut ());
    while replay.inputs_done() < recording.inputs().len() {
        assert!(replay.step(&recording, &mut ()));
    }
    assert!(replay.moment().events < TOO_MANY_EVENTS, "{:?}", replay.moment());

    replay
        .act(&mut recording, Input::HealAll, &mut ())
        .expect("healing is always possible");

    let inputs = recording.inputs();
    assert!(inputs.is_sorted_by_key(|(moment, _)| *moment), "{inputs:?}");
}
