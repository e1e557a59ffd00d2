//! A report advises the user to change an option, but only if that would help.
//!
//! Operations are written as `function argument → answer`, and take two lines of the file. Without an arrow, an
//! operation returns its argument.

use kvs_check::foreign::CheckOptions;

use super::{in_sequence, report, report_with, try_report, with_initial, with_level};

/// The keys are `in-values` if each value has the form `[key value]`, and otherwise `apart`.
fn with_keys(keys: &str) -> CheckOptions {
    CheckOptions {
        keys: Some(keys.parse().unwrap()),
        ..CheckOptions::default()
    }
}

fn with_model(model: &str) -> CheckOptions {
    CheckOptions {
        model: Some(model.parse().unwrap()),
        ..CheckOptions::default()
    }
}

#[track_caller]
fn assert_gets_a_verdict(text: &str, options: &CheckOptions) {
    try_report(text, options).expect("following the advice leads to a verdict");
}

#[test]
fn cas_without_a_key_suggests_keys_apart() {
    let text = in_sequence(&["read [1 nil]", "cas [1 2]"]);

    let error = report(&text);

    assert!(
        error.ends_with("give it a key, or set the option `keys` to apart"),
        "{error}"
    );
    assert_gets_a_verdict(&text, &with_keys("apart"));
}

#[test]
fn counter_of_pairs_suggests_keys_in_values() {
    let text = in_sequence(&["add [1 2]", "read [1 2]"]);

    let error = report(&text);

    assert!(error.ends_with("set the option `keys` to in-values"), "{error}");
    assert_gets_a_verdict(&text, &with_keys("in-values"));
}

#[test]
fn register_of_pairs_suggests_both_settings_of_keys() {
    let text = in_sequence(&["write [1 2]", "read [1 2]"]);

    let error = report(&text);

    assert!(
        error.ends_with("set the option `keys` to in-values or apart"),
        "{error}"
    );
    assert_gets_a_verdict(&text, &with_keys("in-values"));
    assert_gets_a_verdict(&text, &with_keys("apart"));
}

#[test]
fn read_of_a_set_suggests_the_set_model() {
    let text = in_sequence(&["add 1", "read nil → #{1}"]);

    let error = report(&text);

    assert!(error.ends_with("set the option `model` to set"), "{error}");
    assert_gets_a_verdict(&text, &with_model("set"));
}

#[test]
fn cas_of_a_triple_suggests_no_option() {
    let text = in_sequence(&["cas [1 2 3]"]);

    let error = report(&text);

    assert!(error.ends_with("must be [key [from to]], not [1 2 3]"), "{error}");
    assert!(!error.contains("set the option"), "{error}");
}

#[test]
fn cas_of_a_triple_among_keyed_operations_suggests_no_option() {
    let text = in_sequence(&[
        "write [:door :shut]",
        "cas [:door :shut :open]",
        "read [:door nil] → [:door :open]",
    ]);

    let error = report(&text);

    assert!(
        error.ends_with("line 3: the value of `cas` must be [key [from to]], not [door shut open]"),
        "{error}"
    );
    assert!(!error.contains("set the option"), "{error}");
}

#[test]
fn cas_of_a_number_suggests_no_option() {
    let text = in_sequence(&["read [1 nil]", "cas 3"]);

    let error = report(&text);

    assert!(error.ends_with("must be [key [from to]], not 3"), "{error}");
    assert!(!error.contains("set the option"), "{error}");
}

#[test]
fn counter_with_only_some_keys_suggests_no_option() {
    let text = in_sequence(&["add [1 2]", "read [1 nil] → [1 2]", "add 3"]);

    let error = report(&text);

    assert!(
        error.ends_with("the value of `add` must be [key value], not 3"),
        "{error}"
    );
    assert!(!error.contains("set the option"), "{error}");
}

#[test]
fn unsupported_set_under_a_key_suggests_no_option() {
    let text = in_sequence(&["add [1 2]", "read [1 nil] → [1 #{2}]"]);

    let error = report(&text);

    assert!(error.ends_with("counters and transactions"), "{error}");
    assert!(!error.contains("set the option"), "{error}");
}

#[test]
fn unsupported_read_of_a_map_suggests_no_option() {
    let text = in_sequence(&["read nil → {0 10}"]);

    let error = report(&text);

    assert!(error.ends_with("counters and transactions"), "{error}");
    assert!(!error.contains("set the option"), "{error}");
}

#[test]
fn history_without_transactions_suggests_removing_the_isolation_level() {
    let text = in_sequence(&["write 1"]);

    let error = report_with(&text, &with_level("serializable"));

    assert!(error.contains("remove the option `level`"), "{error}");
}

#[test]
fn history_of_appends_suggests_a_list_as_the_initial_value() {
    let text = in_sequence(&["txn [[:append 1 1]]"]);

    let error = report_with(&text, &with_initial("0"));

    assert!(error.contains("to a list such as [1 2]"), "{error}");
}

#[test]
fn read_of_an_unwritten_value_suggests_it_as_the_initial_value() {
    let text = in_sequence(&["read nil → 0", "write 8"]);

    let report = report(&text);

    assert!(report.contains("No write explains"), "{report}");
    assert!(report.contains("`--initial 0`"), "{report}");
}

#[test]
fn reads_of_two_unwritten_values_suggest_no_initial_value() {
    let text = in_sequence(&["read nil → 0", "read nil → 1"]);

    let report = report(&text);

    assert!(report.starts_with("not linearizable"), "{report}");
    assert!(!report.contains("--initial"), "{report}");
}

#[test]
fn unwritten_value_that_survives_a_write_suggests_no_initial_value() {
    let text = in_sequence(&["read nil → 0", "write 8", "read nil → 0"]);

    let report = report(&text);

    assert!(report.starts_with("not linearizable"), "{report}");
    assert!(!report.contains("--initial"), "{report}");
}
