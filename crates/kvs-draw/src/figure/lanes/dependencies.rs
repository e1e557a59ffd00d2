//! Finds the dependencies between the transactions that are involved in an anomaly.
//!
//! A dependency means that one transaction must come before another in any serial order. The figure draws each as an
//! arrow, so that a cycle of arrows shows the reader why no such order exists.

use kvs_process::model::Key;
use kvs_process::model::transaction::Timestamp;

use super::steps::{LaneStep, LaneStepKind};

/// An arrow between two steps, which are given by their indices.
#[derive(Clone, Copy)]
pub(super) struct StepDependency {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) relation: StepRelation,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum StepRelation {
    /// The arrow goes from a read to a write that it didn't see: the one that replaced the version that was read.
    Misses,
    /// The arrow goes from a write to a read that returned the written value.
    Sees,
    /// A transaction read a key without seeing another transaction's write, and also wrote that key itself. The arrow
    /// goes from the missed write to the transaction's own write.
    OverwrittenBy,
}

impl StepRelation {
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Misses => "misses",
            Self::Sees => "sees",
            Self::OverwrittenBy => "overwritten by",
        }
    }
}

/// Returns the dependencies between the transactions involved in the anomaly, based on which writes each of their reads
/// saw or missed. Empty if there is no anomaly.
pub(super) fn find_dependencies(steps: &[LaneStep<'_>]) -> Vec<StepDependency> {
    let mut dependencies = Vec::new();
    for (read, step) in steps.iter().enumerate() {
        let LaneStepKind::Read { key, version } = step.kind else {
            continue;
        };
        if !is_involved(steps, step.transaction) {
            continue;
        }
        let is_by_other = |write: &usize| steps[*write].transaction != step.transaction;
        let is_relevant = |write: &usize| is_by_other(write) && is_involved(steps, steps[*write].transaction);

        // Find the write that this read missed, which is the next write after the version that it returned. If the
        // store doesn't report that version, use the commit timestamp of the write that the read saw. If the read saw
        // an uncommitted write, or one from its own transaction, the version stays unknown and no miss is reported.
        let seen = seen_write(steps, read, key, version);
        let version = version.or_else(|| {
            let write = seen.filter(is_by_other)?;
            commit_timestamp(steps, steps[write].transaction)
        });
        let missed = version
            .and_then(|version| next_write(steps, key, version))
            .filter(is_relevant);
        let own_write = steps
            .iter()
            .position(|own| own.transaction == step.transaction && own.kind == LaneStepKind::Write(key));

        if let Some(missed) = missed {
            dependencies.push(StepDependency {
                from: read,
                to: missed,
                relation: StepRelation::Misses,
            });
        }
        if let Some(seen) = seen.filter(is_relevant) {
            dependencies.push(StepDependency {
                from: seen,
                to: read,
                relation: StepRelation::Sees,
            });
        }
        if let Some(missed) = missed
            && let Some(own_write) = own_write
        {
            dependencies.push(StepDependency {
                from: missed,
                to: own_write,
                relation: StepRelation::OverwrittenBy,
            });
        }
    }
    dependencies
}

/// Returns the index of the write whose value the step `read` returned. If `version` is `None`, assumes the latest
/// earlier write of the same key and value.
fn seen_write(steps: &[LaneStep<'_>], read: usize, key: &Key, version: Option<Timestamp>) -> Option<usize> {
    if let Some(version) = version {
        committed_writes(steps, key)
            .find(|(timestamp, _)| *timestamp == version)
            .map(|(_, index)| index)
    } else {
        let value = &steps[read].label.value;
        steps[..read]
            .iter()
            .rposition(|step| step.kind == LaneStepKind::Write(key) && step.label.value == *value)
    }
}

/// Returns the index of the first write of a key that was committed after `version`.
fn next_write(steps: &[LaneStep<'_>], key: &Key, version: Timestamp) -> Option<usize> {
    committed_writes(steps, key)
        .filter(|(timestamp, _)| *timestamp > version)
        .min()
        .map(|(_, index)| index)
}

/// Returns the commit timestamp and the index of each committed write of a key.
fn committed_writes(steps: &[LaneStep<'_>], key: &Key) -> impl Iterator<Item = (Timestamp, usize)> {
    steps
        .iter()
        .enumerate()
        .filter(|(_, step)| step.kind == LaneStepKind::Write(key))
        .filter_map(|(index, step)| Some((commit_timestamp(steps, step.transaction)?, index)))
}

fn commit_timestamp(steps: &[LaneStep<'_>], transaction: usize) -> Option<Timestamp> {
    steps
        .iter()
        .filter(|step| step.transaction == transaction)
        .find_map(|step| match step.kind {
            LaneStepKind::End { committed_at } => committed_at,
            _ => None,
        })
}

/// Whether any step of a transaction is part of the proof of the anomaly.
fn is_involved(steps: &[LaneStep<'_>], transaction: usize) -> bool {
    steps
        .iter()
        .any(|step| step.transaction == transaction && step.is_evidence)
}
