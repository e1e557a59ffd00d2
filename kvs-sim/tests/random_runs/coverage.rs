//! Counts what the random runs reach, and fails on a zero. Runs that never hit a server, or never use an option, would
//! pass as well as those that do.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::{fs, thread};

use kvs_process::options::OptionKind;
use kvs_process::store::{Fault, Replication, Role, Store};

use super::all_runs;
use crate::rig::Coverage;
use crate::rig::declared::is_safe;
use crate::support::catalog;

/// The marks that occur only if a safety option is off.
const UNSAFE_MARKS: [&str; 6] = [
    "deletes its copy of the keys without an acknowledgment",
    "gave up an operation that a backup had not acknowledged",
    "found that the key exists, and went on to overwrite it",
    "checks the version now, but stores the value later",
    "took a refused retry for the success of its write",
    "got a version conflict, and overwrote the new version unread",
];

/// The runs take long, so one test makes them for all three checks.
#[test]
fn all_runs_pass_and_reach_each_fault_option_and_mark() {
    let reached = check_all_runs();

    assert_each_fault_hits_each_role(&reached);
    assert_each_option_and_choice_is_used(&reached);
    assert_each_mark_is_reached(&reached);
}

/// The coverage of the runs, by kind of store.
type Reached = BTreeMap<&'static str, Vec<Coverage>>;

/// Makes all runs, on all cores. Panics if any fail.
fn check_all_runs() -> Reached {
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
            Ok(coverage) => reached.entry(kind).or_default().push(coverage),
            Err(failure) => failures.push(failure),
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
    reached
}

/// Returns the faults that can hit a server with this role.
fn possible_faults(store: &Store, role: Role, has_disk: bool) -> Vec<Fault> {
    use Fault::{Crash, CutLink, DamagedFile, Delay, Drift, EarlyTimer, FlippedBit, Overload, Pause, Skew, Wipe};
    let applies = |fault: &Fault| match fault {
        FlippedBit | DamagedFile => has_disk,
        Wipe => store.config().replication().gossips(),
        // The clocks of clients are set instead.
        Skew | Drift => store.name != "transactions",
        // These have no timers.
        EarlyTimer => {
            !matches!(store.name, "local" | "versioned")
                && !matches!(role, Role::Acceptor | Role::TimestampServer)
                && (role != Role::Proxy || matches!(store.config().replication(), Replication::Log { .. }))
        }
        _ => true,
    };
    let faults = [
        Crash,
        Wipe,
        FlippedBit,
        DamagedFile,
        Pause,
        Overload,
        Skew,
        Drift,
        EarlyTimer,
        CutLink,
        Delay,
    ];
    faults.into_iter().filter(applies).collect()
}

fn assert_each_fault_hits_each_role(reached: &Reached) {
    let mut missing = Vec::new();
    for store in catalog().stores() {
        let all = reached.get(store.name).map(Vec::as_slice).unwrap_or_default();
        let roles: BTreeSet<Role> = all.iter().flat_map(|coverage| &coverage.roles).copied().collect();
        assert!(!roles.is_empty(), "{} has no random runs", store.name);
        for role in roles {
            let has_disk = all.iter().any(|coverage| coverage.with_disk.contains(&role));
            for fault in possible_faults(store, role, has_disk) {
                if !all.iter().any(|coverage| coverage.faults.contains(&(role, fault))) {
                    missing.push(format!("{}, {}: {fault}", store.name, role.title()));
                }
            }
            if has_disk && !all.iter().any(|coverage| coverage.damaged_starts.contains(&role)) {
                missing.push(format!("{}, {}: a start from a damaged disk", store.name, role.title()));
            }
        }
    }
    assert!(missing.is_empty(), "no run had: {missing:#?}");
}

fn assert_each_option_and_choice_is_used(reached: &Reached) {
    let used: BTreeSet<&(&str, String)> = reached
        .values()
        .flatten()
        .flat_map(|coverage| &coverage.settings)
        .collect();
    let mut missing = BTreeSet::new();
    for option in catalog().options() {
        match option.kind {
            OptionKind::Choice(names) => {
                let safe = names.iter().map(|(name, _)| *name).filter(|name| is_safe(option, name));
                let unused = safe.filter(|name| !used.contains(&(option.name, (*name).to_owned())));
                missing.extend(unused.map(|name| format!("{}={name}", option.name)));
            }
            _ if is_safe(option, "off") && used.iter().all(|(name, _)| *name != option.name) => {
                missing.insert(option.name.to_owned());
            }
            _ => {}
        }
    }
    assert!(missing.is_empty(), "no run had: {missing:?}");
}

/// Adds the texts of the marks that the source files in a folder declare.
fn find_marks(folder: &Path, marks: &mut BTreeSet<String>) {
    for path in fs::read_dir(folder)
        .expect("a folder")
        .map(|entry| entry.expect("an entry").path())
    {
        if path.is_dir() {
            find_marks(&path, marks);
            continue;
        }
        let text = fs::read_to_string(&path).expect("text");
        let declared = text.split(": Mark =").skip(1);
        marks.extend(declared.map(|rest| rest.split('"').nth(1).expect("its words").to_owned()));
    }
}

fn assert_each_mark_is_reached(reached: &Reached) {
    let mut missing = BTreeSet::new();
    for folder in ["../kvs-process/src", "../kvs-core/src"] {
        find_marks(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder), &mut missing);
    }
    assert!(missing.len() > 50, "the marks are found");

    for mark in UNSAFE_MARKS {
        assert!(missing.remove(mark), "there is no mark {mark:?}");
    }
    // All servers of a simulation run one type of machine. The tests in `commands.rs` reach this mark.
    assert!(missing.remove(kvs_core::consensus::FOREIGN_SNAPSHOT.0));
    // The tests of explanations reach the marks of rules that are switched off.
    missing.retain(|mark| {
        catalog()
            .options()
            .into_iter()
            .all(|option| option.mark.is_none_or(|rule| rule.0 != mark))
    });

    missing.retain(|mark| {
        reached
            .values()
            .flatten()
            .all(|coverage| !coverage.marks.contains(mark.as_str()))
    });
    assert!(missing.is_empty(), "no run had: {missing:#?}");
}
