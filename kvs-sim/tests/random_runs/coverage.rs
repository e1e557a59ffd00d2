//! Counts what the random runs reach, and fails on a zero. Runs that never hit a server, or never use an option, would
//! pass as well as those that do.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use kvs_process::options::OptionKind;
use kvs_process::store::{Fault, Replication, Role};

use super::{RUNS, run};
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

/// Returns what all runs have reached, or those of one kind of store.
fn coverage(kind: Option<&'static str>) -> Vec<&'static Coverage> {
    // From the end, while the other tests work from the beginning.
    RUNS.iter()
        .rev()
        .filter(|row| kind.is_none_or(|kind| row.kind == kind))
        .map(|row| run(row.name))
        .collect()
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_fault_hits_each_role_of_each_store() {
    use Fault::{Crash, CutLink, DamagedFile, Delay, Drift, EarlyTimer, FlippedBit, Overload, Pause, Skew, Wipe};
    let mut missing = Vec::new();
    for store in catalog().stores() {
        let all = coverage(Some(store.name));
        let roles: BTreeSet<Role> = all.iter().flat_map(|coverage| &coverage.roles).copied().collect();
        assert!(!roles.is_empty(), "{} has no random runs", store.name);
        for role in roles {
            let has_disk = all.iter().any(|coverage| coverage.with_disk.contains(&role));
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
            for fault in faults.into_iter().filter(applies) {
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

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_option_and_each_choice_is_used() {
    let used: BTreeSet<&(&str, String)> = coverage(None)
        .into_iter()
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

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_mark_is_reached() {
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
    let all = coverage(None);
    missing.retain(|mark| all.iter().all(|coverage| !coverage.marks.contains(mark.as_str())));
    assert!(missing.is_empty(), "no run had: {missing:#?}");
}
