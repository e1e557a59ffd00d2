//! Shrinks a recording with a custom predicate that decides whether a run still fails.

use kvs_process::store::Fault;
use kvs_process::time::Time;
use kvs_search::shrink::shrink;
use kvs_sim::{Input, Recording};

use crate::helpers::run;

/// Six inputs on three servers. Only `put y=2` and the crash after it matter to the predicate.
const SCHEDULE: &str = "zoo replicated
    put x=1
    run 1s
    pause R2
    put y=2
    run 1s
    resume R2
    crash R3
    get x
    run 1s";

/// The predicate: a run fails at the time of the first crash after `put y=2`.
fn crash_after_the_write(recording: &Recording) -> Option<Time> {
    let writes_y = |input: &Input| matches!(input, Input::Call { call, .. } if call.op.to_string() == "put y=2");
    let mut later = recording.inputs().iter().skip_while(|(_, input)| !writes_y(input));
    let (moment, _) = later.find(|(_, input)| input.fault() == Some(Fault::Crash))?;
    Some(moment.time)
}

#[test]
fn shrinking_keeps_only_what_the_predicate_needs() {
    const REPLAYS_MAX: u64 = u64::MAX;
    let original = run(SCHEDULE);
    let mut fails = |recording: &Recording, _| crash_after_the_write(recording);

    let (shrunk, fails_at) = shrink(original.recording, original.end, REPLAYS_MAX, &mut fails);

    assert_eq!(shrunk.inputs().len(), 2);
    assert_eq!(shrunk.config.servers, 1);
    assert_eq!(fails_at, Time::ZERO);
}

#[test]
fn shrinking_stops_at_its_budget() {
    const REPLAYS_MAX: u64 = 1;
    let original = run(SCHEDULE);
    let mut replays = 0;
    let mut fails = |recording: &Recording, _| {
        replays += 1;
        crash_after_the_write(recording)
    };

    let (shrunk, fails_at) = shrink(original.recording, original.end, REPLAYS_MAX, &mut fails);

    assert_eq!(replays, REPLAYS_MAX);
    assert_eq!(shrunk.inputs().len(), 6);
    assert_eq!(shrunk.config.servers, 3);
    assert_eq!(fails_at, Time::from_us(2_000_000));
}
