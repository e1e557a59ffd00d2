//! The history of a run: which operations the clients called, and what those returned.
//!
//! This is all that clients can see of a store, and it is the input of the consistency checkers. A [`History`] collects
//! it by observing a world. A [`RecentHistory`] can also forget old operations and rewind, for long interactive runs.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Outcome, Request, RequestId};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};
use serde::Serialize;

use crate::world::Observer;

/// A client operation, from its first request to its final outcome, including all retries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Operation {
    /// The request ID.
    pub id: RequestId,
    /// The request, with its causal context.
    pub request: Arc<Request>,
    /// When the client called it.
    pub called: Time,
    /// The outcome; None while the operation is pending.
    pub ended: Option<OperationEnd>,
}

/// The end of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OperationEnd {
    /// When it ended.
    pub at: Time,
    /// The outcome that the client knows.
    pub outcome: Outcome,
}

impl Operation {
    /// Whether the client got a response other than a refusal.
    pub fn is_answered(&self) -> bool {
        self.ended.as_ref().is_some_and(|ended| ended.outcome.is_success())
    }

    /// Whether the client got such a response at or before `time`.
    pub fn is_answered_by(&self, time: Time) -> bool {
        self.is_answered() && self.ended.as_ref().is_some_and(|ended| ended.at <= time)
    }

    /// Returns the client's node ID.
    pub fn client(&self) -> NodeId {
        self.id.client.node
    }

    /// Returns the requested operation.
    pub fn op(&self) -> &KVSOperation {
        &self.request.op
    }

    /// Whether the operation begins a transaction. A `begin` that was refused, for example because a transaction was
    /// already open, doesn't count.
    pub fn begins_transaction(&self) -> bool {
        let is_refused = self.ended.as_ref().is_some_and(|ended| ended.outcome.is_refused());
        *self.op() == KVSOperation::Transaction(TransactionOp::Begin) && !is_refused
    }
}

/// A call or a return. Both carry the number of the operation, counted from the start of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum HistoryEvent {
    /// The operation began.
    Called(usize),
    /// The operation ended.
    Returned(usize),
}

/// The history of all clients since the beginning of the run: their calls and returns. The number of an operation is
/// its index.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct History {
    operations: Vec<Operation>,
    events: Vec<HistoryEvent>,
    /// How many of the oldest operations are missing from `operations`. Only a [`RecentHistory`] leaves any out.
    #[serde(skip)]
    operations_before: usize,
    /// The number of calls and returns before the first one in `events`.
    #[serde(skip)]
    events_before: usize,
    /// The numbers of the operations that have not ended.
    #[serde(skip)]
    pending: SortedMap<RequestId, usize>,
}

/// The latest part of a history.
///
/// Operations are numbered from the beginning of the run, and keep their numbers when [`forget`](Self::forget) removes
/// older ones, so a number can't be used as an index. The checkers need the [`whole`](Self::whole) history.
#[derive(Clone, Debug)]
pub struct RecentHistory(History);

impl History {
    /// Returns all operations, in the order of their calls.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// Returns the calls and returns in the order in which they happened, even within the same microsecond.
    pub fn events(&self) -> &[HistoryEvent] {
        &self.events
    }

    /// Returns the last operation that a client has called.
    pub fn last_of(&self, client: NodeId) -> Option<&Operation> {
        self.operations()
            .iter()
            .rev()
            .find(|operation| operation.client() == client)
    }

    /// Returns the latency of each request that has succeeded after `from`.
    pub fn latencies_after(&self, from: Time) -> Vec<Span> {
        let latency = |operation: &Operation| {
            let ended = operation
                .ended
                .as_ref()
                .filter(|ended| ended.at > from && ended.outcome.is_success())?;
            Some(ended.at.since(operation.called))
        };
        self.operations.iter().filter_map(latency).collect()
    }

    /// Returns the operation with this number, if it is stored.
    fn operation_mut(&mut self, number: usize) -> Option<&mut Operation> {
        self.operations.get_mut(number.checked_sub(self.operations_before)?)
    }
}

impl RecentHistory {
    /// Creates an empty history for a run that has already had `operations` operations, so that numbering continues
    /// from there.
    pub fn after(operations: usize) -> Self {
        Self(History {
            operations_before: operations,
            ..History::default()
        })
    }

    /// Returns the complete history, or `None` if its beginning is missing.
    pub fn whole(&self) -> Option<&History> {
        (self.0.operations_before == 0 && self.0.events_before == 0).then_some(&self.0)
    }

    /// Returns a history of only those stored operations that were called within this range of calls and returns.
    pub fn excerpt(&self, events: Range<usize>) -> History {
        let [start, end] = [events.start, events.end].map(|event| event.saturating_sub(self.0.events_before));
        let mut excerpt = History::default();
        let mut first = None;
        for event in self.0.events.iter().take(end).skip(start) {
            match *event {
                HistoryEvent::Called(number) => {
                    let first = *first.get_or_insert(number);
                    excerpt.events.push(HistoryEvent::Called(number - first));
                    excerpt.operations.extend(self.operation(number).cloned());
                }
                HistoryEvent::Returned(number) => {
                    let index = first.and_then(|first| number.checked_sub(first));
                    excerpt.events.extend(index.map(HistoryEvent::Returned));
                }
            }
        }
        excerpt
    }

    /// Returns the stored operations, and the number of the first.
    pub fn stored(&self) -> (&[Operation], usize) {
        (&self.0.operations, self.0.operations_before)
    }

    /// Iterates over the stored operations with their numbers, in the order of their calls.
    pub fn numbered(&self) -> impl DoubleEndedIterator<Item = (usize, &Operation)> + ExactSizeIterator {
        let before = self.0.operations_before;
        self.0
            .operations
            .iter()
            .enumerate()
            .map(move |(index, operation)| (before + index, operation))
    }

    /// Iterates over the stored operations that were called at or before `until`, latest first.
    pub fn latest(&self, until: Time) -> impl Iterator<Item = &Operation> {
        self.0
            .operations
            .iter()
            .rev()
            .skip_while(move |operation| operation.called > until)
    }

    /// Returns the operation with this number, if it is stored.
    pub fn operation(&self, number: usize) -> Option<&Operation> {
        self.0.operations.get(number.checked_sub(self.0.operations_before)?)
    }

    /// Returns the number of calls and returns, including forgotten ones.
    pub fn event_count(&self) -> usize {
        self.0.events_before + self.0.events.len()
    }

    /// Forgets the first `events` calls and returns of the run, along with the operations that those calls began.
    pub fn forget(&mut self, events: usize) {
        let history = &mut self.0;
        let count = events.saturating_sub(history.events_before).min(history.events.len());
        history.events_before += count;
        let removed = history.events.drain(..count);
        let calls = removed.filter(|event| matches!(event, HistoryEvent::Called(_))).count();
        history.operations.drain(..calls);
        history.operations_before += calls;
    }

    /// Undoes all but the first `events` calls and returns of the run. An operation whose return is undone is pending
    /// again.
    pub fn rewind(&mut self, events: usize) {
        while self.event_count() > events
            && let Some(event) = self.0.events.pop()
        {
            match event {
                HistoryEvent::Called(_) => {
                    if let Some(operation) = self.0.operations.pop() {
                        self.0.pending.remove(&operation.id);
                    }
                }
                HistoryEvent::Returned(number) => {
                    if let Some(operation) = self.0.operation_mut(number) {
                        operation.ended = None;
                        let id = operation.id;
                        self.0.pending.insert(id, number);
                    }
                }
            }
        }
    }
}

impl Observer for RecentHistory {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.0.on_event(now, event);
    }
}

impl Observer for History {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        let WorldEvent::ToOutside { message, .. } = event else {
            return;
        };
        match message {
            Message::Called(request) => {
                let number = self.operations_before + self.operations.len();
                self.pending.insert(request.id, number);
                self.events.push(HistoryEvent::Called(number));
                self.operations.push(Operation {
                    id: request.id,
                    request: request.clone(),
                    called: now,
                    ended: None,
                });
            }
            Message::Returned(returned) => {
                // Ignore the return of an operation that was called before this history began.
                let Some(number) = self.pending.remove(&returned.id) else {
                    return;
                };
                self.events.push(HistoryEvent::Returned(number));
                if let Some(operation) = self.operation_mut(number) {
                    operation.ended = Some(OperationEnd {
                        at: now,
                        outcome: returned.outcome.clone(),
                    });
                }
            }
            _ => {}
        }
    }
}
