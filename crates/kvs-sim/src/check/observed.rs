//! Groups the operations of clients into the transactions that they belong to.
//!
//! A client sends the requests of a transaction one by one, from `begin` to `commit` or `abort`. An operation outside
//! of a transaction counts as a transaction of its own. Only what the clients have observed is used, so the outcome of
//! a transaction can be unknown.

use alloc::vec::Vec;

use kvs_check::transactions::CommitStatus;
use kvs_process::data::SortedMap;
use kvs_process::model::transaction::{Timestamp, TransactionOp};
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::time::Time;

use crate::{History, HistoryEvent, Operation};

/// A transaction of a run, or an operation outside of one.
pub(crate) struct ObservedTransaction<'a> {
    pub(crate) client: NodeId,
    pub(crate) began_at: Time,
    /// Its operations, as indices into the history.
    pub(crate) operations: Vec<usize>,
    /// The index of the transaction's first event among the events of the history.
    pub(crate) first_event: u32,
    /// The index of its last event so far.
    pub(crate) last_event: u32,
    /// Whether the transaction has committed. It counts as aborted until its client asks to commit it, because no other
    /// transaction may see its writes before then.
    pub(crate) outcome: CommitStatus,
    /// The commit timestamp, if a reply has revealed it to the client.
    pub(crate) timestamp: Option<Timestamp>,
    /// Its writes, and its reads that were answered, in order.
    pub(crate) accesses: Vec<ObservedAccess<'a>>,
}

/// A read or a write of a transaction.
pub(crate) struct ObservedAccess<'a> {
    /// The operation, as an index into the history.
    pub(crate) operation: usize,
    pub(crate) is_write: bool,
    pub(crate) key: &'a Key,
    /// The value that was read or written. `None` for a delete, and for a read that found no value.
    pub(crate) value: Option<&'a Value>,
    /// The commit timestamp of the version that a read returned.
    pub(crate) timestamp: Option<Timestamp>,
}

/// The most recent transaction of a client.
#[derive(Clone, Copy, Default)]
struct LatestTransaction {
    index: usize,
    /// Whether the client has explicitly begun the transaction, and has not yet committed or aborted it.
    is_open: bool,
}

/// Returns the transactions in the first `events` events of a history, in the order in which they began.
pub(crate) fn transactions(history: &History, events: usize) -> Vec<ObservedTransaction<'_>> {
    let mut transactions: Vec<ObservedTransaction<'_>> = Vec::new();
    let mut latest_by_client: SortedMap<NodeId, LatestTransaction> = SortedMap::new();
    for (event_index, event) in (0..).zip(history.events()).take(events) {
        let (HistoryEvent::Called(index) | HistoryEvent::Returned(index)) = *event;
        let operation = &history.operations()[index];
        let op = operation.op();
        let latest = latest_by_client.entry(operation.client()).or_default();

        if let HistoryEvent::Called(_) = event {
            if !latest.is_open || operation.begins_transaction() {
                *latest = LatestTransaction {
                    index: transactions.len(),
                    is_open: operation.begins_transaction(),
                };
                transactions.push(ObservedTransaction::new(operation, event_index));
            }
            transactions[latest.index].on_call(index, op, latest.is_open);
        } else if let Some(ended) = &operation.ended {
            if matches!(
                op,
                KVSOperation::Transaction(TransactionOp::Commit | TransactionOp::Abort)
            ) {
                latest.is_open = false;
            }
            let transaction = &mut transactions[latest.index];
            transaction.on_return(index, op, &ended.outcome);
            if !latest.is_open {
                transaction.outcome = commit_status(op, &ended.outcome, event_index);
            }
        }
        transactions[latest.index].last_event = event_index;
    }
    transactions
}

/// Returns whether a transaction has committed, judging by the `outcome` of its last operation. `event_index` is the
/// index of the history event in which that operation returned.
fn commit_status(last_op: &KVSOperation, outcome: &Outcome, event_index: u32) -> CommitStatus {
    if *last_op == KVSOperation::Transaction(TransactionOp::Abort) {
        return CommitStatus::Aborted;
    }
    match outcome {
        Outcome::Ok(response) if response.refusal().is_none() => CommitStatus::Committed { ended: event_index },
        Outcome::Maybe | Outcome::MaybeClosed => CommitStatus::Unknown,
        Outcome::Ok(_) | Outcome::Unavailable => CommitStatus::Aborted,
    }
}

impl<'a> ObservedTransaction<'a> {
    fn new(first: &Operation, event_index: u32) -> Self {
        Self {
            client: first.client(),
            began_at: first.called,
            operations: Vec::new(),
            first_event: event_index,
            last_event: event_index,
            outcome: CommitStatus::Aborted,
            timestamp: None,
            accesses: Vec::new(),
        }
    }

    fn on_call(&mut self, operation: usize, op: &'a KVSOperation, is_open: bool) {
        self.operations.push(operation);
        let write = |key, value| ObservedAccess {
            operation,
            is_write: true,
            key,
            value,
            timestamp: None,
        };
        match op {
            KVSOperation::Put(key, value) => self.accesses.push(write(key, Some(value))),
            KVSOperation::Delete(key) => self.accesses.push(write(key, None)),
            _ => {}
        }

        // A write outside of an explicit transaction commits by itself.
        if *op == KVSOperation::Transaction(TransactionOp::Commit) || (op.is_write() && !is_open) {
            self.outcome = CommitStatus::Unknown;
        }
    }

    fn on_return(&mut self, operation: usize, op: &'a KVSOperation, outcome: &'a Outcome) {
        if outcome.is_refused() {
            // If the operation is a write, `on_call` has already recorded it. Remove it again, since it had no effect.
            self.accesses.retain(|access| access.operation != operation);
            return;
        }

        let read = |key, value, timestamp| ObservedAccess {
            operation,
            is_write: false,
            key,
            value,
            timestamp,
        };
        match (outcome, op) {
            (Outcome::Ok(KVSResponse::GetAt(found)), KVSOperation::Get(key)) => {
                self.accesses
                    .push(read(key, Some(&found.value), Some(found.version.number)));
            }
            (Outcome::Ok(KVSResponse::GetResult { values, .. }), KVSOperation::Get(key)) => {
                self.accesses.push(read(key, values.first(), None));
            }
            (Outcome::Ok(KVSResponse::PutAt(version)), _) => self.timestamp = Some(version.number),
            _ => {}
        }
    }

    pub(crate) fn last_write(&self, key: &Key) -> Option<&ObservedAccess<'a>> {
        self.accesses
            .iter()
            .rfind(|access| access.is_write && access.key == key)
    }

    /// Returns the transaction's reads of a key, up to its own first write of that key.
    pub(crate) fn external_reads(&self, key: &Key) -> impl Iterator<Item = &ObservedAccess<'a>> {
        self.accesses
            .iter()
            .filter(move |access| access.key == key)
            .take_while(|access| !access.is_write)
    }
}
