//! Derives the dependencies between transactions that hold in every execution that could explain a history.
//!
//! They follow from the order of each key's [versions](VersionTable), from what reads saw, and from [`real_time`]. A
//! transaction that changed a key after some version is a *successor* of that version. Each reader of the version must
//! precede each successor, which is called an *anti-dependency*.
//!
//! Connecting many transactions to many others directly would take a quadratic number of dependencies. Instead, such
//! dependencies pass through an extra node, a *junction*. Junctions are numbered after the transactions.

mod real_time;

use alloc::vec::Vec;

use super::anomaly::{Dependency, IsolationAnomaly, Phenomenon, report_cycle, report_lost_update};
use super::groups::Groups;
use super::versions::{ListOrder, VersionTable, WriteVisibility};
use super::{NONE, to_u32};

/// The number of readers and of overwriters that a version must have before they are connected through one extra node
/// (a junction) instead of pairwise. With fewer on either side, the number of pairs is still linear.
const JUNCTION_DEGREE_MIN: usize = 3;

/// The dependencies between the transactions that took effect.
pub(super) struct KnownDependencies {
    pub(super) transaction_count: u32,
    /// The number of transactions, plus the number of junctions (extra nodes that bundle many dependencies).
    pub(super) node_count: u32,
    /// The dependencies that reads and writes show.
    pub(super) from_data: Vec<Dependency>,
    /// The additional dependencies at levels that respect real time.
    pub(super) from_real_time: Vec<Dependency>,
}

struct DependencyBuilder<'a> {
    versions: &'a VersionTable<'a>,
    dependencies: KnownDependencies,
    anomalies: &'a mut Vec<IsolationAnomaly>,
    /// Pairs of a version and a transaction that changed the key after that version.
    successors: Vec<(u32, u32)>,
}

impl KnownDependencies {
    /// Derives the dependencies. Lost updates and stale reads that involve only two transactions are noticed along the
    /// way, and added to `anomalies`.
    pub(super) fn new(versions: &VersionTable<'_>, anomalies: &mut Vec<IsolationAnomaly>) -> Self {
        let transaction_count = to_u32(versions.transactions.len());
        let dependencies = Self {
            transaction_count,
            node_count: transaction_count,
            from_data: Vec::new(),
            from_real_time: Vec::new(),
        };
        let mut builder = DependencyBuilder {
            versions,
            dependencies,
            anomalies,
            successors: Vec::new(),
        };
        for (key, list) in (0..).zip(&versions.lists) {
            match list {
                Some(ListOrder::Known { writes, .. }) => builder.order_list(key, writes),
                Some(ListOrder::Contradictory | ListOrder::Ambiguous) => {}
                None => builder.order_register(key),
            }
        }

        let version_count = versions.writes.len() + versions.key_count();
        // `add_reads` adds to `builder.successors`, so it has to run before the successors are grouped.
        let readers = builder.add_reads(version_count);
        let successors = Groups::new(version_count, &core::mem::take(&mut builder.successors));
        for version in 0..to_u32(version_count) {
            builder.add_anti_dependencies(versions.key(version), readers.get(version), successors.get(version));
        }
        builder.add_real_time(&readers);
        builder.dependencies
    }
}

impl DependencyBuilder<'_> {
    /// Records that the transaction `to` changed a key after `version`.
    fn add_overwrite(&mut self, version: u32, to: u32) {
        self.successors.push((version, to));
        if let Some(from) = self.versions.writer(version).filter(|from| *from != to) {
            self.dependencies
                .from_data
                .push(Dependency::changed(from, to, self.versions.key(version)));
        }
    }

    /// Orders the versions of a list. Values that were never read follow the others, in an unknown order.
    fn order_list(&mut self, key: u32, order: &[u32]) {
        let versions = self.versions;
        let all = versions.writes_of(key);
        let mut is_read = vec![false; all.len()];
        let mut last = versions.initial(key);
        for &index in order {
            self.add_overwrite(last, versions.writes[index as usize].writer);
            is_read[(index - all.start) as usize] = true;
            last = index;
        }
        for index in committed_writes(versions, key) {
            if !is_read[(index - all.start) as usize] {
                self.add_overwrite(last, versions.writes[index as usize].writer);
            }
        }
    }

    /// Orders the versions of a register by their timestamps. A version without a timestamp is only known to follow the
    /// initial version.
    fn order_register(&mut self, key: u32) {
        let initial = self.versions.initial(key);
        let mut stamped: Vec<(u64, u32)> = Vec::new();
        for index in committed_writes(self.versions, key) {
            let writer = self.versions.writes[index as usize].writer;
            match self.versions.timestamps[writer as usize] {
                Some(timestamp) => stamped.push((timestamp, index)),
                None => self.successors.push((initial, writer)),
            }
        }

        // Versions with equal timestamps have no order among themselves, but each follows every version that has the
        // next lower timestamp.
        stamped.sort_unstable();
        let mut previous = &[(0, initial)][..];
        for equal in stamped.chunk_by(|(left, _), (right, _)| left == right) {
            for (_, version) in previous {
                for (_, next) in equal {
                    self.add_overwrite(*version, self.versions.writes[*next as usize].writer);
                }
            }
            previous = equal;
        }
    }

    /// Makes each reader depend on the writer of the version that it saw, where that version is certain. A reader that
    /// also writes the key is recorded as overwriting that version. Returns the readers of each version.
    fn add_reads(&mut self, version_count: usize) -> Groups {
        let versions = self.versions;
        let mut readers = Vec::new();
        // For each key, its latest writer so far. This answers quickly whether the current transaction writes a key.
        let mut last_writer = vec![NONE; versions.key_count()];
        for reader in (0..self.dependencies.transaction_count).filter(|number| versions.has_committed(*number)) {
            for write in versions.final_writes.get(reader) {
                last_writer[versions.key(*write) as usize] = reader;
            }
            for read in versions.reads_of(reader) {
                let Some(version) = versions.only_source(reader, read) else {
                    continue;
                };
                if !read.misses_own_write {
                    readers.push((version, reader));
                }
                let Some(writer) = versions.writer(version) else {
                    continue;
                };
                self.dependencies
                    .from_data
                    .push(Dependency::read(writer, reader, read.key));

                // A transaction that reads a version and writes the key replaces that version.
                let is_update = last_writer[read.key as usize] == reader && !read.misses_own_write;
                if is_update && !self.is_ordered(read.key, &[writer, reader]) {
                    self.successors.push((version, reader));
                }
            }
        }
        Groups::new(version_count, &readers)
    }

    /// Whether the order in which the `writers` changed `key` is already known, either from reads of the key's list or
    /// from commit timestamps.
    fn is_ordered(&self, key: u32, writers: &[u32]) -> bool {
        matches!(self.versions.lists[key as usize], Some(ListOrder::Known { .. }))
            || writers
                .iter()
                .all(|writer| self.versions.timestamps[*writer as usize].is_some())
    }

    /// Orders the `readers` of a version before its `successors`, the transactions that changed the key afterward. Also
    /// reports stale reads and lost updates among them. `readers` must be sorted.
    fn add_anti_dependencies(&mut self, key: u32, readers: &[u32], successors: &[u32]) {
        if readers.is_empty() || successors.is_empty() {
            return;
        }

        // If a read is stale with respect to any successor, it is stale with respect to the one that ended first.
        let ended = |number: &u32| self.versions.transactions[*number as usize].ended().unwrap_or(u32::MAX);
        if let Some(first) = successors.iter().copied().min_by_key(ended) {
            for &reader in readers {
                self.report_if_stale(reader, first, key);
            }
        }

        // Find the updaters: transactions that both read this version and changed the key. If there are two, that is a
        // lost update.
        let mut updaters: Vec<u32> = successors
            .iter()
            .copied()
            .filter(|successor| readers.binary_search(successor).is_ok())
            .collect();
        updaters.sort_unstable();
        updaters.dedup();
        if let [first, second, ..] = updaters[..] {
            report_lost_update(self.anomalies, first, second, key);
        }

        if readers.len() >= JUNCTION_DEGREE_MIN && successors.len() >= JUNCTION_DEGREE_MIN {
            self.connect_through_junction(key, readers, successors, &updaters);
        } else {
            for reader in distinct(readers) {
                self.add_missed(reader, successors, key);
            }
        }
    }

    /// Orders the `readers` of a version before its `successors` (the transactions that overwrote it) through one new
    /// node, a junction, instead of pairwise. `updaters` are the transactions that are in both lists, in ascending
    /// order.
    fn connect_through_junction(&mut self, key: u32, readers: &[u32], successors: &[u32], updaters: &[u32]) {
        let junction = self.add_junction();
        self.add_missed(junction, successors, key);
        for reader in distinct(readers) {
            if updaters.binary_search(&reader).is_err() {
                self.add_missed(reader, &[junction], key);
            } else if reader == updaters[0] {
                // This reader is also a successor, so an edge to the junction would lead back to the reader itself.
                // Connect it to the other successors directly.
                self.add_missed(reader, successors, key);
            } else {
                // For any other updater, an edge to the first updater is enough. The two form a lost update, which
                // already breaks every level that takes anti-dependencies into account.
                self.add_missed(reader, &updaters[..1], key);
            }
        }
    }

    /// Adds an anti-dependency from `from` to each of the `targets` other than itself.
    fn add_missed(&mut self, from: u32, targets: &[u32], key: u32) {
        let others = targets.iter().filter(|to| **to != from);
        self.dependencies
            .from_data
            .extend(others.map(|&to| Dependency::missed(from, to, key)));
    }

    /// Reports a stale read if `writer`, whose change `reader` missed, had ended before `reader` began.
    fn report_if_stale(&mut self, reader: u32, writer: u32, key: u32) {
        if self.versions.ends_before(writer, reader) {
            let missed = Dependency::missed(reader, writer, key);
            let earlier = Dependency::time(writer, reader);
            report_cycle(self.anomalies, Phenomenon::StaleRead, &[missed, earlier]);
        }
    }

    fn add_junction(&mut self) -> u32 {
        let junction = self.dependencies.node_count;
        self.dependencies.node_count += 1;
        junction
    }
}

/// Returns the committed writes to `key`, as indices into `versions.writes`. If a transaction wrote the key several
/// times, only its last write counts, because other transactions may not read the earlier ones.
fn committed_writes(versions: &VersionTable<'_>, key: u32) -> impl Iterator<Item = u32> {
    versions.writes_of(key).filter(|index| {
        let write = &versions.writes[*index as usize];
        write.visibility == WriteVisibility::Final && versions.has_committed(write.writer)
    })
}

/// Iterates over a sorted list, skipping repetitions.
fn distinct(sorted: &[u32]) -> impl Iterator<Item = u32> {
    sorted.chunk_by(u32::eq).map(|equal| equal[0])
}
