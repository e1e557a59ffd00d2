//! Plays the last moves of a puzzle for the reader.
//!
//! Once an attack has done its damage, it often takes a request and several more deliveries before a client sees it. An
//! author can spare the reader those moves with a line such as `finish Alice: get seat`. As soon as that request would
//! win, the puzzle sends it and delivers the resulting messages. These automatic moves are the *ending*.

use kvs_search::moves::{Move, MoveInput, Play};
use kvs_sim::Fate;

use super::Puzzle;
use super::offers::button_offer;

/// The most deliveries that a puzzle makes automatically to complete a win. Without a limit, servers could keep
/// answering each other forever.
const ENDING_MOVES_MAX: usize = 20;

impl Puzzle {
    /// Tries to complete a win for the reader by sending the request on the puzzle's `finish` line, and returns the
    /// extended run. Returns `None` if that doesn't win, or if `play` has already won.
    ///
    /// Only messages that result from the final request are delivered, so the attack itself is left to the reader.
    pub(super) fn with_ending(&self, play: &Play) -> Option<Play> {
        let request = button_offer(self.header.finish.as_ref()?, play)?.action;
        if self.is_won(play) {
            return None;
        }
        let mut play = play.clone();
        let was_sent = play.act(request);
        if !was_sent {
            return None;
        }

        let request_move = play.moves().last()?.id;
        for _ in 0..ENDING_MOVES_MAX {
            if self.is_won(&play) {
                return Some(play);
            }
            let newest = self
                .deliverable(&play)
                .into_iter()
                .rfind(|message| message.info.name.origin >= request_move)?;
            let delivery = MoveInput::Message(Fate::Deliver, newest.info.name.clone());
            play.act(delivery);
        }
        None
    }

    /// Whether a run wins without another move by the reader.
    pub(super) fn is_decided(&self, play: &Play) -> bool {
        self.is_won(play) || self.with_ending(play).is_some()
    }

    /// Returns `moves` up to the point from which the puzzle can complete the win automatically, with the request on
    /// its `finish` line.
    pub fn without_ending<'a>(&self, moves: &'a [Move]) -> &'a [Move] {
        if self.header.finish.is_none() {
            return moves;
        }

        let mut play = self.start(&self.config).after(&self.setup);
        for (index, next) in moves.iter().enumerate() {
            let was_made = play.make(next, &mut ());
            if was_made && self.is_decided(&play) {
                return &moves[..=index];
            }
        }
        moves
    }
}
