//! Gives each parser valid samples, their prefixes, and random mutations of them.

mod properties;

use std::fs;
use std::path::Path;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed, TestError, TestRunner};

use crate::effort::effort;

/// Texts that often upset a parser.
const AWKWARD: &[&str] = &[
    "",
    "0",
    "-1",
    "4294967296",
    "18446744073709551615",
    "\"",
    "\\",
    "\n",
    "{",
    "]",
    "=",
    "é",
];

fn samples_in(folder: &str) -> Vec<Vec<u8>> {
    let files = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)).unwrap();
    let mut paths: Vec<_> = files
        .map(|file| file.unwrap().path())
        .filter(|path| path.is_file())
        .collect();
    paths.sort_unstable();
    assert!(!paths.is_empty(), "{folder} is empty");
    paths.iter().map(|path| fs::read(path).unwrap()).collect()
}

/// Replaces a few bytes of a sample, in up to three places.
fn mutations(samples: Vec<Vec<u8>>) -> impl Strategy<Value = Vec<u8>> {
    let bytes = prop_oneof![
        select(AWKWARD).prop_map(Vec::from),
        vec(b' '..=b'~', 1),
        vec(any::<u8>(), 1)
    ];
    (select(samples), vec((any::<Index>(), 0..4_usize, bytes), 1..=3)).prop_map(|(mut data, edits)| {
        for (place, length, bytes) in edits {
            let start = place.index(data.len() + 1);
            data.splice(start..data.len().min(start + length), bytes);
        }
        data
    })
}

fn check(folder: &str, property: fn(&[u8])) {
    let samples = samples_in(folder);
    for sample in &samples {
        for end in (0..=sample.len()).rev().step_by(sample.len().div_ceil(50)) {
            property(&sample[..end]);
        }
    }
    let cases = effort(2_000, 50_000);
    let config = Config {
        cases,
        rng_seed: RngSeed::Fixed(0),
        failure_persistence: None,
        ..Config::default()
    };
    let outcome = TestRunner::new(config).run(&mutations(samples), |data| {
        property(&data);
        Ok(())
    });
    if let Err(TestError::Fail(reason, data)) = &outcome {
        panic!("{reason}, with this input:\n{}", data.escape_ascii());
    }
    outcome.unwrap();
}

#[test]
fn damaged_schedules_are_rejected_or_usable() {
    for folder in [
        "tests/damaged_input/samples/schedule",
        "../kvs-sim/tests/schedules",
        "../book/src/scenes",
    ] {
        check(folder, properties::schedule);
    }
}

#[test]
fn damaged_histories_are_rejected_or_usable() {
    check("tests/damaged_input/samples/foreign", properties::foreign);
}

#[test]
fn damaged_links_are_rejected_or_usable() {
    check("tests/damaged_input/samples/link", properties::link);
}

#[test]
fn damaged_options_are_rejected_or_usable() {
    check("tests/damaged_input/samples/options", properties::options);
}
