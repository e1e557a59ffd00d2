//! Matches each read with the writes that it may have seen.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Range;

use super::anomaly::{CycleStep, Dependency, IsolationAnomaly, Phenomenon, report, report_cycle};
use super::groups::Groups;
use super::lists::ListOrder;
use super::{CommitStatus, MicroOp, NONE, Transaction, count};

/// A write or an append. The order of the fields is that in which reads look them up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Write {
    pub(super) value: Option<u32>,
    pub(super) visibility: Visibility,
    pub(super) timestamp: Option<u64>,
    pub(super) writer: u32,
    pub(super) key: u32,
    /// How often its transaction had changed the key before.
    pub(super) earlier: u32,
}

/// Whether other transactions may read a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Visibility {
    /// They may: it is the last change of the key by a transaction that may have committed.
    Final,
    /// Its transaction changed the key again.
    Intermediate,
    /// Its transaction was rolled back.
    Aborted,
}

/// A read of what other transactions wrote. Of a list, only the last value counts.
#[derive(Clone, Debug)]
pub(super) struct Read {
    pub(super) key: u32,
    /// The final writes that have its result. A later write of the reader itself may be among them.
    pub(super) sources: Range<u32>,
    /// Whether it found no value, as at the beginning.
    pub(super) may_be_initial: bool,
    /// Whether it should have returned a write of its own transaction.
    pub(super) misses_own_write: bool,
}

/// What is known about whether a transaction took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// It did not, or no read depends on it.
    None,
    /// It got no reply, and it may have written a value that was read.
    Possible,
    /// It did, by this time: the end of the transaction itself, or of one that read from it.
    Certain(u32),
}

/// The versions of all keys. A version is a write, by its index, or after all writes the initial state of a key.
pub(super) struct Versions<'a> {
    pub(super) transactions: &'a [Transaction],
    pub(super) effects: Vec<Effect>,
    /// The commit timestamps, also those that only reads have named.
    pub(super) timestamps: Vec<Option<u64>>,
    /// Grouped by key, and sorted within each key.
    pub(super) writes: Vec<Write>,
    /// For each key, the index of its first write. The last entry is the number of writes.
    first_write: Vec<u32>,
    pub(super) final_writes: Groups,
    reads: Vec<Read>,
    reads_by_transaction: Vec<Range<u32>>,
    /// For each key that holds a list, the order of its values.
    pub(super) lists: Vec<Option<ListOrder>>,
    /// Whether a list was left out, because it has a value that was appended twice.
    pub(super) is_ambiguous: bool,
}

impl<'a> Versions<'a> {
    /// Adds the anomalies that single reads show to `anomalies`. With `reads_uncommitted`, transactions without a reply
    /// count as rolled back.
    pub(super) fn new(
        transactions: &'a [Transaction],
        reads_uncommitted: bool,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Self {
        let requests = transactions.iter().flat_map(|transaction| &transaction.requests);
        let keys = requests.map(|request| request.key() as usize + 1).max().unwrap_or(0);
        let (writes, first_write) = writes(transactions, keys, reads_uncommitted);
        let finals = (0..).zip(&writes).filter(|(_, write)| write.visibility == Visibility::Final);
        let finals: Vec<(u32, u32)> = finals.map(|(index, write)| (write.writer, index)).collect();
        let mut versions = Self {
            transactions,
            effects: transactions.iter().map(|one| one.ended().map_or(Effect::None, Effect::Certain)).collect(),
            timestamps: transactions.iter().map(|transaction| transaction.timestamp).collect(),
            writes,
            first_write,
            final_writes: Groups::new(transactions.len(), &finals),
            reads: Vec::new(),
            reads_by_transaction: vec![0..0; transactions.len()],
            lists: vec![None; keys],
            is_ambiguous: false,
        };
        versions.order_lists(reads_uncommitted, anomalies);
        versions.match_all_reads(anomalies);
        versions
    }

    fn match_all_reads(&mut self, anomalies: &mut Vec<IsolationAnomaly>) {
        let all = 0..count(self.transactions.len());
        let mut own = OwnRequests { last: vec![(NONE, NONE); self.lists.len()], previous: Vec::new() };
        // The list grows: a transaction without a reply has committed if a committed one has read from it.
        let mut certain: Vec<u32> = all.clone().filter(|number| self.is_certain(*number)).collect();
        let mut next = 0;
        while let Some(&reader) = certain.get(next) {
            next += 1;
            self.match_reads(reader, &mut own, &mut certain, anomalies);
        }
        let is_open = |number: &u32| {
            self.transactions[*number as usize].outcome == CommitStatus::Unknown && !self.is_certain(*number)
        };
        let open: Vec<u32> = all.filter(is_open).collect();
        if open.is_empty() {
            return;
        }
        for reader in open {
            // A wrong read proves only that this transaction didn't commit, which the search finds out.
            self.match_reads(reader, &mut own, &mut Vec::new(), &mut Vec::new());
        }
        // For each write, the end of the longest range of sources that begins there.
        let mut ends = vec![0; self.writes.len() + 1];
        for Read { sources, .. } in &self.reads {
            ends[sources.start as usize] = sources.end.max(ends[sources.start as usize]);
        }
        let mut end = 0;
        for (index, write) in (0..).zip(&self.writes) {
            end = ends[index as usize].max(end);
            if index < end && self.effects[write.writer as usize] == Effect::None {
                self.effects[write.writer as usize] = Effect::Possible;
            }
        }
    }

    /// Matches the reads of one transaction. Adds the transactions that it proves to have committed to `certain`.
    fn match_reads(
        &mut self,
        reader: u32,
        own: &mut OwnRequests,
        certain: &mut Vec<u32>,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) {
        let transaction = &self.transactions[reader as usize];
        let first = count(self.reads.len());
        own.previous.clear();
        for request in &transaction.requests {
            let key = request.key();
            let earlier = own.add(reader, key).map(|index| &transaction.requests[index]);
            let read = match *request {
                _ if self.lists[key as usize].is_some() => self.match_list(reader, request, earlier, anomalies),
                MicroOp::Read { value, timestamp, .. } => {
                    let read = self.match_register(reader, key, value, timestamp, earlier, anomalies);
                    let source = read.as_ref().and_then(|read| self.only_source(reader, read));
                    if let Some(writer) = source.and_then(|version| self.writer(version))
                        && self.is_certain(reader)
                    {
                        self.timestamps[writer as usize] = self.timestamps[writer as usize].or(timestamp);
                        if !self.is_certain(writer) {
                            self.effects[writer as usize] = self.effects[reader as usize];
                            certain.push(writer);
                        }
                    }
                    read
                }
                _ => None,
            };
            self.reads.extend(read);
        }
        self.reads_by_transaction[reader as usize] = first..count(self.reads.len());
    }

    /// Matches a read of a register. `earlier` are the reader's earlier requests for the key, the latest first.
    fn match_register<'r>(
        &self,
        reader: u32,
        key: u32,
        value: Option<u32>,
        timestamp: Option<u64>,
        earlier: impl Iterator<Item = &'r MicroOp>,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Option<Read> {
        let mut own = earlier.filter_map(|request| match request {
            MicroOp::Write { value, .. } => Some(*value),
            _ => None,
        });
        let misses_own_write = match own.next() {
            Some(last) if last == value => return None,
            last => last.is_some(),
        };
        if misses_own_write {
            report(anomalies, Phenomenon::OwnWriteMissed, reader, reader, key);
        }
        let equal = self.find(key, value);
        let mut sources = self.narrow(&equal, &|write| write.visibility.cmp(&Visibility::Final));
        if timestamp.is_some() {
            let [exact, unknown] = [timestamp, None].map(|at| self.narrow(&sources, &|write| write.timestamp.cmp(&at)));
            sources = if self.of_others(reader, &exact).next().is_some() { exact } else { unknown };
        }
        // Its own older value explains the read as well as an empty key does: without any other transaction.
        let may_be_initial = value.is_none() || own.any(|older| older == value);
        if !may_be_initial && self.of_others(reader, &sources).next().is_none() {
            let mut hidden = self.of_others(reader, &equal).map(|index| self.writes[index as usize]);
            match hidden.find(|write| write.visibility != Visibility::Final) {
                Some(write) => report(anomalies, write.visibility.phenomenon(), write.writer, reader, key),
                None => report(anomalies, Phenomenon::Invented, reader, reader, key),
            }
        }
        Some(Read { key, sources, may_be_initial, misses_own_write })
    }

    /// Reports two transactions that both replaced a value that no transaction wrote. It has no version, so the
    /// dependencies don't show this lost update.
    pub(super) fn report_lost_update_of_unwritten(&self, anomalies: &mut Vec<IsolationAnomaly>) {
        let mut replacers = BTreeMap::new();
        for (reader, transaction) in (0..).zip(self.transactions).filter(|(_, one)| one.ended().is_some()) {
            for (index, request) in transaction.requests.iter().enumerate() {
                let MicroOp::Read { key, value: value @ Some(_), .. } = *request else { continue };
                let writes = |other: &MicroOp| matches!(other, MicroOp::Write { .. }) && other.key() == key;
                let (before, after) = transaction.requests.split_at(index);
                if !self.find(key, value).is_empty() || before.iter().any(writes) || !after.iter().any(writes) {
                    continue;
                }
                let first = *replacers.entry((key, value)).or_insert(reader);
                if first != reader {
                    let missed = |(from, to)| CycleStep { from, to, why: Dependency::Missed(key) };
                    return report_cycle(
                        anomalies,
                        Phenomenon::LostUpdate,
                        &[(first, reader), (reader, first)].map(missed),
                    );
                }
            }
        }
    }

    pub(super) fn writes_of(&self, key: u32) -> Range<u32> {
        self.first_write[key as usize]..self.first_write[key as usize + 1]
    }

    /// Returns the writes of a value to a key, those that may be read first.
    pub(super) fn find(&self, key: u32, value: Option<u32>) -> Range<u32> {
        self.narrow(&self.writes_of(key), &|write| write.value.cmp(&value))
    }

    /// Returns the part of a range for which `compare` returns "equal". The range must be sorted accordingly.
    fn narrow(&self, range: &Range<u32>, compare: &impl Fn(&Write) -> core::cmp::Ordering) -> Range<u32> {
        let writes = &self.writes[range.start as usize..range.end as usize];
        let start = writes.partition_point(|write| compare(write).is_lt());
        let length = writes[start..].partition_point(|write| compare(write).is_eq());
        range.start + count(start)..range.start + count(start + length)
    }

    /// Returns the writes in a range that other transactions than `reader` made.
    pub(super) fn of_others(&self, reader: u32, range: &Range<u32>) -> impl Iterator<Item = u32> {
        range.clone().filter(move |index| self.writes[*index as usize].writer != reader)
    }

    /// Returns the version that a read saw, if only one has its result.
    pub(super) fn only_source(&self, reader: u32, read: &Read) -> Option<u32> {
        let initial = read.may_be_initial.then(|| self.initial(read.key));
        let mut all = initial.into_iter().chain(self.of_others(reader, &read.sources));
        let (Some(only), None) = (all.next(), all.next()) else { return None };
        Some(only)
    }

    pub(super) fn reads_of(&self, transaction: u32) -> &[Read] {
        let Range { start, end } = self.reads_by_transaction[transaction as usize];
        &self.reads[start as usize..end as usize]
    }

    pub(super) fn is_certain(&self, transaction: u32) -> bool {
        matches!(self.effects[transaction as usize], Effect::Certain(_))
    }

    pub(super) fn initial(&self, key: u32) -> u32 {
        count(self.writes.len()) + key
    }

    pub(super) fn key(&self, version: u32) -> u32 {
        self.writes.get(version as usize).map_or_else(|| version - count(self.writes.len()), |write| write.key)
    }

    /// Returns the transaction that wrote a version. None if it is an initial one.
    pub(super) fn writer(&self, version: u32) -> Option<u32> {
        self.writes.get(version as usize).map(|write| write.writer)
    }
}

impl Visibility {
    /// Returns the anomaly of reading a write that is not final.
    pub(super) fn phenomenon(self) -> Phenomenon {
        if self == Self::Aborted { Phenomenon::AbortedRead } else { Phenomenon::IntermediateRead }
    }
}

/// Links the requests of the current transaction that are about the same key.
struct OwnRequests {
    /// For each key, the last transaction that used it, and the index of that request.
    last: Vec<(u32, u32)>,
    /// For each request, the previous one for its key.
    previous: Vec<u32>,
}

impl OwnRequests {
    /// Adds the next request. Returns the indices of the earlier ones for its key, the latest first.
    fn add(&mut self, transaction: u32, key: u32) -> impl Iterator<Item = usize> {
        let index = count(self.previous.len());
        let (user, last) = core::mem::replace(&mut self.last[key as usize], (transaction, index));
        self.previous.push(if user == transaction { last } else { NONE });
        let before = |index: &usize| Some(self.previous[*index]).filter(|it| *it != NONE).map(|it| it as usize);
        core::iter::successors(before(&(index as usize)), before)
    }
}

/// Returns all writes, grouped by key and sorted, and the index of each key's first one.
fn writes(transactions: &[Transaction], keys: usize, reads_uncommitted: bool) -> (Vec<Write>, Vec<u32>) {
    let change = |request: &MicroOp| match *request {
        MicroOp::Write { key, value } => Some((key, value)),
        MicroOp::Append { key, value } => Some((key, Some(value))),
        MicroOp::Read { .. } | MicroOp::ReadList { .. } => None,
    };
    let mut first = vec![0_u32; keys + 1];
    for (key, _) in transactions.iter().flat_map(|transaction| &transaction.requests).filter_map(change) {
        first[key as usize + 1] += 1;
    }
    for key in 0..keys {
        first[key + 1] += first[key];
    }
    let blank = Write { value: None, visibility: Visibility::Final, timestamp: None, writer: NONE, key: 0, earlier: 0 };
    let (mut writes, mut next) = (vec![blank; first[keys] as usize], first.clone());
    for (writer, transaction) in (0..).zip(transactions) {
        let is_aborted = match transaction.outcome {
            CommitStatus::Committed { .. } => false,
            CommitStatus::Aborted => true,
            CommitStatus::Unknown => reads_uncommitted,
        };
        let visibility = if is_aborted { Visibility::Aborted } else { Visibility::Final };
        for (key, value) in transaction.requests.iter().filter_map(change) {
            let index = next[key as usize] as usize;
            next[key as usize] += 1;
            let mut earlier = 0;
            if let Some(previous) = writes[first[key as usize] as usize..index].last_mut()
                && previous.writer == writer
            {
                previous.visibility = visibility.max(Visibility::Intermediate);
                earlier = previous.earlier + 1;
            }
            writes[index] = Write { value, visibility, timestamp: transaction.timestamp, writer, key, earlier };
        }
    }
    first.windows(2).for_each(|key| writes[key[0] as usize..key[1] as usize].sort_unstable());
    (writes, first)
}
