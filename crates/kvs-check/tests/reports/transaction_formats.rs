//! Transactions may be written in every form that Jepsen's checker Elle reads.
//!
//! To show that a form is understood, most tests plant an *aborted read* in it: a read of a write that failed.

use super::{report, report_with, with_level};

#[track_caller]
fn assert_reports_an_aborted_read(text: &str) {
    let report = report_with(text, &with_level("read-committed"));
    assert!(
        report.starts_with("read committed is broken\n  aborted read (G1a)"),
        "{report}"
    );
}

#[test]
fn function_may_be_omitted() {
    let text = "\
        {:process 0 :type :invoke :value [[:append 1 1]]}
        {:process 0 :type :fail}
        {:process 0 :type :invoke :value [[:r 1 nil]]}
        {:process 0 :type :ok :value [[:r 1 [1]]]}";

    assert_reports_an_aborted_read(text);
}

#[test]
fn process_may_be_omitted() {
    let text = r#"{:type :invoke :value [[:w :x "a"]]}
                  {:type :fail :value [[:w :x "a"]]}
                  {:type :invoke :value [[:r :x nil]]}
                  {:type :ok :value [[:r :x "a"]]}"#;

    assert_reports_an_aborted_read(text);
}

#[test]
fn calls_may_be_omitted() {
    let text = "\
        [{:type :fail :value ([:append 1 -5])}
         {:type :ok :value []}
         {:type :ok :value ([:r 1 (-5)])}]";

    assert_reports_an_aborted_read(text);
}

#[test]
fn function_may_have_another_name_than_txn() {
    let text = "\
        {:process 0 :type :invoke :f :write :value [[:w 1 [2 3]]]}
        {:process 0 :type :fail :f :write :value nil}
        {:process 0 :type :invoke :f :read :value [[:r 1 nil]]}
        {:process 0 :type :ok :f :read :value [[:r 1 [2 3]]]}";

    assert_reports_an_aborted_read(text);
}

#[test]
fn transactions_may_be_json_with_values_beyond_32_bits() {
    let text = r#"[{"type":"fail","value":[["append","x",4294967296]]},
                   {"type":"ok","value":[["r","x",[4294967296]]]}]"#;

    assert_reports_an_aborted_read(text);
}

#[test]
fn transactions_may_be_lines_of_history_txt() {
    let text = "\
        0 :invoke :txn [[:append 1 1]]
        0 :fail :txn [[:append 1 1]] :conflict
        1 :invoke :txn [[:r 1 nil]]
        1 :ok :txn [[:r 1 [1]]]";

    assert_reports_an_aborted_read(text);
}

#[test]
fn read_without_a_call_may_have_begun_before_an_earlier_append() {
    let text = "\
        {:type :ok :value [[:append 1 1]]}
        {:type :ok :value [[:r 1 []]]}";

    assert_eq!(report(text), "strict serializability holds");
}
