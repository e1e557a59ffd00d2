//! `LiveCheck` finds anomalies, such as stale reads and lost writes, while a run goes on.

mod reference;
mod whole_history;

use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::Replay;
use kvs_sim::check::{Anomaly, AnomalyKind, LiveCheck};

use crate::helpers::run;

// An anomaly names operations by their positions in the history.
const THE_PUT: usize = 0;
const FIRST_GET: usize = 1;

/// Runs a schedule and returns the anomalies that were found.
fn live_anomalies(text: &str) -> Vec<Anomaly> {
    const KEYS_PER_STEP: usize = 10;
    let outcome = run(text);
    let recording = outcome.recording;
    let mut live = LiveCheck::new(&recording.config);
    let mut replay = Replay::new(&recording, &mut live);

    let mut found = Vec::new();
    while replay.moment().time < outcome.end && replay.step(&recording, &mut live) {
        let inputs = &recording.inputs()[..replay.inputs_done()];
        let last = inputs.last().map_or(Time::ZERO, |(moment, _)| moment.time);
        live.look_for_missing_values(replay.sim().world(), inputs);
        live.look_for_lost_writes(KEYS_PER_STEP, &recording.config, replay.sim().world(), last);
        found.extend(live.take());
    }
    found
}

#[test]
fn every_stale_read_is_found_with_the_guarantee_that_it_breaks() {
    let found = live_anomalies(
        "zoo replicated
         cut R1 | R2 R3
         C1: put x=1 -> R1 expect ok
         C2: get x -> R2 expect none
         C2: get x -> R1 expect 1
         C2: get x -> R3 expect none
         C1: get x -> R2 expect none",
    );

    let [first, _second, of_the_writer] = found.as_slice() else {
        panic!("expected three stale reads: {found:?}")
    };
    assert_eq!(first.guarantee, Guarantee::Linearizability);
    assert_eq!(first.operations, [THE_PUT, FIRST_GET]);
    assert_eq!(of_the_writer.guarantee, Guarantee::ReadYourWrites);
}

#[test]
fn lost_write_is_found_when_its_only_server_crashes() {
    let found = live_anomalies(
        "zoo local journal=off
         put x=1 expect ok
         run 1s
         crash S1
         run 1s
         restart S1
         run 1s",
    );

    let [lost] = found.as_slice() else { panic!("{found:?}") };
    assert_eq!(lost.kind, AnomalyKind::LostWrite);
    assert_eq!(lost.guarantee, Guarantee::Durability);
    assert_eq!(lost.operations, [THE_PUT]);
    // The crash comes one second after the reply.
    assert!(lost.at > Time::from_us(1_000_000), "{lost:?}");
    assert!(lost.at < Time::from_us(1_200_000), "{lost:?}");
}

#[test]
fn write_that_takes_effect_after_its_timeout_is_no_anomaly() {
    let found = live_anomalies(
        "zoo local dedupe=off retries=0 retry-after=500ms clients=2 journal=on
         hold Request
         C1: put x=1 expect unknown
         release Request
         run 1s
         C2: get x expect 1",
    );

    assert!(found.is_empty(), "{found:?}");
}
