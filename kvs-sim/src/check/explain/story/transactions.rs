//! Tells when transactions began, read and committed, and why a read missed a write that its snapshot has.

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_core::disk::Honesty;
use kvs_core::op::KVSResponse;
use kvs_core::process::NodeId;
use kvs_core::time::Time;
use kvs_core::transaction::Timestamp;

use super::teller::Teller;
use super::{Story, Told};
use crate::check::explain::record::{Record, Transit};
use crate::check::explain::trail::Trail;
use crate::check::explain::{Event, EventKind, Evidence};
use crate::check::isolation::{Miss, Part};
use crate::check::{Anomaly, answered};
use crate::world::Moment;

/// Tells the first miss that contradicts the order of time or of timestamps. Without one, the transactions overlapped,
/// and all misses are told.
pub(super) fn of_transactions(record: &Record, anomaly: &Anomaly, misses: &[Miss]) -> Story {
    let timeline = |miss| Timeline::of(record, miss, &anomaly.operations);
    let timelines: Vec<Timeline<'_>> = misses.iter().map(timeline).collect();
    let wrong = timelines.iter().position(|timeline| timeline.is_wrong);
    let mut story = Story::default();
    for (_, timeline) in timelines.into_iter().enumerate().filter(|(nth, _)| wrong.is_none_or(|wrong| wrong == *nth)) {
        for told in timeline.events {
            let is_same =
                |it: &Told| (it.at, it.event.node, &it.event.kind) == (told.at, told.event.node, &told.event.kind);
            if !story.events.iter().any(is_same) {
                story.events.push(told);
            }
        }
    }
    // If the timestamp server counts from 1 again, any anomaly can follow.
    let is_in_snapshot =
        |told: &Told| matches!(told.event.kind, EventKind::ReadAsOf { is_in_snapshot: Some(true), .. });
    if let Some(server) = record.run.runner.architecture().timestamp_server() {
        let first = anomaly.operations.iter().min().filter(|_| !misses.is_empty());
        let since = first.map_or(Time::ZERO, |first| record.run.operations()[*first].called);
        let is_optional = (wrong.is_none() && !misses.is_empty()) || story.events.iter().any(is_in_snapshot);
        story.events.extend(amnesia(record, server, since..=anomaly.at, anomaly.subject, is_optional));
    }
    story.events.sort_by_key(|told| told.at);
    story
}

/// The events of one miss.
struct Timeline<'a> {
    record: &'a Record,
    events: Vec<Told>,
    /// Whether the miss is wrong by itself.
    is_wrong: bool,
}

impl<'a> Timeline<'a> {
    fn of(record: &'a Record, miss: &Miss, proof: &[usize]) -> Self {
        let mut timeline = Self { record, events: Vec::new(), is_wrong: miss.is_inverted };
        timeline.commit(miss.write);
        let is_write = record.run.operations()[miss.by.operation].op().is_write();
        if !is_write {
            timeline.read(miss);
            timeline.skew(miss, proof);
        }
        if is_write || !timeline.is_wrong {
            timeline.commit(miss.by);
        }
        let Part { first, operation, .. } = miss.by;
        if !timeline.is_wrong && first != operation {
            timeline.add(record.run.operations()[first].called.into(), first, operation, EventKind::Began);
        }
        timeline
    }

    /// Adds an event of the client of an operation.
    fn add(&mut self, at: Moment, operation: usize, write: usize, kind: EventKind) {
        let event = Event { at: at.time, node: self.record.run.operations()[operation].client(), write, kind };
        let evidence = Evidence { operations: vec![operation], ..Evidence::default() };
        self.events.push(Told { event, evidence, is_optional: false, at });
    }

    fn commit(&mut self, Part { first, operation, commit }: Part) {
        let operations = self.record.run.operations();
        let Some((last, timestamp)) = commit else { return };
        let is_own =
            |it: &usize| operations[*it].client() == operations[last].client() && operations[*it].op().is_write();
        let writes: Vec<usize> =
            (first..=last).filter(|it| is_own(it) && operations[*it].op().key().is_some()).collect();
        let is_last = |it: &&usize| {
            !writes.iter().any(|later| later > *it && operations[*later].op().key() == operations[**it].op().key())
        };
        let writes: Vec<usize> = writes.iter().filter(is_last).copied().collect();
        if let Some((at, _)) = answered(&operations[last]).filter(|_| !writes.is_empty()) {
            self.add(at.into(), last, operation, EventKind::Committed { timestamp, writes });
        }
    }

    /// Returns when and where a read was served, and as of which timestamp.
    fn served(&self, read: usize) -> Option<(Moment, NodeId, Timestamp)> {
        let read = &self.record.run.operations()[read];
        let (at, Transit { to, .. }, _, timestamp) =
            self.record.seen.snapshot_reads.iter().rfind(|(at, transit, key, _)| {
                (transit.from, Some(key)) == (read.client(), read.op().key())
                    && read.ended.as_ref().is_some_and(|end| at.time <= end.at)
            })?;
        Some((*at, *to, *timestamp))
    }

    /// Tells another read of the reader's transaction that found a change of the transaction that it has missed.
    fn skew(&mut self, Miss { write, by, .. }: &Miss, proof: &[usize]) -> Option<()> {
        let (operations, (_, committed)) = (self.record.run.operations(), write.commit?);
        let has_found = |it: &usize| {
            let is_theirs = match answered(&operations[*it]) {
                Some((_, KVSResponse::GetAt(found))) => found.version.number == committed,
                _ => false,
            };
            is_theirs && *it > by.first && operations[*it].client() == operations[by.operation].client()
        };
        let read = proof.iter().copied().find(has_found)?;
        let (at, server, timestamp) = self.served(read)?;
        let kind = EventKind::ReadAsOf { read, timestamp, server, is_in_snapshot: None, holders: Vec::new() };
        self.add(at, read, write.operation, kind);
        Some(())
    }

    fn read(&mut self, Miss { key, write, by, .. }: &Miss) -> Option<()> {
        let (record, operations) = (self.record, self.record.run.operations());
        let (store, (at, server, timestamp)) = (record.run.runner.architecture(), &self.served(by.operation)?);
        // A later commit can get a timestamp that puts it into the snapshot. The read was right when it was served.
        if write.commit.is_some_and(|(last, committed)| *timestamp >= committed && operations[last].called > at.time) {
            let kind = EventKind::ReadAsOf {
                read: by.operation,
                timestamp: *timestamp,
                server: *server,
                is_in_snapshot: None,
                holders: Vec::new(),
            };
            self.add(*at, by.operation, write.operation, kind);
            self.is_wrong = true;
            return None;
        }
        let is_in_snapshot = write.commit.map(|(_, committed)| *timestamp >= committed);
        self.is_wrong |= is_in_snapshot == Some(true);
        let may_be_in_snapshot = is_in_snapshot != Some(false);
        let mut holders = Vec::new();
        if let Some(trail) =
            (self.is_wrong || may_be_in_snapshot).then(|| Trail::new(record, key, write.operation)).flatten()
        {
            let mut teller = Teller::new(record, &trail);
            for node in store.server_ids() {
                teller.late_write(node, *at);
                teller.losses(node, *at, false);
            }
            if teller.story.events.iter().all(|told| trail.group(told.event.node) != trail.group(*server)) {
                teller.acquisition(*server, *at, false);
            }
            let has_it =
                |node: &NodeId| is_in_snapshot == Some(true) && node != server && teller.holds(trail.state(*node, *at));
            holders.extend(store.server_ids().filter(has_it));
            let is_lost = |told: &Told| matches!(told.event.kind, EventKind::Crashed { is_wiped: true, .. });
            self.events.extend(teller.story.events.into_iter().filter(|told| may_be_in_snapshot || is_lost(told)));
        }
        let kind =
            EventKind::ReadAsOf { read: by.operation, timestamp: *timestamp, server: *server, is_in_snapshot, holders };
        self.add(*at, by.operation, write.operation, kind);
        let group = store.groups().find(|group| group.contains(&server.0)).filter(|_| may_be_in_snapshot)?;
        let is_optional = is_in_snapshot.is_none() || self.events.iter().any(|told| told.event.kind.is_loss());
        for node in group.map(NodeId) {
            if self.events.iter().all(|told| told.event.node != node) {
                let period = operations[write.operation].called..=at.time;
                self.events.extend(amnesia(record, node, period, write.operation, is_optional));
            }
        }
        Some(())
    }
}

/// Returns the first outage in which a server forgot something, among those that end in a period.
fn amnesia(
    record: &Record,
    node: NodeId,
    period: RangeInclusive<Time>,
    write: usize,
    is_optional: bool,
) -> Option<Told> {
    let is_lying = record.run.runner.architecture().disks.honesty == Honesty::Lying;
    record.seen.outages.iter().filter(|outage| outage.node == node).find_map(|outage| {
        let (at, kind) = record.down(*outage, true);
        let has_lapse = record.seen.lapses.iter().any(|it| (it.node, Some(it.at)) == (node, outage.until));
        let has_forgotten = is_lying || has_lapse || matches!(kind, EventKind::Down { wiped: Some(_), .. });
        let evidence = Evidence { instants: vec![at.time], ..Evidence::default() };
        let told = Told { event: Event { at: at.time, node, write, kind }, evidence, is_optional, at };
        (has_forgotten && period.contains(&outage.until?.time)).then_some(told)
    })
}
