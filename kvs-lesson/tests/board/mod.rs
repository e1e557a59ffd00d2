//! A sample puzzle, and random attempts at it. In a puzzle, the reader breaks a store move by move, by delivering
//! messages and firing timers.

mod controls;
mod errors;
mod picture;

use kvs_draw::figure::Drawing;
use kvs_lesson::puzzle::{Attempt, Puzzle, Turn};
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_search::moves::MoveInput;
use kvs_sim::Fate;

use crate::support::parse_schedule;

/// A Raft whose servers may vote twice in a term. In the solution, S2 does.
const TWO_VOTES: &str = r#"
zoo raft pre-vote=off vote-once=off
card term voted-for
allow fire Election "time out"
allow reboot
puzzle "Get a second vote."
goal invariant "one vote per term" broken
fire Election S1
exchange RequestVote from S1 to S2
fire Election S3
exchange RequestVote from S3 to S2
expect invariant "one vote per term" broken"#;

fn begin() -> Attempt {
    Attempt::new(
        Puzzle::new(&parse_schedule(TWO_VOTES).unwrap())
            .unwrap()
            .unwrap()
            .into(),
    )
}

struct RandomMove {
    /// Identifies the move in the message of a failure.
    case: String,
    before: Attempt,
    after: Attempt,
}

/// Picks a message to deliver two times out of three if there is one, and otherwise a button.
fn random_action(attempt: &Attempt, random: &mut Stream) -> MoveInput {
    let inbox = attempt.inbox();
    let actions: Vec<MoveInput> = if !inbox.is_empty() && random.choose(3) > 0 {
        inbox
            .into_iter()
            .map(|message| MoveInput::Message(Fate::Deliver, message.name))
            .collect()
    } else {
        attempt.offers().into_iter().map(|offer| offer.action).collect()
    };
    let index = random.choose(actions.len().try_into().unwrap());
    actions[index as usize].clone()
}

/// Returns each move of a dozen random attempts at `TWO_VOTES`.
fn random_moves() -> Vec<RandomMove> {
    const MOVES_MAX: usize = 12;
    let mut moves = Vec::new();
    for seed in 1..=12 {
        let mut attempt = begin();
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        while attempt.can_move() && attempt.play().moves().len() < MOVES_MAX {
            let before = attempt.clone();
            let number = before.play().moves().len() + 1;
            let case = format!("seed {seed}, move {number}");

            attempt.take(Turn::Move(random_action(&before, &mut random)));

            assert_eq!(
                attempt.play().moves().len(),
                number,
                "{case} is offered, but impossible"
            );
            moves.push(RandomMove {
                case,
                before,
                after: attempt.clone(),
            });
        }
    }
    assert!(!moves.is_empty(), "the puzzle allows no move");
    moves
}

fn still(attempt: &Attempt) -> Drawing {
    attempt.board().draw_for_export(1_000.0, 440.0)
}
