//! A history of a workload that the checker doesn't support gets an error that says what is unsupported.
//!
//! Operations are written as `function argument → answer`, and take two lines of the file. Without an arrow, an
//! operation returns its argument.

use super::{in_sequence, report};

#[test]
fn counter_that_reads_as_a_list_is_refused() {
    let text = in_sequence(&["add 0", "read nil → [0 1]"]);

    let error = report(&text);

    assert!(error.contains("line 4: this workload is not supported"), "{error}");
}

#[test]
fn sets_under_keys_are_recognized_as_jepsens_set_workload() {
    let text = in_sequence(&["add [0 1]", "read [0 nil] → [0 #{1}]"]);

    let error = report(&text);

    assert!(error.contains("workload `set`"), "{error}");
}

#[test]
fn read_of_balances_is_recognized_as_jepsens_bank_workload() {
    let text = in_sequence(&["read nil → {0 10, 1 10}"]);

    let error = report(&text);

    assert!(error.contains("workload `bank`"), "{error}");
}

#[test]
fn unknown_function_is_refused() {
    let text = in_sequence(&["transfer {:from 0}"]);

    let error = report(&text);

    assert!(
        error.contains("line 1: this workload is not supported: `transfer`"),
        "{error}"
    );
}

#[test]
fn transaction_on_lists_cannot_write_a_register() {
    let text = in_sequence(&["txn [[:append 1 1] [:w 2 1]]"]);

    let error = report(&text);

    assert!(error.contains("has no request such as [w 2 1]"), "{error}");
}

#[test]
fn transaction_on_lists_cannot_read_a_number() {
    let text = in_sequence(&["txn [[:append 1 1] [:r 1 nil]] → [[:append 1 1] [:r 1 1]]"]);

    let error = report(&text);

    assert!(error.contains("has no request such as [r 1 1]"), "{error}");
}

#[test]
fn transaction_cannot_contain_a_cas() {
    let text = in_sequence(&["txn [[:r 1 nil] [:cas 1 1]] → nil"]);

    let error = report(&text);

    assert!(
        error.contains("line 1: a transaction has r, w and append, but no `cas`"),
        "{error}"
    );
}

#[test]
fn committed_transaction_must_return_its_requests() {
    let text = in_sequence(&["txn [[:w 1 1]] → nil"]);

    let error = report(&text);

    assert!(error.contains("line 2: a transaction must be a list"), "{error}");
}
