use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::store::{ClusterConfig, DistinctOptions};

use crate::catalog;

#[test]
fn option_values_round_trip() {
    for store in catalog::built_in().stores() {
        let mut config = store.config();
        // Other stores can have another option with the same name.
        for (option, _) in store.config().options() {
            let Some(value) = config.option(option.name) else {
                continue;
            };
            let before = config.clone();
            assert_eq!(config.set(option.name, &value.to_string()), Ok(()));
            assert_eq!(config, before, "setting {} to its current value changed something", option.name);
            let OptionKind::Choice(names) = option.kind else {
                continue;
            };
            for (name, _) in names {
                assert_eq!(config.set(option.name, name), Ok(()));
                assert_eq!(config.option(option.name), Some(OptionValue::Choice(name)));
            }
        }
    }
}

/// Returns values to try for an option, as text.
fn some_values(option: &OptionSpec) -> Vec<String> {
    match option.kind {
        OptionKind::Count { min, max } => [max.min(min + 5).to_string()].into(),
        OptionKind::Span { max, .. } => [max.to_string()].into(),
        OptionKind::Percent => ["2.5%".into()].into(),
        OptionKind::Switch => ["on".into(), "off".into()].into(),
        OptionKind::Choice(names) => names.iter().map(|(name, _)| (*name).into()).collect(),
    }
}

#[test]
fn any_two_changes_round_trip_as_text() {
    for store in catalog::built_in().stores() {
        let first = store.config();
        for (option, value) in
            first.options().flat_map(|(option, _)| some_values(option).into_iter().map(move |value| (option, value)))
        {
            let mut changed = first.clone();
            assert_eq!(changed.set(option.name, &value), Ok(()));
            for (other, _) in changed.options().filter(|(option, _)| matches!(option.kind, OptionKind::Choice(_))) {
                for other_value in some_values(other) {
                    let mut changed = changed.clone();
                    assert_eq!(changed.set(other.name, &other_value), Ok(()));
                    let mut again = first.clone();
                    for (option, value) in changed.changes() {
                        assert_eq!(again.set(option.name, &value.to_string()), Ok(()));
                    }
                    assert_eq!(again, changed, "{}: {}={value}, {}={other_value}", store.name, option.name, other.name);
                }
            }
        }
    }
}

#[test]
fn order_of_settings_never_changes_the_store() {
    let settings = |config: &ClusterConfig| -> Vec<(&OptionSpec, String)> {
        let of = |option| some_values(option).into_iter().map(move |value| (option, value));
        config.options().flat_map(|(option, _)| of(option)).collect()
    };
    for info in catalog::built_in().stores() {
        let build = |settings: [(&str, &str); 2]| {
            let (mut config, mut given) = (info.config(), DistinctOptions::default());
            for (name, value) in settings {
                given.take(name, value).and_then(|()| config.set(name, value)).ok()?;
            }
            given.check_effects(&config).ok().map(|()| config)
        };
        let all = settings(&info.config());
        // These are the options that can add, remove or replace parts.
        let shapes = |option: &OptionSpec| option.group == "Cluster" || matches!(option.kind, OptionKind::Choice(_));
        for (first, value) in all.iter().filter(|(option, _)| shapes(option)) {
            for (second, other) in &all {
                let (a, b) = ((first.name, value.as_str()), (second.name, other.as_str()));
                if let (Some(one), Some(reversed)) = (build([a, b]), build([b, a])) {
                    assert_eq!(one, reversed, "{}: {a:?}, {b:?}", info.name);
                }
            }
        }
    }
}

#[test]
fn invalid_values_get_clear_errors() {
    let mut config = catalog::built_in().get("replicated").config();
    let before = config.clone();
    let refusals = [
        ("replicas", "0", "`replicas` must be a number from 1 to 1000, not `0`"),
        ("loss", "200%", "`loss` must be a percentage from 0% to 100%, not `200%`"),
        (
            "values",
            "crdt",
            "`values` must be mv-register, lww, lww-wrapper, dom-pair, causal, joined-clock, set or counter, not \
             `crdt`",
        ),
        ("heartbeat", "1s", "the store `gossip` has no option `heartbeat`"),
        ("colour", "red", "the store `gossip` has no option `colour`"),
    ];
    for (name, value, sentence) in refusals {
        assert_eq!(config.set(name, value).map_err(|error| error.to_string()), Err(sentence.into()));
    }
    assert_eq!(config, before);
    assert_eq!(config.set("fanout", "5"), Ok(()));
    assert!(config.validate().is_err());
}
