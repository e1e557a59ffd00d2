//! Derives the dependencies that every execution of a history has.
//!
//! Many transactions can depend on many others for the same reason. Such dependencies pass through a *junction*, so
//! that their number stays in proportion to the history. Junctions are numbered after the transactions.

use alloc::vec::Vec;

use super::anomaly::{CycleStep, Dependency, IsolationAnomaly, Phenomenon, report_cycle};
use super::groups::Groups;
use super::lists::ListOrder;
use super::versions::{Effect, Versions, Visibility};
use super::{NONE, count};

/// The dependencies between the transactions that took effect.
pub(super) struct Dependencies {
    pub(super) transactions: u32,
    /// The number of transactions and junctions.
    pub(super) points: u32,
    /// The dependencies that reads and writes show.
    pub(super) of_data: Vec<CycleStep>,
    /// Those that real time adds.
    pub(super) of_time: Vec<CycleStep>,
}

struct Builder<'a> {
    versions: &'a Versions<'a>,
    found: Dependencies,
    anomalies: &'a mut Vec<IsolationAnomaly>,
    /// Versions, each with a transaction that changed the key later.
    successors: Vec<(u32, u32)>,
}

impl Dependencies {
    /// Adds lost updates and stale reads between two transactions to `anomalies`.
    pub(super) fn new(versions: &Versions<'_>, anomalies: &mut Vec<IsolationAnomaly>) -> Self {
        let transactions = count(versions.transactions.len());
        let found = Self { transactions, points: transactions, of_data: Vec::new(), of_time: Vec::new() };
        let mut builder = Builder { versions, found, anomalies, successors: Vec::new() };
        for (key, list) in (0..).zip(&versions.lists) {
            match list {
                Some(ListOrder::Known { writes, .. }) => builder.order_list(key, writes),
                Some(ListOrder::Contradictory | ListOrder::Ambiguous) => {}
                None => builder.order_register(key),
            }
        }
        let all = versions.writes.len() + versions.lists.len();
        let readers = Groups::new(all, &builder.add_reads());
        let successors = Groups::new(all, &core::mem::take(&mut builder.successors));
        for version in 0..count(all) {
            builder.add_misses(versions.key(version), readers.of(version), successors.of(version));
        }
        builder.add_time(&readers);
        builder.found
    }
}

impl Builder<'_> {
    /// Returns the final writes of a key that took effect, each with its transaction.
    fn committed(versions: &Versions<'_>, key: u32) -> impl Iterator<Item = (u32, u32)> {
        versions.writes_of(key).filter_map(|index| {
            let write = &versions.writes[index as usize];
            (write.visibility == Visibility::Final && versions.is_certain(write.writer))
                .then_some((index, write.writer))
        })
    }

    /// Notes that a transaction changed a key after this version.
    fn overwrite(&mut self, version: u32, to: u32) {
        self.successors.push((version, to));
        if let Some(from) = self.versions.writer(version).filter(|from| *from != to) {
            self.found.of_data.push(CycleStep { from, to, why: Dependency::Changed(self.versions.key(version)) });
        }
    }

    /// Orders the versions of a list. Values that were never read follow the others, in an unknown order.
    fn order_list(&mut self, key: u32, order: &[u32]) {
        let versions = self.versions;
        let all = versions.writes_of(key);
        let mut is_read = vec![false; all.len()];
        let mut last = versions.initial(key);
        for &index in order {
            self.overwrite(last, versions.writes[index as usize].writer);
            is_read[(index - all.start) as usize] = true;
            last = index;
        }
        for (_, writer) in Self::committed(versions, key).filter(|(index, _)| !is_read[(index - all.start) as usize]) {
            self.overwrite(last, writer);
        }
    }

    /// Orders the versions of a register by their timestamps. The others are only known to follow the initial version.
    fn order_register(&mut self, key: u32) {
        let initial = self.versions.initial(key);
        let mut stamped: Vec<(u64, u32)> = Vec::new();
        for (index, writer) in Self::committed(self.versions, key) {
            match self.versions.timestamps[writer as usize] {
                Some(timestamp) => stamped.push((timestamp, index)),
                None => self.successors.push((initial, writer)),
            }
        }
        stamped.sort_unstable();
        let mut previous = &[(0, initial)][..];
        for equal in stamped.chunk_by(|one, other| one.0 == other.0) {
            for (_, version) in previous {
                for (_, next) in equal {
                    self.overwrite(*version, self.versions.writes[*next as usize].writer);
                }
            }
            previous = equal;
        }
    }

    /// Adds the dependencies of readers on writers. Returns the versions, each with a transaction that read it.
    fn add_reads(&mut self) -> Vec<(u32, u32)> {
        let versions = self.versions;
        let mut readers = Vec::new();
        // For each key, the last of the transactions so far that wrote it.
        let mut last_writer = vec![NONE; versions.lists.len()];
        for to in (0..self.found.transactions).filter(|number| versions.is_certain(*number)) {
            for write in versions.final_writes.of(to) {
                last_writer[versions.key(*write) as usize] = to;
            }
            for read in versions.reads_of(to) {
                let Some(version) = versions.only_source(to, read) else { continue };
                if !read.misses_own_write {
                    readers.push((version, to));
                }
                let Some(from) = versions.writer(version) else { continue };
                self.found.of_data.push(CycleStep { from, to, why: Dependency::Read(read.key) });
                // A transaction that reads a version and writes the key replaces that version.
                let is_new = last_writer[read.key as usize] == to && !self.is_ordered(read.key, [from, to]);
                if is_new && !read.misses_own_write {
                    self.successors.push((version, to));
                }
            }
        }
        readers
    }

    /// Whether a list or timestamps already give the order in which two transactions wrote a key.
    fn is_ordered(&self, key: u32, writers: [u32; 2]) -> bool {
        matches!(self.versions.lists[key as usize], Some(ListOrder::Known { .. }))
            || writers.iter().all(|writer| self.versions.timestamps[*writer as usize].is_some())
    }

    /// Makes the readers of a version precede the transactions that changed the key later. `readers` is sorted.
    fn add_misses(&mut self, key: u32, readers: &[u32], successors: &[u32]) {
        if readers.is_empty() || successors.is_empty() {
            return;
        }
        let why = Dependency::Missed(key);
        let ended = |number: &u32| self.versions.transactions[*number as usize].ended().unwrap_or(NONE);
        if let Some(first) = successors.iter().copied().min_by_key(ended) {
            readers.iter().for_each(|reader| self.check_staleness(*reader, first, key));
        }
        // A reader that is also a successor must not reach itself through the junction.
        let mut both: Vec<u32> = successors.iter().copied().filter(|one| readers.binary_search(one).is_ok()).collect();
        both.sort_unstable();
        both.dedup();
        if let [one, other, ..] = both[..] {
            let steps = [CycleStep { from: one, to: other, why }, CycleStep { from: other, to: one, why }];
            report_cycle(self.anomalies, Phenomenon::LostUpdate, &steps);
        }
        let junction = (readers.len() > 2 && successors.len() > 2).then(|| self.junction());
        let steps = &mut self.found.of_data;
        steps.extend(junction.iter().flat_map(|&from| successors.iter().map(move |&to| CycleStep { from, to, why })));
        for from in readers.chunk_by(u32::eq).map(|equal| equal[0]) {
            let targets = match (&junction, both.binary_search(&from)) {
                (None, _) | (_, Ok(0)) => successors,
                (Some(junction), Err(_)) => core::slice::from_ref(junction),
                // The lost update is reported, and breaks every level that has these dependencies.
                (Some(_), Ok(_)) => &both[..1],
            };
            steps.extend(targets.iter().filter(|to| **to != from).map(|&to| CycleStep { from, to, why }));
        }
    }

    /// Reports a stale read if a reader missed the change of a transaction that had ended before it began.
    fn check_staleness(&mut self, reader: u32, writer: u32, key: u32) {
        let all = self.versions.transactions;
        if all[writer as usize].ended().is_some_and(|ended| ended < all[reader as usize].began) {
            let missed = CycleStep { from: reader, to: writer, why: Dependency::Missed(key) };
            let earlier = CycleStep { from: writer, to: reader, why: Dependency::Time };
            report_cycle(self.anomalies, Phenomenon::StaleRead, &[missed, earlier]);
        }
    }

    /// Adds a chain of junctions: each follows the transactions that have ended by then, and precedes those that begin
    /// later.
    fn add_time(&mut self, readers: &Groups) {
        let versions = self.versions;
        // The time, then whether it is an end, and the transaction.
        let mut moments: Vec<(u64, u32)> = Vec::new();
        for (number, transaction) in (0..).zip(versions.transactions) {
            if versions.effects[number as usize] != Effect::None {
                moments.push((u64::from(transaction.began) * 2, number));
                moments.extend(transaction.ended().map(|at| (u64::from(at.max(transaction.began)) * 2 + 1, number)));
            }
        }
        moments.sort_unstable();
        // For each key, the versions that were read, whose writers have ended, and that have no successor in time yet.
        let mut latest: Vec<Vec<u32>> = vec![Vec::new(); versions.lists.len()];
        let (mut junction, mut follows_begin) = (None, true);
        for (moment, number) in moments {
            let is_end = moment % 2 == 1;
            if is_end && follows_begin {
                let next = self.junction();
                self.precede(junction.replace(next), Some(next));
            }
            follows_begin = !is_end;
            if is_end {
                self.precede(Some(number), junction);
                self.replace_earlier_versions(number, readers, &mut latest);
            } else {
                self.precede(junction, Some(number));
            }
        }
    }

    fn precede(&mut self, from: Option<u32>, to: Option<u32>) {
        self.found.of_time.extend(from.zip(to).map(|(from, to)| CycleStep { from, to, why: Dependency::Time }));
    }

    /// Makes a transaction follow the readers of the versions whose writers had ended before it began.
    fn replace_earlier_versions(&mut self, to: u32, readers: &Groups, latest: &mut [Vec<u32>]) {
        let versions = self.versions;
        let began = versions.transactions[to as usize].began;
        let writer = |version: u32| versions.writes[version as usize].writer;
        for &write in versions.final_writes.of(to) {
            let key = versions.key(write);
            if self.is_ordered(key, [to, to]) {
                continue;
            }
            let latest = &mut latest[key as usize];
            let replaced =
                latest.partition_point(|old| versions.transactions[writer(*old) as usize].ended() < Some(began));
            for &from in latest.drain(..replaced).flat_map(|old| readers.of(old)).filter(|from| **from != to) {
                self.found.of_time.push(CycleStep { from, to, why: Dependency::Missed(key) });
                self.check_staleness(from, to, key);
            }
            if !readers.of(write).is_empty() {
                latest.push(write);
            }
        }
    }

    fn junction(&mut self) -> u32 {
        self.found.points += 1;
        self.found.points - 1
    }
}
