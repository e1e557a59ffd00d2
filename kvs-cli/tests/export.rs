//! `kvs run --export` prints the history of a run in Jepsen's format.

use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains, assert_lacks, kvs};

const SCENE: &str = "../crates/kvs-sim/tests/schedules/retry_after_lost_reply.kvs";

#[test]
fn export_prints_only_the_history() {
    let printed = kvs("run --export jepsen").arg(SCENE).exits_with(SUCCESS);

    let history = printed.stdout;
    let beginning = r#"; kvs-zoo model: map
{:process 0, :type :invoke, :f :put, :key "x", :value "1", :time 0, :index 0}
"#;
    assert!(history.starts_with(beginning), "{history}");
    assert_contains(&history, ":type :ok");
    assert_lacks(&history, "all expectations hold");
    assert_eq!(printed.stderr, "");
}

#[test]
fn export_with_invalid_arguments_prints_only_an_error() {
    for (arguments, expected) in [
        (vec![], "a value is required"),
        (vec!["pdf", SCENE], "invalid value 'pdf'"),
        (vec!["jepsen", SCENE, SCENE], "--export takes one schedule"),
    ] {
        let printed = kvs("run --export").args(&arguments).exits_with(ERROR);

        assert_eq!(printed.stdout, "", "{arguments:?}");
        assert_contains(&printed.stderr, expected);
    }
}

#[test]
fn check_gives_an_exported_history_the_verdict_of_its_run() {
    for (scene, verdict) in [
        ("stale_read", "not linearizable"),
        ("consistency/late_and_old", "linearizable"),
    ] {
        let file = format!("../book/src/scenes/{scene}.kvs");
        let history = kvs("run --export jepsen").arg(file).printed().stdout;

        let report = kvs("check -").input(&history).printed().stdout;

        assert!(report.starts_with(&format!("-: {verdict}\n")), "{scene}: {report}");
    }
}
