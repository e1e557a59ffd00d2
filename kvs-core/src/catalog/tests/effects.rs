//! Tests of options that only have an effect together with another option.

use alloc::string::ToString;

use kvs_process::options::Condition;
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

#[test]
fn option_is_accepted_only_with_the_one_that_it_needs() {
    for (name, option, needs) in [
        ("primary-backup", "answered-by=head", "form=chain"),
        ("primary-backup", "leases-bind=off", "primary-reads=lease"),
        ("linearizable", "leases-bind=off", "reads=lease"),
        ("local", "sync-before-reply=off", "journal=on"),
        ("sharded", "disk=lying", "journal=on"),
        ("raft", "heed-leader=off", "reads=lease"),
        ("replicated", "heed-causes=off", "delivery=causal"),
    ] {
        let (option_name, _) = option.split_once('=').expect("a value");
        let sentence =
            format!("`{option_name}` has no effect without `{needs}`: set that too, or leave `{option_name}` out");
        assert_eq!(store(&format!("{name} {option}")).unwrap_err().to_string(), sentence);

        let in_order = store(&format!("{name} {needs} {option}"));
        assert!(in_order.is_ok(), "{name} {option}: {in_order:?}");
        assert_eq!(store(&format!("{name} {option} {needs}")), in_order);
    }
}

#[test]
fn options_that_the_rest_of_the_store_ignores_are_refused() {
    for text in [
        "sharded-raft ordering=multi-paxos leases-bind=off",
        "versioned disk=lying",
        "raft one-change-at-a-time=off",
        "replicated rumor-identity=key rumors=off",
        "replicated rumors=off rumor-identity=key",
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

/// A condition with a misspelled name would always be met.
#[test]
fn conditions_name_options_and_their_values() {
    fn is_known(condition: &Condition) -> bool {
        match *condition {
            Condition::Is(name, text) | Condition::IsNot(name, text) => catalog::built_in()
                .options()
                .into_iter()
                .any(|option| option.name == name && option.kind.parse(text).is_some()),
            Condition::Has(name) => catalog::built_in()
                .options()
                .into_iter()
                .any(|option| option.name == name),
            Condition::Any(conditions) => conditions.iter().all(is_known),
        }
    }

    for option in catalog::built_in().options() {
        assert!(option.only_with.iter().all(is_known), "{}", option.name);
    }
}
