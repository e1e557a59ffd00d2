//! The schedule language: a printed schedule parses to the same schedule, a recording can be restored from its text,
//! and any other input gives a single clear error.

mod arbitrary;
mod errors;
mod helpers;
mod random_inputs;
mod scenes;
mod statements;
mod syntax;
mod verdicts;

use kvs_process::time::{Span, Time};
use kvs_sim::schedule::Schedule;
use kvs_sim::{Fate, Recording, Replay, TraceHash};
use proptest::prelude::*;
use proptest::sample::Index;

use self::arbitrary::schedule;
use self::helpers::statements;
use self::random_inputs::{any_move, play};
use crate::support::parse_schedule;

const FATES: [Fate; 5] = [Fate::Drop, Fate::Duplicate, Fate::Hold, Fate::Release, Fate::Deliver];

fn trace_hash(recording: &Recording, until: Time) -> u64 {
    let mut hash = TraceHash::default();
    let mut replay = Replay::new(recording, &mut hash);
    replay.advance_to(until, recording, &mut hash);
    hash.digest()
}

proptest! {
    #[test]
    fn schedules_round_trip(schedule in schedule()) {
        let text = schedule.to_string();
        prop_assert_eq!(parse_schedule(&text).map_err(|error| format!("{error}\n{text}")), Ok(schedule));
    }

    #[test]
    fn recordings_round_trip_through_schedules(
        kind in 0..2_usize,
        seed in any::<u64>(),
        moves in proptest::collection::vec(any_move(), 0..60),
    ) {
        let (recording, end) = play(kind, seed, &moves);

        let text = Schedule::from_recording(&recording).to_string();
        let outcome = parse_schedule(&text).unwrap_or_else(|error| panic!("{error}\n{text}")).run(&mut ());

        prop_assert_eq!(outcome.failure, None, "{}", text);
        prop_assert_eq!(&outcome.recording, &recording, "{}", text);
        let until = end + Span::from_secs(1);
        prop_assert_eq!(trace_hash(&outcome.recording, until), trace_hash(&recording, until));
    }

    #[test]
    fn any_text_parses_or_gives_a_clear_error(text in any::<String>()) {
        check_parser(&text)?;
    }

    #[test]
    fn any_keywords_parse_or_give_a_clear_error(
        words in proptest::collection::vec((any::<Index>(), "[ \n]?"), 0..30),
    ) {
        const WORDS: [&str; 57] = [
            "title", "task", "goal", "linearizable", "button", "setting", "dial", "to", "set", "put", "get", "delete",
            "k", "=", "v", "->", "R1", "R2", "c1", ":", "expect", "ok", "none", "{", "}", ",", "cut", "|", "heal",
            "isolate", "drop", "next", "hold", "release", "Rumor", "*", "#", "#1", "run", "1s", "step", "3", "at",
            "after", "settle", "agree", "mark", "\"", "\"x\"", "\\u{", "links", "loss", "5%", "traffic", "every", "zoo",
            "99999999999999999999",
        ];
        let text: String = words.iter().map(|(word, gap)| format!("{}{gap}", word.get(&WORDS))).collect();
        check_parser(&text)?;
    }

    #[test]
    fn scene_with_a_typo_parses_or_gives_a_clear_error(
        scene in any::<Index>(),
        place in any::<Index>(),
        new in any::<char>(),
    ) {
        let texts: Vec<String> = crate::known::schedules().into_values().collect();
        let mut characters: Vec<char> = scene.get(&texts).chars().collect();
        let place = place.index(characters.len());
        *characters.get_mut(place).expect("within") = new;
        let text: String = characters.into_iter().collect();

        check_parser(&text)?;
        if let Ok(schedule) = parse_schedule(&text) {
            let _outcome = schedule.run(&mut ());
        }
    }
}

/// Parses any text. A valid schedule must survive printing and parsing. An invalid one must give an error with a
/// position and one sentence.
fn check_parser(text: &str) -> Result<(), TestCaseError> {
    match parse_schedule(text) {
        Ok(schedule) => {
            let again = parse_schedule(&schedule.to_string());
            let again = again.map_err(|error| TestCaseError::fail(format!("{error}\n{schedule}")))?;
            prop_assert_eq!(statements(&again), statements(&schedule));
            prop_assert_eq!(&again.config, &schedule.config);
            prop_assert_eq!(again.seed, schedule.seed);
            prop_assert_eq!(&again.header, &schedule.header);
        }
        Err(error) => {
            let line = text.lines().nth(error.line as usize - 1);
            let line = line.ok_or_else(|| TestCaseError::fail(format!("{error}: there is no such line")))?;
            prop_assert!(
                (1..=line.chars().count() + 1).contains(&(error.column as usize)),
                "{error}"
            );
            prop_assert!(error.to_string().chars().count() < 500, "{error}");
        }
    }
    Ok(())
}
