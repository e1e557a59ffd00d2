//! Puzzles with the line `finish`, whose last moves are made for the reader.

use kvs_lesson::puzzle::{Attempt, Hint, Puzzle, Turn};
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_sim::Fate;
use kvs_sim::moves::{Move, MoveInput};
use kvs_sim::schedule::Schedule;

use crate::scenes::{scenes_with, text_of};

const DETOUR_MOVES: usize = 8;
const ATTACKS_PER_SCENE: usize = 4;

fn open(text: &str) -> Attempt {
    let schedule = Schedule::parse(text, crate::library().catalog()).unwrap();
    let mut attempt = Attempt::new(Puzzle::new(&schedule).unwrap().unwrap().into());
    attempt.take(Turn::Reset);
    attempt
}

fn attack(attempt: &Attempt) -> Vec<Move> {
    attempt.play().moves().skip(attempt.setup_len()).cloned().collect()
}

/// Makes a few random moves that leave a way to win, and then follows the hints.
fn win_with_detour(attempt: &mut Attempt, random: &mut Stream) {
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
    while !attempt.is_won() {
        attempt.take(Turn::Hint);
        match attempt.hint().cloned() {
            Some(Hint::Move { action, .. }) => attempt.take(Turn::Move(action)),
            Some(Hint::GoBack(moves)) => attempt.take(Turn::Undo(moves)),
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn other_attacks_than_the_authors_get_an_ending_and_can_be_restored_and_undone() {
    let mut random = Stream::new(1, StreamPurpose::Workload);
    let scenes = scenes_with("finish");
    let mut other_attacks = 0;
    for (name, text) in &scenes {
        for _ in 0..ATTACKS_PER_SCENE {
            let mut attempt = open(text);
            win_with_detour(&mut attempt, &mut random);
            let moves = attack(&attempt);
            let own = attempt.moves_made();
            other_attacks += usize::from(moves != attempt.puzzle().solution);

            for _ in own..moves.len() {
                assert!(attempt.is_ending(), "{name}");
                assert!(!attempt.can_move(), "{name}");
                attempt.take(Turn::Next);
            }
            assert!(!attempt.is_ending(), "{name}");
            assert!(attempt.puzzle().is_won(attempt.shown()), "{name}");

            attempt.take(Turn::Restore(moves.clone()));
            assert_eq!(attack(&attempt), moves, "{name}");
            assert_eq!(attempt.moves_made(), own, "{name}");

            attempt.take(Turn::Undo(1));
            assert!(attempt.can_move(), "{name}");
            assert_eq!(attack(&attempt), moves[..own - 1], "{name}");
        }
    }
    assert!(
        other_attacks >= ATTACKS_PER_SCENE / 2 * scenes.len(),
        "only {other_attacks} attacks differ from the author's"
    );
}

#[test]
fn the_ending_goes_and_comes_with_the_switch() {
    let mut attempt = open(&text_of("raft/who_may_lead"));
    attempt.take(Turn::ShowMe);
    let mut store = attempt.puzzle().config.clone();
    // With the rule, there is no vote to deliver.
    for (value, moves, impossible) in [("on", 2, 1), ("off", 5, 0)] {
        store.set("compare-logs", value).unwrap();
        attempt.replay_with(&store);

        assert_eq!(attack(&attempt).len(), moves, "{value}");
        assert_eq!(attempt.impossible_moves(), impossible, "{value}");
        assert_eq!(attempt.is_repelled(), value == "on", "{value}");
    }
}

#[test]
fn only_one_request_can_finish() {
    let text = text_of("raft/who_may_lead");
    for wrong in ["finish", "finish crash Lima", "finish get a expect none", "finish get a\nfinish get b"] {
        assert!(
            Schedule::parse(&text.replace("finish Alice: get seat", wrong), crate::library().catalog()).is_err(),
            "{wrong}"
        );
    }
}

#[test]
fn only_a_puzzle_can_have_an_ending() {
    assert!(Schedule::parse("zoo small-raft\nfinish get seat\nrun 1s", crate::library().catalog()).is_err());
}
