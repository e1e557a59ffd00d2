//! Statistics of a run: how many requests were answered, how fast, and how many reads were stale.

use kvs_player::Player;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::time::Time;
use kvs_sim::Operation;

/// Only this many requests are counted, from the beginning of the run.
pub const REQUESTS_MAX: usize = 100;

/// Counts the requests of a run, and how well they were served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestStats {
    /// The requests that clients have sent.
    pub requests: u64,
    /// The requests that got a reply.
    pub answered: u64,
    /// The mean latency of confirmed writes in milliseconds, or `None` if there are none.
    pub write_ms: Option<u64>,
    /// The single-key reads that got a reply.
    pub reads: u64,
    /// The number of reads that missed a put that was confirmed before they began.
    pub stale_reads: u64,
}

impl RequestStats {
    /// Computes the statistics of a player's run up to now. Returns `None` if the run is so long that its beginning has
    /// been discarded.
    pub fn from_player(player: &Player) -> Option<Self> {
        Some(Self::count(player.history().whole()?.operations(), player.now()))
    }

    /// Counts the calls and replies that have happened by `now`.
    pub(super) fn count(operations: &[Operation], now: Time) -> Self {
        let mut stats = Self::default();
        let mut writes = 0;
        let mut write_us = 0;
        for operation in operations
            .iter()
            .take(REQUESTS_MAX)
            .filter(|operation| operation.called <= now)
        {
            stats.requests += 1;
            let Some(at) = answered_at(operation).filter(|at| *at <= now) else {
                continue;
            };
            stats.answered += 1;

            if let KVSOperation::Get(_) = operation.op() {
                stats.reads += 1;
                if is_stale(operation, operations) {
                    stats.stale_reads += 1;
                }
            } else if operation.op().is_write() && operation.is_answered() {
                writes += 1;
                write_us += at.since(operation.called).as_us();
            }
        }
        Self {
            write_ms: write_us.checked_div(writes * 1_000),
            ..stats
        }
    }
}

fn answered_at(operation: &Operation) -> Option<Time> {
    operation
        .ended
        .as_ref()
        .filter(|ended| matches!(ended.outcome, Outcome::Ok(_)))
        .map(|ended| ended.at)
}

/// Whether `first` got its reply before `second` was called.
fn precedes(first: &Operation, second: &Operation) -> bool {
    answered_at(first).is_some_and(|at| at <= second.called)
}

/// Whether `read` is stale. To be fresh, a read must return the last write that was confirmed before it began, or a
/// write that may be newer than that one.
fn is_stale(read: &Operation, operations: &[Operation]) -> bool {
    let Some(ended) = &read.ended else { return false };
    let Outcome::Ok(response) = &ended.outcome else {
        return false;
    };
    let Some(found) = response.values() else { return false };

    // A write without a single key, such as a batch, may affect any key.
    let may_write_key = |op: &KVSOperation| op.is_write() && (op.key() == read.op().key() || op.key().is_none());
    let begun = &operations[..operations.partition_point(|other| other.called <= ended.at)];
    let writes = || begun.iter().filter(|operation| may_write_key(operation.op()));
    let Some(last_confirmed) = writes().rfind(|write| write.is_answered() && precedes(write, read)) else {
        return false;
    };

    writes()
        .filter(|write| !precedes(write, last_confirmed))
        .all(|write| match write.op() {
            KVSOperation::Put(_, value) | KVSOperation::PutIf(_, value, _) => !found.contains(value),
            // A delete or a batch might explain what the read returned, so don't count the read as stale.
            _ => false,
        })
}
