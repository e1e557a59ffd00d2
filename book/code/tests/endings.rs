//! The ending of a puzzle. In a puzzle, the reader attacks a store move by move. If it has a `finish` line, the last
//! moves, which show the harm to a client, are made automatically.

use kvs_lesson::puzzle::{Attempt, Hint, Puzzle, Turn};
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_search::moves::{Move, MoveInput};
use kvs_sim::Fate;
use kvs_sim::schedule::Schedule;

use crate::runs::parse_schedule;
use crate::scenes::{is_whole_book, scenes_with, text_of};
use crate::sweep::sweep;

const DETOUR_MOVES: usize = 8;
const ATTACKS_PER_SCENE: usize = 4;

pub(crate) fn open(text: &str) -> Attempt {
    let schedule = parse_schedule(text);
    let mut attempt = Attempt::new(Puzzle::new(&schedule).unwrap().unwrap().into());
    attempt.take(Turn::Reset);
    attempt
}

/// Returns the moves after the puzzle's setup, including those of the ending.
fn attack(attempt: &Attempt) -> Vec<Move> {
    attempt.play().moves().skip(attempt.setup_len()).cloned().collect()
}

/// Makes a few random moves that leave a way to win.
pub(crate) fn take_detour(attempt: &mut Attempt, random: &mut Stream) {
    for _ in 0..DETOUR_MOVES {
        let mut actions: Vec<MoveInput> = attempt.offers().into_iter().map(|offer| offer.action).collect();
        actions.extend(attempt.inbox().into_iter().map(|message| MoveInput::Message(Fate::Deliver, message.name)));
        if !actions.is_empty() {
            let index = random.choose(actions.len().try_into().unwrap());
            attempt.take(Turn::Move(actions.swap_remove(index as usize)));
            attempt.take(Turn::Hint);
        }
        if let Some(&Hint::GoBack(moves)) = attempt.hint() {
            attempt.take(Turn::Undo(moves));
        }
    }
}

pub(crate) fn win_by_hints(attempt: &mut Attempt) {
    let mut hints = Vec::new();
    while !attempt.is_won() {
        attempt.take(Turn::Hint);
        hints.push(attempt.hint().cloned());
        assert!(hints.len() < 200, "the hints lead to no win: {:?}", &hints[hints.len() - 4..]);
        match attempt.hint().cloned() {
            Some(Hint::Move { action, .. }) => attempt.take(Turn::Move(action)),
            Some(Hint::GoBack(moves)) => attempt.take(Turn::Undo(moves)),
            other => panic!("{other:?}"),
        }
    }
}

fn assert_next_plays_the_ending(attempt: &mut Attempt) {
    for _ in attempt.moves_made()..attack(attempt).len() {
        assert!(attempt.is_ending(), "the ending stops early");
        assert!(!attempt.can_move(), "the reader can move during the ending");
        attempt.take(Turn::Next);
    }

    assert!(!attempt.is_ending(), "the ending goes on");
    assert!(attempt.puzzle().is_won(attempt.shown()), "the ending misses the goal");
}

fn assert_restore_recognizes_the_ending(attempt: &mut Attempt, saved: &[Move], readers_moves: usize) {
    attempt.take(Turn::Restore(saved.to_vec()));

    assert_eq!(attack(attempt), saved, "the restored moves");
    assert_eq!(attempt.moves_made(), readers_moves, "the restored moves that count as the reader's");
}

fn assert_undo_also_removes_the_ending(attempt: &mut Attempt) {
    let mut expected = attack(attempt);
    expected.truncate(attempt.moves_made() - 1);

    attempt.take(Turn::Undo(1));

    assert!(attempt.can_move(), "the reader can't move after an undo");
    assert_eq!(attack(attempt), expected, "the moves after an undo");
}

#[test]
fn any_winning_attack_gets_an_ending_that_does_not_count_as_the_readers_moves() {
    let mut random = Stream::new(1, StreamPurpose::Workload);
    let scenes = scenes_with("finish");
    let attacks = ATTACKS_PER_SCENE * scenes.len();
    let mut novel_attacks = 0;

    sweep(scenes, |_, text| {
        for _ in 0..ATTACKS_PER_SCENE {
            let mut attempt = open(&text);
            take_detour(&mut attempt, &mut random);
            win_by_hints(&mut attempt);
            let moves = attack(&attempt);
            let readers_moves = attempt.moves_made();
            novel_attacks += usize::from(moves != attempt.puzzle().solution);

            assert_next_plays_the_ending(&mut attempt);
            assert_restore_recognizes_the_ending(&mut attempt, &moves, readers_moves);
            assert_undo_also_removes_the_ending(&mut attempt);
        }
    });

    if is_whole_book() {
        assert!(novel_attacks >= attacks / 2, "only {novel_attacks} of {attacks} attacks differ from the author's");
    }
}

/// A puzzle that the reader can win only while Raft's voters don't compare logs.
const RAFT_PUZZLE: &str = "raft/who_may_lead";

/// Replays the attack with the comparison of logs `on` or `off`.
fn set_compare_logs(attempt: &mut Attempt, value: &str) {
    let mut store = attempt.puzzle().config.clone();
    store.set("compare-logs", value).unwrap();
    attempt.replay_with(&store);
}

#[test]
fn ending_disappears_when_the_store_is_fixed() {
    let mut attempt = open(&text_of(RAFT_PUZZLE));
    attempt.take(Turn::ShowMe);

    set_compare_logs(&mut attempt, "on");

    assert!(attempt.is_repelled());
    assert_eq!(attack(&attempt).len(), 2, "a timeout, and the request for a vote");
    assert_eq!(attempt.impossible_moves(), 1, "there is no vote to deliver");
}

#[test]
fn ending_returns_when_the_store_is_broken_again() {
    let mut attempt = open(&text_of(RAFT_PUZZLE));
    attempt.take(Turn::ShowMe);
    set_compare_logs(&mut attempt, "on");

    set_compare_logs(&mut attempt, "off");

    assert!(!attempt.is_repelled());
    assert_eq!(attack(&attempt).len(), 5, "three moves of the election, and two of the ending");
    assert_eq!(attempt.impossible_moves(), 0);
}

fn parse_error(text: &str) -> String {
    Schedule::parse(text, crate::library().catalog()).expect_err(text).to_string()
}

#[test]
fn finish_takes_exactly_one_plain_request() {
    let puzzle = text_of(RAFT_PUZZLE);
    for (line, expected) in [
        ("finish", "expected a statement"),
        ("finish crash Lima", "expected a request, such as"),
        ("finish get a expect none", "without `expect`"),
        ("finish get a\nfinish get b", "`finish` is given twice"),
    ] {
        let error = parse_error(&puzzle.replace("finish Alice: get seat", line));

        assert!(error.contains(expected), "{line}: {error}");
    }
}

#[test]
fn finish_needs_a_puzzle() {
    let error = parse_error(
        "zoo small-raft
        finish get seat
        run 1s",
    );

    assert!(error.contains("need a `puzzle`"), "{error}");
}
