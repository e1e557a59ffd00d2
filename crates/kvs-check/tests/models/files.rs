//! Draws random history files, with the options that they need.

use kvs_check::foreign::{CheckOptions, ModelName};
use kvs_check::transactions::IsolationLevel;

use super::brute_force::{Store, Value, is_explained};
use super::forms::{FORMS, edn, events};
use super::histories::history;
use crate::effort::effort;
use crate::random::Random;

/// Returns options that name the model and the initial value of the store.
fn options_for(store: &Store) -> CheckOptions {
    let initial = (store.initial != Value::Nil).then(|| CheckOptions::parse_initial(&edn(&store.initial)).unwrap());
    CheckOptions {
        model: store.model.parse().ok(),
        initial,
        ..CheckOptions::default()
    }
}

/// A random file, with the verdict of brute force.
pub(super) struct JudgedFile {
    pub(super) text: String,
    pub(super) options: CheckOptions,
    pub(super) holds: bool,
}

pub(super) fn judged_file(model: ModelName, seed: u64) -> JudgedFile {
    let random = &mut Random::new(seed);
    let (store, operations) = history(random, model.name());
    let write_file = random.pick(&FORMS);
    let text = write_file(&events(&operations, random));

    // Half of the histories of transactions only have to be serializable, which ignores real time.
    let has_transactions = operations.iter().any(|operation| operation.request.f == "txn");
    let has_real_time = !has_transactions || random.one_in(2);
    let mut options = options_for(&store);
    if !has_real_time {
        options.level = Some(IsolationLevel::Serializable);
    }

    let holds = is_explained(&store, &operations, has_real_time);
    JudgedFile { text, options, holds }
}

/// One random history in every form.
pub(super) struct Files {
    pub(super) first: String,
    pub(super) others: [String; FORMS.len() - 1],
    pub(super) options: CheckOptions,
}

fn files(model: ModelName, seed: u64) -> Files {
    // The inverted seed gives other histories than those of `judged_file`.
    let random = &mut Random::new(!seed);
    let (store, operations) = history(random, model.name());
    let events = events(&operations, random);
    let [first, others @ ..] = FORMS.map(|write_file| write_file(&events));
    Files {
        first,
        others,
        options: options_for(&store),
    }
}

pub(super) fn files_of_every_model() -> impl Iterator<Item = Files> {
    let seeds = effort(150, 1_500);
    ModelName::ALL
        .iter()
        .flat_map(move |&model| (0..seeds).map(move |seed| files(model, seed)))
}
