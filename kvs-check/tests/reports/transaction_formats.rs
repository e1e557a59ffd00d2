//! The forms in which a history may write down its transactions.

use super::report;

#[test]
fn an_aborted_read_is_found_in_every_form_that_elle_reads() {
    for text in [
        // Without `f`, without `process`, without calls.
        "{:process 0 :type :invoke :value [[:append 1 1]]} {:process 0 :type :fail}
         {:process 0 :type :invoke :value [[:r 1 nil]]} {:process 0 :type :ok :value [[:r 1 [1]]]}",
        "{:type :invoke :value [[:w :x \"a\"]]} {:type :fail :value [[:w :x \"a\"]]}
         {:type :invoke :value [[:r :x nil]]} {:type :ok :value [[:r :x \"a\"]]}",
        "[{:type :fail :value ([:append 1 -5])} {:type :ok :value []} {:type :ok :value ([:r 1 (-5)])}]",
        // With any `f`, and with lists in registers.
        "{:process 0 :type :invoke :f :write :value [[:w 1 [2 3]]]} {:process 0 :type :fail :f :write :value nil}
         {:process 0 :type :invoke :f :read :value [[:r 1 nil]]} {:process 0 :type :ok :f :read :value [[:r 1 [2 3]]]}",
        r#"[{"type":"fail","value":[["append","x",4294967296]]},{"type":"ok","value":[["r","x",[4294967296]]]}]"#,
        "0 :invoke :txn [[:append 1 1]]\n0 :fail :txn [[:append 1 1]] :conflict\n\
         1 :invoke :txn [[:r 1 nil]]\n1 :ok :txn [[:r 1 [1]]]\n",
    ] {
        let report = report(text, Some("read-committed"));
        assert!(
            report.starts_with("read committed is broken\n  aborted read (G1a)"),
            "{text}\n{report}"
        );
    }
}

#[test]
fn transactions_without_calls_may_have_begun_at_any_time() {
    let without_calls = "{:type :ok :value [[:append 1 1]]} {:type :ok :value [[:r 1 []]]}";
    assert_eq!(
        report(without_calls, None),
        "strict serializability holds",
        "the read may have begun first"
    );
}
