//! How operations change a disk that doesn't crash. A write is pending until it reaches the medium, which is durable.

use super::*;

/// Returns a disk with two pending writes, which replace the text `one` of the file `log` with `two`.
fn disk_with_pending_writes() -> Disk {
    let mut disk = disk_with_durable_file("log", b"one");
    disk.append("new", b"two");
    disk.rename("new", "log");
    disk
}

#[test]
fn pending_writes_can_be_read_before_they_reach_the_medium() {
    let disk = disk_with_pending_writes();

    assert_eq!(disk.read("log"), Some(&b"two"[..]));
    assert_eq!(disk.read_medium("log"), Some(&b"one"[..]));
    assert_eq!(disk.files_on_medium().collect::<Vec<_>>(), ["log"]);
}

#[test]
fn writes_that_reach_the_medium_are_no_longer_pending() {
    let mut disk = disk_with_pending_writes();
    assert_eq!(disk.pending().len(), 2);
    assert_eq!(disk.pending_bytes(), 3);

    disk.reach_medium(disk.last_write());

    assert_eq!(disk.pending().len(), 0);
    assert_eq!(disk.pending_bytes(), 0);
    assert_eq!(disk.read_medium("log"), Some(&b"two"[..]));
}

#[test]
fn renaming_a_missing_file_leaves_the_target_alone() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"old");

    disk.rename("missing", "store");

    assert_eq!(content(&disk), files([("store", "old")]));
}

#[test]
fn bit_rot_cannot_hit_a_byte_that_does_not_exist() {
    let mut disk = disk_with_durable_file("log", b"one");

    assert!(!disk.rot("log", 3));
    assert!(!disk.rot("missing", 0));
}

#[test]
fn wiping_leaves_a_new_disk() {
    let mut disk = disk_with_durable_file("log", b"one");
    assert!(disk.rot("log", 2));

    disk.wipe();

    assert_eq!(content(&disk), files([]));
    assert_eq!(disk.last_write(), WriteNumber(0));
}
