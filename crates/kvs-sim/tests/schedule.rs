//! Schedules are scripts for the simulator. They must survive being printed and parsed again. The submodules test the
//! rest of their language.

mod arbitrary;
mod errors;
mod fault_kinds;
mod fuzzing;
mod helpers;
mod random_inputs;
mod scenes;
mod slips;
mod statements;
mod syntax;
mod verdicts;

use kvs_process::time::Span;
use kvs_sim::Fate;
use kvs_sim::schedule::Schedule;
use proptest::prelude::*;

use self::arbitrary::schedule;
use self::random_inputs::{any_move, play};
use crate::helpers::{parse, trace_hash};
use crate::support::parse_schedule;

/// Recordings are made of the first stores in the catalog.
const STORES: usize = 2;

/// Everything that a schedule can do to a message in flight.
const FATES: [Fate; 5] = [Fate::Drop, Fate::Duplicate, Fate::Hold, Fate::Release, Fate::Deliver];

proptest! {
    #[test]
    fn schedules_round_trip(schedule in schedule()) {
        let reparsed = parse(&schedule.to_string());

        prop_assert_eq!(reparsed, schedule);
    }

    #[test]
    fn recordings_round_trip_through_schedules(
        store in 0..STORES,
        seed in any::<u64>(),
        moves in proptest::collection::vec(any_move(), 0..60),
    ) {
        let (recording, end) = play(store, seed, &moves);

        let text = Schedule::from_recording(&recording).to_string();
        let outcome = parse(&text).run(&mut ());

        prop_assert_eq!(outcome.failure, None, "{}", text);
        prop_assert_eq!(&outcome.recording, &recording, "{}", text);
        let until = end + Span::from_secs(1);
        prop_assert_eq!(trace_hash(&outcome.recording, until), trace_hash(&recording, until));
    }
}

/// At this length, work that grows quadratically shows as a slow test.
#[test]
fn schedule_of_99_000_lines_runs_after_a_round_trip() {
    let mut text = String::from("zoo local\nC2: put a=1 expect ok\n");
    for value in 0..33_000 {
        let key = value % 50;
        text += &format!("put k{key}=v{value} expect ok\n");
        text += "expect C2 ok\n";
        text += "links S1->C1 loss=0%\n";
    }
    let schedule = parse_schedule(&text).expect("a valid schedule");

    let reparsed = parse_schedule(&schedule.to_string()).expect("a valid schedule");

    assert_eq!(reparsed.lines.len(), schedule.lines.len());
    assert_eq!(reparsed.run(&mut ()).failure, None);
}
