//! Maps an anomaly that the isolation checker has found back to the transactions of the run, and simplifies it.
//!
//! Most anomalies are cycles: each step says why one transaction must come before the next, so no serial order exists.
//! A long cycle is hard to follow. If one of its steps is an anomaly by itself, such as a stale read, the cycle is
//! reduced to the two transactions of that step.

use alloc::vec::Vec;

use kvs_check::numbers::Numbering;
use kvs_check::transactions::{CommitStatus, Dependency, DependencyKind, IsolationAnomaly, IsolationLevel, Phenomenon};
use kvs_process::model::Key;
use kvs_process::store::Names;

use crate::check::observed::{ObservedAccess, ObservedTransaction};

/// An anomaly found by the isolation checker. The checker identifies transactions and keys by number, so this also
/// holds the tables for looking them up.
pub(super) struct DependencyCycle<'a> {
    pub(super) anomaly: IsolationAnomaly,
    /// The numbers of the transactions in the anomaly, before it was simplified.
    pub(super) involved: Vec<u32>,
    /// All transactions of the run, indexed by their numbers.
    pub(super) transactions: &'a [ObservedTransaction<'a>],
    keys: &'a Numbering<&'a Key>,
    pub(super) names: &'a Names,
}

/// A read, and another transaction's write of the same key that the read did not see.
pub(super) struct ReadWriteConflict<'a> {
    pub(super) read: &'a ObservedAccess<'a>,
    pub(super) write: &'a ObservedAccess<'a>,
}

impl<'a> DependencyCycle<'a> {
    pub(super) fn new(
        anomaly: IsolationAnomaly,
        transactions: &'a [ObservedTransaction<'a>],
        keys: &'a Numbering<&'a Key>,
        names: &'a Names,
    ) -> Self {
        Self {
            involved: anomaly.transactions(),
            anomaly,
            transactions,
            keys,
            names,
        }
    }

    /// Reduces the cycle to two transactions, if those are enough to break `level`.
    pub(super) fn simplify(&mut self, level: IsolationLevel) {
        if level.implies(IsolationLevel::StrongSnapshot) {
            self.reduce_to_stale_read();
            self.reduce_to_wrong_order();
        }
        if level.implies(IsolationLevel::Snapshot) {
            self.reduce_to_lost_update();
        }
    }

    /// Looks for a read that missed a write which was committed before the reading transaction began.
    fn reduce_to_stale_read(&mut self) {
        // Leave lost updates and write skew as they are. Those names are well known, and say more than "stale read".
        if matches!(self.anomaly.kind, Phenomenon::LostUpdate | Phenomenon::WriteSkew) {
            return;
        }
        let is_stale = |step: &Dependency| self.missed_write(step).is_some() && self.contradicts_real_time(step);
        if let Some(step) = self.anomaly.steps.iter().copied().find(is_stale) {
            self.reduce_to(Phenomenon::StaleRead, step, DependencyKind::Time);
        }
    }

    /// Looks for two writes of a key where the earlier write has the newer version.
    fn reduce_to_wrong_order(&mut self) {
        if self.anomaly.steps.len() <= 2 {
            return;
        }
        let is_inverted =
            |step: &Dependency| matches!(step.why, DependencyKind::Changed(_)) && self.contradicts_real_time(step);
        if let Some(step) = self.anomaly.steps.iter().copied().find(is_inverted) {
            self.reduce_to(Phenomenon::WrongOrder, step, DependencyKind::Time);
        }
    }

    /// Looks for a transaction that missed a write, and then overwrote it.
    fn reduce_to_lost_update(&mut self) {
        if matches!(
            self.anomaly.kind,
            Phenomenon::LostUpdate | Phenomenon::StaleRead | Phenomenon::WrongOrder
        ) {
            return;
        }
        if let Some(&step) = self.anomaly.steps.iter().find(|step| self.is_lost_update(step))
            && let DependencyKind::Missed(key) = step.why
        {
            self.reduce_to(Phenomenon::LostUpdate, step, DependencyKind::Changed(key));
        }
    }

    /// Replaces the cycle with `step` and a step in the opposite direction.
    fn reduce_to(&mut self, phenomenon: Phenomenon, step: Dependency, opposite: DependencyKind) {
        self.anomaly.kind = phenomenon;
        self.anomaly.steps = vec![
            step,
            Dependency {
                from: step.to,
                to: step.from,
                why: opposite,
            },
        ];
    }

    /// Whether the dependency `step` goes against real time: it orders `from` before `to`, but `to` had already
    /// committed when `from` began.
    fn contradicts_real_time(&self, step: &Dependency) -> bool {
        let first_began = self.transaction(step.from).first_event;
        let second = self.transaction(step.to);
        matches!(second.outcome, CommitStatus::Committed { ended } if ended < first_began)
    }

    fn is_lost_update(&self, step: &Dependency) -> bool {
        let reader = self.transaction(step.from);
        let writer = self.transaction(step.to);
        let reader_writes_too = self.key(step).is_some_and(|key| reader.last_write(key).is_some());
        let reader_commits_later = writer.timestamp.is_some() && writer.timestamp < reader.timestamp;
        self.missed_write(step).is_some() && reader_writes_too && reader_commits_later
    }

    /// Returns all operations of the involved transactions, as indices into the history.
    pub(super) fn operations(&self) -> Vec<usize> {
        self.involved
            .iter()
            .flat_map(|number| &self.transaction(*number).operations)
            .copied()
            .collect()
    }

    /// Returns the operations that missed or overwrote another transaction's write, as indices into the history.
    pub(super) fn conflicts(&self) -> Vec<usize> {
        let accesses = self.anomaly.steps.iter().filter_map(|step| match step.why {
            DependencyKind::Changed(_) => self.transaction(step.to).last_write(self.key(step)?),
            _ => Some(self.missed_write(step)?.read),
        });
        accesses.map(|access| access.operation).collect()
    }

    pub(super) fn transaction(&self, number: u32) -> &ObservedTransaction<'_> {
        &self.transactions[number as usize]
    }

    /// Returns the key that causes a dependency, or `None` if the transactions are ordered only by real time.
    pub(super) fn key(&self, step: &Dependency) -> Option<&Key> {
        let (DependencyKind::Changed(key) | DependencyKind::Read(key) | DependencyKind::Missed(key)) = step.why else {
            return None;
        };
        self.keys
            .iter()
            .find(|(_, number)| **number == key)
            .map(|(key, _)| *key)
    }

    /// Returns the read and the write behind a [`DependencyKind::Missed`], or `None` for any other step.
    pub(super) fn missed_write(&self, step: &Dependency) -> Option<ReadWriteConflict<'_>> {
        let DependencyKind::Missed(_) = step.why else {
            return None;
        };
        let key = self.key(step)?;
        let reader = self.transaction(step.from);
        let writer = self.transaction(step.to);
        let write = writer.last_write(key)?;

        // The transaction may have read the key more than once. Prefer a read that returned a version older than the
        // write, because that is the clearest evidence.
        let read = reader
            .external_reads(key)
            .find(|read| read.timestamp.is_some() && read.timestamp < writer.timestamp)
            .or_else(|| reader.external_reads(key).min_by_key(|read| read.timestamp))?;
        Some(ReadWriteConflict { read, write })
    }
}
