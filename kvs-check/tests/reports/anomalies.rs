//! How a report names and proves the anomalies of transactions.

use super::{report, report_with, with_initial};

const SKEW_AND_STALE_READ: &str = "\
{:process 0, :type :invoke, :f :txn, :value [[:r :x nil] [:append :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :y nil] [:append :x 1]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x nil] [:append :y 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r :y nil] [:append :x 1]]}
{:process 2, :type :invoke, :f :txn, :value [[:append :z 1]]}
{:process 2, :type :ok, :f :txn, :value [[:append :z 1]]}
{:process 3, :type :invoke, :f :txn, :value [[:r :z nil]]}
{:process 3, :type :ok, :f :txn, :value [[:r :z nil]]}";

#[test]
fn a_report_names_each_anomaly_and_what_the_level_says_about_it() {
    let expected = "\
strong snapshot isolation is broken
  stale read, which strong snapshot isolation forbids
    process 3 (line 7) read key z before process 2 (line 5) changed it.
    process 2 (line 5) had ended when process 3 (line 7) began.
    lines 5 to 6, process 2: txn [append z 1]
    lines 7 to 8, process 3: txn [r z nil]
  write skew (G2), which strong snapshot isolation allows
    process 0 (line 1) read key x before process 1 (line 2) changed it.
    process 1 (line 2) read key y before process 0 (line 1) changed it.
    lines 1 to 3, process 0: txn [r x nil] [append y 1]
    lines 2 to 4, process 1: txn [r y nil] [append x 1]
  levels
    read-uncommitted: holds
    read-committed: holds
    snapshot-isolation: holds
    strong-snapshot-isolation: broken";

    assert_eq!(report(SKEW_AND_STALE_READ, Some("strong-snapshot-isolation")), expected);
}

#[test]
fn a_level_that_holds_still_lists_the_anomalies_that_it_allows() {
    let report = report(SKEW_AND_STALE_READ, Some("snapshot-isolation"));
    assert!(report.starts_with("snapshot isolation holds\n  write skew"), "{report}");
}

#[test]
fn registers_get_the_weakest_level_and_a_proof() {
    let text = "\
{:process 0, :type :invoke, :f :txn, :value [[:w :x 1] [:w :y 1]]}
{:process 0, :type :ok, :f :txn, :value [[:w :x 1] [:w :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :x nil] [:w :y 2]]}
{:process 2, :type :invoke, :f :txn, :value [[:r :y nil] [:w :x 2]]}
{:process 1, :type :ok, :f :txn, :value [[:r :x 1] [:w :y 2]]}
{:process 2, :type :ok, :f :txn, :value [[:r :y 1] [:w :x 2]]}";
    let expected = "\
strict serializability is broken
  write skew (G2), which serializability forbids
    process 1 (line 3) read key x before process 2 (line 4) changed it.
    process 2 (line 4) read key y before process 1 (line 3) changed it.
    Every other order of the writes contradicts process 0 (line 1).
    lines 1 to 2, process 0: txn [w x 1] [w y 1]
    lines 3 to 5, process 1: txn [r x 1] [w y 2]
    lines 4 to 6, process 2: txn [r y 1] [w x 2]
  levels";

    let report = report(text, None);
    assert!(report.starts_with(expected), "{report}");
}

#[test]
fn a_read_that_changes_is_the_whole_proof() {
    let text = "\
{:process 0, :type :invoke, :f :txn, :value [[:w 1 2]]}
{:process 1, :type :invoke, :f :txn, :value [[:w 1 3]]}
{:process 2, :type :invoke, :f :txn, :value [[:r 1 nil] [:r 1 nil]]}
{:process 0, :type :ok, :f :txn, :value [[:w 1 2]]}
{:process 1, :type :ok, :f :txn, :value [[:w 1 3]]}
{:process 2, :type :ok, :f :txn, :value [[:r 1 2] [:r 1 3]]}";
    let proof = report(text, None);

    assert!(
        proof.contains("process 2 (line 3) read key 1 twice, and got different values."),
        "{proof}"
    );
    assert!(proof.contains("txn [r 1 2] [r 1 3]"), "{proof}");
    assert!(!proof.contains("contradicts"), "{proof}");
}

#[test]
fn a_garbled_list_is_no_intermediate_read() {
    for (list, expected) in [("[2 1]", Some("garbled list")), ("[1]", Some("G1b")), ("[1 2]", None)] {
        let text = format!("{{:type :ok :value [[:append 1 1] [:append 1 2]]}} {{:type :ok :value [[:r 1 {list}]]}}");

        let report = report(&text, None);

        for kind in ["garbled list", "G1b"] {
            assert_eq!(
                report.contains(kind),
                expected == Some(kind),
                "{list}, {kind}: {report}"
            );
        }
    }
}

/// Both transactions read 70, which neither of them writes.
const TWO_UPDATES_OF_70: &str = "\
{:process 0, :type :invoke, :f :txn, :value [[:r 5 nil] [:w 5 5]]}
{:process 1, :type :invoke, :f :txn, :value [[:r 5 nil] [:w 5 6]]}
{:process 0, :type :ok, :f :txn, :value [[:r 5 70] [:w 5 5]]}
{:process 1, :type :ok, :f :txn, :value [[:r 5 70] [:w 5 6]]}";

const LOST_UPDATE: &str = "
  lost update, which snapshot isolation forbids
    process 0 (line 1) read key 5 before process 1 (line 2) changed it.
    process 1 (line 2) read key 5 before process 0 (line 1) changed it.
    lines 1 to 3, process 0: txn [r 5 70] [w 5 5]
    lines 2 to 4, process 1: txn [r 5 70] [w 5 6]
  levels";

#[test]
fn a_proof_tells_keys_from_values() {
    let invented = "
  invented value, which read uncommitted forbids
    process 0 (line 1) read the value 70 from key 5, but no transaction wrote it there.
    lines 1 to 3, process 0: txn [r 5 70] [w 5 5]";
    let expected = format!("strict serializability is broken{invented}{LOST_UPDATE}");

    let report = report(TWO_UPDATES_OF_70, None);
    assert!(report.starts_with(&expected), "{report}");
}

#[test]
fn an_initial_value_is_not_invented() {
    let expected = format!("strict serializability is broken{LOST_UPDATE}");

    for initial in ["70", "{5 70, 6 1}"] {
        let report = report_with(TWO_UPDATES_OF_70, &with_initial(initial));
        assert!(report.starts_with(&expected), "{initial}: {report}");
    }
}

#[test]
fn a_proof_names_the_invented_value_of_a_list() {
    let list = "{:type :ok :value [[:append 5 2]]} {:type :ok :value [[:r 5 [1 2 5]]]}";
    let options = with_initial("[1]");
    let report = report_with(list, &options);
    assert!(report.contains("read the value 5 from key 5, but"), "{report}");
}

#[test]
fn a_proof_names_the_initial_value_that_a_read_lacks() {
    for (initial, write, read, named) in [("[1 2]", ":append", "[3]", "[1 2]"), ("{7 70}", ":w", "nil", "70")] {
        let text = format!("{{:type :ok :value [[{write} 7 3]]}} {{:type :ok :value [[:r 7 {read}]]}}");
        let options = with_initial(initial);
        let report = report_with(&text, &options);

        assert!(
            report.contains(&format!("read key 7 as if it had not begun with {named}.")),
            "{report}"
        );
    }
}

#[test]
fn a_read_in_another_order_is_not_said_to_miss_an_append() {
    for last in ["[3 2]", "[3 9 2]", "[3 2 2]"] {
        let requests = [
            "[:append 1 2]",
            "[:append 1 3]",
            "[:r 1 [2 3]]",
            &format!("[:r 1 {last}]"),
        ];
        let text = requests
            .map(|request| format!("0 :invoke :txn [{request}]\n0 :ok :txn [{request}]\n"))
            .concat();
        let report = report(&text, None);

        assert!(report.contains("read-uncommitted: broken"), "{last}: {report}");
        // Both reads contain both appends, so neither came "before the other process changed it".
        assert!(!report.contains("changed it"), "{last}: {report}");
    }
}
