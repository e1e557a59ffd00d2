//! Versioned values: equal behavior on all engines, and packet loss.

use kvs_process::model::Outcome;
use kvs_sim::schedule::Schedule;

use crate::helpers::{failure_of, run};
use crate::support::parse_schedule;

/// The same script gives the same replies on all engines.
#[test]
fn all_engines_give_the_same_replies() {
    const SCRIPT: &str = "
        C1: put x=a @0
        C2: put x=b @0
        C1: put x=b @1
        C2: get x
        C1: put y=q @3
        C2: put \"a,b\"=\"1,2\" @0
        C1: get \"a,b\"
        C2: put x=c @2
        C1: put x=d @2
        C2: get none
        run 5s";
    let answers = |options: &str| -> Vec<Option<Outcome>> {
        let text = format!(
            "zoo versioned {options} latency-min=5ms latency-max=5ms fifo=on\n{}",
            SCRIPT.replace("\n", "\nrun 200ms\n")
        );
        let outcome = parse_schedule(&text).expect("a valid schedule").run(&mut ());
        assert_eq!(outcome.failure, None);
        let ended = |operation: &kvs_sim::Operation| operation.ended.as_ref().map(|ended| ended.outcome.clone());
        outcome.history.operations().iter().map(ended).collect()
    };

    let memory = answers("engine=memory");
    assert_eq!(memory.len(), 10, "one for each request: {memory:?}");
    assert!(memory.iter().all(Option::is_some), "{memory:?}");

    for engine in [
        "flat-file flat-file=append",
        "flat-file flat-file=rewrite-in-place",
        "flat-file",
        "embedded",
    ] {
        assert_eq!(answers(&format!("engine={engine}")), memory, "{engine}");
    }
}

/// One scenario runs on each engine: replies are the same until the power fails.
#[test]
fn engines_differ_only_after_a_crash() {
    let text = include_str!("schedules/three_disks_embedded.kvs");
    let whole = parse_schedule(text).expect("a valid schedule");
    let (before, _) = text.split_once("crash S1").expect("the scenario has a crash");
    let before = parse_schedule(before).expect("its beginning");
    let run_on = |engine: &str, schedule: &Schedule| {
        let mut schedule = schedule.clone();
        schedule.config.set("engine", engine).expect("an engine");
        schedule.run(&mut ())
    };

    for (engine, left) in [("memory", "none"), ("flat-file", "b @2"), ("embedded", "b @2")] {
        let begun = run_on(engine, &before);
        assert_eq!(begun.failure, None, "{engine}");

        let failure = run_on(engine, &whole).failure;
        assert_eq!(failure.is_some(), engine == "memory", "{engine}: {failure:?}");

        let read = format!("{before}crash S1\nrestart S1\nC2: get x expect {left}");
        let read = parse_schedule(&read).expect("a valid schedule");
        assert_eq!(run_on(engine, &read).failure, None, "{engine}");
    }
}

#[test]
fn packet_loss_can_change_during_a_run_and_survives_a_crash() {
    let text = "
        zoo versioned engine=flat-file
        C1: put x=a @0 expect ok @1
        packet-loss replies=100%
        C1: put x=b @1
        run 100ms
        expect S1 x = b
        expect mark \"handles the request, but drops its reply\" S1
        crash S1
        restart S1
        C2: get x expect unavailable
        packet-loss replies=0%
        C2: get x expect b @2
        packet-loss requests=100%
        C2: put y=c @0 expect unavailable
        expect mark \"drops the request before sending it\" C2
        expect S1 y = none
        packet-loss requests=0% replies=0%
        C2: put y=c @0 expect ok @1";

    run(text);
}

#[test]
fn packet_loss_is_recorded_with_both_rates() {
    let outcome = run("zoo versioned\npacket-loss replies=0%\npacket-loss requests=100%");

    let recorded = Schedule::from_recording(&outcome.recording).to_string();
    assert!(recorded.contains("packet-loss requests=100% replies=0%"), "{recorded}");
}

#[test]
fn other_stores_refuse_packet_loss() {
    let why = failure_of("zoo replicated\npacket-loss requests=10%");

    assert!(why.contains("only the network loses messages"), "{why}");
}

#[test]
fn malformed_packet_loss_does_not_parse() {
    for (text, expected) in [
        ("packet-loss", "`requests=` or `replies=`"),
        ("packet-loss replies=7", "a percentage"),
    ] {
        let error = parse_schedule(&format!("zoo versioned\n{text}"))
            .expect_err("an invalid schedule")
            .to_string();
        assert!(error.contains(expected), "{text}: {error}");
    }
}
