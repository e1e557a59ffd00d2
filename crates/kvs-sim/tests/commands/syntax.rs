//! How a schedule spells the state machine's commands.

use crate::helpers::{parse, parse_error};
use crate::support::parse_schedule;

/// Puts a line below the header that printed schedules have.
fn schedule_with(store: &str, line: &str) -> String {
    format!("zoo {store}\nseed 1\n{line}\n")
}

#[test]
fn commands_are_printed_as_they_were_written() {
    for line in [
        "C1: put k=x ttl=2s expect ok",
        "C1: exists k expect yes",
        "C1: keys expect {k, l}",
        "C1: size expect 2",
        "C1: clear expect ok",
        r#"C1: batch { put a=1 ttl=5ms, put ""="b c", get a, delete b, exists c, keys, size, clear } expect refused"#,
    ] {
        let text = schedule_with("local", line);

        assert_eq!(parse(&text).to_string(), text);
    }
}

#[test]
fn batches_keep_their_meaning_when_they_are_printed() {
    for line in [
        "C1: batch { get a, exists a } expect batch { 1, yes }",
        r#"C1: batch { put batch="refused" } -> S1 expect ok"#,
    ] {
        let schedule = parse(&schedule_with("local", line));

        assert_eq!(parse(&schedule.to_string()), schedule, "{line}");
    }
}

#[test]
fn subscriptions_are_printed_as_they_were_written() {
    for line in [
        "C2: subscribe k -> N1",
        "C2: subscribe -> N1",
        r#"C2: unsubscribe "a b" -> N1"#,
        r#"expect heard C2 "k = 1" "too slow: 2 changes lost""#,
        "expect heard C2 nothing",
    ] {
        let text = schedule_with("smr", line);

        assert_eq!(parse(&text).to_string(), text);
    }
}

#[test]
fn malformed_subscriptions_do_not_parse() {
    let lines = [
        "subscribe k",
        "C1: subscribe k -> C2",
        "expect heard N1 nothing",
        "expect heard C1",
        "expect heard C1 k",
    ];

    let errors = lines.map(|line| format!("{line}\n=> {}", parse_error(&format!("zoo smr\n{line}"))));
    insta::assert_snapshot!(errors.join("\n\n"));
}

#[test]
fn malformed_commands_do_not_parse() {
    let lines = [
        "batch put a=1",
        "batch { put a=1 delete b }",
        "batch { mget a }",
        "batch { get a",
        "put a=1 ttl=x",
    ];

    let errors = lines.map(|line| format!("{line}\n=> {}", parse_error(line)));
    insta::assert_snapshot!(errors.join("\n\n"));
}

#[test]
fn a_batch_has_at_most_sixteen_commands() {
    let batch_of = |commands| format!("batch {{ {} }}", vec!["size"; commands].join(", "));

    parse_schedule(&batch_of(16)).expect("sixteen commands fit");
    let error = parse_error(&batch_of(17));
    assert!(error.contains("16 commands"), "{error}");
}
