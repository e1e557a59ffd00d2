//! Schedules that don't make a valid puzzle. In a puzzle, the reader breaks a store move by move, by delivering
//! messages and firing timers.

use kvs_lesson::puzzle::Puzzle;

use super::TWO_VOTES;
use crate::support::parse_schedule;

#[test]
fn puzzle_whose_solution_misses_its_goal_is_refused() {
    let correct_raft = parse_schedule(&TWO_VOTES.replace("vote-once=off", "")).unwrap();

    let error = Puzzle::new(&correct_raft).unwrap_err();

    assert_eq!(error.line, 6, "the line with `puzzle`");
}

#[test]
fn puzzle_in_which_time_would_pass_is_refused() {
    for line in ["run 1s", "put x=1 expect ok"] {
        let error = parse_schedule(&format!("{TWO_VOTES}\n{line}")).expect_err(line);

        assert!(error.to_string().contains("time stands still"), "{line}: {error}");
    }
}

#[test]
fn allow_line_needs_a_puzzle() {
    let text = "zoo raft
        allow reboot
        run 1s";

    let error = parse_schedule(text).unwrap_err();

    assert!(error.to_string().contains("need a `puzzle`"), "{error}");
}

/// A `card` line lists the fields of a server that the puzzle shows.
#[test]
fn unknown_field_in_a_card_line_is_refused_with_a_suggestion() {
    let text = "zoo raft
        card vote";

    let error = parse_schedule(text).unwrap_err();

    assert!(error.to_string().contains("voted-for"), "{error}");
}
