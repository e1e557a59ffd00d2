//! Checks convergence by what clients read, for servers whose states can't be compared.
//!
//! The check looks at the run itself to see whether it is calm. So it stays valid when shrinking removes the input
//! that ended a fault.

use alloc::vec::Vec;

use kvs_check::{Undecided, Verdict};
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::random::Probability;
use kvs_process::time::{Span, Time};

use super::{CheckedRun, Proof};
use crate::Input;
use crate::world::MessageStatus;

/// How long such servers may take to recover from faults, and to spread a write.
pub const RECOVERY: Span = Span::from_secs(5);

/// Checks that all late reads of a key return the same values, and that a confirmed write hasn't just vanished.
pub(super) fn convergence(run: &CheckedRun<'_>) -> Verdict<Proof> {
    let Some(calm) = calm_since(run) else { return Verdict::Undecided(Undecided::NotYet("a fault is still active")) };
    let reads: Vec<_> = (0..run.operations().len()).filter_map(|index| late_read(run, index, calm)).collect();
    if reads.is_empty() {
        return Verdict::Undecided(Undecided::NotYet("no client has read long enough after the last write"));
    }
    let broken = |what, operations| {
        Verdict::Broken(Proof {
            operations,
            what: format!("{what}, {RECOVERY} after the last write and the last fault"),
        })
    };
    for read in &reads {
        if read.values.is_empty() && must_have_value(run, read.key) {
            return broken("a confirmed write is missing", vec![read.index]);
        }
        if let Some(other) = reads.iter().find(|other| other.key == read.key && other.values != read.values) {
            return broken("reads differ", vec![read.index, other.index]);
        }
    }
    Verdict::Holds
}

/// A read that began [`RECOVERY`] after the last fault and the last write of its key.
struct LateRead<'a> {
    index: usize,
    key: &'a Key,
    values: &'a [Value],
}

fn late_read<'a>(run: &CheckedRun<'a>, index: usize, calm: Time) -> Option<LateRead<'a>> {
    let read = &run.operations()[index];
    let (KVSOperation::Get(key), Outcome::Ok(reply)) = (read.op(), &run.ended(index)?.outcome) else { return None };
    let is_long_before = |time| time + RECOVERY <= read.called;
    let mut writes = run.operations().iter().rev().filter(|other| other.op().writes(key));
    let is_late = is_long_before(calm) && writes.all(|it| it.ended.as_ref().is_some_and(|end| is_long_before(end.at)));
    is_late.then_some(LateRead { index, key, values: reply.values()? })
}

/// Whether a put of the key was confirmed, and neither a delete nor a crash can have removed it.
fn must_have_value(run: &CheckedRun<'_>, key: &Key) -> bool {
    let mut writes = run.operations().iter().filter(|operation| operation.op().writes(key));
    run.world.crashes() == 0
        && writes.clone().all(|write| matches!(write.op(), KVSOperation::Put(..) | KVSOperation::Cas(..)))
        && writes.any(crate::Operation::is_answered)
}

/// Returns when the last fault ended; None if one is still going on.
fn calm_since(run: &CheckedRun<'_>) -> Option<Time> {
    let (world, usual) = (run.world, run.config.links);
    let (mut since, mut links, mut holds) = (Time::ZERO, usual, Vec::new());
    for (moment, input) in run.inputs {
        match input {
            Input::Call { .. } => continue,
            Input::LinksEverywhere(options) => links = *options,
            Input::Hold(pattern) => holds.push(pattern),
            Input::Release(pattern) => holds.retain(|held| *held != pattern),
            _ => {}
        }
        since = moment.time;
    }
    let is_calm = run.config.server_ids().all(|server| world.is_up(server) && !world.is_paused(server))
        && world.cuts().next().is_none()
        && holds.is_empty()
        && world.in_flight().iter().all(|(_, status, _)| *status != MessageStatus::Held)
        && links.loss == Probability::NEVER
        && links.latency_max <= usual.latency_max;
    is_calm.then_some(since)
}
