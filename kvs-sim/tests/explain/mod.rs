//! Tests explanations: their sentences as a snapshot, and their facts by properties that need no English.
//!
//! `KVS_EFFORT` says how many runs, and `KVS_SEED` is their first seed. `KVS_WRITE=folder` saves them as schedules,
//! so that a person can read what `kvs run` says about them.

mod evidence;
mod runs;

use std::fmt::Write;
use std::sync::Arc;

use kvs_process::model::{KVSOperation, OperationKind, Value};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::check::explain::{Explanation, Fix, is_small};
use kvs_sim::explore::{Counterexample, shrink_anomaly};
use kvs_sim::schedule::{Schedule, ScheduleOutcome};
use kvs_sim::story::{Report, Story};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Runner, Trace, TraceEvent};
use runs::Found;

use crate::effort::effort;
use crate::support::{catalog, parse_schedule};

/// Returns the names and schedules in a file.
fn named(file: &str) -> impl Iterator<Item = (&str, &str)> {
    file.split("\n== ")
        .skip(1)
        .map(|case| case.split_once('\n').expect("a name"))
}

fn cases() -> impl Iterator<Item = (&'static str, &'static str)> {
    crate::file_stores::load();
    named(include_str!("cases.txt"))
}

fn case(name: &str) -> &'static str {
    cases().find(|(each, _)| *each == name).expect("a case").1
}

fn any_anomaly(schedule: &str) -> Option<Found> {
    let outcome = parse_schedule(&format!("{schedule}\nrun 1s"))
        .expect("a schedule")
        .run(&mut ());
    assert_eq!(outcome.failure, None, "{schedule}");
    let anomaly = runs::first_anomaly(&outcome.recording, outcome.end)?;
    Some(Found {
        recording: outcome.recording,
        anomaly,
    })
}

fn first_anomaly(schedule: &str) -> Found {
    any_anomaly(schedule).unwrap_or_else(|| panic!("{schedule}"))
}

fn explain(found: &Found) -> Explanation {
    Explanation::new(&found.recording, &found.anomaly).expect("the run has the anomaly")
}

/// Returns the run itself if it is small, and otherwise the small run that is made of it.
fn small(found: Found) -> Option<Found> {
    if is_small(&found.recording, found.anomaly.at) {
        return Some(found);
    }
    let small = shrink_anomaly(&found.recording, &found.anomaly)?;
    Some(Found {
        anomaly: small.anomaly()?,
        recording: small.recording,
    })
}

/// Returns random runs that have an anomaly, with their seeds: of each store in turn.
fn random_runs(count: usize) -> impl Iterator<Item = (u64, Found)> {
    let first: u64 = std::env::var("KVS_SEED").map_or(1, |seed| seed.parse().expect("a number"));
    let mut seeds = first..;
    let next_of = move |store| {
        seeds
            .find_map(|seed| Some((seed, runs::run(store, seed)?)))
            .expect("seeds don't end")
    };
    Vec::from_iter(catalog().stores().iter())
        .into_iter()
        .cycle()
        .take(count)
        .map(next_of)
}

/// Returns the arrows and the remedy.
fn gist(explanation: &Explanation) -> Vec<String> {
    let arrows = explanation.path.iter().map(|hop| format!("{hop:?}"));
    arrows.chain(explanation.fix.as_ref().map(Fix::title)).collect()
}

/// Checks the explanation of a run, and returns its report.
fn checked_report(found: &Found, name: &str) -> Report {
    evidence::check(found, &explain(found), name);
    let mut report = Report::from_anomaly(&found.recording, &found.anomaly);
    assert_eq!(
        report.counterexample.recording, found.recording,
        "{name}: telling a run never changes it"
    );
    // The lines of rules move with each edit of a store.
    for step in report.story.iter_mut().flat_map(|story| &mut story.steps) {
        step.missed_rule_line = None;
    }
    report
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn sentences_of_the_cases() {
    let mut text = String::new();
    for (name, schedule) in cases() {
        let found = first_anomaly(schedule);
        writeln!(text, "== {name}\n{}\n", checked_report(&found, name)).unwrap();
        if !is_small(&found.recording, found.anomaly.at)
            && let Some(found) = small(found)
        {
            let schedule = Schedule::from_recording(&found.recording);
            writeln!(text, "-- shrunk\n{schedule}\n{}\n", checked_report(&found, name)).unwrap();
        }
    }
    insta::assert_snapshot!(text);
}

#[test]
fn sentences_of_what_each_store_tells_readers_to_try() {
    let mut text = String::new();
    for store in catalog().stores() {
        writeln!(text, "# {}: {}\n", store.name, store.try_this).unwrap();
        let is_own = |(name, _): &(&str, &str)| name.split(' ').next() == Some(store.name);
        let own = Vec::from_iter(named(include_str!("try_it.txt")).filter(is_own));
        assert!(!own.is_empty(), "try_it.txt has no run of {}", store.name);
        for (name, schedule) in own {
            let sentences =
                any_anomaly(schedule).map_or("No anomaly.".into(), |found| checked_report(&found, name).to_string());
            writeln!(text, "== {name}\n{sentences}\n").unwrap();
        }
    }
    insta::assert_snapshot!(text);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn facts_of_random_runs_have_their_evidence() {
    let (mut all, mut unexplained) = (0, String::new());
    for (seed, found) in random_runs(effort(20, 160)) {
        all += 1;
        let long = format!(
            "== seed {seed}, not shrunk\n{}{:?}\n",
            Schedule::from_recording(&found.recording),
            found.anomaly
        );
        let Some(found) = small(found) else {
            unexplained += &long;
            continue;
        };
        if let Some(folder) = std::env::var_os("KVS_WRITE") {
            let schedule = format!(
                "{}at {}\n",
                Schedule::from_recording(&found.recording),
                found.anomaly.at
            );
            std::fs::write(std::path::Path::new(&folder).join(format!("{seed}.kvs")), schedule).expect("a folder");
        }
        let explanation = explain(&found);
        evidence::check(&found, &explanation, &format!("seed {seed}"));
        if Story::if_short(&Counterexample::from_anomaly(&found.recording, &found.anomaly)).is_none() {
            writeln!(
                unexplained,
                "== seed {seed}\n{}{}",
                Schedule::from_recording(&found.recording),
                explanation.outcome()
            )
            .unwrap();
        }
    }
    assert!(
        unexplained.matches("== ").count() * 10 <= all,
        "of {all} explanations, these have no steps:\n{unexplained}"
    );
}

/// Returns the facts of a run after a change of its inputs that leaves the anomaly as it is.
fn gist_after(found: &Found, change: impl FnOnce(&mut Vec<(Moment, Input)>)) -> Vec<String> {
    let mut recording = found.recording.clone();
    let mut inputs = recording.swap_tail(0, Vec::new());
    change(&mut inputs);
    recording.swap_tail(0, inputs);
    gist(&explain(&Found {
        recording,
        anomaly: found.anomaly.clone(),
    }))
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn renamed_values_and_a_harmless_fault_change_no_fact() {
    let rename = |(_, input): &mut (Moment, Input)| {
        if let Input::Call { call, .. } = input
            && let KVSOperation::Put(_, value) = &mut Arc::make_mut(call).op
        {
            // Equally long, and in the same order.
            let letters = value
                .as_str()
                .chars()
                .map(|it| it.to_digit(10).map_or(it, |n| char::from_u32(65 + n).unwrap()));
            *value = Value::new(&String::from_iter(letters)).expect("as long as before");
        }
    };
    for (seed, found) in random_runs(effort(8, 64)) {
        let Some(found) = small(found) else { continue };
        let facts = gist(&explain(&found));
        let blink = [Input::Pause(NodeId(0)), Input::Resume(NodeId(0))].map(|input| (Moment::default(), input));
        let with_fault = gist_after(&found, |inputs| _ = inputs.splice(..0, blink));
        assert_eq!(with_fault, facts, "seed {seed}: a pause that takes no time");
        // These operations write or compare values, too.
        if !found.recording.config.supports(OperationKind::Command) {
            assert_eq!(
                gist_after(&found, |inputs| inputs.iter_mut().for_each(rename)),
                facts,
                "seed {seed}"
            );
        }
    }
}

#[test]
fn an_unneeded_fault_or_another_key_change_no_fact() {
    for (name, old, new) in [
        ("crash_of_an_empty_spare", "crash S4\nrestart S4\n", ""),
        ("same_value_under_another_key", "y=1", "y=7"),
        (
            "same_value_written_again",
            "replicated\nC1: put x=1",
            "replicated\nC1: put x=0",
        ),
        ("cut", "run 5s", "crash R2\nrun 5s"),
    ] {
        assert!(case(name).contains(old), "{name}");
        let [one, other] = [case(name), &case(name).replace(old, new)].map(|it| gist(&explain(&first_anomaly(it))));
        assert_eq!(one, other, "{name}");
    }
}

#[test]
fn a_fault_that_would_defeat_the_remedy_changes_no_other_fact() {
    let with = case("wipe_that_does_not_matter");
    let [one, other] = [with, &with.replace("wipe T1\nrestart T1\n", "")].map(|it| gist(&explain(&first_anomaly(it))));
    assert_eq!(
        [one, vec!["With “Isolation” “Snapshot isolation”".into()]].concat(),
        other
    );
}

/// The explanations of scenes must be true, too. `KVS_WRITE=folder` saves them.
#[test]
#[ignore = "slow: the second tier runs it"]
fn facts_of_scenes_have_their_evidence() {
    let mut text = String::new();
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut paths = vec![root.join("../book/src/scenes"), root.join("tests/schedules")];
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(
                path.read_dir()
                    .expect("a folder")
                    .map(|entry| entry.expect("a file").path()),
            );
            continue;
        }
        // Scenes that run the book's own stores don't parse here.
        let Ok(Ok(scene)) = std::fs::read_to_string(&path).map(|text| parse_schedule(&text)) else {
            continue;
        };
        for schedule in scene.parts() {
            let ScheduleOutcome { recording, end, .. } = schedule.run(&mut ());
            let Some(anomaly) = runs::first_anomaly(&recording, end) else {
                continue;
            };
            let found = Found { recording, anomaly };
            writeln!(
                text,
                "== {}\n{}\n",
                path.display(),
                checked_report(&found, &path.to_string_lossy())
            )
            .unwrap();
        }
    }
    assert!(text.matches("== ").count() >= 20, "{text}");
    if let Some(folder) = std::env::var_os("KVS_WRITE") {
        std::fs::write(std::path::Path::new(&folder).join("scenes.txt"), text).expect("a folder");
    }
}

/// Returns the options whose marks are in a run.
fn rules_missed(recording: Recording, until: Time) -> Vec<&'static str> {
    let (store, mut trace) = (recording.config.clone(), Trace::default());
    Runner::new(recording, &mut ()).advance_to(until, &mut trace);
    let marks = trace.entries().iter().filter_map(|entry| match entry.event {
        TraceEvent::Marked { mark, .. } => store.rule_of(mark),
        _ => None,
    });
    marks.map(|option| option.name).collect()
}

#[test]
fn a_rule_leaves_its_mark_only_if_it_is_off() {
    const WEAKENED: &[&str] = &[
        "raft vote-once=off pre-vote=off election-timeout=100ms",
        "raft vote-for-whole-logs=off pre-vote=off election-timeout=100ms",
        "raft commit-own-term=off batch=1 pre-vote=off election-timeout=100ms",
        "raft truncate-on-conflict=off duplication=25%",
        "raft reads=local",
        "smr reads=local",
        "linearizable reads=local",
        "linearizable acceptor-journal=off",
        "linearizable gap-buffer=restarts",
        "linearizable gap-buffer=none",
        "primary-backup primary-reads=local",
        "primary-backup view-fencing=off loss=25%",
        "primary-backup resend=once loss=25%",
        "versioned recovery=false-recovery reply-loss=25%",
        "versioned create=overwrites",
        "versioned retry=blind",
        "replicated replicated-into=second-store",
        "primary-backup state-transfer=off",
        "abd ask-majority=off",
        "abd read-writes-back=off",
        "abd write-asks-first=off",
        "local journal=on sync-before-reply=off",
        "local pipeline=split",
        "sharded routing=sticky fencing=off",
        "transactions keep-timestamps=off",
        "raft keep-vote=off",
        "raft heed-leader=off reads=lease pre-vote=off election-timeout=100ms",
        "raft replies-by-term=off pre-vote=off election-timeout=100ms",
        "raft reads-start-round=off reads=read-index",
        "linearizable ballot-journal=off",
        "linearizable table-in-snapshot=off",
        "linearizable leases-bind=off reads=lease",
        "primary-backup leases-bind=off primary-reads=lease",
        "smr persist-votes=off",
        "smr answer-stragglers=off",
        "replicated new-incarnation=off",
        "replicated own-writes=off values=mv-register",
        "replicated heed-causes=off delivery=causal loss=25%",
        "sharded-raft map-in-log=off",
        "raft one-change-at-a-time=off spares=2",
        "versioned drop-copies=off duplication=25%",
    ];
    for store in WEAKENED {
        let config = parse_schedule(&format!("zoo {store}")).expect("a store").config;
        let option = store
            .split([' ', '='])
            .find(|word| {
                catalog()
                    .options()
                    .into_iter()
                    .any(|option| option.name == *word && option.mark.is_some())
            })
            .expect("an option");
        let has_mark = |seed| {
            let (recording, until) = runs::run_of(config.clone(), seed);
            let rules = rules_missed(recording.clone(), until);
            let safe = config.store_defaults();
            let mut same = Recording::new(safe, seed);
            same.swap_tail(0, recording.inputs().into());
            assert_eq!(rules_missed(same, until), [""; 0], "{store}, seed {seed}");
            rules.contains(&option)
        };
        assert!((0..300).any(has_mark), "{store}");
    }
}

/// Random runs rarely reach these rules.
#[test]
fn rare_rules_leave_their_marks() {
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
        assert!(rules_missed(recording, end).contains(&rule), "{scenario}");
    }
}
