//! Equal recordings give equal runs. `tests/web.rs` in the top folder checks the same fingerprints in a browser.

#[path = "../../tests/support/recordings.rs"]
mod recordings;

use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Replay, Trace, TraceHash};
use recordings::{END, Fixed};

#[test]
fn recorded_runs_keep_their_fingerprints() {
    let differs = |Fixed { name, recording, hash }: Fixed| {
        let found = recordings::hash(&recording);
        (found != hash).then(|| format!("{name}: {found:#x}"))
    };
    let found: Vec<String> = recordings::all().into_iter().filter_map(differs).collect();
    assert_eq!(
        found, [""; 0],
        "if you changed the protocols on purpose, update the fingerprints"
    );
}

#[test]
fn step_size_does_not_change_a_run() {
    for Fixed { name, recording, hash } in recordings::all() {
        let mut found = TraceHash::default();
        let mut replay = Replay::new(&recording, &mut found);
        let mut time = Time::ZERO;
        while time < END {
            time += Span::from_us(37_001);
            replay.advance_to(time.min(END), &recording, &mut found);
        }
        assert_eq!(found.digest(), hash, "{name}, in chunks");

        let mut found = TraceHash::default();
        let mut replay = Replay::new(&recording, &mut found);
        while replay.next_moment(&recording).is_some_and(|next| next.time <= END) {
            replay.step(&recording, &mut found);
        }
        assert_eq!(found.digest(), hash, "{name}, step by step");
    }
}

#[test]
fn cloned_replay_continues_like_the_original() {
    for Fixed { name, recording, hash } in recordings::all() {
        let mut found = TraceHash::default();
        let mut replay = Replay::new(&recording, &mut found);
        for half in [Time::from_us(1_000_000), Time::from_us(2_500_001)] {
            replay.advance_to(half, &recording, &mut found);
            let copy = replay.clone();
            // Advancing the original must not affect the copy.
            replay.advance_to(END, &recording, &mut ());
            replay = copy;
        }
        replay.advance_to(END, &recording, &mut found);
        assert_eq!(found.digest(), hash, "{name}");
    }
}

#[test]
fn late_input_changes_neither_the_past_nor_later_random_choices() {
    let Fixed { mut recording, .. } = recordings::all().into_iter().nth(4).expect("a run");
    let trace = |recording: &kvs_sim::Recording| {
        let mut trace = Trace::default();
        Replay::new(recording, &mut trace).advance_to(END, recording, &mut trace);
        trace.entries().to_vec()
    };
    let click = Time::from_us(6_000_000);
    let before = trace(&recording);

    recording.record(Moment { time: click, events: 0 }, Input::HealAll);
    assert_eq!(
        trace(&recording),
        before,
        "healing without a partition has no effect, not even on later random choices"
    );

    recording.record(Moment { time: click, events: 0 }, Input::Crash(NodeId(0)));
    let after = trace(&recording);
    let past = |entries: &[kvs_sim::TraceEntry]| {
        entries
            .iter()
            .filter(|entry| entry.time < click)
            .cloned()
            .collect::<Vec<_>>()
    };
    assert_eq!(past(&after), past(&before));
    assert_ne!(after, before);
}

#[test]
fn inputs_stay_in_order_after_one_that_names_more_events_than_its_instant_has() {
    let Fixed { mut recording, .. } = recordings::all().into_iter().nth(4).expect("a run");
    recording.record(
        Moment {
            time: Time::from_us(6_000_001),
            events: 7,
        },
        Input::HealAll,
    );
    let mut replay = Replay::new(&recording, &mut ());
    while replay.inputs_done() < recording.inputs().len() {
        assert!(replay.step(&recording, &mut ()));
    }
    assert!(replay.moment().events < 7);

    replay
        .act(&mut recording, Input::HealAll, &mut ())
        .expect("healing is always possible");

    assert!(recording.inputs().is_sorted_by_key(|(moment, _)| *moment));
}
