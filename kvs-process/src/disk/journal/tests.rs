//! Tests of recovery after crashes and disk damage.
//!
//! Most tests journal the numbers 1, 2, 3, … with their running sum as the snapshot, so the recovered sum shows which
//! records have survived.

use super::*;
use crate::disk::{CrashFate, FileDamage, Honesty};
use crate::random::{Choose, Stream, StreamPurpose};

/// Makes the given choices in order.
struct FixedChoices(Vec<u32>);

impl Choose for FixedChoices {
    fn choose(&mut self, bound: u32) -> u32 {
        self.0.remove(0).min(bound.saturating_sub(1))
    }
}

type Log = Journal<u32, u32, 1>;

fn sum((snapshot, records): (u32, Vec<u32>)) -> u32 {
    snapshot + records.iter().sum::<u32>()
}

const WRITES: u32 = 40;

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

/// If a disk reorders its writes, recovery still finds every synced record and only records that were written.
#[test]
fn recovers_a_prefix_when_writes_are_reordered() {
    for seed in 0..4_000 {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let synced = random.choose(WRITES + 1);
        let mut disk = disk_with_records(synced);
        disk.crash(CrashFate::Reordered, &mut random);
        let found = Log::default().recover(&disk).expect("a crash damages nothing");
        assert_prefix(found.map_or(0, sum), synced, format_args!("seed {seed}"));
    }
}

/// Covers every crash point of a small run and every position of a torn write. Every synced record is recovered,
/// only written records are, and the journal can still be used.
#[test]
fn recovers_a_prefix_at_every_crash_point() {
    for synced in 0..WRITES {
        for (whole, bytes) in (0..6).flat_map(|whole| (0..20).map(move |bytes| (whole, bytes))) {
            let mut disk = disk_with_records(synced);
            disk.crash(CrashFate::Torn, &mut FixedChoices([whole, bytes].into()));
            let mut log = Log::default();
            let found = log.recover(&disk).expect("a crash damages nothing").map_or(0, sum);
            assert_prefix(found, synced, format_args!("{whole} writes and {bytes} bytes"));
            log.checkpoint(&mut disk, &found);
            log.append(&mut disk, &1_000);
            assert_eq!(Log::peek(&disk).map(sum), Some(found + 1_000));
        }
    }
}

/// Flips each bit of a disk. Either nothing is lost, or recovery names the place and knows the last promise.
#[test]
fn notices_each_flipped_bit_that_loses_a_record() {
    let disk = disk_with_records(WRITES);
    let total = (1..=WRITES).sum::<u32>();
    let mut noticed = 0;
    let bytes = |file: &str| disk.read(file).map_or(0, <[u8]>::len) as u64;
    for (file, index) in disk
        .files()
        .flat_map(|file| (0..bytes(file)).map(move |index| (file, index)))
    {
        let mut disk = disk.clone();
        assert!(disk.rot(file, index));
        match Log::default().recover(&disk) {
            Ok(found) => assert_eq!(found.map(sum), Some(total), "{file}, byte {index}"),
            Err(damaged) => {
                noticed += 1;
                assert!(matches!(
                    &damaged.fault,
                    StorageFault::Damaged { file: at, position, .. } if at == file && *position <= index
                ));
                assert_eq!(damaged.promise, Some([WRITES.into()]), "{file}, byte {index}");
                let found = Log::peek(&disk.ignoring_damage(true));
                assert!(found.map_or(0, sum) < total, "nothing was damaged");
            }
        }
    }
    assert!(noticed > 100, "{noticed}");
}

/// Flips bits in a record and in all seals after it, so that the file looks as if a crash had torn the record.
#[test]
fn notices_flipped_bits_that_look_like_a_torn_end() {
    for (records, later_records) in [(0, 0), (1, 0), (3, 0), (0, 2), (3, 1)] {
        let mut disk = Disk::new(Honesty::Honest);
        let mut log = Log::default();
        let file = file_name("journal-", 1);
        log.promise([7]);
        log.checkpoint(&mut disk, &0);
        let mut ends = vec![log.bytes(&disk)];
        // Nothing becomes durable between these appends, so no seal proves that an earlier record was durable.
        for record in 0..records {
            log.append(&mut disk, &record);
            ends.push(log.bytes(&disk));
        }
        let written = disk.last_write();
        for _ in 0..later_records {
            log.promise([8]);
            log.append(&mut disk, &9);
        }
        disk.reach_medium(written);

        for byte in 0..ends[0] / 3 {
            let mut disk = disk.clone();
            assert!(disk.rot(&file, byte as u64));
            for end in &ends {
                assert!(disk.rot(&file, *end as u64 - 1));
            }
            disk.reach_medium(disk.last_write());
            let damaged = Log::default().recover(&disk).expect_err("the snapshot is lost");
            let promise = if later_records > 0 { 8 } else { 7 };
            assert_eq!(
                damaged.promise,
                Some([promise]),
                "{records} and {later_records} records, byte {byte}"
            );
        }
    }
}

/// Zeroes, cuts and removes each file at each byte. Either nothing is lost, or recovery knows the last promise, and
/// the journal can be used again.
#[test]
fn notices_each_lost_end_and_missing_file() {
    let disk = disk_with_records(WRITES);
    let bytes: usize = disk.files().filter_map(|file| disk.read(file)).map(<[u8]>::len).sum();
    for damage in FileDamage::ALL {
        let mut noticed = 0;
        for byte in (0..).take(bytes) {
            let mut disk = disk.clone();
            let mut log = Log::default();
            assert!(disk.damage(damage, byte));
            match log.recover(&disk) {
                Ok(found) => assert_eq!(found.map(sum), Some((1..=WRITES).sum()), "{damage:?}, byte {byte}"),
                Err(damaged) => {
                    noticed += 1;
                    assert_eq!(damaged.promise, Some([WRITES.into()]), "{damage:?}, byte {byte}");
                }
            }

            for snapshot in [7, 8] {
                log.checkpoint(&mut disk, &snapshot);
                assert_eq!(Log::peek(&disk).map(sum), Some(snapshot), "{damage:?}, byte {byte}");
            }
            disk.reach_medium(disk.last_write());
            assert_eq!(disk.losses().count(), 0, "{damage:?}, byte {byte}");
        }
        assert!(noticed > 100, "{damage:?}: {noticed}");
    }
}

/// A bit flips after a crash that tore or reordered writes. No synced record is lost without a fault.
#[test]
fn notices_damage_after_a_crash() {
    let fates = [
        CrashFate::Dropped,
        CrashFate::Kept,
        CrashFate::Torn,
        CrashFate::Reordered,
    ];
    let mut noticed = 0;
    let mut harmless = 0;
    for seed in 0..20_000 {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let synced = 1 + random.choose(WRITES);
        let mut disk = disk_with_records(synced);
        disk.crash(fates[random.choose(4) as usize], &mut random);
        assert!(disk.rot_anywhere(random.choose(1 << 20)));
        match Log::default().recover(&disk) {
            Ok(found) => {
                harmless += 1;
                assert_prefix(found.map_or(0, sum), synced, format_args!("seed {seed}"));
            }
            Err(_) => noticed += 1,
        }
    }
    assert!(noticed > 1_000 && harmless > 1_000, "{noticed}, {harmless}");
}

/// A whole sector is lost, with the seal of its last record. Later records prove that it had been there.
#[test]
fn notices_a_lost_sector_in_the_middle() {
    let mut disk = Disk::new(Honesty::Honest);
    let mut log = Log::default();
    log.checkpoint(&mut disk, &0);
    for record in 0..40 {
        log.append(&mut disk, &record);
        disk.reach_medium(disk.last_write());
    }
    let file = file_name("journal-", 1);

    let mut content = disk.read(&file).expect("it is there").to_vec();
    content[512..1_024].fill(0);
    let mut with_gap = Disk::new(Honesty::Honest);
    with_gap.append(&file, &content);
    let damaged = Log::default().recover(&with_gap).expect_err("records are missing");
    assert_eq!(damaged.before.map(|(_, records)| records.len()), Some(10));

    // If nothing follows the lost sector, a power failure can have caused it.
    let mut torn = Disk::new(Honesty::Honest);
    torn.append(&file, &content[..1_024]);
    assert!(Log::default().recover(&torn).is_ok());
}
