//! All commands handle JSON, colors, closed pipes and full disks in the same way.

use serde_json::Value;

use crate::program::{CommandExt, kvs};

/// One call of each command that prints a report without a cluster.
const REPORTS: [&str; 7] = [
    "stores",
    "stores paxos",
    "run local",
    "hunt local dedupe=off duplication=25% journal=off",
    "check tests/stale_read.edn",
    "survey local",
    "stress",
];
/// The calls that have no JSON form.
const TEXTS: [&str; 3] = ["completions bash", "--help", "--version"];
/// The exit code by which shells report `SIGPIPE`.
const BROKEN_PIPE: i32 = 141;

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

#[test]
#[cfg(target_os = "linux")]
fn a_full_disk_is_an_error() {
    let full = || std::fs::File::create("/dev/full").expect("Linux has it");
    for words in REPORTS.into_iter().chain(TEXTS) {
        let errors = kvs(words).stdout(full()).exits_with(2).stderr;
        assert!(errors.contains("can't write to standard output"), "{words}: {errors}");

        kvs(words).stdout(full()).stderr(full()).exits_with(2);
    }
}

#[test]
fn json_is_one_object_a_line() {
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
fn errors_are_json_too() {
    for (words, file) in [
        ("check none.edn", Some("none.edn")),
        ("run none.kvs", Some("none.kvs")),
        ("hunt none", None),
    ] {
        let printed = kvs(words).arg("--json").exits_with(2);

        let object: Value = serde_json::from_str(&printed.stdout).expect(words);
        assert!(object["error"].as_str().expect(words).contains("none"), "{object}");
        assert_eq!(object["file"].as_str(), file, "{words}");
        assert_eq!(printed.stderr, "", "{words}");
    }
}

#[test]
fn a_pipe_gets_colors_only_if_they_are_forced_and_no_color_is_unset() {
    let has_colors = |variables: &[&str]| {
        let variables = variables.iter().map(|name| (name, "1"));
        kvs("run local").envs(variables).printed().stdout.contains('\u{1b}')
    };

    assert!(has_colors(&["CLICOLOR_FORCE"]));
    assert!(!has_colors(&[]));
    assert!(!has_colors(&["CLICOLOR_FORCE", "NO_COLOR"]));
}
