//! Groups the operations of clients into the transactions that they belong to.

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
    /// Its first and its last event, as indices into the history's events.
    pub(crate) began: u32,
    pub(crate) last_event: u32,
    /// It counts as aborted until its client asks to commit it.
    pub(crate) outcome: CommitStatus,
    /// The commit timestamp, if its client was told it.
    pub(crate) timestamp: Option<Timestamp>,
    /// Its writes, and its reads that were answered, in order.
    pub(crate) accesses: Vec<Access<'a>>,
}

/// A read or a write of a transaction.
pub(crate) struct Access<'a> {
    /// The operation, as an index into the history.
    pub(crate) operation: usize,
    pub(crate) is_write: bool,
    pub(crate) key: &'a Key,
    /// None: it deleted the key, or found no value.
    pub(crate) value: Option<&'a Value>,
    /// The commit timestamp of the version that a read returned.
    pub(crate) timestamp: Option<Timestamp>,
}

/// Returns the transactions in the first `events` events of a history, in the order in which they began.
pub(crate) fn transactions(history: &History, events: usize) -> Vec<ObservedTransaction<'_>> {
    let mut all: Vec<ObservedTransaction<'_>> = Vec::new();
    // For each client: its last transaction, and whether it has begun this one and not yet ended it.
    let mut last: SortedMap<NodeId, (usize, bool)> = SortedMap::new();
    for (moment, event) in (0..).zip(history.events()).take(events) {
        let (HistoryEvent::Called(index) | HistoryEvent::Returned(index)) = *event;
        let operation = &history.operations()[index];
        let (client, op) = (operation.client(), operation.op());
        let (mut current, mut is_open) = last.get(&client).copied().unwrap_or_default();
        if let HistoryEvent::Called(_) = event {
            if !is_open || operation.begins_transaction() {
                (current, is_open) = (all.len(), operation.begins_transaction());
                all.push(ObservedTransaction::new(operation, moment));
            }
            all[current].called(index, op, is_open);
        } else if let Some(ended) = &operation.ended {
            is_open &= !matches!(op, KVSOperation::Transaction(TransactionOp::Commit | TransactionOp::Abort));
            all[current].returned(index, op, &ended.outcome, (!is_open).then_some(moment));
        }
        all[current].last_event = moment;
        last.insert(client, (current, is_open));
    }
    all
}

impl<'a> ObservedTransaction<'a> {
    fn new(first: &Operation, moment: u32) -> Self {
        Self {
            client: first.client(),
            began_at: first.called,
            operations: Vec::new(),
            began: moment,
            last_event: moment,
            outcome: CommitStatus::Aborted,
            timestamp: None,
            accesses: Vec::new(),
        }
    }

    fn called(&mut self, operation: usize, op: &'a KVSOperation, is_open: bool) {
        self.operations.push(operation);
        let write = |key, value| Access { operation, is_write: true, key, value, timestamp: None };
        match op {
            KVSOperation::Put(key, value) => self.accesses.push(write(key, Some(value))),
            KVSOperation::Delete(key) => self.accesses.push(write(key, None)),
            _ => {}
        }
        if *op == KVSOperation::Transaction(TransactionOp::Commit) || (op.is_write() && !is_open) {
            self.outcome = CommitStatus::Unknown;
        }
    }

    /// `end` is the index of this event if it ends the transaction.
    fn returned(&mut self, operation: usize, op: &'a KVSOperation, outcome: &'a Outcome, end: Option<u32>) {
        let read = |key, value, timestamp| Access { operation, is_write: false, key, value, timestamp };
        match (outcome, op) {
            (Outcome::Ok(KVSResponse::GetAt(found)), KVSOperation::Get(key)) => {
                self.accesses.push(read(key, Some(&found.value), Some(found.version.number)));
            }
            (Outcome::Ok(KVSResponse::GetResult { values, .. }), KVSOperation::Get(key)) => {
                self.accesses.push(read(key, values.first(), None));
            }
            (Outcome::Ok(KVSResponse::PutAt(version)), _) => self.timestamp = Some(version.number),
            _ if outcome.is_refused() => self.accesses.retain(|access| access.operation != operation),
            _ => {}
        }
        let Some(ended) = end else { return };
        self.outcome = match outcome {
            _ if *op == KVSOperation::Transaction(TransactionOp::Abort) => CommitStatus::Aborted,
            Outcome::Ok(response) if response.refusal().is_none() => CommitStatus::Committed { ended },
            Outcome::Maybe | Outcome::MaybeClosed => CommitStatus::Unknown,
            _ => CommitStatus::Aborted,
        };
    }

    /// Returns its last write of a key.
    pub(crate) fn write(&self, key: &Key) -> Option<&Access<'a>> {
        self.accesses.iter().rfind(|access| access.is_write && access.key == key)
    }

    /// Returns its reads of a key before it wrote the key itself.
    pub(crate) fn reads(&self, key: &Key) -> impl Iterator<Item = &Access<'a>> {
        self.accesses.iter().filter(move |access| access.key == key).take_while(|access| !access.is_write)
    }
}
