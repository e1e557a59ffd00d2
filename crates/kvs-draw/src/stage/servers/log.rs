//! Chooses the entries of a log that the cards show.

use std::ops::RangeInclusive;

use kvs_explain::rounds::{Cell, UpdateKind};
use kvs_process::process::NodeId;

use crate::stage::view::ClusterView;

/// Returns the indices to show. They are the same for all servers of a group, so that their logs can be compared.
pub(in crate::stage) fn window(view: &ClusterView<'_>, server: NodeId, count: u64) -> RangeInclusive<u64> {
    let mut last = last_index_of_peers(view, server).unwrap_or(0);
    let mut first_doomed = u64::MAX;

    let flights = view.player.round().into_iter().flat_map(|round| &round.flights);
    let round_end = flights.map(|flight| flight.end.progress).max();
    for update in view
        .updates()
        .iter()
        .filter(|update| are_peers(view, server, update.server))
    {
        let Cell::Entry(index) = update.cell else { continue };
        let is_ahead = update.when.progress > view.player.progress();
        match update.kind {
            // A cell that this round fills is there beforehand, so that the others don't move at that moment.
            UpdateKind::Append if is_ahead && Some(update.when.progress) <= round_end => last = last.max(index),
            // An entry that conflicts with the leader's stays in view until it has been overwritten.
            UpdateKind::Truncate if is_ahead || view.is_recent(update) => first_doomed = first_doomed.min(index),
            _ => {}
        }
    }

    let lowest = u64::from(!counts_from_zero(view, server));
    let first = last.saturating_sub(count - 1).min(first_doomed).max(lowest);
    first..=first + count - 1
}

pub(in crate::stage) fn last_index_of_peers(view: &ClusterView<'_>, server: NodeId) -> Option<u64> {
    let ends = view
        .log_ends()
        .iter()
        .filter(|(other, _)| are_peers(view, server, *other));
    ends.map(|(_, end)| *end).max()
}

fn are_peers(view: &ClusterView<'_>, one: NodeId, other: NodeId) -> bool {
    let config = view.config;
    config.shard_index(one) == config.shard_index(other) && config.role(one) == config.role(other)
}

fn counts_from_zero(view: &ClusterView<'_>, server: NodeId) -> bool {
    view.player.first_world().node(server).status().next_to_apply == 0
}
