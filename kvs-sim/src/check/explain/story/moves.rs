//! Tells how the key moved to another shard without the write.

use alloc::vec::Vec;

use kvs_core::process::NodeId;

use super::teller::Teller;
use crate::check::explain::EventKind;
use crate::check::explain::trail::{Change, Content, Passage};
use crate::world::Moment;

impl<'a> Teller<'a> {
    /// Tells that the group of a server had sent its keys away before the server got the write.
    pub(super) fn late_write(&mut self, node: NodeId, until: Moment) {
        let Some(parting) = self.parting(node, until, |state| self.holds(state)) else { return };
        let got = self.trail.changes(node, until).iter().find(|it| self.holds(&it.state));
        let Some(got) = got.filter(|it| it.state.is_foreign && !parting.after.state.is_down) else { return };
        let handoffs = self.arrivals(Content::Handoff).map(|(_, it)| it);
        let handoffs = handoffs.filter(|it| !self.trail.state(it.transit.to, parting.after.at).is_foreign);
        if let Some(last) = handoffs.filter(|it| it.transit.from == node && it.sent < got.at).last() {
            self.add(last.sent, node, self.write, EventKind::HandedOver(last.transit.to), vec![last.transit.id]);
            self.add(got.at, node, self.write, EventKind::Stored, Vec::new());
        }
    }

    /// Tells that a server became the owner of the key: since the write began, or else `is_ever`.
    pub(super) fn acquisition(&mut self, owner: NodeId, until: Moment, is_ever: bool) {
        let acquires = |it: &&[Change]| it[0].state.is_foreign && !it[1].state.is_foreign && !it[1].state.is_down;
        let acquired = self.trail.changes(owner, until).windows(2).find(acquires).map(|it| &it[1]);
        let is_relevant = |it: &&Change| is_ever || it.at.time >= self.operations[self.write].called;
        let is_told = self.story.events.iter().any(|told| told.event.kind == EventKind::Acquired);
        if let Some(change) = acquired.filter(is_relevant).filter(|_| !is_told) {
            self.add(change.at, owner, self.write, EventKind::Acquired, Vec::new());
        }
    }

    /// Tells that the key changed its owner between the write and a moment of a server.
    pub(super) fn moves(&mut self, node: NodeId, until: Moment) {
        let Some((_, confirmer, confirmed)) = self.confirmed else { return };
        let is_other_shard = self.store.shard_index(node) != self.store.shard_index(confirmer);
        for (owner, until) in [(node, until), (confirmer, confirmed)] {
            if is_other_shard || !self.story.has_reason(node) {
                self.acquisition(owner, until, is_other_shard);
            }
        }
        let has_owned = |it: &Passage| {
            let mut changes = self.trail.changes(it.transit.from, it.sent).iter().skip(1);
            changes.any(|it| !it.state.is_foreign && !it.state.is_down)
        };
        let was_owner = |it: &Passage| self.trail.state(it.transit.from, it.sent).is_foreign && has_owned(it);
        // The old owner can go on confirming writes after it has sent its keys.
        let is_last_move = |it: &Passage| {
            let changes = self.trail.changes(it.transit.from, confirmed).iter().filter(|change| change.at >= it.sent);
            is_other_shard
                && self.trail.state(it.transit.from, it.sent).is_foreign
                && changes.map(|it| &it.state).all(|it| it.is_foreign || it.is_down)
        };
        // A server that has given the write to a third shard is right to lack it.
        let has_passed_on = |it: &Passage| {
            let parting = self.parting(it.transit.from, it.sent, |state| self.current(state).is_some());
            parting.is_some_and(|it| !it.after.state.is_down && it.before.state.is_foreign)
        };
        let is_receiver =
            |to| to == node || (self.store.has_groups() && self.trail.group(to) == self.trail.group(node));
        let handoff = self.arrivals(Content::Handoff).filter(|(at, it)| {
            let is_theirs = self.store.shard_index(it.transit.from) == self.store.shard_index(confirmer);
            *at <= until
                && is_receiver(it.transit.to)
                && (was_owner(it) || (is_theirs && has_owned(it)))
                && !has_passed_on(it)
                && (it.sent > confirmed || is_other_shard)
                && self.current(self.trail.state(it.transit.from, it.sent)).is_none()
                && (it.sent.time >= self.operations[self.write].called || (is_theirs && is_last_move(it)))
        });
        // The sender repeats a handoff until it is acknowledged, each time with its newest values.
        if let Some((_, Passage { transit, sent, .. })) = handoff.last() {
            self.add(*sent, transit.from, self.write, EventKind::HandedOver(transit.to), vec![transit.id]);
            self.lack(transit.from, *sent);
        }
    }
}
