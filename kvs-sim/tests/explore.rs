//! Counterexamples of the random search: each must replay, and a shrunk one must be minimal.

use kvs_process::store::{Fault, Faults, Guarantee};
use kvs_process::time::Time;
use kvs_sim::explore::{Counterexample, RandomRuns, first_violation, shrink};
use kvs_sim::schedule::Schedule;
use kvs_sim::{Input, Recording, Runner};

use crate::helpers::{config, parse};
use crate::support::parse_schedule;

/// Returns a search that checks only the guarantees to clients, not the internal invariants.
fn hunt(name: &str, options: &[(&str, &str)]) -> RandomRuns {
    RandomRuns {
        checks_invariants: false,
        ..RandomRuns::new(config(name, options))
    }
}

fn find(hunt: &RandomRuns, runs: u64) -> Counterexample {
    (1..=runs)
        .find_map(|seed| hunt.run(seed))
        .unwrap_or_else(|| panic!("nothing in {runs} runs: {hunt:?}"))
}

/// A store, its changed options, and the number of random runs within which clients see a violation.
type Mutant = (&'static str, &'static [(&'static str, &'static str)], u64);

/// The safety options whose absence clients can observe.
const SEEN_BY_CLIENTS: &[Mutant] = &[
    ("local", &[("pipeline", "split")], 200),
    ("local", &[("dedupe", "off"), ("duplication", "25%")], 200),
    ("local", &[("journal", "on"), ("sync-before-reply", "off")], 200),
    ("local", &[("journal", "on"), ("disk", "lying")], 200),
    ("replicated", &[("values", "lww-wrapper")], 200),
    (
        "replicated",
        &[("values", "mv-register"), ("new-incarnation", "off")],
        2_000,
    ),
    ("replicated", &[("anti-entropy", "off"), ("counter-limit", "1")], 200),
    ("replicated", &[("replicated-into", "second-store")], 200),
    ("sharded", &[("routing", "sticky"), ("handoff", "a-few-tries")], 2_000),
];

fn assert_replays_from_text(small: &Counterexample) {
    let text = Schedule::from_recording(&small.recording).to_string();
    let again = parse_schedule(&text)
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
        .run(&mut ());
    assert_eq!(again.failure, None, "{text}");
    let again = first_violation(&again.recording, small.at, false).expect("it breaks again");
    assert_eq!(again.violation, small.violation, "{text}");
}

fn assert_each_input_is_needed(small: &Counterexample) {
    let text = Schedule::from_recording(&small.recording).to_string();
    for left_out in 0..small.recording.inputs().len() {
        let mut rest = small.recording.inputs().to_vec();
        rest.remove(left_out);
        let mut recording = Recording::new(small.recording.config.clone(), small.recording.seed);
        recording.swap_tail(0, rest);
        let violation = first_violation(&recording, small.at, false).map(|found| found.violation.name());
        assert_ne!(violation, Some(small.violation.name()), "{left_out} of\n{text}");
    }
}

#[test]
fn tiny_runs_have_only_the_faults_of_their_search() {
    let with = |faults| RandomRuns {
        faults: Faults::new(faults),
        ..hunt("abd", &[("ask-majority", "off")])
    };
    let delays = with(&[Fault::Delay]);
    let crashes = with(&[Fault::Crash]);

    let runs: Vec<_> = (1..=400).filter_map(|seed| delays.tiny_runs(seed)).collect();
    let faults: Faults = runs
        .iter()
        .flat_map(|run| run.recording.inputs())
        .filter_map(|(_, input)| input.fault())
        .collect();

    assert_eq!(faults, delays.faults);
    assert_eq!((1..=400).find(|seed| crashes.tiny_runs(*seed).is_some()), None);
}

#[test]
fn disabled_safety_options_are_detected_and_shrunk_runs_replay() {
    for (name, options, runs) in SEEN_BY_CLIENTS {
        let found = find(&hunt(name, options), *runs);
        let small = shrink(&found, &mut |_| true);
        let inputs = |counterexample: &Counterexample| counterexample.recording.inputs().len();
        println!(
            "{name} {options:?}: {} ({} inputs, then {})",
            small.violation,
            inputs(&found),
            inputs(&small)
        );

        assert_eq!(small.violation.name(), found.violation.name(), "{name} {options:?}");
        let whole = Schedule::from_recording(&found.recording).to_string();
        assert_eq!(parse_schedule(&whole).err(), None, "{whole}");
        assert!(inputs(&small) <= 12, "{}", Schedule::from_recording(&small.recording));
        assert_replays_from_text(&small);
        assert_each_input_is_needed(&small);
    }
}

/// A call can wait behind another one of its client. Listed at that time, a stale read would come before its write.
#[test]
fn a_shrunk_run_lists_calls_in_the_order_in_which_they_begin() {
    let gossip = config("gossip", &[]);
    let hunt = RandomRuns {
        target: Some(Guarantee::Linearizability).into(),
        ..RandomRuns::new(gossip)
    };
    let mut compared = 0;
    for found in (1..=16).filter_map(|seed| hunt.run(seed)) {
        let small = shrink(&found, &mut |_| true);
        let listed = small.recording.inputs().iter().filter_map(|(_, input)| match input {
            Input::Call { client, call } => Some((*client, &call.op)),
            _ => None,
        });
        let runner = Runner::until(small.recording.clone(), small.at);
        let mut begun = runner
            .history()
            .operations()
            .iter()
            .map(|operation| (operation.client(), operation.op()));

        for call in listed {
            assert!(begun.any(|other| other == call), "{}", small.schedule());
            compared += 1;
        }
    }
    assert!(compared > 20, "too few calls: {compared}");
}

/// Shrinks a run whose only relevant part is a crash after a write of `y`. Returns the result, the time of its crash,
/// and the number of replays.
fn shrink_to_write_and_crash(replays_max: u64) -> (Recording, Time, u64) {
    let text = "zoo replicated\nput x=1\nrun 1s\npause R2\nput y=2\nrun 1s\nresume R2\ncrash R3\nget x\nrun 1s";
    let recording = parse(text).run(&mut ()).recording;
    let mut replays = 0;
    let mut fails = |run: &Recording, _| {
        replays += 1;
        let writes_y = |input: &Input| matches!(input, Input::Call { call, .. } if call.op.to_string() == "put y=2");
        let mut later = run.inputs().iter().skip_while(|(_, input)| !writes_y(input));
        later
            .find(|(_, input)| input.fault() == Some(Fault::Crash))
            .map(|(at, _)| at.time)
    };
    let (small, at) = kvs_sim::shrink::shrink(recording, Time::from_us(3_000_000), replays_max, &mut fails);
    (small, at, replays)
}

#[test]
fn shrinking_keeps_only_what_the_predicate_needs() {
    let (small, at, _) = shrink_to_write_and_crash(u64::MAX);

    assert_eq!(small.inputs().len(), 2);
    assert_eq!(small.config.servers, 1);
    assert_eq!(at, Time::ZERO);
}

#[test]
fn shrinking_stops_at_its_budget() {
    let (small, at, replays) = shrink_to_write_and_crash(1);

    assert_eq!(replays, 1);
    assert_eq!(small.inputs().len(), 6);
    assert_eq!(small.config.servers, 3);
    assert_eq!(at, Time::from_us(2_000_000));
}
