//! A report gives advice if the workload is unknown, or an option is missing.

use kvs_check::foreign::CheckOptions;

use super::{report, report_with, with_initial};

#[test]
fn what_cannot_be_judged_is_refused() {
    let pair = |f: &str, call: &str, answer: &str| {
        format!(
            "{{:process 0 :type :invoke :f :{f} :value {call}}}\n{{:process 0 :type :ok :f :{f} :value {answer}}}\n"
        )
    };
    for (text, error) in [
        (
            pair("add", "0", "0") + &pair("read", "nil", "[0 1]"),
            "line 4: this workload is not supported",
        ),
        (
            pair("add", "[0 1]", "[0 1]") + &pair("read", "[0 nil]", "[0 #{1}]"),
            "workload `set`",
        ),
        (pair("read", "nil", "{0 10, 1 10}"), "workload `bank`"),
        (
            pair("transfer", "{:from 0}", "{:from 0}"),
            "line 1: this workload is not supported: `transfer`",
        ),
        (
            pair("txn", "[[:append 1 1] [:w 2 1]]", "[[:append 1 1] [:w 2 1]]"),
            "has no request such as [w 2 1]",
        ),
        (
            pair("txn", "[[:append 1 1] [:r 1 nil]]", "[[:append 1 1] [:r 1 1]]"),
            "has no request such as [r 1 1]",
        ),
        (
            pair("txn", "[[:r 1 nil] [:cas 1 1]]", "nil"),
            "line 1: a transaction has r, w and append, but no `cas`",
        ),
        (pair("txn", "[[:w 1 1]]", "nil"), "line 2: a transaction must be a list"),
    ] {
        let report = report(&text, None);
        assert!(report.contains(error), "{text}\n{report}");
    }
}

#[test]
fn an_isolation_level_is_refused_without_transactions() {
    let write = "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n";
    let error = report(write, Some("serializable"));
    assert!(error.contains("remove the option `level`"), "{error}");
}

/// Returns operations of one process, such as `read nil → 1`. Without an arrow, one returns its argument.
fn in_sequence(operations: &[&str]) -> String {
    let lines = |operation: &&str| {
        let (f, values) = operation.split_once(' ').expect("a value");
        let (argument, answer) = values.split_once(" → ").unwrap_or((values, values));
        format!("0 :invoke :{f} {argument}\n0 :ok :{f} {answer}\n")
    };
    operations.iter().map(lines).collect()
}

/// If the error advises to set an option, each value that it suggests must lead to a verdict.
fn assert_advice_helps(text: &str, error: &str) {
    let Some((_, advice)) = error.split_once("set the option ") else {
        return;
    };
    for value in advice.split_once(" to ").expect("a value").1.split(" or ") {
        let options = CheckOptions {
            keys: value.parse().ok(),
            model: value.parse().ok(),
            ..CheckOptions::default()
        };
        let report = report_with(text, &options);
        assert!(!report.starts_with("line "), "{error}\nwith {value}: {report}");
    }
}

#[test]
fn errors_advise_only_what_helps() {
    let cases: &[(&[&str], &str)] = &[
        (
            &[
                "write [:door :shut]",
                "cas [:door :shut :open]",
                "read [:door nil] → [:door :open]",
            ],
            "line 3: the value of `cas` must be [key [from to]], not [door shut open]",
        ),
        (&["cas [1 2 3]"], "must be [key [from to]], not [1 2 3]"),
        (&["read [1 nil]", "cas 3"], "must be [key [from to]], not 3"),
        (
            &["read [1 nil]", "cas [1 2]"],
            "give it a key, or set the option `keys` to apart",
        ),
        (
            &["add [1 2]", "read [1 nil] → [1 2]", "add 3"],
            "the value of `add` must be [key value], not 3",
        ),
        (&["add [1 2]", "read [1 2]"], "set the option `keys` to in-values"),
        (
            &["write [1 2]", "read [1 2]"],
            "set the option `keys` to in-values or apart",
        ),
        (&["add 1", "read nil → #{1}"], "set the option `model` to set"),
        (&["add [1 2]", "read [1 nil] → [1 #{2}]"], "counters and transactions"),
        (&["read nil → {0 10}"], "counters and transactions"),
    ];
    for (operations, end) in cases {
        let text = in_sequence(operations);
        let error = report(&text, None);
        assert!(error.ends_with(end), "{error}");
        assert_advice_helps(&text, &error);
    }
}

#[test]
fn the_initial_value_of_a_list_must_be_a_list() {
    let options = with_initial("0");
    let error = report_with(&in_sequence(&["txn [[:append 1 1]]"]), &options);
    assert!(error.contains("to a list such as [1 2]"), "{error}");
}

#[test]
fn read_of_an_unwritten_value_suggests_it_as_the_initial_one_only_if_that_helps() {
    let read =
        |value| format!("{{:process 0 :type :invoke :f :read}} {{:process 0 :type :ok :f :read :value {value}}}\n");
    let write = "{:process 1 :type :invoke :f :write :value 8} {:process 1 :type :ok :f :write :value 8}\n";
    let told = report(&(read(0) + write), None);
    assert!(told.contains("No write explains"), "{told}");
    assert!(told.contains("`--initial 0`"), "{told}");

    for history in [read(0) + &read(1), read(0) + write + &read(0)] {
        let told = report(&history, None);
        assert!(told.starts_with("not linearizable"), "{told}");
        assert!(!told.contains("--initial"), "{told}");
    }
}
