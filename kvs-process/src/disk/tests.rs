//! Tests of which writes survive each kind of crash, and of what syncs guarantee.

use super::*;
use crate::random::Odometer;

/// Always makes the same choice, or the highest possible one if that is lower.
struct Always(u32);

impl Choose for Always {
    fn choose(&mut self, bound: u32) -> u32 {
        self.0.min(bound.saturating_sub(1))
    }
}

/// Returns the files after a reordering crash, for every possible sequence of choices.
fn every_outcome(disk: &Disk) -> SortedSet<Vec<(String, String)>> {
    let mut outcomes = SortedSet::new();
    let mut answers = Odometer::default();
    while answers.next_run() {
        let mut crashed = disk.clone();
        crashed.crash(CrashFate::Reordered, &mut answers);
        outcomes.insert(content(&crashed));
    }
    outcomes
}

/// Returns the name and the text of each file, as the node would read them.
fn content(disk: &Disk) -> Vec<(String, String)> {
    let text = |name: &str| String::from_utf8_lossy(disk.read(name).unwrap_or_default()).into_owned();
    disk.files().map(|name| (name.to_owned(), text(name))).collect()
}

fn files<const N: usize>(files: [(&str, &str); N]) -> Vec<(String, String)> {
    files
        .map(|(name, content)| (name.to_owned(), content.to_owned()))
        .to_vec()
}

#[test]
fn crash_loses_only_unsynced_writes() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.reach_medium(disk.last_write());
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
fn rename_replaces_its_target_and_ignores_a_missing_source() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"old");
    disk.rename("temp", "store");
    assert_eq!(content(&disk), files([("store", "old")]));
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
    for (whole, left) in [(1, "temp"), (2, "store")] {
        let mut torn = disk.clone();
        torn.crash(CrashFate::Torn, &mut Always(whole));
        assert_eq!(content(&torn), files([(left, "newer")]));
    }
}

#[test]
fn flipped_bits_stay_until_the_disk_is_wiped() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.reach_medium(disk.last_write());
    assert!(disk.rot("log", 2));
    assert!(!disk.rot("log", 3));
    assert!(!disk.rot("none", 0));
    disk.crash(CrashFate::Dropped, &mut Always(0));
    assert_eq!(disk.read("log"), Some(&b"ond"[..]));
    disk.wipe();
    assert_eq!(content(&disk), files([]));
    assert_eq!(disk.last_write(), WriteNumber(0));
}

#[test]
fn file_syncs_cover_content_and_directory_syncs_cover_names() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("other", b"two");
    assert_eq!(disk.sync_target(), WriteNumber(0), "no sync yet");
    disk.sync("log");
    assert_eq!(
        disk.sync_target(),
        WriteNumber(1),
        "a file sync covers only that file's content"
    );

    disk.append("log", b"three");
    disk.sync_directory();
    assert_eq!(
        disk.sync_target(),
        WriteNumber(2),
        "a directory sync covers the second file's name"
    );

    disk.rename("other", "new");
    disk.append("log", b"four");
    disk.sync("new");
    assert_eq!(
        disk.sync_target(),
        WriteNumber(2),
        "a rename does not change the content"
    );
    disk.sync_directory();
    assert_eq!(disk.sync_target(), WriteNumber(4));

    disk.append("other", b"another file of that name");
    disk.remove("log");
    disk.sync("log");
    assert_eq!(disk.sync_target(), WriteNumber(4), "there is no such file");
    disk.sync("other");
    assert_eq!(disk.sync_target(), WriteNumber(6));
    disk.sync_directory();
    assert_eq!(
        disk.sync_target(),
        WriteNumber(7),
        "a directory sync covers removals, too"
    );

    disk.crash(CrashFate::Dropped, &mut Always(0));
    assert_eq!(disk.sync_target(), WriteNumber(0));
}

#[test]
fn torn_write_keeps_a_prefix() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("log", b"two");
    disk.append("log", b"three");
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
fn renamed_file_may_be_empty_without_syncs() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"old");
    disk.reach_medium(disk.last_write());
    disk.append("temp", b"newer");
    disk.rename("temp", "store");
    let outcomes = every_outcome(&disk);
    assert!(
        outcomes.contains(&files([("store", "")])),
        "the new name without its content"
    );
    assert!(outcomes.contains(&files([("store", "ne")])), "half of the content");
    assert!(outcomes.contains(&files([("store", "newer")])));
    assert!(outcomes.contains(&files([("store", "old"), ("temp", "newer")])));
    assert!(outcomes.contains(&files([("store", "old")])));
}

#[test]
fn synced_content_and_synced_names_survive_a_crash() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"old");
    disk.reach_medium(disk.last_write());
    disk.append("temp", b"newer");
    disk.sync("temp");
    disk.rename("temp", "store");
    let renamed = every_outcome(&disk);
    assert!(
        renamed
            .iter()
            .flatten()
            .all(|(name, text)| name != "store" || text == "old" || text == "newer")
    );
    assert!(renamed.contains(&files([("store", "old")])), "the rename may be lost");

    disk.sync_directory();
    disk.append("store", b"!");
    let appended = every_outcome(&disk);
    let expected = ["old", "newer", "newer!"];
    for (name, text) in appended.iter().flatten() {
        assert!(name != "store" || expected.contains(&text.as_str()), "{text}");
    }
    let late = appended
        .iter()
        .filter(|files| files.iter().any(|(_, text)| text == "newer!"));
    assert_eq!(late.count(), 1, "an append after the directory sync finds the new name");
}

#[test]
fn lost_write_before_a_kept_one_leaves_zeros() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("log", b"two");
    let outcomes = every_outcome(&disk);
    assert!(outcomes.contains(&files([("log", "\0\0\0two")])));
    assert!(outcomes.contains(&files([("log", "onetwo")])));
    assert!(
        outcomes.contains(&files([])),
        "the name may be lost together with the content"
    );
    disk.sync("log");
    let synced = every_outcome(&disk);
    assert!(synced.contains(&files([])), "a file sync does not cover the name");
}

#[test]
fn lying_disk_reorders_writes_despite_syncs() {
    let mut disk = Disk::new(Honesty::Lying);
    disk.append("log", b"one");
    disk.sync("log");
    disk.sync_directory();
    disk.append("log", b"two");
    assert!(every_outcome(&disk).contains(&files([("log", "\0\0\0two")])));
}

#[test]
fn rewriting_in_place_can_lose_old_and_new_content() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"old");
    disk.reach_medium(disk.last_write());
    disk.truncate("store");
    disk.append("store", b"newer");
    assert_eq!(disk.read("store"), Some(&b"newer"[..]));
    let mut torn = disk.clone();
    torn.crash(CrashFate::Torn, &mut Always(1));
    assert_eq!(torn.read("store"), Some(&b"n"[..]));
    let outcomes = every_outcome(&disk);
    assert!(outcomes.contains(&files([("store", "")])));
    assert!(
        outcomes.contains(&files([("store", "ned")])),
        "half of the new content over the old one"
    );
}

#[test]
fn pending_and_persisted_writes_are_distinguished() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.reach_medium(disk.last_write());
    disk.append("new", b"two");
    disk.rename("new", "log");
    assert_eq!(disk.read("log"), Some(&b"two"[..]));
    assert_eq!(disk.read_medium("log"), Some(&b"one"[..]));
    assert_eq!(disk.files_on_medium().collect::<Vec<_>>(), ["log"]);
    assert_eq!(disk.pending().len(), 2);
    assert_eq!(disk.pending_bytes(), 3);

    disk.reach_medium(disk.last_write());
    assert_eq!(disk.pending().len(), 0);
    assert_eq!(disk.pending_bytes(), 0);
    assert_eq!(disk.read_medium("log"), Some(&b"two"[..]));
}

#[test]
fn pending_writes_tell_where_a_sync_comes() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"gone");
    disk.sync("log");
    disk.reach_medium(disk.last_write());
    for is_synced in [true, false, true] {
        disk.append("log", b"one");
        if is_synced {
            disk.sync("log");
            disk.sync_directory();
        }
    }
    assert_eq!(
        disk.pending_with_syncs()
            .map(|(_, is_synced)| is_synced)
            .collect::<Vec<_>>(),
        [true, false, true]
    );
}
