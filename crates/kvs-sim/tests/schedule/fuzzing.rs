//! The parser accepts a text or rejects it with a clear error, but never panics.

use kvs_sim::schedule::{ParseError, Schedule};
use proptest::prelude::*;
use proptest::sample::Index;

use super::helpers::statements;
use crate::helpers::parse;
use crate::support::parse_schedule;

#[rustfmt::skip]
const WORDS: [&str; 57] = [
    "title", "task", "goal", "linearizable", "button", "setting", "dial", "to", "set", "put", "get", "delete",
    "k", "=", "v", "->", "R1", "R2", "c1", ":", "expect", "ok", "none", "{", "}", ",", "cut", "|", "heal",
    "isolate", "drop", "next", "hold", "release", "Rumor", "*", "#", "#1", "run", "1s", "step", "3", "at",
    "after", "settle", "agree", "mark", "\"", "\"x\"", "\\u{", "links", "loss", "5%", "traffic", "every", "zoo",
    "99999999999999999999",
];

/// Words of the language in any order.
fn jumbled_words() -> impl Strategy<Value = String> {
    let word = (any::<Index>(), "[ \n]?").prop_map(|(word, gap)| format!("{}{gap}", word.get(&WORDS)));
    proptest::collection::vec(word, 0..30).prop_map(|words| words.concat())
}

/// One of the repository's schedule files, with one character replaced.
fn file_with_a_typo() -> impl Strategy<Value = String> {
    let files: Vec<String> = crate::known::schedules().into_values().collect();
    (any::<Index>(), any::<Index>(), any::<char>()).prop_map(move |(file, position, typo)| {
        let mut characters: Vec<char> = file.get(&files).chars().collect();
        *position.get_mut(&mut characters) = typo;
        String::from_iter(characters)
    })
}

fn assert_round_trips(schedule: &Schedule) {
    let reparsed = parse(&schedule.to_string());

    assert_eq!(statements(&reparsed), statements(schedule));
    assert_eq!(reparsed.config, schedule.config);
    assert_eq!(reparsed.seed, schedule.seed);
    assert_eq!(reparsed.header, schedule.header);
}

/// A clear error is short, and has a position inside the text.
fn assert_is_clear(error: &ParseError, text: &str) {
    const TOO_LONG: usize = 500;
    let line = text.lines().nth(error.line as usize - 1);
    let line = line.unwrap_or_else(|| panic!("there is no such line: {error}"));
    let columns = 1..=line.chars().count() + 1;

    assert!(columns.contains(&(error.column as usize)), "{error}");
    assert!(error.to_string().chars().count() < TOO_LONG, "{error}");
}

proptest! {
    #[test]
    fn any_text_parses_or_gives_a_clear_error(text in any::<String>()) {
        match parse_schedule(&text) {
            Ok(schedule) => assert_round_trips(&schedule),
            Err(error) => assert_is_clear(&error, &text),
        }
    }

    #[test]
    fn jumbled_words_parse_or_give_a_clear_error(text in jumbled_words()) {
        match parse_schedule(&text) {
            Ok(schedule) => assert_round_trips(&schedule),
            Err(error) => assert_is_clear(&error, &text),
        }
    }

    #[test]
    fn file_with_a_typo_runs_or_gives_a_clear_error(text in file_with_a_typo()) {
        match parse_schedule(&text) {
            Ok(schedule) => {
                assert_round_trips(&schedule);
                // Its expectations may fail, but it must not panic.
                let _outcome = schedule.run(&mut ());
            }
            Err(error) => assert_is_clear(&error, &text),
        }
    }
}
