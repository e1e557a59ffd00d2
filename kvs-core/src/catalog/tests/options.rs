//! Tests of setting options as text: round trips, the order of settings, and invalid values.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::store::{ClusterConfig, DistinctOptions};

use crate::catalog;

#[test]
fn option_values_round_trip() {
    for store in catalog::built_in().stores() {
        let mut config = store.config();
        // Use this store's own options, because another store may have a different option with the same name.
        for (option, _) in store.config().options() {
            let Some(value) = config.option(option.name) else {
                continue;
            };
            let before = config.clone();
            assert_eq!(config.set(option.name, &value.to_string()), Ok(()));
            assert_eq!(
                config, before,
                "setting {} to its current value changed something",
                option.name
            );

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

/// Returns settings to try for a store: each of its options with some values.
fn some_settings(config: &ClusterConfig) -> Vec<(&'static OptionSpec, String)> {
    let mut settings = Vec::new();
    for (option, _) in config.options() {
        for value in some_values(option) {
            settings.push((option, value));
        }
    }
    settings
}

/// Applies two settings in order. None if the store refuses them.
fn with_settings(mut config: ClusterConfig, settings: [(&str, &str); 2]) -> Option<ClusterConfig> {
    let mut given = DistinctOptions::default();
    for (name, value) in settings {
        given.record(name, value).ok()?;
        config.set(name, value).ok()?;
    }
    given.check_effects(&config).ok()?;
    Some(config)
}

/// Whether an option can add, remove or replace parts of a store.
fn changes_parts(option: &OptionSpec) -> bool {
    option.group == "Cluster" || matches!(option.kind, OptionKind::Choice(_))
}

#[test]
fn any_two_changes_round_trip_as_text() {
    for store in catalog::built_in().stores() {
        let first = store.config();
        for (option, value) in some_settings(&first) {
            let mut changed = first.clone();
            assert_eq!(changed.set(option.name, &value), Ok(()));

            for (other, _) in changed
                .options()
                .filter(|(option, _)| matches!(option.kind, OptionKind::Choice(_)))
            {
                for other_value in some_values(other) {
                    let mut changed = changed.clone();
                    assert_eq!(changed.set(other.name, &other_value), Ok(()));

                    let mut again = first.clone();
                    for (option, value) in changed.changes() {
                        assert_eq!(again.set(option.name, &value.to_string()), Ok(()));
                    }
                    assert_eq!(
                        again, changed,
                        "{}: {}={value}, {}={other_value}",
                        store.name, option.name, other.name
                    );
                }
            }
        }
    }
}

#[test]
fn order_of_settings_never_changes_the_store() {
    let mut compared = 0;
    for store in catalog::built_in().stores() {
        let settings = some_settings(&store.config());
        for (option, value) in settings.iter().filter(|(option, _)| changes_parts(option)) {
            for (other, other_value) in &settings {
                let first = (option.name, value.as_str());
                let second = (other.name, other_value.as_str());
                let in_order = with_settings(store.config(), [first, second]);
                let reversed = with_settings(store.config(), [second, first]);
                if in_order.is_some() && reversed.is_some() {
                    assert_eq!(in_order, reversed, "{}: {first:?}, {second:?}", store.name);
                    compared += 1;
                }
            }
        }
    }
    assert_ne!(compared, 0, "no two settings were accepted in both orders");
}

#[test]
fn invalid_values_get_clear_errors() {
    let mut config = catalog::built_in().get("replicated").config();
    let before = config.clone();
    let refusals = [
        ("replicas", "0", "`replicas` must be a number from 1 to 1000, not `0`"),
        (
            "loss",
            "200%",
            "`loss` must be a percentage from 0% to 100%, not `200%`",
        ),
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
        assert_eq!(
            config.set(name, value).map_err(|error| error.to_string()),
            Err(sentence.into())
        );
    }

    assert_eq!(config, before);
}

#[test]
fn fanout_beyond_the_cluster_can_be_set_but_is_invalid() {
    let mut config = catalog::built_in().get("replicated").config();

    assert_eq!(config.set("fanout", "5"), Ok(()));
    assert!(config.validate().is_err());
}
