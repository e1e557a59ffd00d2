//! The versions of all keys, and which of them each read may have seen.
//!
//! Every write creates a version, and every key has an initial, empty version. Building a [`VersionTable`] takes three
//! steps. This file sorts the writes, so that they can be looked up by key and value. [`lists`] infers the order of
//! appends, and [`reads`] matches each read with the writes that could explain its result.

mod lists;
mod reads;

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::ops::Range;

use super::anomaly::{IsolationAnomaly, Phenomenon, report_lost_update};
use super::groups::Groups;
use super::{CommitStatus, MicroOp, NONE, Transaction, to_u32};

/// A write or an append.
///
/// The order of the fields matters: writes are sorted by the derived `Ord`, and then searched by value, visibility and
/// timestamp, in that order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct KeyWrite {
    pub(super) value: Option<u32>,
    pub(super) visibility: WriteVisibility,
    pub(super) timestamp: Option<u64>,
    pub(super) writer: u32,
    pub(super) key: u32,
    /// How many times the same transaction had changed the key before.
    pub(super) earlier_changes: u32,
}

/// Whether other transactions may read a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum WriteVisibility {
    /// Readable: this is the last change of the key by a transaction that may have committed.
    Final,
    /// Not readable, because the transaction changed the key again.
    Intermediate,
    /// Not readable, because the transaction was rolled back.
    Aborted,
}

/// A read of what other transactions wrote. A read of a list counts as a read of the list's last value.
#[derive(Clone, Debug)]
pub(super) struct ExternalRead {
    pub(super) key: u32,
    /// The writes that the read may have seen, as a range in `VersionTable::writes`. The range may include a write by
    /// the reader itself.
    pub(super) sources: Range<u32>,
    /// Whether the read needs no other transaction's write to explain it. Either it found the key's initial, empty
    /// version, or it returned a value that its own transaction had written earlier.
    pub(super) may_be_initial: bool,
    /// Whether the read failed to reflect the latest change that its own transaction had made to the key.
    pub(super) misses_own_write: bool,
}

/// What is known about whether a transaction took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CommitEvidence {
    /// The transaction can be ignored: it aborted, or it got no reply and no read depends on it.
    None,
    /// The transaction got no reply, and may have written a value that was read.
    Possible,
    /// The transaction is known to have committed by the given time. That is either when it ended, or when a
    /// transaction that read from it ended.
    Certain(u32),
}

/// What the reads of a list reveal about the order of its appends.
#[derive(Clone, Debug)]
pub(super) enum ListOrder {
    /// Every read is a prefix of `writes`, ignoring values that were rolled back.
    Known {
        writes: Vec<u32>,
        /// A transaction that read all of the `writes`.
        reader: u32,
    },
    /// No order explains all reads. An anomaly has been reported for this.
    Contradictory,
    /// Two appends wrote the same value, so we can't tell which of them a read saw. The key is not checked.
    Ambiguous,
}

/// The writes and reads of a history.
///
/// A version is identified by the index of its write. The initial versions are numbered after all writes, by key.
pub(super) struct VersionTable<'a> {
    pub(super) transactions: &'a [Transaction],
    /// For each transaction, whether it took effect.
    pub(super) evidence: Vec<CommitEvidence>,
    /// The commit timestamp of each transaction, as reported by the transaction itself or by a read of its writes.
    pub(super) timestamps: Vec<Option<u64>>,
    /// All writes, grouped by key, and sorted within each key.
    pub(super) writes: Vec<KeyWrite>,
    /// For each key, the index of its first write. The last entry is the number of writes.
    write_offsets: Vec<u32>,
    /// For each transaction, the indices of its final writes.
    pub(super) final_writes: Groups,
    reads: Vec<ExternalRead>,
    /// For each transaction, its range in `reads`.
    reads_by_transaction: Vec<Range<u32>>,
    /// For each key, the order of its values if it holds a list, or None if it holds a register (a single value).
    pub(super) lists: Vec<Option<ListOrder>>,
    /// Whether some list couldn't be checked because one of its values was appended twice.
    pub(super) is_ambiguous: bool,
}

impl<'a> VersionTable<'a> {
    /// Builds the table, and adds the anomalies that single reads show to `anomalies`.
    ///
    /// `reads_uncommitted` says whether the isolation level allows reading uncommitted values. If so, a read doesn't
    /// prove that the writer committed, and transactions without a reply count as rolled back.
    pub(super) fn new(
        transactions: &'a [Transaction],
        reads_uncommitted: bool,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Self {
        let requests = transactions.iter().flat_map(|transaction| &transaction.requests);
        let key_count = requests.map(|request| request.key() as usize + 1).max().unwrap_or(0);
        let write_offsets = write_offsets(transactions, key_count);
        let writes = sorted_writes(transactions, &write_offsets, reads_uncommitted);
        let finals: Vec<(u32, u32)> = (0..)
            .zip(&writes)
            .filter(|(_, write)| write.visibility == WriteVisibility::Final)
            .map(|(index, write)| (write.writer, index))
            .collect();

        let mut versions = Self {
            transactions,
            evidence: transactions.iter().map(CommitEvidence::from_reply).collect(),
            timestamps: transactions.iter().map(|transaction| transaction.timestamp).collect(),
            writes,
            write_offsets,
            final_writes: Groups::new(transactions.len(), &finals),
            reads: Vec::new(),
            reads_by_transaction: vec![0..0; transactions.len()],
            lists: vec![None; key_count],
            is_ambiguous: false,
        };
        // Lists come first, because matching a read depends on whether its key holds a list.
        versions.order_lists(reads_uncommitted, anomalies);
        versions.match_all_reads(anomalies);
        versions
    }

    /// Reports a lost update if two transactions both read and replaced a value that was never written. Such a value
    /// has no version, so the dependencies don't reveal this anomaly.
    pub(super) fn report_lost_update_of_invented_value(&self, anomalies: &mut Vec<IsolationAnomaly>) {
        let mut replacers = BTreeMap::new();
        for (reader, transaction) in (0..).zip(self.transactions) {
            if transaction.ended().is_none() {
                continue;
            }
            for (index, request) in transaction.requests.iter().enumerate() {
                let MicroOp::Read {
                    key,
                    value: value @ Some(_),
                    ..
                } = *request
                else {
                    continue;
                };
                if !self.writes_of_value(key, value).is_empty() {
                    continue;
                }
                let writes_key = |other: &MicroOp| matches!(other, MicroOp::Write { .. }) && other.key() == key;
                let (before, after) = transaction.requests.split_at(index);
                let replaces_value = !before.iter().any(writes_key) && after.iter().any(writes_key);
                if !replaces_value {
                    continue;
                }

                let first = *replacers.entry((key, value)).or_insert(reader);
                if first != reader {
                    report_lost_update(anomalies, first, reader, key);
                    return;
                }
            }
        }
    }

    pub(super) fn key_count(&self) -> usize {
        self.lists.len()
    }

    pub(super) fn writes_of(&self, key: u32) -> Range<u32> {
        self.write_offsets[key as usize]..self.write_offsets[key as usize + 1]
    }

    /// Returns the indices of the writes of `value` to `key`, with final writes before intermediate and aborted ones.
    fn writes_of_value(&self, key: u32, value: Option<u32>) -> Range<u32> {
        self.narrow(&self.writes_of(key), |write| write.value.cmp(&value))
    }

    /// Returns the part of a range for which `compare` returns "equal". The range must be sorted accordingly.
    fn narrow(&self, range: &Range<u32>, compare: impl Fn(&KeyWrite) -> Ordering) -> Range<u32> {
        let writes = &self.writes[range.start as usize..range.end as usize];
        let start = writes.partition_point(|write| compare(write).is_lt());
        let length = writes[start..].partition_point(|write| compare(write).is_eq());
        range.start + to_u32(start)..range.start + to_u32(start + length)
    }

    /// Returns the writes in a range that were not made by `reader`.
    pub(super) fn writes_by_others(&self, reader: u32, range: &Range<u32>) -> impl Iterator<Item = u32> {
        range
            .clone()
            .filter(move |index| self.writes[*index as usize].writer != reader)
    }

    /// Returns the version that a read saw, if exactly one version can explain its result.
    pub(super) fn only_source(&self, reader: u32, read: &ExternalRead) -> Option<u32> {
        let initial = read.may_be_initial.then(|| self.initial(read.key));
        let mut all = initial.into_iter().chain(self.writes_by_others(reader, &read.sources));
        let first = all.next()?;
        all.next().is_none().then_some(first)
    }

    pub(super) fn reads_of(&self, transaction: u32) -> &[ExternalRead] {
        let Range { start, end } = self.reads_by_transaction[transaction as usize];
        &self.reads[start as usize..end as usize]
    }

    /// Whether the transaction is known to have committed.
    pub(super) fn has_committed(&self, transaction: u32) -> bool {
        matches!(self.evidence[transaction as usize], CommitEvidence::Certain(_))
    }

    /// Whether the transaction `first` had ended before `second` began.
    pub(super) fn ends_before(&self, first: u32, second: u32) -> bool {
        let began = self.transactions[second as usize].began;
        self.transactions[first as usize]
            .ended()
            .is_some_and(|ended| ended < began)
    }

    /// Returns the version that a key has before any write.
    pub(super) fn initial(&self, key: u32) -> u32 {
        to_u32(self.writes.len()) + key
    }

    pub(super) fn key(&self, version: u32) -> u32 {
        self.writes
            .get(version as usize)
            .map_or_else(|| version - to_u32(self.writes.len()), |write| write.key)
    }

    /// Returns the transaction that wrote a version. Returns None for an initial version.
    pub(super) fn writer(&self, version: u32) -> Option<u32> {
        self.writes.get(version as usize).map(|write| write.writer)
    }
}

impl CommitEvidence {
    /// Returns what the transaction's own reply shows, before the reads of other transactions are considered.
    fn from_reply(transaction: &Transaction) -> Self {
        transaction.ended().map_or(Self::None, Self::Certain)
    }
}

impl WriteVisibility {
    /// Returns the anomaly to report when a transaction reads an aborted or intermediate write.
    fn phenomenon(self) -> Phenomenon {
        if self == Self::Aborted {
            Phenomenon::AbortedRead
        } else {
            Phenomenon::IntermediateRead
        }
    }
}

/// Returns the key and the value if the request is a write or an append.
fn as_write(request: &MicroOp) -> Option<(u32, Option<u32>)> {
    match *request {
        MicroOp::Write { key, value } => Some((key, value)),
        MicroOp::Append { key, value } => Some((key, Some(value))),
        MicroOp::Read { .. } | MicroOp::ReadList { .. } => None,
    }
}

/// Counts the writes of each key to compute [`VersionTable::write_offsets`].
fn write_offsets(transactions: &[Transaction], key_count: usize) -> Vec<u32> {
    let mut offsets = vec![0; key_count + 1];
    let requests = transactions.iter().flat_map(|transaction| &transaction.requests);
    for (key, _) in requests.filter_map(as_write) {
        offsets[key as usize + 1] += 1;
    }
    for key in 0..key_count {
        offsets[key + 1] += offsets[key];
    }
    offsets
}

/// Returns all writes, grouped by key according to `offsets`, and sorted within each key.
fn sorted_writes(transactions: &[Transaction], offsets: &[u32], reads_uncommitted: bool) -> Vec<KeyWrite> {
    // This is a counting sort by key: each write replaces the next placeholder in its key's range.
    let placeholder = KeyWrite {
        value: None,
        visibility: WriteVisibility::Final,
        timestamp: None,
        writer: NONE,
        key: 0,
        earlier_changes: 0,
    };
    let total = offsets.last().copied().unwrap_or(0);
    let mut writes = vec![placeholder; total as usize];
    let mut next = offsets.to_vec();

    for (writer, transaction) in (0..).zip(transactions) {
        let is_aborted = match transaction.outcome {
            CommitStatus::Committed { .. } => false,
            CommitStatus::Aborted => true,
            CommitStatus::Unknown => reads_uncommitted,
        };
        let visibility = if is_aborted {
            WriteVisibility::Aborted
        } else {
            WriteVisibility::Final
        };
        for (key, value) in transaction.requests.iter().filter_map(as_write) {
            let index = next[key as usize] as usize;
            next[key as usize] += 1;

            // If the key's previous write is from the same transaction, that write was not the final one after all.
            let mut earlier_changes = 0;
            if let Some(previous) = writes[offsets[key as usize] as usize..index].last_mut()
                && previous.writer == writer
            {
                if !is_aborted {
                    previous.visibility = WriteVisibility::Intermediate;
                }
                earlier_changes = previous.earlier_changes + 1;
            }
            writes[index] = KeyWrite {
                value,
                visibility,
                timestamp: transaction.timestamp,
                writer,
                key,
                earlier_changes,
            };
        }
    }

    for bounds in offsets.windows(2) {
        writes[bounds[0] as usize..bounds[1] as usize].sort_unstable();
    }
    writes
}
