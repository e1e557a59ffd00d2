//! Engines remove the records and files that they no longer need, and no others.

use kvs_core::storage::engine::{
    AnyEngine, EmbeddedDbOptions, EmbeddedDbStorage, EngineOptions, ExpectedVersion, Incarnation, KeyRange, Storage,
};
use kvs_process::disk::{Disk, Honesty};

use super::{SMALL, durable_engines, engines, key, open, value};

/// The files stay small even if keys are replaced and deleted often.
#[test]
fn space_of_old_values_is_reclaimed() {
    let live: usize = 20;
    for (options, name) in engines()
        .into_iter()
        .zip(["memory", "in place", "replaced", "appended", "embedded"])
    {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = open(options, &mut disk).expect("the disk is empty");

        let mut largest = 0;
        for round in 0..4_000_usize {
            // A stride of 7 visits all 40 keys, out of order.
            let number = round * 7 % (2 * live);
            let name = key(&format!("key-{number}"));
            // The first twenty keys stay and are replaced. The others are added and deleted.
            if round % 3 == 2 && number >= live {
                let _ = engine.delete(&mut disk, &name, ExpectedVersion::Any);
            } else {
                engine
                    .put(&mut disk, &name, &value("0123456789"), ExpectedVersion::Any)
                    .expect("the put succeeds");
            }
            disk.reach_medium(disk.last_write());

            let size: usize = disk
                .files()
                .map(|file| disk.read(file).expect("it is there").len())
                .sum();
            largest = largest.max(size);
            if let AnyEngine::Embedded(store) = &engine {
                let kept = engine.scan(&disk, &KeyRange::all()).expect("it works").len() as u64;
                assert!(
                    store.records() <= 3 * kept + 20,
                    "{} records for {kept} keys",
                    store.records()
                );
                assert!(store.tables() <= 6, "{} tables", store.tables());
            }
        }
        // One key takes about 70 bytes as a line. The embedded store's log has up to 400 bytes, and its tables three
        // times the live data.
        assert!(largest < 20_000, "{name}: {largest} bytes");
    }
}

/// A crash between writing a file and renaming it leaves a file that nothing refers to.
#[test]
fn leftover_files_are_removed_after_a_crash() {
    for (options, leftovers) in durable_engines(SMALL).into_iter().zip([
        &["store.jsonl.new"][..],
        &["store.jsonl.new"],
        &["manifest.new", "table-777", "wal-999"],
    ]) {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = open(options, &mut disk).expect("the disk is empty");
        // Enough for a manifest. Without one, such files would show that it is lost.
        for _ in 0..40 {
            engine
                .put(&mut disk, &key("k"), &value("x"), ExpectedVersion::Any)
                .expect("it has room");
        }
        let files: Vec<String> = disk.files().map(str::to_owned).collect();
        for file in leftovers {
            disk.append(file, b"half of something");
        }

        let engine = open(options, &mut disk).expect("it opens again");

        assert_eq!(disk.files().collect::<Vec<_>>(), files, "{options:?}");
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

    for _ in 0..60 {
        store
            .put(&mut disk, &key("last"), &value("x"), ExpectedVersion::Any)
            .expect("the put succeeds");
    }

    assert!(store.records() < 20, "{} records for one key", store.records());
}

/// The simulated disk doesn't know that the manifest is gone, so this tests the engine's own check.
#[test]
fn embedded_database_without_its_manifest_keeps_its_tables() {
    let options = EngineOptions::Embedded(EmbeddedDbOptions::SMALL);
    let mut disk = Disk::new(Honesty::Honest);
    let mut engine = open(options, &mut disk).expect("the disk is empty");
    for number in 0..100 {
        engine
            .put(
                &mut disk,
                &key(&format!("k{number}")),
                &value("x"),
                ExpectedVersion::Any,
            )
            .expect("it has room");

        let mut damaged = disk.clone();
        damaged.remove("manifest");
        let before = damaged.clone();
        let opened = AnyEngine::open(options, &mut damaged, Incarnation::counted(1));
        assert_eq!(opened.is_err(), disk.read("manifest").is_some(), "after {number} puts");
        assert_eq!(
            Vec::from_iter(damaged.files()),
            Vec::from_iter(before.files()),
            "after {number} puts"
        );
    }
    assert!(disk.read("manifest").is_some(), "too few puts to write a manifest");
}
