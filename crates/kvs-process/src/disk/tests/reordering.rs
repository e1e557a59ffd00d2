//! What can survive a crash of a disk that reorders its writes. Only syncs restrict their order.

use super::*;
use crate::random::Odometer;

/// Returns the files after a reordering crash, for every possible sequence of choices.
fn every_outcome(disk: &Disk) -> SortedSet<Files> {
    let mut outcomes = SortedSet::new();
    let mut answers = Odometer::default();
    while answers.next_run() {
        let mut crashed = disk.clone();
        crashed.crash(CrashFate::Reordered, &mut answers);
        outcomes.insert(content(&crashed));
    }
    outcomes
}

#[track_caller]
fn assert_possible<const N: usize>(outcomes: &SortedSet<Files>, expected: [(&str, &str); N]) {
    assert!(outcomes.contains(&files(expected)), "no {expected:?} in {outcomes:?}");
}

/// Returns the text of a file in each outcome that has the file.
fn texts_of<'a>(outcomes: &'a SortedSet<Files>, file: &str) -> Vec<&'a str> {
    let versions = outcomes.iter().flatten().filter(|(name, _)| name == file);
    versions.map(|(_, text)| text.as_str()).collect()
}

#[test]
fn rename_without_syncs_may_survive_with_any_part_of_the_content() {
    let mut disk = disk_with_durable_file("store", b"old");
    disk.append("temp", b"newer");
    disk.rename("temp", "store");

    let outcomes = every_outcome(&disk);

    assert_possible(&outcomes, [("store", "")]);
    assert_possible(&outcomes, [("store", "ne")]);
    assert_possible(&outcomes, [("store", "newer")]);
    assert_possible(&outcomes, [("store", "old"), ("temp", "newer")]);
    assert_possible(&outcomes, [("store", "old")]);
}

/// Returns a disk on which a synced file with the text `newer` has replaced `store`, whose text was `old`.
fn replaced_by_a_synced_file() -> Disk {
    let mut disk = disk_with_durable_file("store", b"old");
    disk.append("temp", b"newer");
    disk.sync("temp");
    disk.rename("temp", "store");
    disk
}

#[test]
fn rename_of_a_synced_file_leaves_the_old_or_the_new_content() {
    let outcomes = every_outcome(&replaced_by_a_synced_file());

    assert_possible(&outcomes, [("store", "old")]);
    for text in texts_of(&outcomes, "store") {
        assert!(matches!(text, "old" | "newer"), "{text:?}");
    }
}

#[test]
fn append_after_a_directory_sync_survives_only_with_the_rename_before_it() {
    let mut disk = replaced_by_a_synced_file();
    disk.sync_directory();
    disk.append("store", b"!");

    let outcomes = every_outcome(&disk);

    for text in texts_of(&outcomes, "store") {
        assert!(matches!(text, "old" | "newer" | "newer!"), "{text:?}");
    }
    let with_append = outcomes.iter().flatten().filter(|(_, text)| text == "newer!");
    assert_eq!(with_append.count(), 1, "{outcomes:?}");
}

#[test]
fn lost_write_before_a_kept_one_leaves_zeros() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("log", b"two");

    let outcomes = every_outcome(&disk);

    assert_possible(&outcomes, [("log", "\0\0\0two")]);
    assert_possible(&outcomes, [("log", "onetwo")]);
}

#[test]
fn new_file_may_vanish_with_or_without_a_file_sync() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("log", b"two");
    assert_possible(&every_outcome(&disk), []);

    disk.sync("log");
    assert_possible(&every_outcome(&disk), []);
}

#[test]
fn lying_disk_reorders_writes_despite_syncs() {
    let mut disk = Disk::new(Honesty::Lying);
    disk.append("log", b"one");
    disk.sync("log");
    disk.sync_directory();
    disk.append("log", b"two");

    assert_possible(&every_outcome(&disk), [("log", "\0\0\0two")]);
}

#[test]
fn rewriting_in_place_can_lose_old_and_new_content() {
    let mut disk = disk_with_durable_file("store", b"old");
    disk.truncate("store");
    disk.append("store", b"newer");

    let outcomes = every_outcome(&disk);

    assert_possible(&outcomes, [("store", "")]);
    // Half of the new content lies over the old one.
    assert_possible(&outcomes, [("store", "ned")]);
}
