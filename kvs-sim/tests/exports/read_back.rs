//! The checker for foreign histories reads each export, and gives it the verdict of the run.

use std::collections::{BTreeMap, BTreeSet};

use kvs_check::{Budget, Verdict, foreign};
use kvs_core::crdt::CRDTS;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_sim::explore::{RandomRun, RandomRuns};
use kvs_sim::world::{Moment, World};
use kvs_sim::{History, Input, Replay, check};

use super::{exported, runs_of_gets_and_puts};
use crate::support::{catalog, parse_schedule};

fn word<T>(verdict: &Verdict<T>) -> &'static str {
    match verdict {
        Verdict::Holds => "holds",
        Verdict::Broken(_) => "broken",
        Verdict::Undecided(_) => "undecided",
    }
}

/// Returns the linearizability verdicts of the run itself and of its export.
fn verdicts(config: &ClusterConfig, world: &World, history: &History, inputs: &[(Moment, Input)]) -> [&'static str; 2] {
    let run = check::CheckedRun::new(config, world, history, history.events().len(), inputs);
    let judgments = check::Judge::new(config).judge(&run, Budget::LIVE);
    let found = judgments
        .into_iter()
        .find(|judgment| judgment.guarantee == Guarantee::Linearizability);
    let own = found.expect("every store is checked for it").verdict;

    let text = exported(config, history);
    let mut reader = foreign::Reader::default();
    let read = reader
        .read(text.as_bytes())
        .and_then(|()| reader.finish())
        .unwrap_or_else(|error| panic!("{error}\n{text}"));
    let (_, back) = read
        .judge(&foreign::CheckOptions::default(), Budget::LIVE)
        .unwrap_or_else(|error| panic!("{error}\n{text}"));
    [word(&own), word(&back)]
}

#[test]
fn exported_scenes_get_the_same_verdict() {
    let mut seen = BTreeMap::new();
    for run in runs_of_gets_and_puts() {
        let mut replay = Replay::new(&run.recording, &mut ());
        replay.advance_to(run.end, &run.recording, &mut ());
        let config = &run.recording.config;
        let [own, back] = verdicts(config, replay.sim().world(), &run.history, run.recording.inputs());
        assert_eq!(own, back, "{}", run.name);
        let text = exported(config, &run.history);
        *seen
            .entry((text.lines().next().expect("a model").to_owned(), own))
            .or_insert(0) += 1;
    }

    for model in ["map", "versioned", "store"] {
        for verdict in ["holds", "broken"] {
            assert!(
                seen.contains_key(&(format!("{}{model}", foreign::MODEL_COMMENT), verdict)),
                "no {model} history has the verdict {verdict}: {seen:?}"
            );
        }
    }
}

#[test]
fn exported_random_runs_get_the_same_verdict() {
    let mut broken = BTreeSet::new();
    for (name, options) in [
        ("local", &[("pipeline", "split")][..]),
        ("replicated", &[]),
        ("sharded-causal", &[]),
        ("raft", &[("reads", "local")]),
        ("versioned", &[("recovery", "false-recovery")]),
        ("smr", &[]),
        ("smr", &[("dedupe", "off")]),
        ("smr", &[("eviction", "lru"), ("max-entries", "1")]),
    ] {
        let mut config = catalog().find(name).expect("it is there").config();
        for (option, value) in options {
            config
                .set(option, value)
                .unwrap_or_else(|error| panic!("{name}: {error}"));
        }

        let hunt = RandomRuns::new(config);
        for seed in 0..30 {
            let mut nobody = ();
            let mut run = RandomRun::new(&hunt, seed, &mut nobody);
            let _breach = run.play_fault_phase();
            let world = run.runner().world();
            let recording = run.runner().recording();
            let [own, back] = verdicts(&recording.config, world, run.runner().history(), recording.inputs());
            assert_eq!(own, back, "{name} {options:?}, seed {seed}");
            if own == "broken" {
                broken.insert(name);
            }
        }
    }

    assert!(broken.len() >= 3, "too few stores have a broken run: {broken:?}");
}

/// Returns the report on the export of a run.
fn read_back(config: &ClusterConfig, history: &History) -> foreign::HistoryReport {
    let text = exported(config, history);
    let mut reader = foreign::Reader::default();
    let read = reader.read(text.as_bytes()).and_then(|()| reader.finish());
    let report = read.and_then(|read| read.report(&foreign::CheckOptions::default(), Budget::LIVE, &mut |_| {}));
    report.unwrap_or_else(|error| panic!("{error}\n{text}"))
}

const REQUESTS: [&str; 13] = [
    "put k=1",
    "put k=2 @1",
    "put j=3 ttl=1s",
    "get k",
    "exists k",
    "mget k j",
    "getall",
    "size",
    "delete k",
    "cas k=1 to 2",
    "add 2",
    "add pear",
    "read",
];

fn expected_model(store: &str, options: &str) -> &'static str {
    match (store, options) {
        (_, "values=set") => "set",
        (_, "values=counter") => "counter",
        ("transactions", _) => "rw-register",
        ("versioned", _) => "versioned",
        ("smr", "") => "store",
        ("smr", _) => "cache",
        _ => "map",
    }
}

/// Each store gets all kinds of requests, also those that it refuses, and then the same without an answer.
#[test]
fn the_export_of_every_store_is_read_back() {
    let kinds: Vec<String> = CRDTS.iter().map(|crdt| format!("values={}", crdt.name)).collect();
    let mut seen = BTreeSet::new();
    for store in catalog().stores() {
        for values in kinds
            .iter()
            .map(String::as_str)
            .chain(["", "eviction=lru max-entries=1"])
        {
            let zoo = format!("zoo {} {values}\nrun 1s\n", store.name);
            if parse_schedule(&zoo).is_err() {
                continue;
            }
            let parses = |line: &String| parse_schedule(&format!("{zoo}{line}")).is_ok();
            let lines: Vec<String> = REQUESTS
                .iter()
                .map(|request| format!("C1: {request}\n"))
                .filter(parses)
                .collect();
            let expected = expected_model(store.name, values);

            let answered = lines.join("run 500ms\n") + "run 1s\n";
            let unanswered = lines.iter().map(|line| format!("{line}step 1\n"));
            for requests in unanswered.chain([answered]) {
                let schedule = parse_schedule(&format!("{zoo}{requests}")).expect("each line is right");
                let report = read_back(&schedule.config, &schedule.run(&mut ()).history);
                assert_eq!(report.model.name(), expected, "{zoo}{requests}");
            }
            seen.insert(expected);
        }
    }

    let models = ["cache", "counter", "map", "rw-register", "set", "store", "versioned"];
    assert_eq!(seen, BTreeSet::from(models), "each model must occur");
}

#[test]
fn exported_counters_and_sets_are_judged() {
    for values in ["counter", "set"] {
        for (server, expected) in [("R1", "linearizable"), ("R2", "not linearizable")] {
            let text = format!(
                "zoo replicated values={values}\ncut R1 | R2 R3\nC1: add 1 -> R1 expect ok\n\
                 C1: read -> {server}\nrun 1s"
            );
            let schedule = parse_schedule(&text).expect("a schedule");

            let report = read_back(&schedule.config, &schedule.run(&mut ()).history);

            assert_eq!(report.model.name(), values, "{text}");
            assert_eq!(report.headline, expected, "{text}");
        }
    }
}
