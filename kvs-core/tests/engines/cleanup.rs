//! Engines remove the records and files that they no longer need, and no others.

use kvs_core::storage::engine::{
    AnyEngine, EmbeddedDbOptions, EmbeddedDbStorage, EngineOptions, ExpectedVersion, Incarnation, KeyRange, Storage,
};
use kvs_process::disk::{Disk, Honesty, StorageFault};

use super::{SMALL, durable_engines, engines, key, open, value, write};

/// Makes one change of a workload in which 20 keys are only overwritten, and 20 others are also deleted.
fn overwrite_or_delete(engine: &mut impl Storage, disk: &mut Disk, round: usize) {
    // A stride of 7 visits all 40 keys, out of order.
    let number = round * 7 % 40;
    let name = format!("key-{number}");
    if round % 3 == 2 && number >= 20 {
        // The key may not exist yet.
        let _ = engine.delete(disk, &key(&name), ExpectedVersion::Any);
    } else {
        write(engine, disk, &name, "0123456789");
    }
    disk.reach_medium(disk.last_write());
}

fn used_bytes(disk: &Disk) -> usize {
    disk.files().map(|file| disk.read(file).unwrap().len()).sum()
}

fn file_names(disk: &Disk) -> Vec<String> {
    disk.files().map(str::to_owned).collect()
}

#[test]
fn space_of_old_values_is_reclaimed() {
    for options in engines() {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = open(options, &mut disk).expect("the disk is empty");

        for round in 0..4_000 {
            overwrite_or_delete(&mut engine, &mut disk, round);

            // A key takes about 70 bytes, and the embedded database may keep three records for each.
            let bytes = used_bytes(&disk);
            assert!(bytes < 20_000, "{options:?}, round {round}: {bytes} bytes");
        }
    }
}

#[test]
fn embedded_database_keeps_few_obsolete_records_and_tables() {
    let mut disk = Disk::new(Honesty::Honest);
    let mut store = EmbeddedDbStorage::open(SMALL, &mut disk, Incarnation::counted(0)).expect("the disk is empty");

    for round in 0..4_000 {
        overwrite_or_delete(&mut store, &mut disk, round);

        let keys = store.scan(&disk, &KeyRange::all()).unwrap().len() as u64;
        let records = store.records();
        assert!(
            records <= 3 * keys + 20,
            "round {round}: {records} records for {keys} keys"
        );
        assert!(store.tables() <= 6, "round {round}: {} tables", store.tables());
    }
}

/// A crash between writing a file and renaming it leaves a file that nothing refers to.
#[test]
fn leftover_files_are_removed_after_a_crash() {
    let [replaced, appended, embedded] = durable_engines(SMALL);
    for (options, leftovers) in [
        (replaced, vec!["store.jsonl.new"]),
        (appended, vec!["store.jsonl.new"]),
        (embedded, vec!["manifest.new", "table-777", "wal-999"]),
    ] {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = open(options, &mut disk).expect("the disk is empty");
        // Write enough to create a manifest. Without one, the embedded database refuses to remove tables.
        for _ in 0..40 {
            write(&mut engine, &mut disk, "k", "x");
        }
        let files = file_names(&disk);
        for file in leftovers {
            disk.append(file, b"half of something");
        }

        let engine = open(options, &mut disk).expect("it opens again");

        assert_eq!(file_names(&disk), files, "{options:?}");
        let found = engine.get(&disk, &key("k"));
        assert!(matches!(found, Ok(Some(_))), "{options:?}: {found:?}");
    }
}

#[test]
fn deleted_records_are_compacted_away() {
    let mut disk = Disk::new(Honesty::Honest);
    let mut store = EmbeddedDbStorage::open(SMALL, &mut disk, Incarnation::counted(0)).expect("the disk is empty");
    for number in 0..60 {
        store
            .put(
                &mut disk,
                &key(&format!("{number}")),
                &value("x"),
                ExpectedVersion::ABSENT,
            )
            .expect("it is new");
    }

    assert!(store.tables() > 0, "too few puts to fill a table");

    for number in 0..60 {
        store
            .delete(&mut disk, &key(&format!("{number}")), ExpectedVersion::Any)
            .expect("it is there");
    }

    // Keep writing, so that tables are flushed and merged.
    for _ in 0..60 {
        write(&mut store, &mut disk, "last", "x");
    }

    assert!(store.records() < 20, "{} records for one key", store.records());
}

/// Returns the disk of an embedded database after each of 100 puts.
fn disks_after_each_put(options: EngineOptions) -> Vec<Disk> {
    let mut disk = Disk::new(Honesty::Honest);
    let mut engine = open(options, &mut disk).expect("the disk is empty");
    let mut disks = Vec::new();
    for number in 0..100 {
        write(&mut engine, &mut disk, &format!("k{number}"), "x");
        disks.push(disk.clone());
    }
    disks
}

/// The manifest lists the tables that are in use. If it is lost, they all look like leftovers.
#[test]
fn embedded_database_reports_a_lost_manifest_instead_of_removing_its_tables() {
    let options = EngineOptions::Embedded(EmbeddedDbOptions::SMALL);
    let mut disks = disks_after_each_put(options);
    disks.retain(|disk| disk.read("manifest").is_some());
    assert!(!disks.is_empty(), "too few puts to write a manifest");

    for mut disk in disks {
        disk.remove("manifest");
        let files = file_names(&disk);

        let error = AnyEngine::open(options, &mut disk, Incarnation::counted(1)).err();

        let names_manifest = matches!(&error, Some(StorageFault::Io { file, .. }) if file == "manifest");
        assert!(names_manifest, "{files:?}: {error:?}");
        assert_eq!(file_names(&disk), files);
    }
}

#[test]
fn embedded_database_that_has_no_manifest_yet_reopens_with_all_its_files() {
    let options = EngineOptions::Embedded(EmbeddedDbOptions::SMALL);
    let mut disks = disks_after_each_put(options);
    disks.retain(|disk| disk.read("manifest").is_none());
    assert!(!disks.is_empty(), "the first put already wrote a manifest");

    for mut disk in disks {
        let files = file_names(&disk);

        let error = AnyEngine::open(options, &mut disk, Incarnation::counted(1)).err();

        assert_eq!(error, None, "{files:?}");
        assert_eq!(file_names(&disk), files);
    }
}
