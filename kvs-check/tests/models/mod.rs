//! Compares each model with brute force, from the text of a file on, and in every form that the file can have.

mod brute_force;
mod forms;
mod histories;

use kvs_check::foreign::{CheckOptions, ModelName, Reader};
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Undecided, Verdict};

use self::brute_force::{Store, Value, is_explained};
use self::forms::{FORMS, edn, events};
use self::histories::{history, pick};
use crate::effort::effort;
use crate::random::Random;

/// Returns whether the guarantee holds, or else the error.
fn judge(text: &str, options: &CheckOptions) -> Result<bool, String> {
    let mut reader = Reader::default();
    let history = reader.read(text.as_bytes()).and_then(|()| reader.finish());
    let report = history.and_then(|history| history.report(options, Budget::LIVE, &mut |_| {}));
    let report = report.map_err(|error| error.to_string())?;
    if let Verdict::Undecided(why) = report.verdict {
        assert_eq!(why, Undecided::NothingTested, "{report}\n{text}");
    }
    Ok(!report.verdict.is_broken())
}

fn options(store: &Store) -> CheckOptions {
    let initial = (store.initial != Value::Nil).then(|| CheckOptions::parse_initial(&edn(&store.initial)).unwrap());
    CheckOptions {
        model: store.model.parse().ok(),
        initial,
        ..CheckOptions::default()
    }
}

#[test]
fn every_model_agrees_with_brute_force() {
    let seeds = effort(4_000, 40_000);
    for model in ModelName::ALL {
        // How often the guarantee was broken, and how often it held.
        let mut counts = [0; 2];
        for seed in 0..seeds {
            let random = &mut Random::new(seed);
            let (store, all) = history(random, model.name());
            let text = pick(random, &FORMS)(&events(&all, random));
            let has_real_time = all[0].request.f != "txn" || random.one_in(2);
            let options = CheckOptions {
                level: (!has_real_time).then_some(IsolationLevel::Serializable),
                ..options(&store)
            };

            let holds = is_explained(&store, &all, has_real_time);
            assert_eq!(judge(&text, &options), Ok(holds), "seed {seed}, {options:?}\n{text}");
            counts[usize::from(holds)] += 1;
        }
        assert!(counts.iter().all(|count| *count > seeds / 30), "{model}: {counts:?}");
    }
}

#[test]
fn the_form_of_a_file_changes_no_verdict() {
    for model in ModelName::ALL {
        for seed in 0..effort(150, 1_500) {
            let random = &mut Random::new(!seed);
            let (store, all) = history(random, model.name());
            let events = events(&all, random);
            let texts = FORMS.map(|form| form(&events));
            let named = options(&store);
            // Without its model, a versioned put would look like a key and a value.
            let guessed = CheckOptions {
                model: if store.model == "versioned" { named.model } else { None },
                ..named.clone()
            };

            for options in [named, guessed] {
                let first = judge(&texts[0], &options).ok();
                assert!(first.is_some() || options.model.is_none(), "seed {seed}\n{}", texts[0]);
                for text in &texts[1..] {
                    let verdict = judge(text, &options);
                    assert_eq!(
                        verdict.clone().ok(),
                        first,
                        "seed {seed}, {options:?}, {verdict:?}\n{text}\n{}",
                        texts[0]
                    );
                }
            }
        }
    }
}
