//! How a schedule spells the state machine's commands.

use crate::helpers::parse_error;
use crate::support::parse_schedule;

#[test]
fn commands_in_schedules_round_trip() {
    let printed_verbatim = "\
        C1: put k=x ttl=2s expect ok\n\
        C1: exists k expect yes\n\
        C1: keys expect {k, l}\n\
        C1: size expect 2\n\
        C1: clear expect ok\n\
        C1: batch { put a=1 ttl=5ms, put \"\"=\"b c\", get a, delete b, exists c, keys, size, clear } expect refused\n";
    let others = "\
        C1: batch { get a, exists a } expect batch { 1, yes }\n\
        C1: batch { put batch=\"refused\" } -> S1 expect ok\n";
    let text = format!("zoo local\nseed 1\n{printed_verbatim}{others}");
    let schedule = parse_schedule(&text).expect("a valid schedule");

    let printed = schedule.to_string();
    assert_eq!(
        parse_schedule(&printed).expect("it parses again"),
        schedule,
        "{printed}"
    );
    for line in printed_verbatim.lines() {
        assert!(printed.contains(line), "{line}\n{printed}");
    }
}

#[test]
fn subscriptions_in_schedules_round_trip() {
    let text = "zoo smr\nseed 1\nC2: subscribe k -> N1\nC2: subscribe -> N1\nC2: unsubscribe \"a b\" -> N1\n\
        expect heard C2 \"k = 1\" \"too slow: 2 changes lost\"\nexpect heard C2 nothing\n";
    assert_eq!(parse_schedule(text).expect("a valid schedule").to_string(), text);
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
