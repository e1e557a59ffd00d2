//! A schedule that went through a word processor, or was typed with the habits of another language, is read as its
//! author meant it, or refused with the cause.

use super::helpers::holds;
use crate::helpers::{parse, parse_error};

#[track_caller]
fn assert_refused(text: &str, cause: &str) {
    let error = parse_error(text);
    assert!(error.contains(cause), "{text:?}: {error}");
}

#[test]
fn curly_and_single_quotes_are_quotes() {
    let clean = parse("say \"Hello there.\"\nput \"a key\"=milk -> R1");

    for (open, close) in [('“', '”'), ('„', '“'), ('«', '»'), ('‘', '’'), ('\'', '\'')] {
        let text = format!("say {open}Hello there.{close}\nput {open}a key{close}={open}milk{close} -> R1");

        assert_eq!(parse(&text), clean, "{text}");
    }
}

#[test]
fn quotes_and_apostrophes_inside_of_a_text_stay() {
    assert_eq!(
        parse("say “Lima gets “tea”, twice.”"),
        parse("say \"Lima gets “tea”, twice.\"")
    );
    assert_eq!(parse("say 'It's late.'"), parse("say \"It's late.\""));
    assert_eq!(parse("put x='90s"), parse("put x=\"'90s\""));
}

#[test]
fn value_that_looks_like_a_slip_survives_printing() {
    for value in ["“milk”", "'milk'", "1–>R1", "1;", "#ff0000", "\\u{fffd}"] {
        let schedule = parse(&format!("put x=\"{value}\""));

        let printed = schedule.to_string();

        assert_eq!(
            parse(&printed).lines[0].statement,
            schedule.lines[0].statement,
            "{printed}"
        );
    }
}

#[test]
fn mixed_quotes_are_named() {
    for text in ["say \"Hello.”", "say “Hello.\""] {
        assert_refused(text, "column 5: this text has a straight quotation mark at one end");
    }
}

#[test]
fn mistyped_arrow_does_not_become_part_of_a_value() {
    for arrow in ["–>", "—>", "-->", "→", ">", "\u{f0e0}"] {
        assert_refused(&format!("put x=1{arrow}Berlin"), "write an arrow as `->`");
        assert_refused(&format!("get x{arrow}R1"), "write an arrow as `->`");
    }
}

#[test]
fn lookalike_of_a_sign_is_named() {
    assert_refused("put x=1 –> R1", "type `-` in place of `–`");
    assert_refused("cut R1 → R2", "type `->` in place of `→`");
    assert_refused("clock R1 −5s", "type `-` in place of `−`");
    assert_refused("put x＝1", "type `=` in place of `＝`");
}

#[test]
fn semicolon_does_not_become_part_of_a_value() {
    assert_refused("put x=1;", "column 7: a statement ends without `;`");
}

#[test]
fn capital_letter_in_a_keyword_is_named() {
    assert_refused("Put x=1", "line 1, column 1: keywords are lowercase: write `put`");
    assert_refused("Zoo raft", "write `zoo`");
    assert_refused(
        "run 1s\r\nBob: get é Expect none",
        "line 2, column 12: keywords are lowercase: write `expect`",
    );
    assert_refused("Frob R1", "expected a statement");
}

#[test]
fn hash_sign_after_an_equals_sign_begins_a_value() {
    holds("put color=#ff0000 -> R1 expect ok\nget color -> R1 expect \"#ff0000\"");
}

#[test]
fn comment_in_place_of_a_value_is_named() {
    assert_refused("get color expect #ff0000", "in quotes if it begins with `#`");
}

#[test]
fn name_may_have_combining_marks() {
    holds("zoo replicated\nnames R1=दिल्ली R2=Zu\u{308}rich\ncrash दिल्ली\nexpect R1 down");
}

#[test]
fn invalid_name_is_refused_with_the_rule_that_it_breaks() {
    assert_refused("names R1=New-York", "letters and digits");
    assert_refused("names R1=Llanfairpwllgwyngyll", "2 to 12 characters");
    assert_refused("names R1=S2", "mistaken for an ID");
    assert_refused("names R1=Oslo R2=oslo", "a different name for each node");
}

#[test]
fn no_break_space_is_a_space() {
    assert_eq!(parse("put\u{a0}x=1\u{a0}->\u{202f}R1"), parse("put x=1 -> R1"));
}

#[test]
fn invisible_character_does_not_become_part_of_a_value() {
    assert_refused(
        "put x=1\u{200b}",
        "column 8: there is an invisible character here (U+200B)",
    );
}

#[test]
fn text_that_was_decoded_wrongly_is_refused() {
    assert_refused("say \"Z\u{fffd}rich\"", "column 7: this is not text in UTF-8");
    assert_refused("p\0u\0t\0", "this is not text in UTF-8");
}

#[test]
fn unusual_line_break_does_not_hide_statements_in_a_comment() {
    assert_refused(
        "# A test\rget x expect 1\r",
        "column 9: this is not an ordinary line break (U+000D)",
    );
}

#[test]
fn misspelled_store_or_option_gets_a_suggestion() {
    assert_refused("zoo rafft", "there is no store `rafft`; did you mean `raft`?");
    assert_refused("zoo raft pre–vote=off", "did you mean `pre-vote`?");
}

#[test]
fn nothing_is_not_skipped_among_notifications() {
    assert_refused("zoo smr\nexpect heard C1 \"a\" nothing \"b\"", "not `nothing`");
}
