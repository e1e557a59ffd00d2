//! The reader of history files copes with any bytes, however they are cut into chunks.

use kvs_check::Budget;
use kvs_check::foreign::{Error, ForeignOperation, ModelName, Reader};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::examples::examples;
use super::{read, with_model};
use crate::random::fixed_cases;

const BYTE_ORDER_MARK: char = '\u{feff}';

fn read_at_once(bytes: &[u8]) -> Result<Vec<ForeignOperation>, Error> {
    Ok(read(bytes)?.operations().to_vec())
}

fn read_in_chunks(bytes: &[u8], chunk_size: usize) -> Result<Vec<ForeignOperation>, Error> {
    let mut reader = Reader::default();
    for chunk in bytes.chunks(chunk_size) {
        reader.read(chunk)?;
    }
    Ok(reader.finish()?.operations().to_vec())
}

#[test]
fn chunk_size_does_not_change_the_operations() {
    for example in examples() {
        // Small chunks also split the byte order mark.
        let bytes = format!("{BYTE_ORDER_MARK}{}", example.text).into_bytes();
        let expected = read_at_once(&bytes);

        for chunk_size in [1, 2, 3, 7, 64, 1_000] {
            let found = read_in_chunks(&bytes, chunk_size);
            assert_eq!(found, expected, "{}, in chunks of {chunk_size}", example.name);
        }
    }
}

/// Generates example histories in which a short range of bytes is replaced by noise.
fn damaged_history() -> impl Strategy<Value = Vec<u8>> {
    let syntax_characters = r##"[\[\](){}:;"#\\ ,0-9a-z\n]{0,6}"##;
    let printable_characters = r"\PC{0,4}";
    let noise = prop_oneof![syntax_characters, printable_characters];

    (select(examples()), any::<Index>(), 0..20_usize, noise).prop_map(|(example, start, length, noise)| {
        let mut bytes = example.text.as_bytes().to_vec();
        let start = start.index(bytes.len());
        let end = (start + length).min(bytes.len());
        bytes.splice(start..end, noise.bytes());
        bytes
    })
}

proptest! {
    #![proptest_config(fixed_cases(4_000))]

    #[test]
    fn damaged_history_gives_the_same_result_in_chunks(bytes in damaged_history()) {
        let chunk_size = 5;

        prop_assert_eq!(read_in_chunks(&bytes, chunk_size), read_at_once(&bytes));
    }

    #[test]
    fn damaged_history_causes_no_panic_in_any_model(bytes in damaged_history()) {
        if let Ok(history) = read(&bytes) {
            for &model in ModelName::ALL {
                let _report_or_error = history.report(&with_model(model), Budget::LIVE, &mut |_| {});
            }
        }
    }

    #[test]
    fn random_bytes_cause_no_panic(bytes in vec(any::<u8>(), 0..200)) {
        let _history_or_error = read(&bytes);
    }
}
