//! Random history files get the right verdict, for each *model* (a kind of store, such as a register or a counter) and
//! in each *form* (EDN, JSON, or one of Jepsen's logs).

mod brute_force;
mod files;
mod forms;
mod histories;

use kvs_check::foreign::{CheckOptions, Error, ModelName, Reader};
use kvs_check::{Budget, Undecided, Verdict};

use self::files::{Files, JudgedFile, files_of_every_model, judged_file};
use crate::effort::effort;
use crate::tally::Tally;

/// Returns whether the history passes the check, which it also does if nothing in it can be tested.
fn passes(text: &str, options: &CheckOptions) -> Result<bool, Error> {
    let mut reader = Reader::default();
    reader.read(text.as_bytes())?;
    let report = reader.finish()?.report(options, Budget::LIVE, &mut |_| {})?;
    match report.verdict {
        Verdict::Holds | Verdict::Undecided(Undecided::NothingTested) => Ok(true),
        Verdict::Broken(_) => Ok(false),
        Verdict::Undecided(_) => panic!("{report}\n{text}"),
    }
}

#[test]
fn every_model_agrees_with_brute_force() {
    let seeds = effort(4_000, 40_000);
    for &model in ModelName::ALL {
        let mut tally = Tally::default();
        for seed in 0..seeds {
            let JudgedFile { text, options, holds } = judged_file(model, seed);

            assert_eq!(passes(&text, &options), Ok(holds), "seed {seed}, {options:?}\n{text}");
            tally.record(holds);
        }

        assert!(
            tally.rarer_count() > seeds / 30,
            "one verdict is rare for {model}: {tally:?}"
        );
    }
}

#[test]
fn every_form_gets_the_same_verdict_when_the_model_is_named() {
    for Files { first, others, options } in files_of_every_model() {
        let expected = passes(&first, &options).expect(&first);

        for text in others {
            assert_eq!(passes(&text, &options), Ok(expected), "{options:?}\n{text}\n{first}");
        }
    }
}

#[test]
fn every_form_gets_the_same_verdict_when_the_model_is_guessed() {
    // Without its model, a versioned put would look like a key and a value.
    let guessable = files_of_every_model().filter(|files| files.options.model != Some(ModelName::Versioned));
    for Files { first, others, options } in guessable {
        let options = CheckOptions { model: None, ..options };
        // The guess may fail, but then in every form. The errors aren't compared, because their line numbers differ.
        let expected = passes(&first, &options).ok();

        for text in others {
            let result = passes(&text, &options);
            assert_eq!(
                result.clone().ok(),
                expected,
                "{result:?}, {options:?}\n{text}\n{first}"
            );
        }
    }
}
