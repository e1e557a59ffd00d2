//! Tests of options that only have an effect together with another option.

use alloc::string::ToString;

use kvs_process::options::{Condition, OptionSpec};
use kvs_process::store::{ClusterConfig, DistinctOptions, OptionError};

use crate::catalog;

/// Builds a store from a text such as `raft reads=lease`.
fn store(text: &str) -> Result<ClusterConfig, OptionError> {
    let mut words = text.split(' ');
    let mut config = catalog::built_in().get(words.next().expect("a store")).config();
    let mut given = DistinctOptions::default();
    for (name, value) in words.filter_map(|word| word.split_once('=')) {
        given.record(name, value)?;
        config.set(name, value)?;
    }
    given.check_effects(&config)?;
    config.validate()?;
    Ok(config)
}

/// A store, one of its options, and the option that this one needs.
const DEPENDENCIES: [(&str, &str, &str); 5] = [
    ("primary-backup", "answered-by=head", "form=chain"),
    ("local", "sync-before-reply=off", "journal=on"),
    ("sharded", "disk=lying", "journal=on"),
    ("raft", "heed-leader=off", "reads=lease"),
    ("replicated", "heed-causes=off", "delivery=causal"),
];

#[test]
fn option_is_refused_without_the_one_that_it_needs() {
    for (store_name, option, needs) in DEPENDENCIES {
        let error = store(&format!("{store_name} {option}")).expect_err(option);

        let (name, _) = option.split_once('=').unwrap();
        let expected = format!("`{name}` has no effect without `{needs}`: set that too, or leave `{name}` out");
        assert_eq!(error.to_string(), expected, "{store_name}");
    }
}

#[test]
fn option_is_accepted_before_or_after_the_one_that_it_needs() {
    for (store_name, option, needs) in DEPENDENCIES {
        let before = store(&format!("{store_name} {option} {needs}")).expect(option);
        let after = store(&format!("{store_name} {needs} {option}")).expect(option);

        assert_eq!(before, after, "{store_name} {option}");
    }
}

#[test]
fn options_that_the_rest_of_the_store_ignores_are_refused() {
    for text in [
        "sharded-raft heed-leader=off",
        "versioned disk=lying",
        "raft one-change-at-a-time=off",
        "replicated cooling=coin rumors=off",
        "replicated rumors=off cooling=coin",
    ] {
        let error = store(text).expect_err(text).to_string();
        assert!(error.contains("has no effect"), "{text}: {error}");
    }
}

#[test]
fn stores_that_always_use_a_disk_accept_its_options() {
    for text in [
        "raft disk=lying",
        "primary-backup disk=lying",
        "transactions ordering=chain replicas=2 disk=lying",
    ] {
        assert_eq!(store(text).err(), None, "{text}");
    }
}

#[test]
fn option_that_loses_its_effect_returns_to_its_default() {
    let mut chain = store("primary-backup form=chain answered-by=head").expect("a valid store");

    assert_eq!(chain.set("form", "primary-backup"), Ok(()));

    assert_eq!(Ok(chain), store("primary-backup"));
}

/// Whether all names and values in a condition belong to some option.
fn is_known(condition: &Condition, options: &[&OptionSpec]) -> bool {
    match *condition {
        Condition::Is(name, text) | Condition::IsNot(name, text) => options
            .iter()
            .any(|option| option.name == name && option.kind.parse(text).is_some()),
        Condition::Has(name) => options.iter().any(|option| option.name == name),
        Condition::Any(conditions) => conditions.iter().all(|inner| is_known(inner, options)),
    }
}

/// A condition with a misspelled name would always be met.
#[test]
fn conditions_refer_only_to_existing_options_and_values() {
    let options = catalog::built_in().options();

    for option in &options {
        for condition in option.only_with {
            assert!(is_known(condition, &options), "{} needs {condition}", option.name);
        }
    }
}
