//! A report says what the history did not test.
//!
//! Two kinds of reads aren't checked: `getall`, which may be stale, and a read of nil from a register with an initial
//! value, which stands for an unknown result.

use super::{in_sequence, report, report_with, with_initial};

fn undecided(why: &str) -> String {
    format!("undecided (nothing was tested)\n  {why}")
}

#[test]
fn empty_history_is_undecided() {
    assert_eq!(report("[]"), undecided("The history has no operations."));
}

#[test]
fn register_without_a_successful_operation_is_undecided() {
    let text = "\
        0 :invoke :write 1
        0 :fail :write 1
        1 :invoke :read nil
        1 :info :read nil";

    assert_eq!(report(text), undecided("No operation succeeded."));
}

#[test]
fn counter_without_a_successful_operation_is_undecided() {
    let text = "\
        0 :invoke :add 1
        0 :info :add 1";

    assert_eq!(report(text), undecided("No operation succeeded."));
}

#[test]
fn history_without_a_return_is_undecided() {
    let text = r#"{"process":0,"type":"invoke","f":"put","key":"x","value":"1"}"#;

    assert_eq!(report(text), undecided("No operation succeeded."));
}

#[test]
fn history_of_one_failed_transaction_is_undecided() {
    let text = "{:type :fail :value [[:append 1 1]]}";

    assert_eq!(report(text), undecided("No operation succeeded."));
}

#[test]
fn history_of_one_transaction_with_an_unknown_outcome_is_undecided() {
    let text = "{:type :info :value [[:w 1 1]]}";

    assert_eq!(report(text), undecided("No operation succeeded."));
}

#[test]
fn history_of_one_getall_is_undecided() {
    let text = in_sequence(&["getall nil → {}"]);

    let report = report(&text);

    assert!(report.starts_with(&undecided("Only reads succeeded")), "{report}");
}

#[test]
fn history_of_one_read_of_nil_is_undecided_if_there_is_an_initial_value() {
    let text = in_sequence(&["read nil → nil"]);

    let report = report_with(&text, &with_initial("0"));

    assert!(report.starts_with(&undecided("Only reads succeeded")), "{report}");
}

#[test]
fn read_of_nil_is_checked_if_there_is_no_initial_value() {
    let text = in_sequence(&["read nil → nil"]);

    assert_eq!(report(&text), "linearizable");
}

#[test]
fn read_of_the_initial_value_is_checked() {
    let without_key = in_sequence(&["read nil → 0"]);
    let with_key = in_sequence(&["read [7 nil] → [7 0]"]);

    assert_eq!(report_with(&without_key, &with_initial("0")), "linearizable");
    assert_eq!(report_with(&with_key, &with_initial("0")), "linearizable");
}

#[test]
fn report_counts_the_unchecked_reads_of_nil() {
    let without_key = in_sequence(&["read nil → 0", "read nil → nil", "read nil → nil"]);
    let with_key = in_sequence(&[
        "read [7 nil] → [7 0]",
        "read [7 nil] → [7 nil]",
        "read [7 nil] → [7 nil]",
    ]);

    for text in [without_key, with_key] {
        let report = report_with(&text, &with_initial("0"));

        assert!(
            report.contains("Reads of nil were not checked (2, the first in lines 3 to 4)"),
            "{text}{report}"
        );
    }
}

#[test]
fn history_without_a_successful_read_is_undecided() {
    for text in [
        in_sequence(&["write 1", "write 2"]),
        in_sequence(&["txn [[:append 1 1]]"]),
    ] {
        assert_eq!(
            report(&text),
            undecided("Only writes succeeded, so there is no result to check.")
        );
    }
}

#[test]
fn counter_whose_reads_all_return_nil_is_undecided() {
    let text = in_sequence(&["add 1", "read nil → nil"]);

    assert_eq!(
        report(&text),
        undecided("The results of the reads that succeeded can't be checked.")
    );
}
