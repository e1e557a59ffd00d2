//! Runs in which a transaction stays open while many others commit.
//!
//! In other runs, a conflict is among the last few commits. So they pass a store that forgets old versions, or that
//! looks for conflicts only among the recent ones.

use kvs_process::model::KVSOperation;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::check::Violation;

use super::RandomRun;
use super::operations::ReadOrWrite::{self, Read, Write};

/// A read or a write, with the index of its key.
type Access = (ReadOrWrite, u32);

/// The keys of the conflicts.
const X: u32 = 0;
const Y: u32 = 1;
/// The number of further keys, which only the unrelated transactions write.
const UNRELATED_KEYS: u32 = 16;

/// The accesses of two transactions. The short one commits between the two accesses of the long one.
struct Conflict {
    long: [Access; 2],
    short: [Access; 2],
}

const WRITE_SKEW: Conflict = Conflict {
    long: [(Read, X), (Write, Y)],
    short: [(Read, Y), (Write, X)],
};
const LOST_UPDATE: Conflict = Conflict {
    long: [(Read, X), (Write, X)],
    short: [(Read, X), (Write, X)],
};
const READ_SKEW: Conflict = Conflict {
    long: [(Read, X), (Read, Y)],
    short: [(Write, X), (Write, Y)],
};

/// Runs the fault phase, which has no faults. Does nothing unless there are two clients.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let [slow_client, busy_client, ..] = run.clients[..] else {
        return Ok(());
    };
    for Conflict { long, short } in [WRITE_SKEW, LOST_UPDATE, READ_SKEW] {
        let commits_before = run.random.one_of([3, 10]);
        let commits_after = run.random.one_of([10, 20, 40]);

        begin(run, slow_client, long[0])?;
        commit_unrelated(run, busy_client, commits_before)?;
        begin(run, busy_client, short[0])?;
        commit(run, busy_client, short[1])?;
        commit_unrelated(run, busy_client, commits_after)?;
        commit(run, slow_client, long[1])?;
    }
    Ok(())
}

fn commit_unrelated(run: &mut RandomRun<'_>, client: NodeId, transactions: u32) -> Result<(), Violation> {
    for _ in 0..transactions {
        let (first, second) = run.random.two_below(UNRELATED_KEYS);
        begin(run, client, (Write, Y + 1 + first))?;
        commit(run, client, (Write, Y + 1 + second))?;
    }
    Ok(())
}

fn begin(run: &mut RandomRun<'_>, client: NodeId, first: Access) -> Result<(), Violation> {
    send(run, client, KVSOperation::Transaction(TransactionOp::Begin))?;
    access(run, client, first)
}

fn commit(run: &mut RandomRun<'_>, client: NodeId, last: Access) -> Result<(), Violation> {
    access(run, client, last)?;
    send(run, client, KVSOperation::Transaction(TransactionOp::Commit))
}

fn access(run: &mut RandomRun<'_>, client: NodeId, (kind, key): Access) -> Result<(), Violation> {
    run.get_or_put(kind, key).map_or(Ok(()), |op| send(run, client, op))
}

fn send(run: &mut RandomRun<'_>, client: NodeId, op: KVSOperation) -> Result<(), Violation> {
    run.act(Input::call(client, op, None))?;
    run.await_idle_clients()
}
