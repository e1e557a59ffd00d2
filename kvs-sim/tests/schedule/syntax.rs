//! Comments, names and quoted texts.

use kvs_process::store::Names;
use kvs_sim::{Trace, describe};

use super::helpers::holds;
use crate::support::parse_schedule;

#[test]
fn comments_begin_at_a_separate_hash_sign() {
    holds("\u{feff}#1 one\r\n  #2 two\r\nput k=a#1 -> R1 expect ok #3 three\nget k -> R1 expect a#1 # four\n\n\t\n");
    holds(
        "hold Request
        put k=x -> R1
        hold Response # all
        release Request #1 # the first
        run 1s
        deliver Response#1 #1",
    );
}

#[test]
fn exchange_can_select_a_message_by_number() {
    let schedule = parse_schedule("zoo local\nexchange Request from C1 to S1 #2").expect("a schedule");

    assert!(schedule.to_string().contains("#2"), "{schedule}");
}

#[test]
fn number_in_a_comment_selects_no_message() {
    let schedule = parse_schedule("zoo local\nexchange Request from C1 to S1 # 2 is a comment").expect("a schedule");

    assert!(!schedule.to_string().contains('#'), "{schedule}");
}

#[test]
fn names_are_case_insensitive() {
    holds(
        "zoo REPLICATED Replicas=3 values=LWW
        c1: put k=x -> r1 expect ok
        fire gossiptick r1
        expect c1 ok
        expect r1 k = x",
    );
}

#[test]
fn any_text_can_be_a_key_or_value() {
    for text in [
        "\"\"",
        "\"none\"",
        "🦓",
        "مرحبا",
        "\"a b\\t\\\"c\\\"\\\\ \\u{1f993}\"",
        "50%",
        "-",
    ] {
        holds(&format!(
            "put {text}={text} -> R1 expect ok\nget {text} -> R1 expect {text}\nexpect R1 {text} = {text}"
        ));
    }
}

#[test]
fn unquoted_value_cannot_contain_an_arrow() {
    parse_schedule("put k=a-> -> R1").expect_err("an arrow is part of the syntax");
}

#[test]
fn log_quotes_values_that_look_like_none_or_siblings() {
    let text = "zoo replicated
        put k=\"none\" -> R1 expect ok
        get k -> R1
        get q -> R1 expect none
        put k=\"{a, b}\" -> R1 expect ok
        get k -> R1
        cut R1 | R2 R3
        C1: put j=a -> R1 expect ok
        C2: put j=b -> R2 expect ok
        heal
        run 30s
        get j -> R1
        run 1s";
    let schedule = parse_schedule(text).expect("a schedule");

    let mut trace = Trace::default();
    let outcome = schedule.run(&mut trace);

    assert_eq!(outcome.failure, None);
    let names = Names::new(&schedule.config);
    let words = trace.entries().iter().filter_map(|entry| describe(entry, &names));
    let reads: Vec<String> = words
        .filter(|words| words.contains(" reads ") || words.contains(" finds "))
        .collect();
    assert_eq!(
        reads,
        [
            "C1 reads `\"none\"`",
            "C1 finds no value",
            "C1 reads `\"{a, b}\"`",
            "C1 reads `{a, b}`"
        ]
    );
}
