//! A flat file must escape the separators in its keys and values.

use kvs_core::storage::engine::{EngineOptions, FlatFileOptions, KeyRange, Storage};
use kvs_process::disk::{Disk, Honesty};
use proptest::prelude::*;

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
