//! `kvs check` judges histories in Jepsen's format.

use crate::program::{CommandExt, Printed, folder_with, kvs};

fn write_of(value: u32) -> String {
    format!(
        "{{:process 0 :type :invoke :f :write :value {value}}}\n{{:process 0 :type :ok :f :write :value {value}}}\n"
    )
}

fn read_of(value: &str) -> String {
    format!("{{:process 1 :type :invoke :f :read}}\n{{:process 1 :type :ok :f :read :value {value}}}\n")
}

/// Runs `kvs check` in a folder with sample histories, and checks its exit code: 0 for a pass, 1 for a violation, and
/// 2 for an error or no verdict.
#[track_caller]
fn check(words: &str, code: i32) -> Printed {
    let write_skew = "{:type :ok :value [[:r :x nil] [:w :y 1]]} {:type :ok :value [[:r :y nil] [:w :x 1]]}";
    let folder = folder_with(&[
        ("good.edn", &(write_of(1) + &read_of("1"))),
        ("stale.edn", &(write_of(1) + &write_of(2) + &read_of("1"))),
        ("truncated.edn", "{:process 0 :type"),
        ("failed.edn", &write_of(1).replace(":ok", ":fail")),
        ("skew.edn", write_skew),
        ("unwritten.edn", &(read_of("nil") + &read_of("0"))),
    ]);
    kvs(&format!("check {words}")).current_dir(&folder).exits_with(code)
}

#[test]
fn linearizable_history_gets_one_line() {
    let printed = check("good.edn", 0);

    assert_eq!(printed.stdout, "good.edn: linearizable\n");
    assert_eq!(printed.stderr, "");
}

#[test]
fn violation_comes_with_its_proof() {
    let report = check("stale.edn good.edn", 1).stdout;

    assert!(report.starts_with("stale.edn: not linearizable\n"), "{report}");
    assert!(report.contains("lines 5 to 6, process 1: read → 1\n"), "{report}");
    assert!(
        report.contains("These operations have an order up to line 5, but not up to line 6."),
        "{report}"
    );
    assert!(report.ends_with("good.edn: linearizable\n"), "{report}");
}

#[test]
fn truncated_file_is_an_error_but_the_next_is_still_judged() {
    let Printed { stdout, stderr } = check("--model register truncated.edn stale.edn", 2);

    assert!(
        stderr.contains("line 1: the text ends in the middle of an operation"),
        "{stderr}"
    );
    assert!(stdout.contains("not linearizable"), "{stdout}");
}

#[test]
fn check_that_exceeds_its_budget_is_undecided() {
    let report = check("--budget 1 good.edn", 2).stdout;

    assert!(
        report.starts_with("good.edn: undecided (the check took too many steps)\n  No violation"),
        "{report}"
    );
}

#[test]
fn history_without_a_success_is_undecided() {
    let report = check("failed.edn", 2).stdout;

    assert!(report.contains("undecided (nothing was tested)"), "{report}");
}

#[test]
fn write_skew_breaks_serializability_but_not_snapshot_isolation() {
    for (level, code) in [("snapshot-isolation", 0), ("serializable", 1)] {
        let report = check(&format!("--level {level} skew.edn"), code).stdout;

        assert!(report.contains("write skew"), "{level}: {report}");
    }
}

#[test]
fn register_can_have_an_initial_value() {
    check("--model cas-register --initial 0 unwritten.edn", 0);
}

#[test]
fn invalid_arguments_are_refused() {
    for words in [
        "--model queue good.edn",
        "--initial ( good.edn",
        "--fast good.edn",
        "",
        "no-such",
    ] {
        assert_ne!(check(words, 2).stderr, "", "{words}");
    }
}
