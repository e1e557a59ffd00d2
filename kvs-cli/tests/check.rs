//! `kvs check` judges histories in Jepsen's format.

use crate::program::{CommandExt, ERROR, FAILURE, Printed, SUCCESS, assert_contains, folder_with, kvs};

const FRESH_READ: &str = "\
{:process 0 :type :invoke :f :write :value 1}
{:process 0 :type :ok :f :write :value 1}
{:process 1 :type :invoke :f :read}
{:process 1 :type :ok :f :read :value 1}
";

const STALE_READ: &str = "\
{:process 0 :type :invoke :f :write :value 1}
{:process 0 :type :ok :f :write :value 1}
{:process 0 :type :invoke :f :write :value 2}
{:process 0 :type :ok :f :write :value 2}
{:process 1 :type :invoke :f :read}
{:process 1 :type :ok :f :read :value 1}
";

const FAILED_WRITE: &str = "\
{:process 0 :type :invoke :f :write :value 1}
{:process 0 :type :fail :f :write :value 1}
";

const READS_WITHOUT_A_WRITE: &str = "\
{:process 1 :type :invoke :f :read}
{:process 1 :type :ok :f :read :value nil}
{:process 1 :type :invoke :f :read}
{:process 1 :type :ok :f :read :value 0}
";

const WRITE_SKEW: &str = "\
{:type :ok :value [[:r :x nil] [:w :y 1]]}
{:type :ok :value [[:r :y nil] [:w :x 1]]}
";

/// Runs `kvs check` in a folder with sample histories, and checks its exit code.
#[track_caller]
fn check(words: &str, code: i32) -> Printed {
    let folder = folder_with(&[
        ("fresh_read.edn", FRESH_READ),
        ("stale_read.edn", STALE_READ),
        ("truncated.edn", "{:process 0 :type"),
        ("failed_write.edn", FAILED_WRITE),
        ("write_skew.edn", WRITE_SKEW),
        ("reads_without_a_write.edn", READS_WITHOUT_A_WRITE),
    ]);
    kvs(&format!("check {words}")).current_dir(&folder).exits_with(code)
}

#[test]
fn pass_says_what_it_covers() {
    let printed = check("fresh_read.edn", SUCCESS);

    assert_eq!(
        printed.stdout,
        "fresh_read.edn: linearizable\n  Model: cas-register. Operations: 2, of which 2 succeeded. \
         Results checked: 1.\n"
    );
    assert_eq!(printed.stderr, "");
}

#[test]
fn violation_comes_with_its_proof() {
    let report = check("stale_read.edn", FAILURE).stdout;

    assert!(report.starts_with("stale_read.edn: not linearizable\n"), "{report}");
    assert_contains(&report, "lines 5 to 6, process 1: read → 1\n");
    assert_contains(
        &report,
        "These operations have an order up to line 5, but not up to line 6.",
    );
}

#[test]
fn file_after_a_violation_is_still_judged() {
    let report = check("stale_read.edn fresh_read.edn", FAILURE).stdout;

    assert_contains(&report, "\nfresh_read.edn: linearizable\n");
}

#[test]
fn truncated_file_is_an_error_but_the_next_is_still_judged() {
    let Printed { stdout, stderr } = check("--model register truncated.edn stale_read.edn", ERROR);

    assert_contains(&stderr, "line 1: the text ends in the middle of an operation");
    assert_contains(&stdout, "not linearizable");
}

#[test]
fn check_that_exceeds_its_budget_is_undecided() {
    let report = check("--budget 1 fresh_read.edn", ERROR).stdout;

    assert!(
        report.starts_with("fresh_read.edn: undecided (the check took too many steps)\n  No violation"),
        "{report}"
    );
}

#[test]
fn history_without_a_success_is_undecided() {
    let report = check("failed_write.edn", ERROR).stdout;

    assert_contains(&report, "undecided (nothing was tested)");
}

#[test]
fn write_skew_breaks_serializability_but_not_snapshot_isolation() {
    for (level, code) in [("snapshot-isolation", SUCCESS), ("serializable", FAILURE)] {
        let report = check(&format!("--level {level} write_skew.edn"), code).stdout;

        // A report also lists the anomalies that its level allows.
        assert!(report.contains("write skew"), "{level}: {report}");
    }
}

#[test]
fn initial_value_explains_a_read_without_a_write() {
    check("--model cas-register reads_without_a_write.edn", FAILURE);
    // With an initial value, the read of nil stands for an unknown result.
    check("--model cas-register --initial 0 reads_without_a_write.edn", SUCCESS);
}

#[test]
fn invalid_arguments_are_refused() {
    for (words, expected) in [
        ("--model queue fresh_read.edn", "unknown model `queue`"),
        ("--initial ( fresh_read.edn", "`(` is not a value"),
        ("--fast fresh_read.edn", "unexpected argument '--fast'"),
        ("", "required arguments were not provided"),
        ("no-such", "no-such: No such file"),
    ] {
        assert_contains(&check(words, ERROR).stderr, expected);
    }
}
