//! How the text of a schedule is split into words.
//!
//! `holds` plays a schedule, and fails unless each `expect` in it is met.

use super::helpers::holds;
use crate::helpers::parse_error;
use crate::support::parse_schedule;

#[test]
fn comments_begin_at_a_separate_hash_sign() {
    holds(
        "#1 one
         put k=a#1 -> R1 expect ok #2 two
         get k -> R1 expect a#1 # three",
    );
}

#[test]
fn byte_order_mark_and_extra_whitespace_are_ignored() {
    let lines = [
        "\u{feff}#1 one\r",
        "  #2 two\r",
        "put k=a -> R1 expect ok",
        "",
        "\t",
        "",
    ];

    holds(&lines.join("\n"));
}

#[test]
fn comment_can_follow_the_number_of_a_message() {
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
fn message_number_after_exchange_is_no_comment() {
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
            "put {text}={text} -> R1 expect ok
             get {text} -> R1 expect {text}
             expect R1 {text} = {text}"
        ));
    }
}

#[test]
fn unquoted_value_cannot_contain_an_arrow() {
    let error = parse_error("put k=a-> -> R1");

    assert_eq!(error, "line 1, column 11: expected a server (R1, R2, R3), not `->`");
}
