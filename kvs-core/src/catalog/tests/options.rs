//! Setting the options of a store from text.

use alloc::string::ToString;

use kvs_process::options::{OptionKind, OptionValue};

use super::settings::{
    any_option, changes_parts, is_choice, rebuild_from_text, some_settings, try_settings, with_setting,
};
use crate::catalog;

#[test]
fn setting_an_option_to_its_printed_value_changes_nothing() {
    for store in catalog::built_in().stores() {
        let default = store.config();
        for (option, value) in default.options() {
            let config = with_setting(&default, option.name, &value.to_string());

            assert_eq!(config, default, "{}: {}={value}", store.name, option.name);
        }
    }
}

#[test]
fn each_choice_can_be_set_by_its_name() {
    for store in catalog::built_in().stores() {
        let default = store.config();
        for (option, _) in default.options() {
            let OptionKind::Choice(choices) = option.kind else {
                continue;
            };
            for (choice, _) in choices {
                let found = with_setting(&default, option.name, choice).option(option.name);

                assert_eq!(
                    found,
                    Some(OptionValue::Choice(choice)),
                    "{}: {}",
                    store.name,
                    option.name
                );
            }
        }
    }
}

#[test]
fn any_two_changes_round_trip_as_text() {
    for store in catalog::built_in().stores() {
        let default = store.config();
        for (name, value) in some_settings(&default, any_option) {
            let changed_once = with_setting(&default, name, &value);
            for (other, choice) in some_settings(&changed_once, is_choice) {
                let changed = with_setting(&changed_once, other, &choice);

                let rebuilt = rebuild_from_text(&default, &changed);

                assert_eq!(rebuilt, changed, "{}: {name}={value}, {other}={choice}", store.name);
            }
        }
    }
}

#[test]
fn order_of_settings_never_changes_the_store() {
    let mut compared = 0;
    for store in catalog::built_in().stores() {
        let settings = some_settings(&store.config(), any_option);
        for (name, value) in some_settings(&store.config(), changes_parts) {
            for (other, other_value) in &settings {
                let first = (name, value.as_str());
                let second = (*other, other_value.as_str());

                let in_order = try_settings(store.config(), [first, second]);
                let reversed = try_settings(store.config(), [second, first]);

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
fn invalid_setting_is_refused_with_an_explanation() {
    let before = catalog::built_in().get("replicated").config();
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
            "`values` must be mv-register, lww, lww-wrapper, dom-pair, causal, set or counter, not `crdt`",
        ),
        ("heartbeat", "1s", "the store `gossip` has no option `heartbeat`"),
        ("colour", "red", "the store `gossip` has no option `colour`"),
    ];

    for (name, value, message) in refusals {
        let mut config = before.clone();

        assert_eq!(
            config.set(name, value).map_err(|error| error.to_string()),
            Err(message.into())
        );
        assert_eq!(config, before, "{name}={value}");
    }
}

#[test]
fn fanout_beyond_the_cluster_can_be_set_but_is_invalid() {
    let mut config = catalog::built_in().get("replicated").config();

    assert_eq!(config.set("fanout", "5"), Ok(()));

    let error = config.validate().unwrap_err();
    assert_eq!(
        error.to_string(),
        "fanout (5) must not exceed the number of other replicas: R1 has 2"
    );
}
