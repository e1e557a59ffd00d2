//! Checks convergence by what clients read, for servers whose states can't be compared.
//!
//! Only *late* reads count: those that begin long after the last fault and the last write of their key. The check
//! doesn't assume that all faults have ended, but verifies it from the run. So it stays correct if shrinking removes
//! the input that ended a fault, such as a restart.

use alloc::vec::Vec;

use kvs_check::{Undecided, Verdict};
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::random::Probability;
use kvs_process::time::{Span, Time};

use super::run::{has_held_messages, is_running};
use super::{CheckedRun, Proof};
use crate::{Input, Operation};

/// How long servers may take to recover from faults and to spread a write, before their replies have to agree.
pub const RECOVERY_TIME: Span = Span::from_secs(5);

/// Checks that reads of a key agree once `RECOVERY_TIME` has passed since the last fault and the key's last write. Also
/// checks that such a read finds a value if one was confirmed and can't have been removed.
pub(super) fn convergence(run: &CheckedRun<'_>) -> Verdict<Proof> {
    let Some(faults_ended) = end_of_faults(run) else {
        return Verdict::Undecided(Undecided::NotYet("a fault is still active"));
    };
    let reads: Vec<_> = (0..run.operations().len())
        .filter_map(|index| late_read(run, index, faults_ended))
        .collect();
    if reads.is_empty() {
        return Verdict::Undecided(Undecided::NotYet("no client has read long enough after the last write"));
    }

    let broken = |what, operations| {
        Verdict::Broken(Proof {
            operations,
            what: format!("{what}, {RECOVERY_TIME} after the last write and the last fault"),
        })
    };
    for read in &reads {
        if read.values.is_empty() && must_have_value(run, read.key) {
            return broken("a confirmed write is missing", vec![read.index]);
        }
        if let Some(other) = reads
            .iter()
            .find(|other| other.key == read.key && other.values != read.values)
        {
            return broken("reads differ", vec![read.index, other.index]);
        }
    }
    Verdict::Holds
}

/// A read that began at least [`RECOVERY_TIME`] after the last fault and the last write of its key.
struct LateRead<'a> {
    index: usize,
    key: &'a Key,
    values: &'a [Value],
}

/// Returns the operation at `index` if it is an answered read that began at least `RECOVERY_TIME` after `faults_ended`
/// and after the last write of its key.
fn late_read<'a>(run: &CheckedRun<'a>, index: usize, faults_ended: Time) -> Option<LateRead<'a>> {
    let read = &run.operations()[index];
    let KVSOperation::Get(key) = read.op() else { return None };
    let Outcome::Ok(reply) = &run.ended(index)?.outcome else {
        return None;
    };
    let values = reply.values()?;

    let is_long_before = |time| time + RECOVERY_TIME <= read.called;
    let mut writes = run.operations().iter().rev().filter(|other| other.op().writes(key));
    let is_late = is_long_before(faults_ended)
        && writes.all(|write| write.ended.as_ref().is_some_and(|ended| is_long_before(ended.at)));
    is_late.then_some(LateRead { index, key, values })
}

/// Whether a put of the key was confirmed, and neither a delete nor a crash can have removed it.
fn must_have_value(run: &CheckedRun<'_>, key: &Key) -> bool {
    let mut writes = run.operations().iter().filter(|operation| operation.op().writes(key));
    run.world.crashes() == 0
        && writes
            .clone()
            .all(|write| matches!(write.op(), KVSOperation::Put(..) | KVSOperation::Cas(..)))
        && writes.any(Operation::is_answered)
}

/// Returns when the last fault ended, or `None` if a fault is still active. Any input but a call counts as a fault.
fn end_of_faults(run: &CheckedRun<'_>) -> Option<Time> {
    let CheckedRun { world, config, .. } = run;
    let mut last_change = Time::ZERO;
    let mut links = config.links;
    let mut holds = Vec::new();
    for (moment, input) in run.inputs {
        match input {
            Input::Call { .. } => continue,
            Input::LinksEverywhere(options) => links = *options,
            Input::Hold(pattern) => holds.push(pattern),
            Input::Release(pattern) => holds.retain(|held| *held != pattern),
            _ => {}
        }
        last_change = moment.time;
    }

    let is_healthy = config.server_ids().all(|server| is_running(world, server))
        && world.cuts().next().is_none()
        && holds.is_empty()
        && !has_held_messages(world)
        && links.loss == Probability::NEVER
        && links.latency_max <= config.links.latency_max;
    is_healthy.then_some(last_change)
}
