//! Tells why a server has no copy of the write: it lost it, didn't apply it, or didn't get it.

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_core::disk::Honesty;
use kvs_core::process::NodeId;
use kvs_core::sorted::SortedSet;
use kvs_core::time::Time;

use super::teller::Teller;
use super::{is_volatile, keeps_siblings};
use crate::Input;
use crate::check::explain::event::damages;
use crate::check::explain::record::Transit;
use crate::check::explain::trail::{Change, Content, Passage, State};
use crate::check::explain::{EventKind, Evidence, Remnant};
use crate::world::{Loss, Moment};

/// The last loss of a write by a server.
pub(super) struct Parting<'a> {
    /// Its last state with the write, and the first one without.
    pub(super) before: &'a Change,
    pub(super) after: &'a Change,
    /// If it went down: its next state.
    pub(super) restart: Option<&'a Change>,
}

impl<'a> Teller<'a> {
    /// Returns how a server last went from states with a property to states without it. None if it has it at the end.
    pub(super) fn parting(&self, node: NodeId, until: Moment, has: impl Fn(&State) -> bool) -> Option<Parting<'a>> {
        let changes = self.trail.changes(node, until);
        let last = changes.iter().rposition(|change| has(&change.state))?;
        let after = changes.get(last + 1)?;
        Some(Parting { before: &changes[last], after, restart: changes.get(last + 2).filter(|_| after.state.is_down) })
    }

    /// Tells how a server lost the write, from its store and from its log. Returns when.
    pub(super) fn losses(&mut self, node: NodeId, until: Moment, is_optional: bool) -> Moment {
        let shown = self.parting(node, until, |state| self.current(state).is_some());
        // A primary can give up a write, and each of its retries. What counts is the one that a backup then showed.
        let shown_at = self.confirmed.filter(|(read, ..)| *read != self.write).map_or(until, |(.., at)| at.min(until));
        let mut steps = self.trail.changes(node, shown_at).windows(2);
        let given_up = steps.rfind(|it| self.has(&it[0].state) && !self.has(&it[1].state));
        let given_up = given_up.filter(|it| shown.is_none() && !it[1].state.view.is_empty());
        let logged = self.parting(node, given_up.map_or(until, |it| it[1].at), |state| self.has(state));
        let logged = logged.filter(|_| !self.has(self.trail.state(node, until)));
        let since = logged.as_ref().map_or(Moment::default(), |parting| parting.after.at);
        for parting in [shown, logged].into_iter().flatten().filter(|it| !is_optional || it.after.state.is_down) {
            let write = self.current(&parting.before.state).unwrap_or(self.write);
            self.part(node, write, &parting, is_optional);
        }
        since
    }

    pub(super) fn part(
        &mut self,
        node: NodeId,
        mut write: usize,
        Parting { before, after, restart }: &Parting<'_>,
        is_optional: bool,
    ) {
        let (by, cause) = (&after.state.writes, after.cause);
        let mut at = after.at;
        let kind = match before.state.waits_in {
            _ if after.state.is_down => {
                // What is on its disk, a server loses only with the disk.
                let last = if is_volatile(self.store) { at } else { restart.map_or(Time::MAX.into(), |it| it.at) };
                let held = self.trail.changes(node, before.at).windows(2).rfind(|it| !self.has(&it[0].state));
                let is_unsynced = held.is_some_and(|it| !it[0].state.is_down && it[1].disk > after.disk);
                let wipe = self.record.wipe(node, at..=last).filter(|wipe| !is_unsynced || wipe.time == at.time);
                let (since, is_wiped) = (at.time, wipe.is_some());
                at = wipe.unwrap_or(at);
                let is_damaged = !is_wiped && !is_unsynced && !is_volatile(self.store) && self.is_damaged(node, last);
                // The log has the writes of a transaction under other request IDs.
                let has_log = self.store.transactions().is_some() && self.store.disks.honesty == Honesty::Honest;
                let is_replayed = has_log && self.store.raft().is_some() && !is_wiped && !is_damaged;
                let is_logged = restart.is_some_and(|it| it.state.waits_in.is_some() || is_replayed)
                    && self.current(&before.state).is_some();
                write = if is_logged { self.write } else { write };
                let is_newer = write != self.write && self.current(&before.state) == Some(write);
                let (is_damaged, is_unsynced) = (is_damaged && !is_logged, is_unsynced && !is_wiped);
                let restart = restart.map(|it| it.at.time);
                let was_applied = is_logged || before.state.writes.contains(&write);
                EventKind::Crashed {
                    is_newer,
                    was_applied,
                    is_unsynced,
                    since,
                    is_wiped,
                    is_damaged,
                    restart,
                    is_logged,
                }
            }
            Some(slot) if after.state.slot.is_some() => EventKind::Skipped { slot, is_foreign: after.state.is_foreign },
            Some(slot) if before.state.writes == *by => EventKind::Truncated(slot),
            _ => {
                let is_again =
                    !by.is_empty() && self.trail.changes(node, before.at).iter().any(|it| it.state.writes == *by);
                let message = cause
                    .filter(|_| {
                        (!is_again || self.store.gossip().is_some())
                            && !before.state.leads
                            && self.trail.conflicts.is_empty()
                    })
                    .map(|(transit, kind)| (transit.from, kind));
                let slots = by.first().and_then(|by| Some([self.slot(write)?, self.slot(*by)?]));
                let slots = slots.filter(|[old, new]| old > new && !is_again);
                EventKind::Replaced {
                    by: by.clone(),
                    is_again,
                    slots,
                    message,
                    note: after.note.filter(|_| by.is_empty()),
                }
            }
        };
        if matches!(kind, EventKind::Truncated(_)) && !before.state.view.is_empty() {
            self.cut_off(node, before.at, at.time);
        }
        let count = self.story.events.len();
        self.add(at, node, write, kind, cause.iter().map(|(transit, _)| transit.id).collect());
        self.story.events[count..].iter_mut().for_each(|told| told.is_optional = is_optional);
        if let [older] = **by
            && after.state.stamp.is_none()
            && self.trail.conflicts.is_empty()
        {
            self.retry(older, after.at);
        }
        // If another server applied the same two writes in the opposite order, either server can be the wrong one.
        let is_first_time = self.trail.changes(node, before.at).iter().all(|it| it.state.writes != *by);
        if let ([first], true) = (&**by, is_first_time && self.store.is_ordered() && self.slots.is_empty()) {
            let end = self.record.run.world().moment();
            let opposite = self.store.server_ids().find_map(|other| {
                let mut later = self.trail.changes(other, end).iter().skip_while(|it| it.state.writes != *by);
                later.find(|it| it.state.writes != *by).filter(|it| it.state.writes == [write]).map(|it| (other, it.at))
            });
            if let Some((other, at)) = opposite {
                let kind =
                    EventKind::Replaced { by: vec![write], is_again: false, slots: None, message: None, note: None };
                self.add(at, other, *first, kind, Vec::new());
            }
        }
        // The server took over the state of another one.
        let is_retried = self.story.events.iter().any(|told| matches!(told.event.kind, EventKind::Retried { .. }));
        if let Some((transit, _)) =
            cause.filter(|(it, _)| after.state.stamp.is_none() && !is_retried && self.lacks(it.from, after.at))
        {
            self.lack(transit.from, after.at);
        }
    }

    /// Whether the disk that a server has at a moment is damaged.
    fn is_damaged(&self, node: NodeId, until: Moment) -> bool {
        let inputs = self.record.run.runner.inputs().iter().rev().filter(|(at, _)| *at <= until);
        inputs.take_while(|(_, input)| *input != Input::Wipe(node)).any(|(_, input)| damages(input, node))
    }

    /// Tells that the client of a write sent it again after it had taken effect, and before a moment.
    pub(super) fn retry(&mut self, write: usize, until: Moment) {
        let executed = self.ranks.get(&write).map(|(at, _)| *at);
        let copies = self.arrivals(Content::Request(self.operations[write].id));
        let last = copies.filter(|(at, it)| *at <= until && executed.is_some_and(|first| it.sent > first));
        let last = last.max_by_key(|(at, _)| *at);
        if let Some((_, Passage { transit, sent, .. })) = last.filter(|(_, it)| !self.store.is_server(it.transit.from))
        {
            let copies = self.arrivals(Content::Request(self.operations[write].id));
            let to =
                copies.filter(|(at, it)| *at <= until && it.transit.from == transit.from).map(|(_, it)| it.transit.to);
            let (seen, to) = (&self.record.seen, to.collect::<SortedSet<_>>().into_iter().collect());
            let replies = seen.lost_replies.iter().filter(|(id, _)| *id == self.operations[write].id);
            let lost = replies
                .map(|(_, index)| seen.losses[*index])
                .rfind(|(at, it, _)| *at <= sent.time && it.to == transit.from);
            let lost = lost.map(|(_, reply, why)| (reply.from, why));
            self.add(*sent, transit.from, write, EventKind::Retried { to, lost }, vec![transit.id]);
        }
    }

    /// Returns what has become of the write at a server. None if it never had it, or has given it up.
    pub(super) fn remnant(&self, node: NodeId, at: Moment) -> Option<Remnant> {
        let state = self.trail.state(node, at);
        if self.holds(state) || self.current(state).is_some() {
            return Some(match self.current(state) {
                Some(write) if write == self.write => Remnant::Kept,
                // Where the greatest version wins, a later write need not be the newer one.
                Some(_) if state.stamp.is_some_and(|own| self.stamps(self.write, at).iter().any(|it| it.0 > own)) => {
                    return None;
                }
                Some(_) if keeps_siblings(self.store) => return None,
                Some(_) => Remnant::Superseded,
                None => Remnant::Logged,
            });
        }
        let parting = self.parting(node, at, |state| self.has(state)).filter(|it| it.after.state.is_down)?;
        let is_lost = parting.restart.is_some() || is_volatile(self.store);
        Some(match self.record.wipe(node, parting.after.at..=parting.restart.map_or(at, |it| it.at)) {
            Some(_) if !is_volatile(self.store) => Remnant::Wiped,
            _ if is_lost => Remnant::Lost,
            _ => Remnant::Down,
        })
    }

    /// Tells that a server with the write in its log at a moment didn't hear from those that had applied it.
    pub(super) fn cut_off(&mut self, node: NodeId, at: Moment, until: Time) {
        let waiting = self.trail.changes(node, at).iter().rev().take_while(|it| it.state.waits_in.is_some());
        let Some(since) = waiting.last().map(|it| it.at.time) else { return };
        let lost = self.record.seen.losses.iter().filter(|(at, Transit { from, to, .. }, why)| {
            // Only a leader tells others what is committed, but a primary waits for its backups.
            let knows = |state: &State| self.current(state).is_some() && (state.leads || !state.view.is_empty());
            let knows = || self.store.is_server(*from) && knows(self.trail.state(*from, (*at).into()));
            (*to, *why) == (node, Loss::Cut) && (since..=until).contains(at) && knows()
        });
        let lost: Vec<_> = lost.collect();
        if let Some(((first, ..), (last, ..))) = lost.first().zip(lost.last()) {
            let senders = lost.iter().map(|(_, it, _)| it.from).collect::<SortedSet<_>>().into_iter().collect();
            let messages = lost.iter().map(|(_, it, _)| it.id).take(Evidence::MESSAGES_MAX).collect();
            self.add((*first).into(), node, self.write, EventKind::CutOff { senders, until: *last }, messages);
        }
    }

    /// Tells that a server received the write in a period and didn't apply it. Returns whether it did.
    pub(super) fn unapplied(&mut self, node: NodeId, period: RangeInclusive<Moment>) -> bool {
        let own = self.arrivals(Content::Request(self.operations[self.write].id));
        // Other servers only redirect a client's request.
        let is_confirmer = self.confirmed.is_some_and(|(_, server, _)| server == node);
        let own = own.filter(|_| is_confirmer && self.store.gossip().is_some());
        // In Rabia, a replica stores no request before it is decided.
        let arrivals = self.arrivals(Content::Write).chain(own).filter(|_| self.store.smr().is_none());
        let arrivals = arrivals.filter(|(at, it)| it.transit.to == node && at > period.start() && at <= period.end());
        let Some((at, passage)) = arrivals.min_by_key(|(at, _)| *at) else { return false };
        // With a log, the server would apply the write later, whatever it shows now.
        let kept = if self.store.is_ordered() { Vec::new() } else { self.trail.state(node, at).writes.clone() };
        let (message, note) =
            ((passage.transit.from, passage.kind), passage.note.filter(|_| passage.kind != "DoViewChange"));
        if let Some(write) = kept.first().filter(|it| !self.stale.contains(it))
            && let Some(parting) = self.parting(node, *period.end(), |state| state.writes == kept)
        {
            self.part(node, *write, &parting, false);
        }
        let is_overtaken = passage.is_overtaken && self.store.is_ordered();
        self.add(
            at,
            node,
            self.write,
            EventKind::Unapplied { message, kept, is_overtaken, note },
            vec![passage.transit.id],
        );
        true
    }

    /// Tells the messages with the write that didn't reach a server in a period, by the reason.
    pub(super) fn undelivered(&mut self, node: NodeId, period: RangeInclusive<Moment>, is_optional: bool) {
        let (since, until) = (*period.start(), *period.end());
        if self.has(self.trail.state(node, until)) {
            return;
        }
        let end = |it: &Passage| it.end.filter(|(at, _)| *at <= until).unwrap_or((until, None));
        let mut missing: Vec<&Passage> = (self.trail.passages.iter())
            .filter(|it| it.content == Content::Write && it.transit.to == node && it.sent <= until && end(it).0 > since)
            .filter(|it| it.arrived().is_none_or(|at| at > until))
            .collect();
        missing.sort_by_key(|it| end(it).0);
        // A message to a server that is down would not have arrived on a good link either.
        missing.retain(|it| {
            is_optional
                || matches!(end(it).1, None | Some(Loss::Down))
                || self.record.seen.outage(node, end(it).0).is_none()
        });
        while let Some((_, loss)) = missing.last().map(|it| end(it)) {
            let alike: Vec<&Passage> = missing.extract_if(.., |it| end(it).1 == loss).collect();
            let senders = alike.iter().map(|it| it.transit.from).collect::<SortedSet<_>>().into_iter().collect();
            let (count, until) = (alike.len(), end(alike[alike.len() - 1]).0.time);
            let at = if loss.is_some() { end(alike[0]).0 } else { alike[0].sent };
            let messages = alike.iter().map(|it| it.transit.id).take(Evidence::MESSAGES_MAX).collect();
            let kind = EventKind::Undelivered { senders, count, loss, until };
            self.add(at, node, self.write, kind, messages).is_optional = is_optional;
        }
    }
}
