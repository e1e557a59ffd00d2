//! Truncates and mutates sample files.

use std::fs;
use std::path::Path;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed, TestError, TestRunner};

use crate::effort::effort;

const PREFIXES_PER_SAMPLE: usize = 50;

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
    let removed_length = 0..4_usize;
    let edits = vec((any::<Index>(), removed_length, bytes), 1..=3);

    (select(samples), edits).prop_map(|(mut data, edits)| {
        for (place, length, bytes) in edits {
            let start = place.index(data.len() + 1);
            data.splice(start..data.len().min(start + length), bytes);
        }
        data
    })
}

/// Calls `property`, which panics on a failure, with prefixes and mutations of the files in `folder`.
pub(super) fn fuzz(folder: &str, property: fn(&[u8])) {
    let samples = samples_in(folder);
    for sample in &samples {
        for end in (0..=sample.len())
            .rev()
            .step_by(sample.len().div_ceil(PREFIXES_PER_SAMPLE))
        {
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
