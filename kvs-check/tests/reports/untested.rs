//! A report says what the history did not test.

use kvs_check::foreign::CheckOptions;

use super::{report, report_with, with_initial};

fn undecided(why: &str) -> String {
    format!("undecided (nothing was tested)\n  {why}")
}

#[test]
fn a_history_without_a_success_is_undecided() {
    assert_eq!(report("[]", None), undecided("The history has no operations."));

    for text in [
        "0 :invoke :write 1\n0 :fail :write 1\n1 :invoke :read nil\n1 :info :read nil\n",
        "0 :invoke :add 1\n0 :info :add 1\n",
        r#"{"process":0,"type":"invoke","f":"put","key":"x","value":"1"}"#,
        "{:type :fail :value [[:append 1 1]]}",
        "{:type :info :value [[:w 1 1]]}",
    ] {
        assert_eq!(report(text, None), undecided("No operation succeeded."), "{text}");
    }
}

#[test]
fn a_history_with_only_unchecked_reads_is_undecided() {
    for (text, initial) in [
        ("0 :invoke :getall nil\n0 :ok :getall {}\n", None),
        (
            "0 :invoke :read nil\n0 :ok :read nil\n",
            CheckOptions::parse_initial("0").ok(),
        ),
    ] {
        let report = report_with(
            text,
            &CheckOptions {
                initial,
                ..CheckOptions::default()
            },
        );
        assert!(report.starts_with(&undecided("Only reads succeeded")), "{report}");
    }
}

#[test]
fn a_read_of_nil_is_checked_if_there_is_no_initial_value() {
    assert_eq!(report("0 :invoke :read nil\n0 :ok :read nil\n", None), "linearizable");
}

#[test]
fn a_verdict_says_what_was_not_tested() {
    let options = with_initial("0");
    let read = |call: &str, answer: &str| {
        format!(
            "{{:process 0 :type :invoke :f :read :value {call}}}\n{{:process 0 :type :ok :f :read :value {answer}}}\n"
        )
    };
    for (call, found) in [("nil", "0"), ("[7 nil]", "[7 0]")] {
        assert_eq!(report_with(&read(call, found), &options), "linearizable");
        let report = report_with(&(read(call, found) + &read(call, call) + &read(call, call)), &options);
        assert!(
            report.contains("Reads of nil were not checked (2, the first in lines 3 to 4)"),
            "{report}"
        );
    }
}
