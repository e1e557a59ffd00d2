//! Which writes a sync covers. The sync target of a disk is the newest write that any sync waits for.

use super::*;

const NO_WRITE: WriteNumber = WriteNumber(0);
const CREATION_OF_LOG: WriteNumber = WriteNumber(1);
const CREATION_OF_OTHER: WriteNumber = WriteNumber(2);

fn two_new_files() -> Disk {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"one");
    disk.append("other", b"two");
    disk
}

#[test]
fn writes_are_not_synced_by_themselves() {
    assert_eq!(two_new_files().sync_target(), NO_WRITE);
}

#[test]
fn file_sync_covers_only_that_file() {
    let mut disk = two_new_files();

    disk.sync("log");

    assert_eq!(disk.sync_target(), CREATION_OF_LOG);
}

#[test]
fn file_sync_covers_the_content_of_a_renamed_file_but_not_the_rename() {
    let mut disk = two_new_files();
    disk.rename("other", "new");

    disk.sync("new");

    assert_eq!(disk.sync_target(), CREATION_OF_OTHER);
}

#[test]
fn file_sync_covers_a_new_file_that_reuses_a_name() {
    let mut disk = two_new_files();
    disk.rename("other", "new");
    disk.append("other", b"another file of that name");
    let creation = disk.last_write();
    disk.remove("log");

    disk.sync("other");

    assert_eq!(disk.sync_target(), creation);
}

#[test]
fn sync_of_a_removed_file_leaves_the_target_unchanged() {
    let mut disk = two_new_files();
    disk.sync("log");
    disk.append("log", b"three");
    disk.remove("log");

    disk.sync("log");

    assert_eq!(disk.sync_target(), CREATION_OF_LOG);
}

#[test]
fn directory_sync_covers_new_files_but_no_later_appends() {
    let mut disk = two_new_files();
    disk.append("log", b"three");

    disk.sync_directory();

    assert_eq!(disk.sync_target(), CREATION_OF_OTHER);
}

#[test]
fn directory_sync_covers_a_rename() {
    let mut disk = two_new_files();
    disk.rename("other", "new");
    let rename = disk.last_write();
    disk.append("log", b"three");

    disk.sync_directory();

    assert_eq!(disk.sync_target(), rename);
}

#[test]
fn directory_sync_covers_a_removal() {
    let mut disk = two_new_files();
    disk.remove("log");
    let removal = disk.last_write();

    disk.sync_directory();

    assert_eq!(disk.sync_target(), removal);
}

#[test]
fn crash_cancels_unfinished_syncs() {
    let mut disk = two_new_files();
    disk.sync_directory();

    disk.crash(CrashFate::Dropped, &mut Always(0));

    assert_eq!(disk.sync_target(), NO_WRITE);
}

#[test]
fn each_pending_write_reports_whether_a_sync_follows_it() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("log", b"no longer pending");
    disk.sync("log");
    disk.reach_medium(disk.last_write());

    disk.append("log", b"one");
    disk.sync("log");
    disk.sync_directory();
    disk.append("log", b"two");
    disk.append("log", b"three");
    disk.sync("log");
    disk.sync_directory();

    let sync_follows: Vec<bool> = disk.pending_with_syncs().map(|(_, is_synced)| is_synced).collect();
    assert_eq!(sync_follows, [true, false, true]);
}
