//! How a report explains the anomalies of transactions. In the histories, `[:r key value]` is a read, `[:w key value]`
//! overwrites a register, and `[:append key value]` extends a list.

use super::{in_sequence, report, report_with, with_initial, with_level};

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
fn report_says_for_each_anomaly_whether_the_level_forbids_it() {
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

    assert_eq!(
        report_with(SKEW_AND_STALE_READ, &with_level("strong-snapshot-isolation")),
        expected
    );
}

#[test]
fn report_lists_allowed_anomalies_even_if_the_level_holds() {
    let report = report_with(SKEW_AND_STALE_READ, &with_level("snapshot-isolation"));

    assert!(report.starts_with("snapshot isolation holds\n  write skew"), "{report}");
}

#[test]
fn write_skew_on_registers_names_the_transaction_that_rules_out_other_orders() {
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

    let report = report(text);

    assert!(report.starts_with(expected), "{report}");
}

#[test]
fn non_repeatable_read_is_explained_by_its_own_transaction() {
    let text = "\
{:process 0, :type :invoke, :f :txn, :value [[:w 1 2]]}
{:process 1, :type :invoke, :f :txn, :value [[:w 1 3]]}
{:process 2, :type :invoke, :f :txn, :value [[:r 1 nil] [:r 1 nil]]}
{:process 0, :type :ok, :f :txn, :value [[:w 1 2]]}
{:process 1, :type :ok, :f :txn, :value [[:w 1 3]]}
{:process 2, :type :ok, :f :txn, :value [[:r 1 2] [:r 1 3]]}";

    let report = report(text);

    assert!(
        report.contains("process 2 (line 3) read key 1 twice, and got different values."),
        "{report}"
    );
    assert!(report.contains("txn [r 1 2] [r 1 3]"), "{report}");
    assert!(!report.contains("contradicts"), "{report}");
}

#[test]
fn swapped_appends_are_reported_as_a_garbled_list() {
    let text = "\
{:type :ok :value [[:append 1 1] [:append 1 2]]}
{:type :ok :value [[:r 1 [2 1]]]}";

    let report = report(text);

    assert!(report.contains("garbled list"), "{report}");
    assert!(!report.contains("G1b"), "{report}");
}

#[test]
fn missing_second_append_is_reported_as_an_intermediate_read() {
    let text = "\
{:type :ok :value [[:append 1 1] [:append 1 2]]}
{:type :ok :value [[:r 1 [1]]]}";

    let report = report(text);

    assert!(report.contains("intermediate read (G1b)"), "{report}");
    assert!(!report.contains("garbled list"), "{report}");
}

#[test]
fn complete_list_is_reported_without_anomalies() {
    let text = "\
{:type :ok :value [[:append 1 1] [:append 1 2]]}
{:type :ok :value [[:r 1 [1 2]]]}";

    assert_eq!(report(text), "strict serializability holds");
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
fn invented_value_is_named_with_its_key() {
    let invented = "
  invented value, which read uncommitted forbids
    process 0 (line 1) read the value 70 from key 5, but no transaction wrote it there.
    lines 1 to 3, process 0: txn [r 5 70] [w 5 5]";
    let expected = format!("strict serializability is broken{invented}{LOST_UPDATE}");

    let report = report(TWO_UPDATES_OF_70);

    assert!(report.starts_with(&expected), "{report}");
}

#[test]
fn initial_value_is_not_reported_as_invented() {
    let expected = format!("strict serializability is broken{LOST_UPDATE}");

    for initial in ["70", "{5 70, 6 1}"] {
        let report = report_with(TWO_UPDATES_OF_70, &with_initial(initial));

        assert!(report.starts_with(&expected), "{initial}: {report}");
    }
}

#[test]
fn report_names_the_invented_value_of_a_list() {
    let text = "\
{:type :ok :value [[:append 5 2]]}
{:type :ok :value [[:r 5 [1 2 5]]]}";

    let report = report_with(text, &with_initial("[1]"));

    assert!(report.contains("read the value 5 from key 5, but"), "{report}");
}

#[test]
fn report_names_the_initial_list_that_a_read_lacks() {
    let text = "\
{:type :ok :value [[:append 7 3]]}
{:type :ok :value [[:r 7 [3]]]}";

    let report = report_with(text, &with_initial("[1 2]"));

    assert!(
        report.contains("read key 7 as if it had not begun with [1 2]."),
        "{report}"
    );
}

#[test]
fn report_names_the_initial_value_that_a_read_of_a_register_lacks() {
    let text = "\
{:type :ok :value [[:w 7 3]]}
{:type :ok :value [[:r 7 nil]]}";

    let report = report_with(text, &with_initial("{7 70}"));

    assert!(
        report.contains("read key 7 as if it had not begun with 70."),
        "{report}"
    );
}

#[test]
fn reordered_list_is_not_reported_as_a_missed_append() {
    for list in ["[3 2]", "[3 9 2]", "[3 2 2]"] {
        let text = in_sequence(&[
            "txn [[:append 1 2]]",
            "txn [[:append 1 3]]",
            "txn [[:r 1 [2 3]]]",
            &format!("txn [[:r 1 {list}]]"),
        ]);

        let report = report(&text);

        assert!(report.contains("read-uncommitted: broken"), "{list}: {report}");
        // Both reads contain both appends, so neither came "before the other process changed it".
        assert!(!report.contains("changed it"), "{list}: {report}");
    }
}
