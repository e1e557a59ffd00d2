//! The error messages for schedules that are invalid or whose run fails.

use kvs_sim::schedule::ParseProblem;

use crate::helpers::{failure_of, parse_error};
use crate::support::parse_schedule;

/// Lists each schedule with its error.
fn transcript(schedules: &[&str], error_of: fn(&str) -> String) -> String {
    schedules
        .iter()
        .map(|text| format!("{text:?}\n{}\n\n", error_of(text)))
        .collect()
}

#[test]
fn syntax_errors_name_the_position_and_what_was_expected() {
    let schedules = [
        "\n\nput k x",
        "frob R1",
        "cut R1",
        "get k -> R1 expect",
        "put \"k",
        "put \"k\\q\"=x",
        "put \"\\u{110000}\"=x",
        "put \"\\u{0000041}\"=x",
        "put 🦓🦓 x",
    ];

    insta::assert_snapshot!(transcript(&schedules, parse_error));
}

#[test]
fn invalid_headers_are_refused() {
    let schedules = [
        "zoo replicated replica=5",
        "zoo elephant",
        "zoo replicated replicas=0",
        "zoo replicated fanout=9",
        "put k=x\nzoo local",
        "run 1s\ntitle \"Late\"",
        "title Hello",
        "title \"a\"\ntitle \"b\"",
        "zoo raft replicas=3 replicas=5",
        "zoo raft loss=1% LOSS=2%",
        "zoo raft\nzoo abd",
        "seed 1\nseed 2",
    ];

    insta::assert_snapshot!(transcript(&schedules, parse_error));
}

#[test]
fn invalid_buttons_settings_and_dials_are_refused() {
    let schedules = [
        "button get k\nzoo local",
        "button crash R1",
        "button get k expect 1",
        "setting w \"W\" 1 to 3",
        "setting replicas \"N\" 0 to 3",
        "setting replicas \"N\"",
        "dial \"D\" 1 to 500: run {}ms",
        "dial \"D\" 1 to 5: heal",
        "dial \"D\" 1 to 5: crash R{}",
        "setting journal \"J\"\nsetting rumors \"R\"\ndial",
    ];

    insta::assert_snapshot!(transcript(&schedules, parse_error));
}

#[test]
fn invalid_tasks_questions_and_fixes_are_refused() {
    let schedules = [
        "task \"Do it.\"\nrun 1s",
        "run 1s\ngoal agree",
        "task \"Do it.\"\ngoal agree\nsay \"More.\"",
        "task \"Do it.\"\ngoal agree\nset journal=on",
        "ask \"What?\"\nwrong \"a\": \"so\"\nwrong \"b\": \"so\"",
        "ask \"What?\"\nright \"a\": \"so\"\nright \"b\": \"so\"",
        "ask \"What?\"\nright \"a\"",
        "run 1s\nright \"a\": \"so\"",
        "run 1s\nfix replicas=3",
        "run 1s\nfix replicas=4\nrun 1s\nfix replicas=5",
    ];

    insta::assert_snapshot!(transcript(&schedules, parse_error));
}

#[test]
fn unknown_names_list_the_known_ones() {
    let schedules = [
        "put k=x -> R9",
        "C7: get k",
        "drop Rumour R1->R2",
        "zoo raft\ndeliver Rumor",
        "zoo raft\nfire Vote S1",
        "crash C1",
        "zoo replicated replicas=50\ncrash R51",
        "heal R1 | R2 now",
    ];

    insta::assert_snapshot!(transcript(&schedules, parse_error));
}

#[test]
fn invalid_arguments_are_refused() {
    let schedules = [
        "run fast",
        "links loss=1% loss=2%",
        "traffic every 1s keys 3 keys 4",
        "zoo versioned\npacket-loss requests=1% requests=2%",
        "deliver all",
        "drop next Rumor from R1 R2",
        "drop Rumor #0",
        "links replicas=3",
        "links R1 -> R2 loss=200%",
        "traffic every 0s",
    ];

    insta::assert_snapshot!(transcript(&schedules, parse_error));
}

#[test]
fn question_cannot_have_its_answer_on_the_same_line() {
    let error = parse_error("ask \"why?\" = \"so\"");

    assert_eq!(error, "line 1, column 12: expected the end of the line, not `=`");
}

#[test]
fn caption_without_quotes_is_refused() {
    let error = parse_error("say hello");

    assert_eq!(
        error,
        "line 1, column 5: expected a caption, in quotes and with at most 300 characters, not `hello`"
    );
}

#[test]
fn key_of_more_than_64_bytes_is_refused() {
    let text = format!("put {}=x", "k".repeat(65));

    let error = parse_schedule(&text).unwrap_err();

    assert!(matches!(error.problem, ParseProblem::TooLong(_)), "{error}");
}

#[test]
fn failed_lines_report_what_was_found() {
    let schedules = [
        "expect R1 k = x",
        "put k=x -> R1\nget k -> R1 expect y",
        "run 1s\nat 1ms",
        "deliver Rumor R1->R2",
        "zoo raft\nfire Heartbeat S1",
        "crash R1\ncrash R1",
        "expect disagree",
        "put a=1 -> R1\nduplicate Response",
        "hold Request\nput a=1 -> R1\ndeliver Rumor",
        "links latency-min=1s",
        "zoo replicated anti-entropy=off\ncut R1 | R2 R3\nput a=1 -> R1\nsettle",
        "zoo local\nhold Request\nput a=1 expect ok",
        "ask \"Who?\"\nright \"a\": \"so\"\nwrong \"b\": \"so\"\nrun 1s",
        "ask \"Who?\"\nright \"a\": \"so\"\nwrong \"b\": \"so\"\nrun 1s\nsay \"Well.\"\nexpect agree",
    ];

    insta::assert_snapshot!(transcript(&schedules, failure_of));
}

#[test]
fn endless_schedules_are_refused() {
    for text in [
        "run 18446744073709s",
        "step 4294967295",
        "traffic every 1us\nrun 18446744073709s",
    ] {
        let sentence = failure_of(text);

        assert!(sentence.contains("let less time pass"), "{text}: {sentence}");
    }
}
