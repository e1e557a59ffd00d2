//! Derives the dependencies between transactions that hold in every execution that could explain a history.
//!
//! They follow from the order of each key's versions, from the versions that reads saw, and from real time. A
//! transaction that changed a key after some version is a *successor* of that version. Each reader of the version must
//! precede each successor, which is called an *anti-dependency*.
//!
//! Connecting many transactions to many others directly would take a quadratic number of dependencies. Instead, such
//! dependencies pass through an extra node, a *junction*. Junctions are numbered after the transactions.

use alloc::vec::Vec;

use super::anomaly::{CycleStep, Dependency, IsolationAnomaly, Phenomenon, report_cycle, report_lost_update};
use super::groups::Groups;
use super::versions::{CommitEvidence, ListOrder, VersionTable, WriteVisibility};
use super::{NONE, to_u32};

/// A version gets a junction if it has at least this many readers and this many successors. With fewer on either side,
/// the number of direct dependencies is still linear.
const JUNCTION_DEGREE_MIN: usize = 3;

/// The dependencies between the transactions that took effect.
pub(super) struct KnownDependencies {
    pub(super) transactions: u32,
    /// The number of transactions and junctions.
    pub(super) points: u32,
    /// The dependencies that reads and writes show.
    pub(super) from_data: Vec<CycleStep>,
    /// The additional dependencies at levels that respect real time.
    pub(super) from_real_time: Vec<CycleStep>,
}

struct DependencyBuilder<'a> {
    versions: &'a VersionTable<'a>,
    dependencies: KnownDependencies,
    anomalies: &'a mut Vec<IsolationAnomaly>,
    /// Pairs of a version and one of its successors.
    successors: Vec<(u32, u32)>,
}

impl KnownDependencies {
    /// Derives the dependencies. Lost updates and stale reads that involve only two transactions are noticed along the
    /// way, and added to `anomalies`.
    pub(super) fn new(versions: &VersionTable<'_>, anomalies: &mut Vec<IsolationAnomaly>) -> Self {
        let transactions = to_u32(versions.transactions.len());
        let dependencies = Self {
            transactions,
            points: transactions,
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
        let readers = Groups::new(version_count, &builder.add_reads());
        let successors = Groups::new(version_count, &core::mem::take(&mut builder.successors));
        for version in 0..to_u32(version_count) {
            builder.add_anti_dependencies(versions.key(version), readers.get(version), successors.get(version));
        }
        builder.add_real_time(&readers);
        builder.dependencies
    }
}

impl DependencyBuilder<'_> {
    /// Returns the final writes of a key that took effect, each with its transaction.
    fn committed_writes(versions: &VersionTable<'_>, key: u32) -> impl Iterator<Item = (u32, u32)> {
        versions.writes_of(key).filter_map(|index| {
            let write = &versions.writes[index as usize];
            (write.visibility == WriteVisibility::Final && versions.has_committed(write.writer))
                .then_some((index, write.writer))
        })
    }

    /// Records that the transaction `to` changed a key after `version`.
    fn add_overwrite(&mut self, version: u32, to: u32) {
        self.successors.push((version, to));
        if let Some(from) = self.versions.writer(version).filter(|from| *from != to) {
            self.dependencies.from_data.push(CycleStep {
                from,
                to,
                why: Dependency::Changed(self.versions.key(version)),
            });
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
        for (_, writer) in
            Self::committed_writes(versions, key).filter(|(index, _)| !is_read[(index - all.start) as usize])
        {
            self.add_overwrite(last, writer);
        }
    }

    /// Orders the versions of a register by their timestamps. A version without a timestamp is only known to follow the
    /// initial version.
    fn order_register(&mut self, key: u32) {
        let initial = self.versions.initial(key);
        let mut stamped: Vec<(u64, u32)> = Vec::new();
        for (index, writer) in Self::committed_writes(self.versions, key) {
            match self.versions.timestamps[writer as usize] {
                Some(timestamp) => stamped.push((timestamp, index)),
                None => self.successors.push((initial, writer)),
            }
        }

        // Versions with equal timestamps have no order among themselves. Each follows all of the previous timestamp.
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

    /// Adds the dependencies of readers on writers. Returns pairs of a version and one of its readers.
    fn add_reads(&mut self) -> Vec<(u32, u32)> {
        let versions = self.versions;
        let mut readers = Vec::new();
        // For each key, its latest writer so far. This answers quickly whether the current transaction writes a key.
        let mut last_writer = vec![NONE; versions.key_count()];
        for to in (0..self.dependencies.transactions).filter(|number| versions.has_committed(*number)) {
            for write in versions.final_writes.get(to) {
                last_writer[versions.key(*write) as usize] = to;
            }
            for read in versions.reads_of(to) {
                let Some(version) = versions.only_source(to, read) else {
                    continue;
                };
                if !read.misses_own_write {
                    readers.push((version, to));
                }
                let Some(from) = versions.writer(version) else { continue };
                self.dependencies.from_data.push(CycleStep {
                    from,
                    to,
                    why: Dependency::Read(read.key),
                });

                // A transaction that reads a version and writes the key replaces that version.
                let is_update = last_writer[read.key as usize] == to && !read.misses_own_write;
                if is_update && !self.is_ordered(read.key, &[from, to]) {
                    self.successors.push((version, to));
                }
            }
        }
        readers
    }

    /// Whether a list or timestamps already give the order in which the `writers` changed a key.
    fn is_ordered(&self, key: u32, writers: &[u32]) -> bool {
        matches!(self.versions.lists[key as usize], Some(ListOrder::Known { .. }))
            || writers
                .iter()
                .all(|writer| self.versions.timestamps[*writer as usize].is_some())
    }

    /// Makes the readers of a version precede the transactions that changed the key later. `readers` is sorted.
    fn add_anti_dependencies(&mut self, key: u32, readers: &[u32], successors: &[u32]) {
        if readers.is_empty() || successors.is_empty() {
            return;
        }

        // If a read is stale with respect to any successor, it is stale with respect to the one that ended first.
        let ended = |number: &u32| self.versions.transactions[*number as usize].ended().unwrap_or(NONE);
        if let Some(first) = successors.iter().copied().min_by_key(ended) {
            for &reader in readers {
                self.check_staleness(reader, first, key);
            }
        }

        // An updater both read this version and changed the key. Two updaters make a lost update.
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

        let why = Dependency::Missed(key);
        let needs_junction = readers.len() >= JUNCTION_DEGREE_MIN && successors.len() >= JUNCTION_DEGREE_MIN;
        let junction = if needs_junction {
            Some(self.add_junction())
        } else {
            None
        };
        let steps = &mut self.dependencies.from_data;
        if let Some(from) = junction {
            steps.extend(successors.iter().map(|&to| CycleStep { from, to, why }));
        }
        for from in readers.chunk_by(u32::eq).map(|equal| equal[0]) {
            // An updater must bypass the junction, which would lead back to the updater itself.
            let targets = match (&junction, updaters.binary_search(&from)) {
                (None, _) | (_, Ok(0)) => successors,
                (Some(junction), Err(_)) => core::slice::from_ref(junction),
                // Further updaters only need to point to the first one. Their lost update already breaks every level
                // that has anti-dependencies.
                (Some(_), Ok(_)) => &updaters[..1],
            };
            steps.extend(
                targets
                    .iter()
                    .filter(|to| **to != from)
                    .map(|&to| CycleStep { from, to, why }),
            );
        }
    }

    /// Reports a stale read if a reader missed the change of a transaction that had ended before it began.
    fn check_staleness(&mut self, reader: u32, writer: u32, key: u32) {
        if self.versions.ends_before(writer, reader) {
            let missed = CycleStep {
                from: reader,
                to: writer,
                why: Dependency::Missed(key),
            };
            let earlier = CycleStep {
                from: writer,
                to: reader,
                why: Dependency::Time,
            };
            report_cycle(self.anomalies, Phenomenon::StaleRead, &[missed, earlier]);
        }
    }

    /// Models real time as a chain of junctions. Each junction follows the transactions that have ended by then, and
    /// precedes the transactions that begin later.
    fn add_real_time(&mut self, readers: &Groups) {
        let versions = self.versions;
        let mut latest = vec![Vec::new(); versions.key_count()];
        let mut junction = None;
        let mut needs_new_junction = true;
        for (boundary, transaction) in timeline(versions) {
            match boundary {
                TransactionBoundary::Begin => {
                    self.add_time_step(junction, Some(transaction));
                    needs_new_junction = true;
                }
                TransactionBoundary::End => {
                    // Transactions share a junction if no other transaction begins between their ends.
                    if needs_new_junction {
                        let next = Some(self.add_junction());
                        self.add_time_step(junction, next);
                        junction = next;
                        needs_new_junction = false;
                    }
                    self.add_time_step(Some(transaction), junction);
                    self.replace_earlier_versions(transaction, readers, &mut latest);
                }
            }
        }
    }

    fn add_time_step(&mut self, from: Option<u32>, to: Option<u32>) {
        if let Some(from) = from
            && let Some(to) = to
        {
            self.dependencies.from_real_time.push(CycleStep {
                from,
                to,
                why: Dependency::Time,
            });
        }
    }

    /// Adds the anti-dependencies that real time implies for the writes of `to`. If the writer of a version had ended
    /// before `to` began, then `to` replaces that version, and must follow its readers.
    ///
    /// For each key, `latest` holds the versions that have readers and have not been replaced in this way yet, in the
    /// order in which their writers ended.
    fn replace_earlier_versions(&mut self, to: u32, readers: &Groups, latest: &mut [Vec<u32>]) {
        let versions = self.versions;
        let began = versions.transactions[to as usize].began;
        let writer = |version: u32| versions.writes[version as usize].writer;
        for &write in versions.final_writes.get(to) {
            let key = versions.key(write);
            if self.is_ordered(key, &[to]) {
                continue;
            }

            let latest = &mut latest[key as usize];
            let replaced =
                latest.partition_point(|old| versions.transactions[writer(*old) as usize].ended() < Some(began));
            for &from in latest
                .drain(..replaced)
                .flat_map(|old| readers.get(old))
                .filter(|from| **from != to)
            {
                self.dependencies.from_real_time.push(CycleStep {
                    from,
                    to,
                    why: Dependency::Missed(key),
                });
                self.check_staleness(from, to, key);
            }
            if !readers.get(write).is_empty() {
                latest.push(write);
            }
        }
    }

    fn add_junction(&mut self) -> u32 {
        let junction = self.dependencies.points;
        self.dependencies.points += 1;
        junction
    }
}

enum TransactionBoundary {
    Begin,
    End,
}

/// Returns the beginnings and ends of all transactions that may have taken effect, in order of time.
fn timeline(versions: &VersionTable<'_>) -> impl Iterator<Item = (TransactionBoundary, u32)> {
    // The sort key is twice the time, plus 1 for an end. Beginnings thus come before ends with the same time, so that
    // such transactions count as concurrent.
    let mut moments: Vec<(u64, u32)> = Vec::new();
    for (number, transaction) in (0..).zip(versions.transactions) {
        if versions.evidence[number as usize] == CommitEvidence::None {
            continue;
        }
        moments.push((u64::from(transaction.began) * 2, number));
        if let Some(ended) = transaction.ended() {
            moments.push((u64::from(ended.max(transaction.began)) * 2 + 1, number));
        }
    }
    moments.sort_unstable();

    moments.into_iter().map(|(sort_key, number)| {
        let boundary = if sort_key % 2 == 0 {
            TransactionBoundary::Begin
        } else {
            TransactionBoundary::End
        };
        (boundary, number)
    })
}
