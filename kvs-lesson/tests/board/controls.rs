//! The controls that help a reader through a puzzle. In a puzzle, the reader breaks a store move by move, by delivering
//! messages and firing timers.

use kvs_lesson::puzzle::{Attempt, Hint, Turn};

use super::{RandomMove, begin, random_moves, still};

#[test]
fn undo_restores_the_board_before_the_move() {
    for RandomMove {
        case,
        before,
        mut after,
    } in random_moves()
    {
        after.take(Turn::Undo(1));

        assert_eq!(after.board(), before.board(), "{case}");
    }
}

#[test]
fn looking_back_one_move_shows_the_earlier_state() {
    for RandomMove {
        case,
        before,
        mut after,
    } in random_moves()
    {
        after.take(Turn::Show(before.play().moves().len()));

        assert_eq!(still(&after).description, still(&before).description, "{case}");
    }
}

fn follow_hints(attempt: &mut Attempt) {
    const HINTS_MAX: usize = 8;
    for _ in 0..HINTS_MAX {
        attempt.take(Turn::Hint);
        match attempt.hint().cloned() {
            Some(Hint::Move { action, .. }) => attempt.take(Turn::Move(action)),
            Some(Hint::GoBack(moves)) => attempt.take(Turn::Undo(moves)),
            Some(Hint::NoWay) | None => break,
        }
    }
}

#[test]
fn hints_lead_from_any_position_to_a_win_that_exploits_the_double_vote() {
    let sample = random_moves().into_iter().step_by(11);
    for RandomMove {
        case,
        before: mut attempt,
        ..
    } in sample
    {
        let mut correct_raft = attempt.puzzle().config.clone();
        correct_raft.set("vote-once", "on").unwrap();

        follow_hints(&mut attempt);
        assert!(attempt.is_won(), "{case}: {}", still(&attempt).description);

        attempt.replay_with(&correct_raft);
        assert!(attempt.is_repelled(), "{case}: {}", still(&attempt).description);
    }
}

#[test]
fn a_repelled_attack_has_no_inboxes_until_the_reader_plays_on() {
    let mut attempt = begin();
    attempt.take(Turn::ShowMe);
    let mut correct_raft = attempt.puzzle().config.clone();
    correct_raft.set("vote-once", "on").unwrap();
    attempt.replay_with(&correct_raft);
    let moves = attempt.moves_made();
    assert_eq!(attempt.board().move_controls(), None);

    attempt.take(Turn::PlayOn);

    assert!(attempt.board().move_controls().is_some());
    assert_eq!(attempt.moves_made(), moves);
}
