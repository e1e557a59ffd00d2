//! Tells why an older write won in a store in which the greatest version wins.

use alloc::vec::Vec;

use kvs_core::crdt::Values;
use kvs_core::lattice::HybridTimestamp;
use kvs_core::process::NodeId;
use kvs_core::sorted::SortedSet;
use kvs_core::storage::Timestamps;
use kvs_core::zoo::{Architecture, StorageOptions};

use super::teller::Teller;
use crate::check::explain::EventKind;
use crate::check::explain::trail::{Content, Passage, Stamp};
use crate::world::Moment;

impl<'a> Teller<'a> {
    /// Returns the versions that servers gave a write, in the order of time.
    pub(super) fn stamps(&self, write: usize, until: Moment) -> Vec<(Stamp, NodeId, Moment)> {
        let mut stamps = Vec::new();
        for node in self.store.server_ids() {
            let shown = self.trail.changes(node, until).iter().filter(|change| change.state.writes == [write]);
            stamps.extend(shown.filter_map(|change| Some((change.state.stamp?, node, change.at))));
        }
        // Dynamo doesn't show its timestamps, and with a wall clock, a write can lose before it is stored.
        if stamps.is_empty() && stamps_with_wall_clocks(self.store) {
            let confirmer = self.record.seen.answer(self.operations[write].id, None).map(|(it, _)| it.server);
            let requests = self.arrivals(Content::Request(self.operations[write].id)).filter(|(at, _)| *at <= until);
            let requests = requests.filter(|(_, it)| self.store.dynamo().is_some() || confirmer == Some(it.transit.to));
            // A server ignores a copy of a request that it is still working on.
            let (mut requests, mut servers) = (Vec::from_iter(requests), SortedSet::new());
            requests.sort_by_key(|(at, _)| *at);
            let requests = requests.into_iter().filter(|(_, it)| servers.insert(it.transit.to) || it.has_written);
            let stamp = |it: &Passage| Stamp::Time(HybridTimestamp { time: it.clock, count: 0 });
            stamps.extend(requests.map(|(at, it)| (stamp(it), it.transit.to, at)));
        }
        stamps.sort_by_key(|(stamp, _, at)| (*stamp, *at));
        stamps.dedup_by_key(|(stamp, ..)| *stamp);
        stamps.sort_by_key(|(.., at)| *at);
        stamps
    }

    /// Tells the versions of the write and of the one that was found in its place, if that one has the greater version.
    /// Returns whether it has.
    pub(super) fn rivalry(&mut self, until: Moment) -> bool {
        let Some(rival) = self.stale.first().copied() else { return false };
        let greatest = |write| {
            let stamps = self.stamps(write, until);
            stamps.iter().enumerate().max_by_key(|(_, (stamp, ..))| *stamp).map(|(nth, it)| (*it, nth > 0))
        };
        let Some((winner, loser)) = greatest(rival).zip(greatest(self.write)) else { return false };
        let (((best, _, won), _), ((stamp, node, at), _)) = (winner, loser);
        if best < stamp {
            return false;
        }
        let cause = self.trail.changes(node, at).last().and_then(|change| change.cause);
        let mut choosers = vec![node];
        choosers.extend(cause.map(|(transit, _)| transit.from).filter(|it| self.store.is_server(*it)));
        let is_unaware = |it: &NodeId| self.trail.state(*it, at).stamp < Some(best);
        let is_blind = won < at && !stamps_with_wall_clocks(self.store) && choosers.iter().all(is_unaware);
        for chooser in choosers.iter().filter(|_| is_blind) {
            let lost = self.parting(*chooser, at, |state| state.stamp >= Some(best));
            if let Some((write, parting)) = lost.and_then(|it| Some((*it.before.state.writes.first()?, it))) {
                self.part(*chooser, write, &parting, false);
            }
        }
        let unaware = is_blind.then_some((rival, choosers));
        for (write, ((stamp, node, at), is_again), unaware) in [(rival, winner, None), (self.write, loser, unaware)] {
            self.add(at, node, write, EventKind::Stamped { stamp, is_again, unaware }, Vec::new());
            if is_again && write == rival {
                self.retry(write, at);
            }
        }
        true
    }
}

fn stamps_with_wall_clocks(store: &Architecture) -> bool {
    let is_lww = store.storage == StorageOptions::Lattice(Values::Lww);
    store.dynamo().is_some() || (is_lww && store.server.timestamps == Timestamps::WallClock)
}
