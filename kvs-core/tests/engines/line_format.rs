//! A flat file must escape the separators in its keys and values. The JSON format does, and the naive comma-separated
//! format shows what happens otherwise.

use kvs_core::storage::engine::{EngineOptions, FlatFileMode, FlatFileOptions, KeyRange, LineFormat, Storage};
use kvs_process::disk::{CrashFate, Disk, Honesty};
use proptest::prelude::*;

use super::crashes::Run;
use super::{open, write};

/// Matches printable text, or a few separators.
const ANY_KEY: &str = "\\PC{0,20}|[,\n\r\"]{0,3}";
const ANY_VALUE: &str = "(.|\n){0,40}";

proptest! {
    #![proptest_config(ProptestConfig { cases: 8, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn json_format_keeps_any_text(entries in prop::collection::vec((ANY_KEY, ANY_VALUE), 1..8)) {
        let mut disk = Disk::new(Honesty::Honest);
        let options = EngineOptions::FlatFile(FlatFileOptions::default());
        let mut engine = open(options, &mut disk).expect("the disk is empty");
        for (name, text) in &entries {
            write(&mut engine, &mut disk, name, text);
        }

        let reopened = open(options, &mut disk).unwrap();

        prop_assert_eq!(reopened.scan(&disk, &KeyRange::all()), engine.scan(&disk, &KeyRange::all()));
    }
}

#[test]
fn comma_format_silently_loses_entries_with_separators() {
    let mut disk = Disk::new(Honesty::Honest);
    let options = EngineOptions::FlatFile(FlatFileOptions {
        format: LineFormat::Commas,
        ..FlatFileOptions::default()
    });
    let mut engine = open(options, &mut disk).expect("the disk is empty");
    for text in ["plain", "a,b", "two\nlines"] {
        write(&mut engine, &mut disk, text, text);
    }

    let reopened = open(options, &mut disk).unwrap();

    assert_eq!(reopened.print_all(&disk).as_deref(), Ok("plain = plain v1\n"));
}

#[test]
fn comma_format_reads_the_second_line_of_a_value_as_a_key() {
    let options = EngineOptions::FlatFile(FlatFileOptions {
        mode: FlatFileMode::AtomicReplace,
        format: LineFormat::Commas,
        spare_changes: 3,
    });
    let run = Run::new(options, Honesty::Honest);

    // The second change of the run puts the value "several\nlines, and commas".
    let error = run.recover(&run.crash_after(2, CrashFate::Kept)).unwrap_err();

    // The error lists the entries that were recovered.
    assert!(!error.contains("several"), "{error}");
    assert!(error.contains(r#"("lines","#), "{error}");
}
