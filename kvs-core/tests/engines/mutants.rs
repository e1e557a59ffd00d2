//! Engines and disks that are broken on purpose lose acknowledged changes in a crash. This shows that the crashes of
//! `crash_points` would reveal such bugs.

use kvs_core::storage::engine::{EmbeddedDbOptions, EngineOptions, FlatFileMode};
use kvs_process::disk::{CrashFate, Honesty};

use super::crashes::{Crash, IgnoredSync, Run, TINY, distinct};
use super::{durable_engines, flat};

fn recovery_errors(run: &Run, crashes: impl IntoIterator<Item = Crash>) -> Vec<String> {
    crashes
        .into_iter()
        .filter_map(|crash| run.recover(&crash).err())
        .collect()
}

#[test]
fn rewriting_in_place_can_lose_the_whole_file() {
    let run = Run::new(flat(FlatFileMode::RewriteInPlace), Honesty::Honest);

    let errors = recovery_errors(&run, run.tearing_crashes());

    // A crash during the last of the script's eight changes loses the seven before it.
    let total_loss = "7 changes were acknowledged, but recovery found []".to_owned();
    assert!(errors.contains(&total_loss), "{errors:?}");
}

#[test]
fn database_without_syncs_loses_acknowledged_changes() {
    let options = EngineOptions::Embedded(EmbeddedDbOptions {
        sync: false,
        buffer_bytes: 256 << 10,
        ..TINY
    });
    let run = Run::new(options, Honesty::Honest);

    let errors = recovery_errors(&run, distinct(run.reordering_crashes()));

    assert!(!errors.is_empty(), "no crash lost a change");
    for error in errors {
        assert!(error.contains("were acknowledged, but recovery found"), "{error}");
    }
}

#[test]
fn every_sync_is_necessary() {
    let [replaced, appended, embedded] = durable_engines(TINY);
    for (options, ignored) in [
        (replaced, IgnoredSync::Files("store.jsonl.new")),
        (replaced, IgnoredSync::Directory),
        (appended, IgnoredSync::Files("store.jsonl")),
        (appended, IgnoredSync::Directory),
        (embedded, IgnoredSync::Files("wal-")),
        (embedded, IgnoredSync::Files("table-")),
        (embedded, IgnoredSync::Files("manifest.new")),
        (embedded, IgnoredSync::Directory),
    ] {
        let run = Run::without_sync(options, ignored);

        let can_lose_data = distinct(run.reordering_crashes()).any(|crash| run.recover(&crash).is_err());

        assert!(can_lose_data, "{options:?} loses nothing without {ignored:?}");
    }
}

#[test]
fn disk_that_ignores_syncs_loses_acknowledged_changes() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Lying);

        let crash = run.crash_after(1, CrashFate::Dropped);

        let loss = "1 changes were acknowledged, but recovery found []".to_owned();
        assert_eq!(run.recover(&crash), Err(loss), "{options:?}");
    }
}
