//! Tells why a server has no copy of the write: it lost it, didn't apply it, or didn't get it.

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_core::process::NodeId;
use kvs_core::sorted::{self, SortedSet};
use kvs_core::time::Time;

use super::is_volatile;
use super::teller::Teller;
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
        let logged = self.parting(node, until, |state| self.has(state));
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
                let wipe = self.wipe(node, at..=last);
                let (since, is_wiped) = (at.time, wipe.is_some());
                at = wipe.unwrap_or(at);
                let is_logged =
                    restart.is_some_and(|it| it.state.waits_in.is_some()) && self.current(&before.state).is_some();
                write = if is_logged { self.write } else { write };
                let is_newer = write != self.write && self.current(&before.state) == Some(write);
                let damaged = self.damage(node, last).filter(|_| !is_wiped && !is_logged && !is_volatile(self.store));
                let restart = restart.map(|it| it.at.time);
                let was_applied = is_logged || before.state.writes.contains(&write);
                EventKind::Crashed { is_newer, was_applied, since, is_wiped, damaged, restart, is_logged }
            }
            Some(slot) if after.state.is_in_log => EventKind::Skipped { slot, is_foreign: after.state.is_foreign },
            Some(slot) if before.state.writes == *by => EventKind::Truncated(slot),
            _ => {
                let is_again =
                    !by.is_empty() && self.trail.changes(node, before.at).iter().any(|it| it.state.writes == *by);
                let message = cause
                    .filter(|_| !is_again && !before.state.leads && self.trail.conflicts.is_empty())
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
        let is_retried = self.story.events.iter().any(|told| told.event.kind == EventKind::Retried);
        if let Some((transit, _)) =
            cause.filter(|(it, _)| after.state.stamp.is_none() && !is_retried && self.lacks(it.from, after.at))
        {
            self.lack(transit.from, after.at);
        }
    }

    /// Returns when the disk that a server has at a moment was last damaged.
    fn damage(&self, node: NodeId, until: Moment) -> Option<Time> {
        let mut inputs = self.record.run.runner.inputs().iter().filter(|(at, _)| *at <= until);
        let (at, last) = inputs.rfind(|(_, input)| damages(input, node) || *input == Input::Wipe(node))?;
        (*last != Input::Wipe(node)).then_some(at.time)
    }

    /// Returns when a server first lost its disk in a period.
    fn wipe(&self, node: NodeId, period: RangeInclusive<Moment>) -> Option<Moment> {
        let mut inputs = self.record.run.runner.inputs().iter();
        inputs.find(|(at, input)| *input == Input::Wipe(node) && period.contains(at)).map(|(at, _)| *at)
    }

    /// Tells that the client of a write sent it again after it had taken effect, and before a moment.
    pub(super) fn retry(&mut self, write: usize, until: Moment) {
        let executed = self.ranks.get(&write).map(|(at, _)| *at);
        let copies = self.arrivals(Content::Request(self.operations[write].id));
        let last = copies.filter(|(at, it)| *at <= until && executed.is_some_and(|first| it.sent > first)).last();
        if let Some((_, Passage { transit, sent, .. })) = last.filter(|(_, it)| !self.store.is_server(it.transit.from))
        {
            self.add(*sent, transit.from, write, EventKind::Retried, vec![transit.id]);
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
                Some(_) => Remnant::Superseded,
                None => Remnant::Logged,
            });
        }
        let parting = self.parting(node, at, |state| self.has(state)).filter(|it| it.after.state.is_down)?;
        let is_lost = parting.restart.is_some() || is_volatile(self.store);
        Some(match self.wipe(node, parting.after.at..=parting.restart.map_or(at, |it| it.at)) {
            Some(_) if !is_volatile(self.store) => Remnant::Wiped,
            _ if is_lost => Remnant::Lost,
            _ => Remnant::Down,
        })
    }

    /// Tells that a server with the write in its log no longer heard from those that had applied it.
    pub(super) fn cut_off(&mut self, node: NodeId, until: Moment) {
        let waiting = self.trail.changes(node, until).iter().rev().take_while(|it| it.state.waits_in.is_some());
        let Some(since) = waiting.last().map(|it| it.at.time) else { return };
        let lost = self.record.seen.losses.iter().filter(|(at, Transit { from, to, .. }, why)| {
            let knows = || self.store.is_server(*from) && self.current(self.trail.state(*from, (*at).into())).is_some();
            (*to, *why) == (node, Loss::Cut) && (since..=until.time).contains(at) && knows()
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
        sorted::sort_by_key(&mut missing, |it| end(it).0);
        while let Some((_, loss)) = missing.last().map(|it| end(it)) {
            let is_last = !self
                .story
                .events
                .iter()
                .any(|told| told.event.node == node && matches!(told.event.kind, EventKind::Undelivered { .. }));
            let alike: Vec<&Passage> = missing.extract_if(.., |it| end(it).1 == loss).collect();
            let senders = alike.iter().map(|it| it.transit.from).collect::<SortedSet<_>>().into_iter().collect();
            let (count, until) = (alike.len(), end(alike[alike.len() - 1]).0.time);
            let at = if loss.is_some() { end(alike[0]).0 } else { alike[0].sent };
            let messages = alike.iter().map(|it| it.transit.id).take(Evidence::MESSAGES_MAX).collect();
            let kind = EventKind::Undelivered { senders, count, loss, until };
            self.add(at, node, self.write, kind, messages).is_optional = is_optional || !is_last;
        }
    }
}
