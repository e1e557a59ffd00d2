//! The checker for histories from other systems gives an export the same linearizability verdict as its run has.

use std::collections::BTreeSet;

use kvs_check::{Budget, Verdict, foreign};
use kvs_process::store::Guarantee;
use kvs_search::explore::{RandomRun, RandomRuns};
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::world::World;
use kvs_sim::{History, Recording, Replay};

use super::{exported, import, report_on_export, runs_of_gets_and_puts};
use crate::helpers::config;

const RUNS_PER_STORE: u64 = 30;

/// The stores for random runs, with their options. Several aren't linearizable.
const STORES: &[(&str, &[(&str, &str)])] = &[
    ("local", &[("dedupe", "off")]),
    ("replicated", &[]),
    ("sharded-causal", &[]),
    ("raft", &[("reads", "local")]),
    ("versioned", &[("recovery", "false-recovery")]),
    ("smr", &[]),
    ("smr", &[("dedupe", "off")]),
    ("smr", &[("eviction", "lru"), ("max-entries", "1")]),
];

fn verdict_name<T>(verdict: &Verdict<T>) -> &'static str {
    match verdict {
        Verdict::Holds => "holds",
        Verdict::Broken(_) => "broken",
        Verdict::Undecided(_) => "undecided",
    }
}

fn verdict_of_run(recording: &Recording, world: &World, history: &History) -> &'static str {
    let config = &recording.config;
    let run = CheckedRun::new(config, world, history, history.events().len(), recording.inputs());
    let judgment = Judge::new(config)
        .judge(&run, Budget::LIVE)
        .into_iter()
        .find(|judgment| judgment.guarantee == Guarantee::Linearizability)
        .expect("every store is checked for linearizability");
    verdict_name(&judgment.verdict)
}

fn verdict_of_export(text: &str) -> &'static str {
    let history = import(text);
    let (_, verdict) = history
        .judge(&foreign::CheckOptions::default(), Budget::LIVE)
        .unwrap_or_else(|error| panic!("{error}\n{text}"));
    verdict_name(&verdict)
}

/// Returns the data model that an export names in its first line.
fn model_of(export: &str) -> &str {
    let header = export.lines().next().expect("a header");
    header.strip_prefix(foreign::MODEL_COMMENT).expect(header)
}

#[test]
fn export_of_a_known_run_gets_the_verdict_of_the_run() {
    let mut covered = BTreeSet::new();
    for run in runs_of_gets_and_puts() {
        let mut replay = Replay::new(&run.recording, &mut ());
        replay.advance_to(run.end, &run.recording, &mut ());
        let expected = verdict_of_run(&run.recording, replay.sim().world(), &run.history);

        let export = exported(&run.recording.config, &run.history);

        assert_eq!(verdict_of_export(&export), expected, "{}", run.name);
        covered.insert(format!("{} {expected}", model_of(&export)));
    }

    // The comparison means little unless both verdicts occur.
    for model in ["map", "versioned", "store"] {
        assert!(covered.contains(&format!("{model} holds")), "{model}: {covered:?}");
        assert!(covered.contains(&format!("{model} broken")), "{model}: {covered:?}");
    }
}

#[test]
fn export_of_a_random_run_gets_the_verdict_of_the_run() {
    let mut broken = BTreeSet::new();
    for &(store, options) in STORES {
        let settings = RandomRuns::new(config(store, options));
        for seed in 0..RUNS_PER_STORE {
            let mut no_observer = ();
            let mut run = RandomRun::new(&settings, seed, &mut no_observer);
            // A run that ends in a violation is compared as well.
            let _ = run.play_fault_phase();
            let runner = run.runner();
            let expected = verdict_of_run(runner.recording(), runner.world(), runner.history());

            let export = exported(&runner.recording().config, runner.history());

            assert_eq!(verdict_of_export(&export), expected, "{store} {options:?}, seed {seed}");
            if expected == "broken" {
                broken.insert(store);
            }
        }
    }

    assert!(broken.len() >= 3, "too few stores have a broken run: {broken:?}");
}

/// Returns a schedule that adds to a counter or a set at R1, which is cut off, and then reads at `server`.
fn add_then_read(values: &str, server: &str) -> String {
    format!(
        "zoo replicated values={values}
         cut R1 | R2 R3
         C1: add 1 -> R1 expect ok
         C1: read -> {server}
         run 1s"
    )
}

#[test]
fn export_of_a_fresh_read_of_a_counter_or_set_is_linearizable() {
    for values in ["counter", "set"] {
        let report = report_on_export(&add_then_read(values, "R1"));

        assert_eq!(report.model.name(), values);
        assert_eq!(report.headline, "linearizable", "{values}");
    }
}

#[test]
fn export_of_a_stale_read_of_a_counter_or_set_is_not_linearizable() {
    for values in ["counter", "set"] {
        let report = report_on_export(&add_then_read(values, "R2"));

        assert_eq!(report.model.name(), values);
        assert_eq!(report.headline, "not linearizable", "{values}");
    }
}
