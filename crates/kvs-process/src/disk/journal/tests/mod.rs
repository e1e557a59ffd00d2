//! Recovery of a journal finds every synced record, or reports damage.

mod crashes;
mod damage;
mod other_types;

use super::*;
use crate::disk::{CrashFate, FileDamage, Honesty};
use crate::random::{Choose, Stream, StreamPurpose};

/// A journal of numbers, whose promise is one word.
type Log = Journal<u32, u32, 1>;

fn sum((snapshot, records): (u32, Vec<u32>)) -> u32 {
    snapshot + records.iter().sum::<u32>()
}

const FIRST_FILE: &str = "journal-1";
const WRITES: u32 = 40;
/// The sum of all records.
const TOTAL: u32 = WRITES * (WRITES + 1) / 2;

/// Returns a disk with the records 1, 2, 3, …, and a checkpoint after every seventh. Only the first `synced` records
/// are durable.
fn disk_with_records(synced: u32) -> Disk {
    let mut disk = Disk::new(Honesty::Honest);
    let mut log = Log::default();
    log.checkpoint(&mut disk, &0);
    let mut total = 0;
    for record in 1..=WRITES {
        log.promise([record.into()]);
        log.append(&mut disk, &record);
        total += record;
        if log.is_checkpoint_due(7, &disk) {
            log.checkpoint(&mut disk, &total);
        }
        if record == synced {
            disk.reach_medium(disk.last_write());
        }
    }
    disk
}

/// Checks that the recovered sum belongs to a prefix of the log, and that no synced record is missing.
#[track_caller]
fn assert_prefix(found: u32, synced: u32, case: core::fmt::Arguments<'_>) {
    let prefixes: Vec<u32> = (0..=WRITES).map(|n| n * (n + 1) / 2).collect();
    assert!(
        found >= prefixes[synced as usize],
        "{case}: a record is missing, and {synced} were synced"
    );
    assert!(prefixes.contains(&found), "{case}: {found} is not the sum of a prefix");
}
