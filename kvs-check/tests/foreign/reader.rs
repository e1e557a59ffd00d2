//! The reader takes input of any size, in any chunks, and with any damage.

use kvs_check::foreign::{CheckOptions, ModelName, Reader};
use kvs_check::{Budget, Verdict};
use proptest::prelude::*;

use super::histories::HISTORIES;
use super::{read, with_model};
use crate::random::fixed_cases;

#[test]
fn a_million_operations_are_streamed_and_judged_within_the_budget() {
    let mut reader = Reader::default();
    for value in 0..1_000_000 {
        let process = value % 7;
        let line = format!(
            "{{:process {process}, :type :invoke, :f :write, :value {value}}}\n{{:process {process}, :type :ok, :f \
             :write, :value {value}}}\n"
        );
        reader.read(line.as_bytes()).unwrap_or_else(|error| panic!("{error}"));
    }

    reader
        .read(b"{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value 5}\n")
        .unwrap();
    let history = reader.finish().expect("a history");
    let (_, verdict) = history
        .judge(&CheckOptions::default(), Budget::PATIENT)
        .expect("judged");
    let Verdict::Broken(proof) = verdict else {
        panic!("the read is stale, but the verdict is {verdict:?}")
    };
    assert_eq!(proof.cannot_be_placed, 1_000_000);

    let few = Budget {
        steps: 1_000,
        ..Budget::PATIENT
    };
    let (_, verdict) = history.judge(&CheckOptions::default(), few).expect("judged");
    assert!(matches!(verdict, Verdict::Undecided(_)), "{verdict:?}");
}

fn pieces_agree(text: &[u8], length: usize) {
    let whole = read(text).map(|history| format!("{:?}", history.operations()));
    let mut reader = Reader::default();
    let in_pieces = text
        .chunks(length.max(1))
        .try_for_each(|piece| reader.read(piece))
        .and_then(|()| reader.finish())
        .map(|history| format!("{:?}", history.operations()));
    assert_eq!(whole, in_pieces, "pieces of {length}");
}

#[test]
fn chunk_size_does_not_matter() {
    for (_, _, text) in HISTORIES {
        for length in [1, 2, 3, 7, 64, 1_000] {
            // Small chunks also split the byte order mark.
            pieces_agree(format!("\u{feff}{text}").as_bytes(), length);
        }
    }
}

proptest! {
    #![proptest_config(fixed_cases(4_000))]

    /// A damaged history gets a verdict or an error, never a panic.
    #[test]
    fn damaged_histories_cause_no_panic(
        which in 0..HISTORIES.len(), at in any::<proptest::sample::Index>(), length in 0..20_usize,
        instead in prop_oneof!["[\\[\\](){}:;\"#\\\\ ,0-9a-z\n]{0,6}", "\\PC{0,4}"],
    ) {
        let mut text = HISTORIES[which].2.as_bytes().to_vec();
        let at = at.index(text.len());
        let end = (at + length).min(text.len());
        text.splice(at..end, instead.bytes());
        if let Ok(history) = read(&text) {
            for &model in ModelName::ALL {
                let options = with_model(model);
                let _refused = history.report(&options, Budget::LIVE, &mut |_| {});
            }
        }
        pieces_agree(&text, 5);
    }

    #[test]
    fn random_bytes_cause_no_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
        let _refused = read(&bytes);
    }
}
