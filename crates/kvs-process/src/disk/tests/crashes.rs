//! What survives a crash of a disk that writes in order. A write is durable once it has reached the medium.

use super::*;

#[test]
fn crash_loses_only_unsynced_writes() {
    let mut disk = disk_with_durable_file("log", b"one");
    disk.append("log", b"two");
    assert_eq!(disk.read("log"), Some(&b"onetwo"[..]));

    disk.crash(CrashFate::Dropped, &mut Always(0));

    assert_eq!(disk.read("log"), Some(&b"one"[..]));
    assert_eq!(disk.durable(), disk.last_write());
}

#[test]
fn crash_may_keep_all_unsynced_writes() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("other", b"two");
    disk.rename("other", "new");
    let before = files([("log", "one"), ("new", "two")]);

    disk.crash(CrashFate::Kept, &mut Always(0));

    assert_eq!(content(&disk), before);

    // The write is on the medium now, so the next crash loses nothing.
    disk.crash(CrashFate::Dropped, &mut Always(0));

    assert_eq!(content(&disk), before);
}

#[test]
fn crash_undoes_unsynced_renames_and_removals() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"old");
    disk.append("gone", b"and back");
    disk.reach_medium(disk.last_write());
    disk.remove("gone");
    disk.append("temp", b"newer");
    disk.rename("temp", "store");
    assert_eq!(content(&disk), files([("store", "newer")]));

    disk.crash(CrashFate::Dropped, &mut Always(0));

    assert_eq!(content(&disk), files([("gone", "and back"), ("store", "old")]));
}

#[test]
fn durable_rename_survives_a_crash() {
    let mut disk = disk_with_durable_file("store", b"old");
    disk.append("temp", b"newer");
    disk.rename("temp", "store");
    disk.reach_medium(disk.last_write());

    disk.crash(CrashFate::Dropped, &mut Always(0));

    assert_eq!(content(&disk), files([("store", "newer")]));
}

#[test]
fn torn_rename_is_atomic() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("temp", b"newer");
    disk.rename("temp", "store");

    for (whole_writes, name) in [(1, "temp"), (2, "store")] {
        let mut torn = disk.clone();
        torn.crash(CrashFate::Torn, &mut Always(whole_writes));
        assert_eq!(content(&torn), files([(name, "newer")]), "after {whole_writes} writes");
    }
}

#[test]
fn flipped_bit_survives_a_crash() {
    let mut disk = disk_with_durable_file("log", b"one");
    assert!(disk.rot("log", 2));

    disk.crash(CrashFate::Dropped, &mut Always(0));

    assert_eq!(disk.read("log"), Some(&b"ond"[..]));
}

#[test]
fn torn_write_keeps_a_prefix() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("log", b"two");
    disk.append("log", b"three");

    // One whole write and one byte of the next survive.
    disk.crash(CrashFate::Torn, &mut Always(1));

    assert_eq!(disk.read("log"), Some(&b"onet"[..]));
}

#[test]
fn lying_disk_reports_unwritten_data_as_durable() {
    let mut disk = Disk::new(Honesty::Lying);
    disk.append("log", b"one");
    assert!(disk.reports_durable(disk.last_write()));

    disk.crash(CrashFate::Dropped, &mut Always(0));

    assert_eq!(disk.read("log"), None);
}

#[test]
fn torn_rewrite_in_place_loses_old_and_new_content() {
    let mut disk = disk_with_durable_file("store", b"old");
    disk.truncate("store");
    disk.append("store", b"newer");
    assert_eq!(disk.read("store"), Some(&b"newer"[..]));

    // The truncation and one byte of the append survive.
    disk.crash(CrashFate::Torn, &mut Always(1));

    assert_eq!(disk.read("store"), Some(&b"n"[..]));
}
