//! Recovery of a journal reports any damage that loses a synced record.
//!
//! Most tests journal the numbers 1, 2, 3, … with their running sum as the snapshot, so the recovered sum shows which
//! records have survived. Each record ends with a trailer, its *seal*. The seal repeats the server's *promise*: state
//! such as a vote, which must be known even if records are lost.

use super::*;

/// Returns the file and the offset of each byte on a disk.
fn every_byte(disk: &Disk) -> Vec<(&str, u64)> {
    let mut bytes = Vec::new();
    for file in disk.files() {
        let length = disk.read(file).unwrap().len() as u64;
        bytes.extend((0..length).map(|offset| (file, offset)));
    }
    bytes
}

/// Flips a bit in each byte. Either nothing is lost, or recovery names the place and knows the last promise.
#[test]
fn notices_each_flipped_bit_that_loses_a_record() {
    let intact = disk_with_records(WRITES);

    let mut noticed = 0;
    for (flipped_file, offset) in every_byte(&intact) {
        let case = format!("{flipped_file}, byte {offset}");
        let mut disk = intact.clone();
        assert!(disk.rot(flipped_file, offset), "{case}");

        match Log::default().recover(&disk) {
            Ok(found) => assert_eq!(found.map(sum), Some(TOTAL), "{case}"),
            Err(damaged) => {
                noticed += 1;
                let StorageFault::Damaged { file, position, .. } = &damaged.fault else {
                    panic!("{case}: {}", damaged.fault);
                };
                assert_eq!(file, flipped_file, "{case}");
                assert!(*position <= offset, "{case}: reported at byte {position}");
                assert_eq!(damaged.promise, Some([WRITES.into()]), "{case}");

                let readable = Log::peek(&disk.ignoring_damage(true)).map_or(0, sum);
                assert!(readable < TOTAL, "{case}: a false alarm");
            }
        }
    }
    assert!(noticed > 100, "only {noticed} flips were noticed");
}

const OLD_PROMISE: [u64; 1] = [7];
const NEW_PROMISE: [u64; 1] = [8];

/// Writes a snapshot and `durable` records with the old promise, and then `pending` records with the new one. Flips a
/// bit in the seal of each durable write. Returns the disk, and the size of the snapshot with its seal.
fn disk_with_broken_seals(durable: u32, pending: u32) -> (Disk, usize) {
    let mut disk = Disk::new(Honesty::Honest);
    let mut log = Log::default();
    log.promise(OLD_PROMISE);
    log.checkpoint(&mut disk, &0);
    let snapshot_end = log.bytes(&disk);

    // Nothing becomes durable between these appends, so no seal proves that an earlier record was durable.
    let mut seal_ends = vec![snapshot_end];
    for record in 0..durable {
        log.append(&mut disk, &record);
        seal_ends.push(log.bytes(&disk));
    }
    let last_durable = disk.last_write();
    log.promise(NEW_PROMISE);
    for _ in 0..pending {
        log.append(&mut disk, &9);
    }
    disk.reach_medium(last_durable);

    for end in seal_ends {
        assert!(disk.rot(FIRST_FILE, end as u64 - 1));
    }
    (disk, snapshot_end)
}

/// If the snapshot and the seals after it are unreadable, the file looks as if a crash had torn the snapshot.
#[test]
fn notices_flipped_bits_that_look_like_a_torn_end() {
    for (durable, pending, promise) in [
        (0, 0, OLD_PROMISE),
        (1, 0, OLD_PROMISE),
        (3, 0, OLD_PROMISE),
        (0, 2, NEW_PROMISE),
        (3, 1, NEW_PROMISE),
    ] {
        let (disk, snapshot_end) = disk_with_broken_seals(durable, pending);

        for byte in 0..snapshot_end / 3 {
            let case = format!("{durable} durable and {pending} pending records, byte {byte}");
            let mut disk = disk.clone();
            assert!(disk.rot(FIRST_FILE, byte as u64), "{case}");
            disk.reach_medium(disk.last_write());

            let damaged = Log::default().recover(&disk).expect_err(&case);

            assert_eq!(damaged.promise, Some(promise), "{case}");
        }
    }
}

/// Returns a copy of a full journal for each byte, in which the file is zeroed, cut or removed at that byte.
fn damaged_at_each_byte(damage: FileDamage) -> Vec<Disk> {
    let intact = disk_with_records(WRITES);
    let mut disks = vec![intact.clone(); every_byte(&intact).len()];
    for (byte, disk) in (0..).zip(&mut disks) {
        assert!(disk.damage(damage, byte), "{damage:?}, byte {byte}");
    }
    disks
}

#[test]
fn knows_the_last_promise_if_file_damage_loses_a_record() {
    for damage in FileDamage::ALL {
        let mut noticed = 0;
        for (byte, disk) in damaged_at_each_byte(damage).iter().enumerate() {
            match Log::default().recover(disk) {
                Ok(found) => assert_eq!(found.map(sum), Some(TOTAL), "{damage:?}, byte {byte}"),
                Err(damaged) => {
                    noticed += 1;
                    assert_eq!(damaged.promise, Some([WRITES.into()]), "{damage:?}, byte {byte}");
                }
            }
        }
        assert!(noticed > 100, "{damage:?}: only {noticed} losses were noticed");
    }
}

#[test]
fn new_checkpoints_replace_a_damaged_file() {
    for damage in FileDamage::ALL {
        for (byte, mut disk) in damaged_at_each_byte(damage).into_iter().enumerate() {
            let mut log = Log::default();
            let _records_or_fault = log.recover(&disk);

            // Each checkpoint keeps the file before it, so it takes two to remove the damaged one.
            for snapshot in [7, 8] {
                log.checkpoint(&mut disk, &snapshot);
                assert_eq!(Log::peek(&disk).map(sum), Some(snapshot), "{damage:?}, byte {byte}");
            }
            disk.reach_medium(disk.last_write());
            assert_eq!(disk.losses().count(), 0, "{damage:?}, byte {byte}");
        }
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
        assert!(disk.rot_anywhere(random.choose(1 << 20)), "seed {seed}");

        match Log::default().recover(&disk) {
            Ok(found) => {
                harmless += 1;
                assert_prefix(found.map_or(0, sum), synced, format_args!("seed {seed}"));
            }
            Err(_) => noticed += 1,
        }
    }

    assert!(noticed > 1_000, "only {noticed} flips were noticed");
    assert!(harmless > 1_000, "only {harmless} flips were harmless");
}

const SECTOR_BYTES: usize = 512;

/// Returns the bytes of a journal whose records were synced one by one, with zeros in place of its second sector.
fn journal_without_its_second_sector() -> Vec<u8> {
    let mut disk = Disk::new(Honesty::Honest);
    let mut log = Log::default();
    log.checkpoint(&mut disk, &0);
    for record in 0..WRITES {
        log.append(&mut disk, &record);
        disk.reach_medium(disk.last_write());
    }

    let mut content = disk.read(FIRST_FILE).unwrap().to_vec();
    content[SECTOR_BYTES..2 * SECTOR_BYTES].fill(0);
    content
}

/// The seals of later records prove that the sector had been durable.
#[test]
fn notices_a_lost_sector_in_the_middle() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append(FIRST_FILE, &journal_without_its_second_sector());

    let damaged = Log::default().recover(&disk).expect_err("records are missing");

    let (_, records) = damaged.before.expect("the snapshot is intact");
    assert_eq!(records.len(), 10, "the records of the first sector");
}

/// If nothing follows the lost sector, a power failure can have caused it.
#[test]
fn treats_a_lost_last_sector_as_a_torn_write() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append(FIRST_FILE, &journal_without_its_second_sector()[..2 * SECTOR_BYTES]);

    let recovered = Log::default().recover(&disk);

    assert_eq!(recovered.err().map(|damaged| damaged.fault), None);
}
