//! Follows the missing write from its confirmation to the server that lacked it.

use alloc::vec::Vec;

use kvs_core::op::RequestId;
use kvs_core::process::NodeId;
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::time::Time;
use kvs_core::zoo::{Architecture, OptionValue, Role};

use super::copies::Parting;
use super::keeps_siblings;
use super::{Story, Told, is_volatile};
use crate::Operation;
use crate::check::explain::contradiction::knew;
use crate::check::explain::record::Record;
use crate::check::explain::trail::{Content, Passage, State, Trail};
use crate::check::explain::{Event, EventKind, Evidence, Possession};
use crate::check::{Anomaly, answered};
use crate::world::{Moment, Sequence};

/// The most servers of which a story says why they lacked the write.
const LACKS_MAX: usize = 4;
/// How many of the last operations of a proof are examined.
const READS_MAX: usize = 8;
/// How many of the last writes that were known before such a read are examined.
const WRITES_MAX: usize = 32;

/// Collects the story of the followed write of a trail.
pub(super) struct Teller<'a> {
    pub(super) record: &'a Record,
    pub(super) store: &'a Architecture,
    pub(super) operations: &'a [Operation],
    pub(super) trail: &'a Trail<'a>,
    pub(super) write: usize,
    /// By write: when it took effect, and whether a server showed it then. The order of writes.
    pub(super) ranks: SortedMap<usize, (Moment, bool)>,
    /// By request: its slot, if all servers agree on one log. That order counts more.
    pub(super) slots: SortedMap<RequestId, u64>,
    /// The writes that were found in place of the followed one.
    pub(super) stale: Vec<usize>,
    /// The operation whose reply told a client of the write, with its server and moment.
    pub(super) confirmed: Option<(usize, NodeId, Moment)>,
    /// The servers whose lack of the write is told.
    pub(super) lacking: SortedSet<NodeId>,
    pub(super) story: Story,
}

impl<'a> Teller<'a> {
    pub(super) fn new(record: &'a Record, trail: &'a Trail<'a>) -> Self {
        let (store, operations) = (record.run.runner.architecture(), record.run.operations());
        let mut ranks = SortedMap::new();
        let mut note = |write, rank: (Moment, bool)| {
            _ = ranks.insert(write, ranks.get(&write).map_or(rank, |other| rank.min(*other)));
        };
        for change in store.server_ids().flat_map(|node| trail.changes(node, Time::MAX.into())) {
            change.state.writes.iter().for_each(|write| note(*write, (change.at, true)));
        }
        // A write that is replaced in the same step is never shown.
        for (write, operation) in operations.iter().enumerate().filter(|(_, it)| is_saved(it)) {
            record.seen.answer(operation.id, None).into_iter().for_each(|(it, _)| note(write, (it.at, false)));
        }
        let (stale, confirmed, lacking, story) = Default::default();
        Self {
            record,
            store,
            operations,
            trail,
            write: trail.write(),
            ranks,
            slots: trail.slots(),
            stale,
            confirmed,
            lacking,
            story,
        }
    }

    pub(super) fn finish(mut self) -> Story {
        let end = self.record.run.world().moment();
        // Other servers could have passed the write on, unless it got to where it was needed.
        let has_arrived =
            |told: &Told| matches!(told.event.kind, EventKind::Replaced { .. } | EventKind::Unapplied { .. });
        let needs_others = !self.story.events.iter().any(has_arrived)
            && (self.lacking.is_empty() || !self.store.is_ordered() || self.store.primary_backup().is_some());
        // A majority had the write. If a later one lacks it, each lost copy counts.
        let is_overruled = |told: &Told| {
            matches!(told.event.kind, EventKind::Conflict { .. } | EventKind::Elected { is_lacking: true, .. })
        };
        let is_overruled = self.store.vr().is_some() || self.story.events.iter().any(is_overruled);
        for node in self.store.server_ids() {
            let is_lost = is_overruled && self.remnant(node, end).is_some_and(|copy| !copy.exists());
            if self.has_copy(node)
                && !self.lacking.contains(&node)
                && self.losses(node, end, !is_lost) == Moment::default()
                && needs_others
            {
                self.undelivered(node, Moment::default()..=end, true);
            }
        }
        self.confirmation();
        // One event is enough for an outage: the loss of the write, or else the first one that is certain to be told.
        let outage = |told: &Told| match told.event.kind {
            EventKind::Crashed { since, .. } | EventKind::Down { since, .. } => Some((told.event.node, since)),
            _ => None,
        };
        let rank = |told: &Told| (told.is_optional, matches!(told.event.kind, EventKind::Down { .. }));
        let all = Vec::from_iter(self.story.events.iter().map(|told| (outage(told), rank(told))));
        self.story.events.retain(|told| {
            !rank(told).1 || !all.iter().any(|(other, its)| *other == outage(told) && *its < rank(told))
        });
        self.story.events.sort_by_key(|told| told.at);
        let has_rival = |told: &Told| {
            matches!(
                told.event.kind,
                EventKind::Stamped { .. } | EventKind::Replaced { .. } | EventKind::Unapplied { .. }
            )
        };
        // Without agreement, an earlier fault can't keep a write from a server. It can only make another value win.
        let is_independent = !self.store.is_one_copy() && !self.story.events.iter().any(has_rival);
        Story { start: self.ranks.get(&self.write).filter(|_| is_independent).map(|(at, _)| at.time), ..self.story }
    }

    /// Adds an event, unless it is told already.
    pub(super) fn add(
        &mut self,
        at: Moment,
        node: NodeId,
        write: usize,
        kind: EventKind,
        messages: Vec<Sequence>,
    ) -> &mut Told {
        let event = Event { at: at.time, node, write, kind };
        let events = &mut self.story.events;
        let index = events.iter().position(|told| told.event == event).unwrap_or_else(|| {
            let evidence = Evidence { operations: vec![write], messages, instants: vec![at.time] };
            events.push(Told { event, evidence, is_optional: false, at });
            events.len() - 1
        });
        &mut events[index]
    }

    /// Returns the newest write that was known before a read of a proof began, and that it didn't find, with this read.
    pub(super) fn stale_read(&self, anomaly: &Anomaly) -> Option<(usize, usize)> {
        // Where the greatest version wins, that is the order of writes.
        // A write that is executed again gets another version. The one that a client first learned of counts.
        let version = |write: &usize| {
            let known = self.confirmation_of(*write, Time::MAX.into()).map_or(Time::MAX.into(), |(.., at)| at);
            self.stamps(*write, known).into_iter().map(|(stamp, ..)| stamp).max()
        };
        let missed = |read: &usize, by_version: bool| {
            let (found, called) = (self.trail.found(*read)?, self.operations[*read].called);
            let is_newer = |write: usize, others: &[usize]| match by_version {
                true => version(&write).is_some_and(|own| others.iter().all(|other| version(other) < Some(own))),
                false => self.is_newer(write, others),
            };
            let ended = (0..*read).filter(|it| answered(&self.operations[*it]).is_some_and(|(at, _)| at <= called));
            let known = ended.flat_map(|it| self.trail.found(it).unwrap_or_else(|| vec![it]));
            let known =
                known.filter(|it| self.operations[*it].op().writes(self.trail.key) && self.ranks.contains_key(it));
            let write =
                known.rev().take(WRITES_MAX).reduce(|one, other| if is_newer(other, &[one]) { other } else { one })?;
            let deletes = found.is_empty() && self.operations[write].op().puts().is_empty();
            (is_newer(write, &found) && !deletes).then_some((write, *read))
        };
        let reads = || anomaly.operations.iter().rev().take(READS_MAX);
        reads().find_map(|read| missed(read, true)).or_else(|| reads().find_map(|read| missed(read, false)))
    }

    /// Tells how the copies of a write were lost.
    pub(super) fn lost(mut self) -> Story {
        let end = self.record.run.world().moment();
        // If a deletion is lost, an older value is back.
        let older = |node: &NodeId| {
            let state = self.trail.state(*node, end);
            state.writes.iter().any(|it| !self.operations[*it].op().puts().is_empty()) && self.current(state).is_none()
        };
        let back = self.store.server_ids().find(older).filter(|_| self.operations[self.write].op().puts().is_empty());
        self.stale = self.ranks.keys().copied().filter(|it| *it != self.write && back.is_none()).collect();
        self.find_confirmation(end);
        for node in self.store.server_ids() {
            self.losses(node, end, false);
        }
        // A server that dropped the write had tried to hand it over.
        if self
            .story
            .events
            .iter()
            .any(|told| matches!(&told.event.kind, EventKind::Replaced { by, .. } if by.is_empty()))
        {
            self.store.server_ids().for_each(|node| self.undelivered(node, Moment::default()..=end, false));
        }
        back.into_iter().for_each(|node| self.lack(node, end));
        let shown = self.store.server_ids().map(|node| self.trail.state(node, end).writes.clone());
        let winner = shown.flatten().find(|write| *write != self.write);
        let others = core::mem::replace(&mut self.stale, Vec::from_iter(winner));
        self.rivalry(end);
        self.stale = others;
        self.elections(self.confirmed.map_or(NodeId(0), |(_, node, _)| node), end);
        Story { is_about_all_copies: true, ..self.finish() }
    }

    /// Tells a retry of the write, and the crashes since an instant after which a server had another value, or none.
    pub(super) fn forgotten(mut self, since: Time) -> Story {
        let (write, end) = (self.write, self.record.run.world().moment());
        if self.record.seen.lost_replies.iter().any(|(id, _)| *id == self.operations[write].id) {
            self.retry(write, end);
        }
        if let Some((at, true)) = self.ranks.get(&write).copied().filter(|_| !self.story.events.is_empty()) {
            self.add(at, NodeId(0), write, EventKind::Stored, Vec::new());
        }
        for node in self.store.server_ids() {
            for steps in self.trail.changes(node, Time::MAX.into()).windows(3) {
                if let [before, after, restart] = steps
                    && let Some(write) = before.state.writes.first()
                    && after.state.is_down
                    && after.at.time >= since
                    && restart.state.writes != before.state.writes
                {
                    self.write = *write;
                    self.part(node, *write, &Parting { before, after, restart: Some(restart) }, false);
                }
            }
        }
        self.story.events.sort_by_key(|told| told.at);
        self.story
    }

    /// Tells why a server lacks the write at the end.
    pub(super) fn diverged(mut self, node: NodeId) -> Story {
        let end = self.record.run.world().moment();
        self.stale.clone_from(&self.trail.state(node, end).writes);
        self.find_confirmation(end);
        self.rivalry(end);
        self.lack(node, end);
        self.finish()
    }

    /// Tells where the values of a read come from.
    pub(super) fn origins(self, read: usize) -> Option<Story> {
        let mut found = self.trail.found(read)?;
        found.retain(|write| !self.operations[*write].op().puts().is_empty());
        let is_unaware = |one, other| !knew(&self.trail.renamed, one, other);
        let pairs = found.iter().flat_map(|one| found.iter().map(move |other| [*one, *other]));
        let differ =
            |[one, other]: &[usize; 2]| self.operations[*one].op().puts() != self.operations[*other].op().puts();
        let mut pairs = pairs.filter(differ);
        // A write that knew another one should have replaced it. That is worse than two concurrent ones.
        let is_concurrent = |[one, other]: &[usize; 2]| is_unaware(*one, *other) && is_unaware(*other, *one);
        match pairs.clone().find(|pair| !is_concurrent(pair)).or_else(|| pairs.next()) {
            Some(pair) => {
                let is_unaware = is_concurrent(&pair) && keeps_siblings(self.store);
                self.stored(pair, is_unaware)
            }
            None => self.stored([*found.first()?; 2], false),
        }
    }

    /// Tells where two writes were first stored. `is_unaware`: the client of the first one had not seen the second.
    pub(super) fn stored(mut self, writes: [usize; 2], is_unaware: bool) -> Option<Story> {
        for write in writes {
            let (at, _) = *self.ranks.get(&write)?;
            let first = self.store.server_ids().find(|node| self.trail.state(*node, at).writes.contains(&write));
            first.into_iter().for_each(|node| _ = self.add(at, node, write, EventKind::Stored, Vec::new()));
        }
        self.story.events.sort_by_key(|told| told.at);
        Some(Story { unaware: is_unaware.then_some(writes.into()), ..self.story })
    }

    /// Tells why a server answered a read without the write.
    pub(super) fn missed(&mut self, read: usize, node: NodeId, at: Moment) -> Option<()> {
        self.stale = self.trail.found(read)?;
        self.find_confirmation(at);
        let (changes, called) = (self.trail.changes(node, at), self.operations[read].called);
        // The server may have chosen its answer before it got the write.
        let behind = changes.iter().rposition(|change| self.current(&change.state).is_none()).unwrap_or_default();
        let applied = changes.get(behind + 1).and_then(|it| Some((self.current(&it.state)?, it.at.time)));
        let applied = applied.filter(|(write, since)| *write == self.write || *since <= called);
        let lacked = if behind + 1 < changes.len() && applied.is_none_or(|(_, since)| since > called) {
            changes[behind].at
        } else {
            at
        };
        let has_rival = self.rivalry(at);
        self.lack(node, lacked);
        // It can also have lost an older value, and so have answered with a still older one. A server with a log on
        // its disk only has to apply that value again.
        let has_log = self.store.is_ordered() && !is_volatile(self.store);
        let is_later =
            |state: &State| state.writes.iter().any(|it| !self.stale.contains(it) && self.is_newer(*it, &self.stale));
        if let Some(parting) = self
            .parting(node, lacked, is_later)
            .filter(|_| !has_log)
            .filter(|it| it.after.state.is_down && !self.has(&it.before.state))
        {
            self.part(node, parting.before.state.writes[0], &parting, false);
        }
        // Several old requests can be executed again. The last one decides what the read finds.
        let is_repeated = |told: &Told| match &told.event.kind {
            EventKind::Replaced { is_again: true, by, .. } => *by != self.stale,
            _ => false,
        };
        if self.story.events.iter().any(is_repeated)
            && let Some(parting) = self.parting(node, lacked, |state| state.writes != self.stale)
            && let [replaced] = *parting.before.state.writes
        {
            self.part(node, replaced, &parting, false);
        }
        let state = self.trail.state(node, lacked);
        let has_passed = self.story.events.iter().any(|told| {
            let kind = &told.event.kind;
            told.event.node == node
                && matches!(kind, EventKind::Replaced { .. } | EventKind::Unapplied { is_overtaken: true, .. })
        });
        let slot_with = |index: usize| {
            let executed = self.trail.executed(node, at).filter(|it| it.requests.contains(&self.operations[index].id));
            executed.max_by_key(|it| it.at).map(|it| it.slot)
        };
        let is_passed =
            |slot: &u64| slot_with(self.write).is_none() && self.trail.executed(node, at).any(|it| it.slot == *slot);
        let had = match (applied, state.waits_in, self.slot(self.write)) {
            (Some((write, since)), ..) => Possession::Applied(write, since),
            (_, Some(slot), _) if state.is_blocked && !self.has_leader_with_log() => Possession::Blocked(slot),
            (_, Some(slot), _) => Possession::Logged(slot),
            _ if let Some(slot) = state.slot.filter(is_passed) => Possession::Passed(slot),
            (.., Some(slot)) if !has_passed && !self.has_leader_with_log() => {
                Possession::Behind(slot, slot_with(read).filter(|it| *it > slot))
            }
            _ if state.is_foreign && self.trail.state(node, at).is_foreign => Possession::Foreign,
            _ => Possession::Nothing,
        };
        let request = self.arrivals(Content::Request(self.operations[read].id)).find(|(_, it)| it.transit.to == node);
        let replies: Vec<&Passage> = (self.arrivals(Content::Reply))
            .filter(|(arrived, it)| it.transit.to == node && *arrived <= at && self.lacks(it.transit.from, it.sent))
            .filter_map(|(_, it)| request.is_some_and(|(began, _)| it.sent > began).then_some(it))
            .collect();
        let asked = replies.iter().map(|it| it.transit.from).collect::<SortedSet<_>>().into_iter().collect();
        let others = self.store.server_ids().filter(|it| *it != node && self.store.role(*it) != Role::Acceptor);
        let copies = others.filter_map(|other| Some((other, self.remnant(other, at)?))).collect();
        let (role, leaderless_since) = (self.trail.state(node, at).role, self.leaderless_since(node, at));
        let kind = EventKind::Answered { read, role, had, asked, copies, leaderless_since };
        let messages = replies.iter().map(|it| it.transit.id).take(Evidence::MESSAGES_MAX).collect();
        self.add(at, node, self.write, kind, messages).evidence.operations.push(read);
        replies.iter().filter(|_| !has_rival).for_each(|it| self.lack(it.transit.from, it.sent));
        Some(())
    }

    /// Returns who first told a client of a write, with its acknowledgment or in a read.
    fn confirmation_of(&self, write: usize, until: Moment) -> Option<(usize, NodeId, Moment)> {
        let has_found = |read: &usize| self.trail.found(*read).is_some_and(|found| found.contains(&write));
        let acknowledgment = Some(write).filter(|it| is_saved(&self.operations[*it]));
        let telling = (0..self.operations.len()).filter(has_found).chain(acknowledgment);
        telling.filter_map(|index| self.answer(index, until)).min_by_key(|(.., at)| *at)
    }

    fn answer(&self, index: usize, until: Moment) -> Option<(usize, NodeId, Moment)> {
        let (answer, _) = self.record.seen.answer(self.operations[index].id, Some(self.trail.key))?;
        (answer.at <= until && self.store.is_server(answer.server)).then_some((index, answer.server, answer.at))
    }

    /// Finds who told a client of the write: with its acknowledgment, or else in the first read that found it.
    fn find_confirmation(&mut self, until: Moment) {
        let acknowledgment = self.answer(self.write, until).filter(|_| is_saved(&self.operations[self.write]));
        self.confirmed = acknowledgment.or_else(|| self.confirmation_of(self.write, until));
    }

    /// Tells the confirmation, and how far the write had got and went on to get.
    fn confirmation(&mut self) {
        let Some((index, node, at)) = self.confirmed else { return };
        let last = self.story.events.iter().map(|told| told.at).max().unwrap_or(at);
        let reached = |other: NodeId| {
            let arrivals = self.arrivals(Content::Write).filter(|(_, it)| it.transit.to == other).map(|(at, _)| at);
            let held = self.trail.changes(other, last).iter().filter(|it| self.holds(&it.state)).map(|it| it.at);
            let is_peer = other != node && self.trail.group(other) == self.trail.group(node) && self.has_copy(other);
            arrivals.chain(held).min().filter(|_| is_peer).map(|at| (other, at))
        };
        let (early, late): (Vec<_>, Vec<_>) =
            self.store.server_ids().filter_map(reached).partition(|(_, it)| *it <= at);
        let holders = early.iter().map(|(node, _)| *node).filter(|it| self.holds(self.trail.state(*it, at)));
        let (holders, state) = (Vec::from_iter(holders), self.trail.state(node, at));
        let holders = Some(holders).filter(|holders| early.is_empty() || !holders.is_empty());
        // That matters only where a lone copy would suggest that no other was ever made.
        let late = Vec::from_iter(late.into_iter().filter(|(_, at)| *at <= last && early.is_empty()));
        let later =
            late.iter().map(|(_, at)| at.time).max().map(|at| (late.iter().map(|(node, _)| *node).collect(), at));
        let is_outsider = |it: &NodeId| {
            !state.view.is_empty() && !state.view.contains(it) && self.trail.group(*it) == self.trail.group(node)
        };
        let outsiders = self.lacking.iter().copied().filter(is_outsider).collect();
        let has_replicas = !matches!(self.store.option("replicas"), None | Some(OptionValue::Count(1)));
        let is_alone = state.has_one_owner || !has_replicas;
        let (read, is_foreign) = (Some(index).filter(|it| *it != self.write), state.is_foreign);
        self.add(
            at,
            node,
            self.write,
            EventKind::Confirmed { read, role: state.role, holders, later, is_foreign, is_alone, outsiders },
            Vec::new(),
        );
    }

    /// Tells why a server lacks the write at a moment.
    pub(super) fn lack(&mut self, node: NodeId, until: Moment) {
        let state = self.trail.state(node, until);
        if self.current(state).is_some() || self.lacking.len() >= LACKS_MAX || !self.lacking.insert(node) {
            return;
        }
        let since = self.losses(node, until, false);
        let has_conflict = self.conflict(node, since..=until);
        // If another write has a greater version, it doesn't matter who got this one.
        let has_rival = self.story.events.iter().any(|told| matches!(told.event.kind, EventKind::Stamped { .. }));
        let is_replaced =
            |told: &Told| told.event.node == node && matches!(told.event.kind, EventKind::Replaced { .. });
        let is_replaced = self.store.is_ordered() && self.story.events.iter().any(is_replaced);
        // Another shard's log has the write only as a request that went to the wrong shard.
        let is_away =
            self.confirmed.is_some_and(|(_, confirmer, _)| self.trail.group(confirmer) != self.trail.group(node));
        let is_explained = is_away
            || state.waits_in.is_some()
            || (has_conflict && state.slot.is_some())
            || is_replaced
            || (has_rival && since > Moment::default());
        if !is_explained && (has_conflict || !self.unapplied(node, since..=until)) {
            self.undelivered(node, since..=until, has_conflict || has_rival);
        }
        if !has_rival && !is_away && !is_replaced && state.waits_in.is_none() {
            self.outages(node, until);
        }
        // After a restart, a replica executes its log again.
        if let Some(outage) = self.last_outage(node, until).filter(|_| is_replaced) {
            self.add_outage(self.record.down(outage, false), node, true);
        }
        self.cut_off(node, until, until.time);
        if let Some(outage) = self.last_outage(node, until).filter(|_| state.is_blocked) {
            self.add_outage(self.record.down(outage, false), node, false);
        }
        // A primary waits for all of its backups.
        for backup in state.view.iter().filter(|it| state.waits_in.is_some() && **it != node) {
            self.lack(*backup, until);
        }
        self.elections(node, until);
        self.moves(node, until);
    }

    /// Whether a write took effect after some others.
    pub(super) fn is_newer(&self, write: usize, others: &[usize]) -> bool {
        others.iter().all(|other| match (self.slot(*other), self.slot(write)) {
            (Some(other), Some(own)) if other != own => other < own,
            _ => self.ranks.get(other) < self.ranks.get(&write),
        })
    }

    pub(super) fn slot(&self, write: usize) -> Option<u64> {
        self.slots.get(&self.operations[write].id).copied()
    }

    /// Returns the write that shows a state to be up to date: the followed one, or a newer one.
    pub(super) fn current(&self, state: &State) -> Option<usize> {
        let is_current = |it: &usize| !self.stale.contains(it) && !self.is_newer(self.write, &[*it]);
        let newer = state.writes.iter().copied().find(is_current).filter(|_| self.ranks.contains_key(&self.write));
        state.writes.contains(&self.write).then_some(self.write).or(newer)
    }

    /// Whether a state is up to date, or has the write in its log.
    pub(super) fn has(&self, state: &State) -> bool {
        self.current(state).is_some() || state.waits_in.is_some()
    }

    /// Whether a state has the write itself, applied or in its log.
    pub(super) fn holds(&self, state: &State) -> bool {
        state.writes.contains(&self.write) || (state.waits_in.is_some() && !state.is_foreign)
    }

    /// Whether a node keeps writes. A Paxos proposer doesn't, for example.
    pub(super) fn has_copy(&self, node: NodeId) -> bool {
        self.store.is_server(node) && matches!(self.store.role(node), Role::Server | Role::Replica | Role::Acceptor)
    }

    pub(super) fn lacks(&self, node: NodeId, at: Moment) -> bool {
        self.has_copy(node) && !self.has(self.trail.state(node, at))
    }

    /// Returns the messages with some content that arrived, with the moments of their arrival.
    pub(super) fn arrivals(&self, content: Content) -> impl Iterator<Item = (Moment, &'a Passage)> + use<'a> {
        self.trail.passages.iter().filter(move |it| it.content == content).filter_map(|it| Some((it.arrived()?, it)))
    }
}

/// Whether an operation is a write that its client knows to be saved.
fn is_saved(operation: &Operation) -> bool {
    operation.op().is_write() && operation.ended.as_ref().is_some_and(|ended| ended.outcome.is_success())
}
