//! The ending of a puzzle with the line `finish`: the moves that only show the damage, and are made for the reader.

use kvs_sim::Fate;
use kvs_sim::moves::{Move, MoveInput, Play};

use super::Puzzle;
use super::offers::offer;

/// The most moves of an ending. Servers may answer each other forever.
const ENDING_MAX: usize = 20;

impl Puzzle {
    /// Returns a run with its ending. None if that doesn't win, or if the run has won without it.
    ///
    /// It delivers only messages that follow from its request, so that the attack is left to the reader.
    pub(super) fn with_ending(&self, play: &Play) -> Option<Play> {
        let request = offer(self.front.finish.as_ref()?, play)?.action;
        let mut play = play.clone();
        if self.is_won(&play) || !play.act(request) {
            return None;
        }
        let first = play.moves().last()?.id;
        for _ in 0..ENDING_MAX {
            if self.is_won(&play) {
                return Some(play);
            }
            let (.., newest) = self.deliverable(&play).into_iter().rfind(|(.., sent)| sent.name.origin >= first)?;
            let delivery = MoveInput::Message(Fate::Deliver, newest.name.clone());
            play.act(delivery);
        }
        None
    }

    /// Whether a run wins without another move of the reader.
    pub(super) fn is_decided(&self, play: &Play) -> bool {
        self.is_won(play) || self.with_ending(play).is_some()
    }

    /// Returns those moves of a solution that a reader has to make.
    pub fn without_ending<'a>(&self, moves: &'a [Move]) -> &'a [Move] {
        if self.front.finish.is_none() {
            return moves;
        }
        let mut play = self.start(&self.config).after(&self.set_up);
        let last = moves.iter().position(|next| play.make(next, &mut ()) && self.is_decided(&play));
        last.map_or(moves, |last| &moves[..=last])
    }
}
