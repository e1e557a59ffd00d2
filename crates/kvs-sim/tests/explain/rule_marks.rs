//! A protocol rule that is switched off leaves a *mark* (a note in the trace) wherever it would have applied, so that
//! an explanation can name the rule.

use kvs_process::time::Time;
use kvs_sim::schedule::ScheduleOutcome;
use kvs_sim::{Recording, Runner, Trace, TraceEvent};

use super::runs;
use crate::support::{catalog, parse_schedule};

/// The number of random runs within which a rule must leave its mark.
const RUNS: u64 = 300;

/// Stores with one rule off, and with options under which random runs need that rule.
const WEAKENED: &[&str] = &[
    "raft vote-once=off pre-vote=off election-timeout=100ms",
    "raft vote-for-whole-logs=off pre-vote=off election-timeout=100ms",
    "raft commit-own-term=off batch=1 pre-vote=off election-timeout=100ms",
    "raft truncate-on-conflict=off duplication=25%",
    "raft reads=local",
    "smr reads=local",
    "linearizable reads=local",
    "linearizable acceptor-journal=off",
    "primary-backup primary-reads=local",
    "primary-backup view-fencing=off loss=25%",
    "versioned recovery=false-recovery reply-loss=25%",
    "primary-backup state-transfer=off",
    "abd ask-majority=off",
    "abd read-writes-back=off",
    "abd write-asks-first=off",
    "local journal=on sync-before-reply=off",
    "sharded routing=sticky fencing=off",
    "transactions keep-timestamps=off",
    "raft keep-vote=off",
    "raft heed-leader=off reads=lease pre-vote=off election-timeout=100ms",
    "raft replies-by-term=off pre-vote=off election-timeout=100ms",
    "raft reads-start-round=off reads=read-index",
    "linearizable ballot-journal=off",
    "linearizable table-in-snapshot=off",
    "smr persist-votes=off",
    "smr answer-stragglers=off",
    "replicated new-incarnation=off",
    "replicated own-writes=off values=mv-register",
    "replicated heed-causes=off delivery=causal loss=25%",
    "sharded-raft map-in-log=off",
    "raft one-change-at-a-time=off spares=2",
    "versioned drop-copies=off duplication=25%",
];

#[test]
fn rule_leaves_its_mark_in_random_runs_only_if_it_is_off() {
    let failures: Vec<_> = WEAKENED
        .iter()
        .filter_map(|store| search_for_mark(store).err())
        .collect();

    assert!(failures.is_empty(), "{failures:#?}");
}

#[test]
fn rarely_needed_rule_leaves_its_mark_in_a_handwritten_schedule() {
    for (scenario, rule) in [
        ("a_hole_left_open", "fill-holes"),
        ("album_and_acl", "wait-for-causes"),
        ("deleted_without_a_trace", "name-deletions"),
        ("effect_crosses_before_the_cut", "check-dependencies"),
        ("raft_two_majorities", "change-after-own-entry"),
    ] {
        let path = format!("{}/tests/schedules/{scenario}.kvs", env!("CARGO_MANIFEST_DIR"));
        let schedule = parse_schedule(&std::fs::read_to_string(path).expect("a file")).expect("a schedule");
        let ScheduleOutcome { recording, end, .. } = schedule.run(&mut ());

        let marked = marked_rules(recording, end);

        assert!(marked.contains(&rule), "{scenario}: {rule} is not among {marked:?}");
    }
}

/// Returns the option that switches the rule off in a line of [`WEAKENED`].
fn rule_option(store: &str) -> &str {
    let mut rules = catalog().options();
    rules.retain(|option| option.mark.is_some());
    store
        .split([' ', '='])
        .find(|word| rules.iter().any(|rule| rule.name == *word))
        .expect("an option with a mark")
}

/// Returns the options whose marks are in a run.
fn marked_rules(recording: Recording, until: Time) -> Vec<&'static str> {
    let store = recording.config.clone();
    let mut trace = Trace::default();
    Runner::new(recording, &mut ()).advance_to(until, &mut trace);
    let marks = trace.entries().iter().filter_map(|entry| match entry.event {
        TraceEvent::Marked { mark, .. } => store.rule_of(mark),
        _ => None,
    });
    marks.map(|option| option.name).collect()
}

/// Returns the same requests and faults for the store with its default options.
fn with_all_rules_on(recording: &Recording) -> Recording {
    let mut safe = Recording::new(recording.config.store_defaults(), recording.seed);
    safe.swap_tail(0, recording.inputs().into());
    safe
}

/// Makes random runs until the disabled rule leaves its mark. The same runs must have no mark with all rules on.
fn search_for_mark(store: &str) -> Result<(), String> {
    let config = parse_schedule(&format!("zoo {store}")).expect("a store").config;
    let rule = rule_option(store);

    for seed in 0..RUNS {
        let (recording, end) = runs::run_of(config.clone(), seed);

        let marked_if_on = marked_rules(with_all_rules_on(&recording), end);
        if !marked_if_on.is_empty() {
            return Err(format!("{store}, seed {seed}: {marked_if_on:?} with all rules on"));
        }
        if marked_rules(recording, end).contains(&rule) {
            return Ok(());
        }
    }
    Err(format!("{store}: no mark of {rule} in {RUNS} runs"))
}
