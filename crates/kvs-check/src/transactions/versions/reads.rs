//! Matches each read with its *sources*, the writes that it may have seen.
//!
//! This also reveals the fate of some transactions that got no reply. Such a transaction has certainly committed if it
//! is the only source of a committed transaction's read. It may have committed if it is among the sources of any read.
//!
//! The methods here are the last part of building a [`VersionTable`]. A key holds either a single value (a *register*)
//! or a list, whose reads are matched in [`lists`](super::lists).

use alloc::vec::Vec;
use core::ops::Range;

use super::{CommitEvidence, ExternalRead, VersionTable, WriteVisibility};
use crate::transactions::anomaly::{IsolationAnomaly, Phenomenon, report_read};
use crate::transactions::{CommitStatus, MicroOp, NONE, to_u32};

impl VersionTable<'_> {
    /// Finds the writes that each read may have seen, for all transactions that may have committed.
    pub(super) fn match_all_reads(&mut self, anomalies: &mut Vec<IsolationAnomaly>) {
        let all = 0..to_u32(self.transactions.len());
        let mut own = OwnRequests::new(self.key_count());

        // This list grows during the loop, as reads prove that further transactions have committed.
        let mut committed: Vec<u32> = all.clone().filter(|number| self.has_committed(*number)).collect();
        let mut next = 0;
        while let Some(&reader) = committed.get(next) {
            next += 1;
            self.match_reads(reader, &mut own, &mut committed, anomalies);
        }

        let is_in_doubt = |number: &u32| {
            self.transactions[*number as usize].outcome == CommitStatus::Unknown && !self.has_committed(*number)
        };
        let in_doubt: Vec<u32> = all.filter(is_in_doubt).collect();
        if in_doubt.is_empty() {
            return;
        }

        // An invalid read is not an anomaly if its transaction may not have committed. It only proves that the
        // transaction didn't commit, which the search for an execution will find out.
        let mut ignored_anomalies = Vec::new();
        for reader in in_doubt {
            self.match_reads(reader, &mut own, &mut committed, &mut ignored_anomalies);
        }
        self.mark_possible_commits();
    }

    /// Marks each transaction without a reply as possibly committed if some read may have seen one of its writes.
    fn mark_possible_commits(&mut self) {
        // The ranges of sources can overlap, so sweep over them once instead of visiting each. For each write, `ends`
        // holds the end of the longest range that begins there.
        let mut ends = vec![0; self.writes.len() + 1];
        for ExternalRead { sources, .. } in &self.reads {
            ends[sources.start as usize] = sources.end.max(ends[sources.start as usize]);
        }

        let mut end = 0;
        for (index, write) in (0..).zip(&self.writes) {
            end = ends[index as usize].max(end);
            if index < end && self.evidence[write.writer as usize] == CommitEvidence::None {
                self.evidence[write.writer as usize] = CommitEvidence::Possible;
            }
        }
    }

    /// Finds the writes that each read of the transaction `reader` may have seen. If a read proves that its writer has
    /// committed, adds that writer to `committed`.
    fn match_reads(
        &mut self,
        reader: u32,
        own: &mut OwnRequests,
        committed: &mut Vec<u32>,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) {
        let transaction = &self.transactions[reader as usize];
        let first = to_u32(self.reads.len());
        own.begin_transaction();
        for request in &transaction.requests {
            let key = request.key();
            let earlier = own.add(reader, key).map(|index| &transaction.requests[index as usize]);
            if self.lists[key as usize].is_some() {
                if let Some(read) = self.match_list(reader, request, earlier, anomalies) {
                    self.reads.push(read);
                }
            } else if let MicroOp::Read { value, timestamp, .. } = *request {
                let Some(read) = self.match_register(reader, key, value, timestamp, earlier, anomalies) else {
                    continue;
                };
                if self.has_committed(reader) {
                    self.confirm_writer(reader, &read, timestamp, committed);
                }
                self.reads.push(read);
            }
        }
        self.reads_by_transaction[reader as usize] = first..to_u32(self.reads.len());
    }

    /// If only one write can explain this read by a committed transaction, records that the writer has committed too,
    /// at the `timestamp` that the read reported.
    fn confirm_writer(&mut self, reader: u32, read: &ExternalRead, timestamp: Option<u64>, committed: &mut Vec<u32>) {
        let Some(writer) = self.only_source(reader, read).and_then(|version| self.writer(version)) else {
            return;
        };
        self.timestamps[writer as usize] = self.timestamps[writer as usize].or(timestamp);
        if !self.has_committed(writer) {
            self.evidence[writer as usize] = self.evidence[reader as usize];
            committed.push(writer);
        }
    }

    /// Finds the writes that a read of a register may have seen. `earlier` yields the transaction's earlier requests
    /// for the key, the latest first. Returns None if the read simply returned the transaction's own latest write.
    fn match_register<'r>(
        &self,
        reader: u32,
        key: u32,
        value: Option<u32>,
        timestamp: Option<u64>,
        earlier: impl Iterator<Item = &'r MicroOp>,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Option<ExternalRead> {
        let mut own_values = earlier.filter_map(|request| match request {
            MicroOp::Write { value, .. } => Some(*value),
            _ => None,
        });
        let latest_own_value = own_values.next();
        if latest_own_value == Some(value) {
            return None;
        }
        let misses_own_write = latest_own_value.is_some();
        if misses_own_write {
            report_read(anomalies, Phenomenon::OwnWriteMissed, reader, reader, key);
        }

        let same_value = self.writes_of_value(key, value);
        let sources = self.sources_among(&same_value, reader, timestamp);

        // No other writer is needed if the read found nothing, or a value that its own transaction wrote earlier.
        let may_be_initial = value.is_none() || own_values.any(|older| older == value);
        if !may_be_initial && self.writes_by_others(reader, &sources).next().is_none() {
            // Nothing explains the read. Either it saw a write that should have been hidden, or the value is made up.
            let mut hidden = self
                .writes_by_others(reader, &same_value)
                .map(|index| self.writes[index as usize]);
            match hidden.find(|write| write.visibility != WriteVisibility::Final) {
                Some(write) => report_read(anomalies, write.visibility.phenomenon(), write.writer, reader, key),
                None => report_read(anomalies, Phenomenon::Invented, reader, reader, key),
            }
        }
        Some(ExternalRead {
            key,
            sources,
            may_be_initial,
            misses_own_write,
        })
    }

    /// Narrows the writes of one value down to those that `reader` may have seen. Aborted and intermediate writes never
    /// qualify. If the read reported a `timestamp`, this returns the writes with that timestamp, or, failing that, the
    /// writes whose timestamp is unknown.
    fn sources_among(&self, same_value: &Range<u32>, reader: u32, timestamp: Option<u64>) -> Range<u32> {
        let finals = self.narrow(same_value, |write| write.visibility.cmp(&WriteVisibility::Final));
        if timestamp.is_none() {
            return finals;
        }
        let exact = self.narrow(&finals, |write| write.timestamp.cmp(&timestamp));
        if self.writes_by_others(reader, &exact).next().is_some() {
            return exact;
        }
        self.narrow(&finals, |write| write.timestamp.cmp(&None))
    }
}

/// An index for finding the current transaction's earlier requests for a given key.
struct OwnRequests {
    /// The latest request for each key. Entries of earlier transactions are ignored, so they need not be cleared.
    latest: Vec<LatestRequest>,
    /// For each request of the current transaction, the previous request for its key, or [`NONE`].
    previous: Vec<u32>,
}

#[derive(Clone, Copy)]
struct LatestRequest {
    transaction: u32,
    index: u32,
}

impl OwnRequests {
    fn new(keys: usize) -> Self {
        let none = LatestRequest {
            transaction: NONE,
            index: NONE,
        };
        Self {
            latest: vec![none; keys],
            previous: Vec::new(),
        }
    }

    fn begin_transaction(&mut self) {
        self.previous.clear();
    }

    /// Adds the next request. Returns the indices of the earlier requests for its key, the latest first.
    fn add(&mut self, transaction: u32, key: u32) -> impl Iterator<Item = u32> {
        let index = to_u32(self.previous.len());
        let latest = core::mem::replace(&mut self.latest[key as usize], LatestRequest { transaction, index });
        self.previous.push(if latest.transaction == transaction {
            latest.index
        } else {
            NONE
        });
        core::iter::successors(self.before(index), |index| self.before(*index))
    }

    fn before(&self, index: u32) -> Option<u32> {
        let previous = self.previous[index as usize];
        (previous != NONE).then_some(previous)
    }
}
