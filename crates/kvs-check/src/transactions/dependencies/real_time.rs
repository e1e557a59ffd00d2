//! The methods of [`DependencyBuilder`] that derive dependencies from real time.
//!
//! At the strongest isolation levels, a transaction must follow all transactions that ended before it began. There is a
//! quadratic number of such pairs, so they are connected through *junctions*: extra nodes of the dependency graph,
//! which here stand for points in time.

use alloc::vec::Vec;

use super::DependencyBuilder;
use crate::transactions::anomaly::Dependency;
use crate::transactions::groups::Groups;
use crate::transactions::versions::{CommitEvidence, VersionTable};

impl DependencyBuilder<'_> {
    /// Adds the dependencies that follow from real time, using a chain of extra nodes (junctions) that stand for points
    /// in time. Each junction follows the transactions that have ended by then, and precedes those that begin later.
    /// `readers` lists the transactions that read each version.
    pub(super) fn add_real_time(&mut self, readers: &Groups) {
        let versions = self.versions;
        let mut unreplaced = vec![Vec::new(); versions.key_count()];
        let mut last_junction = None;
        let mut has_begun_since_junction = false;
        for (boundary, transaction) in timeline(versions) {
            match boundary {
                TransactionBoundary::Begin => {
                    if let Some(junction) = last_junction {
                        self.add_time_dependency(junction, transaction);
                    }
                    has_begun_since_junction = true;
                }
                TransactionBoundary::End => {
                    // Transactions share a junction if no other transaction begins between their ends.
                    let junction = match last_junction {
                        Some(junction) if !has_begun_since_junction => junction,
                        previous => self.add_junction_after(previous),
                    };
                    last_junction = Some(junction);
                    has_begun_since_junction = false;

                    self.add_time_dependency(transaction, junction);
                    self.replace_earlier_versions(transaction, readers, &mut unreplaced);
                }
            }
        }
    }

    fn add_junction_after(&mut self, previous: Option<u32>) -> u32 {
        let junction = self.add_junction();
        if let Some(previous) = previous {
            self.add_time_dependency(previous, junction);
        }
        junction
    }

    fn add_time_dependency(&mut self, from: u32, to: u32) {
        self.dependencies.from_real_time.push(Dependency::time(from, to));
    }

    /// Makes `writer` follow the readers of the versions that it has replaced according to real time. A write replaces
    /// every version of its key whose transaction had ended before `writer` began.
    ///
    /// For each key, `unreplaced` tracks the versions that have readers and have not been replaced yet, in the order in
    /// which their transactions ended. This removes the replaced versions from it, and adds those of `writer`.
    fn replace_earlier_versions(&mut self, writer: u32, readers: &Groups, unreplaced: &mut [Vec<u32>]) {
        let versions = self.versions;
        let began = versions.transactions[writer as usize].began;
        let writer_of = |version: u32| versions.writes[version as usize].writer;
        for &write in versions.final_writes.get(writer) {
            let key = versions.key(write);
            // Skip the key if reads of its list or commit timestamps already give the order of its versions.
            if self.is_ordered(key, &[writer]) {
                continue;
            }

            let unreplaced = &mut unreplaced[key as usize];
            let replaced =
                unreplaced.partition_point(|old| versions.transactions[writer_of(*old) as usize].ended() < Some(began));
            let replaced_readers = unreplaced.drain(..replaced).flat_map(|old| readers.get(old));
            for &reader in replaced_readers.filter(|reader| **reader != writer) {
                self.dependencies
                    .from_real_time
                    .push(Dependency::missed(reader, writer, key));
                self.report_if_stale(reader, writer, key);
            }
            if !readers.get(write).is_empty() {
                unreplaced.push(write);
            }
        }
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
