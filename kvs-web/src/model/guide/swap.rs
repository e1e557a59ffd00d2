//! Says what has changed for the reader's requests after she has swapped the store.

use std::collections::BTreeSet;

use kvs_player::Player;
use kvs_process::message::Caption;
use kvs_sim::{Input, Operation, Recording};

use crate::model::difference::Price;

/// The facts about a store that outlast a swap of one of its parts or options.
pub(super) struct Swap {
    /// The run right after the swap.
    pub(super) recording: Recording,
    /// The names of the new store and of the old one.
    pub(super) titles: [String; 2],
    /// The price of the reader's last action in the old store.
    pub(super) old_price: Price,
    /// A sentence about a request that only the new store refuses.
    pub(super) refusal: Option<String>,
}

impl Swap {
    /// Contrasts the new store with the old one. Returns `None` once the reader has gone on, or back.
    pub(super) fn caption(&self, player: &Player) -> Option<Caption> {
        if *player.recording() != self.recording || player.inputs_done() < self.recording.inputs().len() {
            return None;
        }
        let lesson = player.lesson()?;
        let headline = Price::contrast([&Price::of(&lesson)?, &self.old_price], &self.titles);
        let narration = player.narration()?;
        let reason = match &self.refusal {
            Some(refusal) => format!("{narration} {refusal}"),
            None => narration.to_string(),
        };
        Some(Caption::new(headline).because(reason))
    }
}

/// Says which request the `new` store refuses, although the `old` one took it.
pub(super) fn describe_new_refusal(new: &Player, old: &Player) -> Option<String> {
    let is_refused = |request: &&Operation| request.ended.as_ref().is_some_and(|ended| ended.outcome.is_refused());
    let was_taken = |request: &&Operation| {
        let mut earlier = old.history().latest(old.now());
        // The operations themselves may differ: a versioned store makes each put a conditional one.
        earlier.any(|other| other.client() == request.client() && other.called == request.called && other.is_answered())
    };
    let request = new.history().latest(new.now()).filter(is_refused).find(was_taken)?;
    let client = new.names().name(request.client());
    Some(format!("{client}'s `{}` is now refused.", request.op()))
}

/// Counts the instants at which the reader has delivered, dropped or duplicated messages.
pub(super) fn count_moves(recording: &Recording) -> usize {
    let inputs = recording.inputs().iter();
    let moves = inputs.filter(|(_, input)| matches!(input, Input::Message { .. }));
    moves.map(|(at, _)| at.time).collect::<BTreeSet<_>>().len()
}
