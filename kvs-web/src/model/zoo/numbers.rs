//! The numbers of a run: how many requests were answered, how fast, and how many reads were stale.

use kvs_draw::player::Player;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::time::Time;
use kvs_sim::Operation;

/// Only the first requests of a run are counted.
pub const REQUESTS_MAX: usize = 100;

/// A run as its clients have seen it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Numbers {
    /// The requests that clients have sent.
    pub requests: u64,
    /// Those that got a reply.
    pub answered: u64,
    /// The mean time until a write was confirmed, in milliseconds. None if none was.
    pub write_ms: Option<u64>,
    /// The reads of one key that got a reply.
    pub reads: u64,
    /// Those that have missed a put that was confirmed before they began.
    pub stale_reads: u64,
}

impl Numbers {
    /// Counts a player's run up to its present. None if it is so long that its beginning is no longer kept.
    pub fn of(player: &Player) -> Option<Self> {
        Some(Self::count(player.history().whole()?.operations(), player.now()))
    }

    pub(super) fn count(operations: &[Operation], now: Time) -> Self {
        let mut numbers = Self::default();
        let (mut writes, mut write_us) = (0, 0);
        for operation in operations.iter().take(REQUESTS_MAX).filter(|operation| operation.called <= now) {
            numbers.requests += 1;
            let Some(at) = answered_at(operation).filter(|at| *at <= now) else { continue };
            numbers.answered += 1;
            if let KVSOperation::Get(_) = operation.op() {
                numbers.reads += 1;
                numbers.stale_reads += u64::from(is_stale(operation, operations) == Some(true));
            } else if operation.op().is_write() && operation.is_answered() {
                writes += 1;
                write_us += at.since(operation.called).as_us();
            }
        }
        Self { write_ms: write_us.checked_div(writes * 1_000), ..numbers }
    }
}

fn answered_at(operation: &Operation) -> Option<Time> {
    operation.ended.as_ref().filter(|ended| matches!(ended.outcome, Outcome::Ok(_))).map(|ended| ended.at)
}

/// Whether a read has returned neither the last write that was confirmed before it, nor one that may be newer. None if
/// no write was confirmed before it.
fn is_stale(read: &Operation, operations: &[Operation]) -> Option<bool> {
    let ended = read.ended.as_ref()?;
    let Outcome::Ok(response) = &ended.outcome else { return None };
    let (found, key) = (response.values()?, read.op().key());
    let precedes = |one: &Operation, other: &Operation| answered_at(one).is_some_and(|at| at <= other.called);
    let begun = &operations[..operations.partition_point(|other| other.called <= ended.at)];
    let writes = || begun.iter().filter(|it| it.op().is_write() && (it.op().key() == key || it.op().key().is_none()));
    let last = writes().rfind(|write| write.is_answered() && precedes(write, read))?;
    Some(writes().filter(|write| !precedes(write, last)).all(|write| match write.op() {
        KVSOperation::Put(_, value) | KVSOperation::PutIf(_, value, _) => !found.contains(value),
        // A delete or a batch may explain the reply.
        _ => false,
    }))
}
