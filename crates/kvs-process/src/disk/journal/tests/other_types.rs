//! An intact record that can't be decoded is an error, and never the end of the journal.

use super::*;

/// Writes a snapshot and records of another type, and returns the fault of recovering them as numbers.
fn fault_of_recovery<T: Serialize + DeserializeOwned>(snapshot: &T, records: &[T]) -> StorageFault {
    let mut disk = Disk::new(Honesty::Honest);
    let mut writer = Journal::<T, T, 1>::default();
    writer.checkpoint(&mut disk, snapshot);
    for record in records {
        writer.append(&mut disk, record);
    }

    let damaged = Log::default().recover(&disk).expect_err("a record is not a number");
    assert_eq!(damaged.promise, None, "a server could start from the promise");
    damaged.fault
}

fn undecodable(record: u64) -> StorageFault {
    StorageFault::Undecodable {
        file: FIRST_FILE.into(),
        record,
    }
}

/// The first byte of a number that has more bytes.
const UNFINISHED_NUMBER: [u8; 1] = [0x80];

#[test]
fn a_record_of_another_type_is_an_error() {
    assert_eq!(fault_of_recovery(&[0], &[[1], UNFINISHED_NUMBER, [2]]), undecodable(3));
}

#[test]
fn a_snapshot_of_another_type_is_an_error() {
    assert_eq!(fault_of_recovery(&UNFINISHED_NUMBER, &[[1]]), undecodable(1));
}

#[test]
fn a_snapshot_with_a_further_field_is_an_error() {
    assert_eq!(fault_of_recovery(&(1_u32, 2_u32), &[]), undecodable(1));
}
