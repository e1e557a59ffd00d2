//! The conventions for output that all commands share.

use serde_json::Value;

use crate::program::{CommandExt, ERROR, assert_contains, assert_lacks, kvs};

/// One call of each command that prints a report without a cluster.
const REPORTS: [&str; 6] = [
    "stores",
    "stores paxos",
    "run local",
    "hunt local dedupe=off duplication=25% journal=off",
    "check tests/stale_read.edn",
    "stress",
];
/// The calls that have no JSON form.
const TEXTS: [&str; 3] = ["completions bash", "--help", "--version"];
/// The exit code by which shells report `SIGPIPE`.
const BROKEN_PIPE: i32 = 141;
/// The character with which each color code begins.
const ESCAPE: &str = "\u{1b}";

/// As in `kvs stores | head -0`.
#[test]
fn commands_exit_quietly_when_the_output_pipe_is_closed() {
    for words in REPORTS.into_iter().chain(TEXTS).chain(["run local --export jepsen"]) {
        let (reader, writer) = std::io::pipe().expect("a pipe");
        drop(reader);

        let errors = kvs(words).stdout(writer).exits_with(BROKEN_PIPE).stderr;

        assert!(!errors.contains("error"), "{words}: {errors}");
    }
}

#[cfg(target_os = "linux")]
fn full_disk() -> std::fs::File {
    std::fs::File::create("/dev/full").unwrap()
}

#[test]
#[cfg(target_os = "linux")]
fn output_to_a_full_disk_is_an_error() {
    for words in REPORTS.into_iter().chain(TEXTS) {
        let errors = kvs(words).stdout(full_disk()).exits_with(ERROR).stderr;

        assert!(errors.contains("can't write to standard output"), "{words}: {errors}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn an_error_that_cannot_be_printed_still_sets_the_exit_code() {
    for words in REPORTS.into_iter().chain(TEXTS) {
        kvs(words).stdout(full_disk()).stderr(full_disk()).exits_with(ERROR);
    }
}

#[test]
fn json_output_has_one_uncolored_object_per_line() {
    for words in REPORTS {
        let json = kvs(words).arg("--json").env("CLICOLOR_FORCE", "1").printed().stdout;

        assert_ne!(json, "", "{words}");
        assert!(!json.contains("\\u001b"), "{words}: {json}");
        for line in json.lines() {
            let value: Value = serde_json::from_str(line).expect(words);
            assert!(value.is_object(), "{words}: {line}");
        }
    }
}

#[test]
fn json_output_reports_an_error_as_an_object() {
    for (words, file) in [
        ("check none.edn", Some("none.edn")),
        ("run none.kvs", Some("none.kvs")),
        ("hunt none", None),
    ] {
        let printed = kvs(words).arg("--json").exits_with(ERROR);

        let object: Value = serde_json::from_str(&printed.stdout).expect(words);
        assert!(object["error"].as_str().expect(words).contains("none"), "{object}");
        assert_eq!(object["file"].as_str(), file, "{words}");
        assert_eq!(printed.stderr, "", "{words}");
    }
}

#[test]
fn a_pipe_gets_no_colors_by_default() {
    let report = kvs("run local").printed().stdout;

    assert_lacks(&report, ESCAPE);
}

#[test]
fn clicolor_force_turns_colors_on_in_a_pipe() {
    let report = kvs("run local").env("CLICOLOR_FORCE", "1").printed().stdout;

    assert_contains(&report, ESCAPE);
}

#[test]
fn no_color_overrides_clicolor_force() {
    let variables = [("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")];

    let report = kvs("run local").envs(variables).printed().stdout;

    assert_lacks(&report, ESCAPE);
}
