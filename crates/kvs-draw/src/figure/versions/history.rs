//! Works out which versions of a key each replica has held, and where each of them came from.
//!
//! Each version on each replica becomes a [`VersionCard`]. A card goes in the first column to the right of the cards
//! that led to it, so the columns show causality rather than time.

use kvs_player::{RecordedState, Stamp, StoredValue};
use kvs_process::model::VectorClock;
use kvs_process::process::NodeId;

use crate::figure::RunView;

/// How many of the latest operations are searched for a key to show.
const OPERATIONS_MAX: usize = 20;

/// One version of the key on one replica.
pub(super) struct VersionCard<'a> {
    pub(super) node: NodeId,
    pub(super) stored: &'a StoredValue,
    /// When the replica got this version.
    pub(super) since: Stamp,
    /// The client that wrote the version, or the replica that sent it.
    pub(super) from: Option<NodeId>,
    /// The index of the sender's card, if the version came from another replica.
    pub(super) source: Option<usize>,
    /// The index of the card that this one replaces on the same replica.
    pub(super) previous: Option<usize>,
    pub(super) column: usize,
}

impl VersionCard<'_> {
    /// Returns the client that wrote the version, if it wrote directly to this replica.
    pub(super) fn writer(&self, run: RunView<'_>) -> Option<NodeId> {
        self.from.filter(|from| !run.config.is_server(*from))
    }

    /// Returns the version's values. There are several if it has concurrent values, or is a set.
    pub(super) fn values(&self) -> Vec<&str> {
        if self.stored.siblings.is_empty() {
            vec![self.stored.newest()]
        } else {
            self.stored.siblings.iter().map(String::as_str).collect()
        }
    }

    /// Returns the two concurrent versions that were merged into this one, if there was such a conflict.
    pub(super) fn conflict<'a>(&self, cards: &[VersionCard<'a>]) -> Option<VersionConflict<'a>> {
        let own = cards[self.previous?].stored;
        let received = cards[self.source?].stored;
        own.clock
            .is_concurrent(&received.clock)
            .then_some(VersionConflict { own, received })
    }
}

/// Two concurrent versions that met on a replica.
pub(super) struct VersionConflict<'a> {
    pub(super) own: &'a StoredValue,
    pub(super) received: &'a StoredValue,
}

/// Returns the cards of all replicas for a key, oldest first.
pub(super) fn collect_cards<'a>(run: RunView<'_>, states: &'a [RecordedState], key: &str) -> Vec<VersionCard<'a>> {
    let mut cards: Vec<VersionCard<'_>> = Vec::new();
    for state in states {
        let Some(stored) = state.values.iter().find(|stored| stored.key == key) else {
            continue;
        };
        let previous = cards.iter().rposition(|card| card.node == state.node);
        if let Some(previous) = previous
            && cards[previous].stored.is_same_version(stored)
        {
            // The version hasn't changed, so it needs no new card. Update the existing card anyway, because the replica
            // may have stopped holding the version back from clients.
            cards[previous].stored = stored;
            continue;
        }

        let source = state.from.and_then(|sender| find_source(&cards, sender, stored));
        let cause = source.or_else(|| find_predecessor(run, &cards, stored));
        let column_after = |index: Option<usize>| index.map_or(0, |index| cards[index].column + 1);
        let column = column_after(previous).max(column_after(cause));
        cards.push(VersionCard {
            node: state.node,
            stored,
            since: state.stamp(),
            from: state.from,
            source,
            previous,
            column,
        });
    }
    cards
}

/// Moves each copy of a version into the column of the card that it came from, as far as its own lane allows.
pub(super) fn stack_copies(run: RunView<'_>, cards: &mut [VersionCard<'_>]) {
    for index in 0..cards.len() {
        let (earlier, [card, ..]) = cards.split_at_mut(index) else {
            continue;
        };
        let column_after = |index: Option<usize>| index.map_or(0, |index| earlier[index].column + 1);
        let first_possible = match card.source.map(|source| &earlier[source]) {
            Some(source) if source.stored.is_same_version(card.stored) => source.column,
            _ => column_after(card.source.or_else(|| find_predecessor(run, earlier, card.stored))),
        };
        card.column = first_possible.max(column_after(card.previous));
    }
}

/// Returns the index of the card for the version that `sender` sent. `stored` is what the receiver stored as a result.
fn find_source(cards: &[VersionCard<'_>], sender: NodeId, stored: &StoredValue) -> Option<usize> {
    // The sender may have a newer version by the time its message arrives, so its latest card can be the wrong one.
    let same_version = cards
        .iter()
        .rposition(|card| card.node == sender && card.stored.is_same_version(stored));
    // If the receiver has merged the version with its own, the clock of the result includes the clock that was sent.
    let is_included = |clock: &VectorClock| *clock == stored.clock || clock.happened_before(&stored.clock);
    same_version.or_else(|| {
        cards
            .iter()
            .rposition(|card| card.node == sender && is_included(&card.stored.clock))
    })
}

/// Returns the index of the latest card, on any replica, that must appear to the left of a newly written version.
fn find_predecessor(run: RunView<'_>, cards: &[VersionCard<'_>], stored: &StoredValue) -> Option<usize> {
    cards.iter().rposition(|card| {
        // If versions have timestamps, every earlier write counts as a predecessor. The writes then appear in the order
        // in which they really happened, so the reader can see when their timestamps disagree.
        let is_earlier_write = stored.timestamp.is_some() && card.writer(run).is_some();
        card.stored.clock.happened_before(&stored.clock) || is_earlier_write
    })
}

/// Picks the key to show: the most recently requested key that has had a value, or else any key with a value.
pub(in crate::figure) fn latest_key(run: RunView<'_>, states: &[RecordedState]) -> Option<String> {
    let has_value = |key: &String| {
        states
            .iter()
            .flat_map(|state| &state.values)
            .any(|stored| stored.key == *key)
    };
    let requested = run
        .player
        .history()
        .latest(run.world.now())
        .take(OPERATIONS_MAX)
        .filter_map(|operation| operation.op().key())
        .map(ToString::to_string)
        .find(has_value);
    requested.or_else(|| {
        states
            .iter()
            .rev()
            .find_map(|state| state.values.first())
            .map(|stored| stored.key.clone())
    })
}
