//! The random runs exercise every fault, option and *mark* (a notable step that a protocol logs). Without this check,
//! runs that never hit a server, or never use an option, would pass as well as those that do.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::{fs, thread};

use kvs_core::consensus::FOREIGN_SNAPSHOT;
use kvs_core::stores::versioned::clerk::TAKEN_FOR_SUCCESS;
use kvs_process::options::OptionKind;
use kvs_process::process::Mark;
use kvs_process::store::{Fault, Replication, Role, Store};

use super::all_runs;
use crate::rig::Coverage;
use crate::rig::declared::is_safe;
use crate::support::catalog;

/// The runs take long, so one test makes them for all three checks.
#[test]
fn random_runs_pass_with_full_coverage() {
    let reached = simulate_all_runs();

    assert_each_fault_hits_each_role(&reached);
    assert_each_option_and_choice_is_used(&reached);
    assert_each_mark_is_reached(&reached);
}

/// The coverage of the runs, by kind of store.
type Reached = BTreeMap<&'static str, Coverage>;

/// Makes all runs, on all cores. Panics if any fail.
fn simulate_all_runs() -> Reached {
    let queue = Mutex::new(all_runs());
    let next_run = || queue.lock().unwrap().next();
    let results = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while let Some(run) = next_run() {
                    let result = run.check();
                    results.lock().unwrap().push((run.kind, result));
                }
            });
        }
    });

    let mut reached = Reached::new();
    let mut failures = Vec::new();
    for (kind, result) in results.into_inner().unwrap() {
        match result {
            Ok(coverage) => reached.entry(kind).or_default().merge(coverage),
            Err(failure) => failures.push(failure),
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
    reached
}

fn has_timers(store: &Store, role: Role) -> bool {
    if matches!(store.name, "local" | "versioned") {
        return false;
    }
    match role {
        Role::Acceptor | Role::TimestampServer => false,
        Role::Proxy => matches!(store.config().replication(), Replication::Log { .. }),
        _ => true,
    }
}

/// Returns the faults that can hit a server with this role.
fn possible_faults(store: &Store, role: Role, coverage: &Coverage) -> Vec<Fault> {
    let mut faults = vec![
        Fault::Crash,
        Fault::Pause,
        Fault::Overload,
        Fault::CutLink,
        Fault::Delay,
    ];
    if coverage.with_disk.contains(&role) {
        faults.extend([Fault::FlippedBit, Fault::DamagedFile]);
    }
    if store.config().replication().gossips() {
        faults.push(Fault::Wipe);
    }
    // With transactions, the clocks of clients are set instead.
    if store.name != "transactions" {
        faults.extend([Fault::Skew, Fault::Drift]);
    }
    if has_timers(store, role) {
        faults.push(Fault::EarlyTimer);
    }
    faults
}

/// Describes each possible fault that has never hit a server of some role.
fn missing_faults(store: &Store, coverage: &Coverage) -> Vec<String> {
    let mut missing = Vec::new();
    for &role in &coverage.roles {
        for fault in possible_faults(store, role, coverage) {
            if !coverage.faults.contains(&(role, fault)) {
                missing.push(format!("{}, {}: {fault}", store.name, role.title()));
            }
        }
    }
    for role in coverage.with_disk.difference(&coverage.damaged_starts) {
        missing.push(format!("{}, {}: a start from a damaged disk", store.name, role.title()));
    }
    missing
}

fn assert_each_fault_hits_each_role(reached: &Reached) {
    let mut missing = Vec::new();
    for store in catalog().stores() {
        match reached.get(store.name) {
            Some(coverage) if !coverage.roles.is_empty() => missing.extend(missing_faults(store, coverage)),
            _ => panic!("{} has no random runs", store.name),
        }
    }

    assert!(missing.is_empty(), "no run had: {missing:#?}");
}

/// Returns `name=value` for each safe value of a choice, and the name of each other option that is safe to change.
fn safe_settings() -> BTreeSet<String> {
    let mut settings = BTreeSet::new();
    for option in catalog().options() {
        if let OptionKind::Choice(choices) = option.kind {
            let safe = choices.iter().filter(|(value, _)| is_safe(option, value));
            settings.extend(safe.map(|(value, _)| format!("{}={value}", option.name)));
        } else if is_safe(option, "off") {
            settings.insert(option.name.to_owned());
        }
    }
    settings
}

fn assert_each_option_and_choice_is_used(reached: &Reached) {
    let mut missing = safe_settings();
    for (name, value) in reached.values().flat_map(|coverage| &coverage.settings) {
        missing.remove(*name);
        missing.remove(&format!("{name}={value}"));
    }

    assert!(missing.is_empty(), "no run had: {missing:?}");
}

/// Returns the texts of the marks that the source files in a folder declare, as in `const A: Mark = Mark("text")`.
fn declared_marks(folder: &Path) -> BTreeSet<String> {
    let mut marks = BTreeSet::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            marks.extend(declared_marks(&path));
            continue;
        }
        let source = fs::read_to_string(&path).unwrap();
        for definition in source.split(": Mark =").skip(1) {
            let quoted = definition.split('"').nth(1).expect("the text of a mark");
            marks.insert(quoted.to_owned());
        }
    }
    marks
}

/// Returns the texts of the marks that a simulation with all safety options on can reach.
fn reachable_marks() -> BTreeSet<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut marks = declared_marks(&root.join("../kvs-process/src"));
    marks.extend(declared_marks(&root.join("../../kvs-core/src")));
    assert!(marks.len() > 50, "too few marks were found in the source: {marks:#?}");

    // `FOREIGN_SNAPSHOT` takes servers with different state machines. The tests in `commands` reach it.
    // `TAKEN_FOR_SUCCESS` occurs only with an unsafe option.
    for Mark(text) in [FOREIGN_SNAPSHOT, TAKEN_FOR_SUCCESS] {
        assert!(marks.remove(text), "there is no mark {text:?}");
    }
    // The tests in `explain` reach the marks of rules that are switched off.
    for Mark(text) in catalog().options().into_iter().filter_map(|option| option.mark) {
        marks.remove(text);
    }
    marks
}

fn assert_each_mark_is_reached(reached: &Reached) {
    let mut missing = reachable_marks();
    for mark in reached.values().flat_map(|coverage| &coverage.marks) {
        missing.remove(*mark);
    }

    assert!(missing.is_empty(), "no run had: {missing:#?}");
}
