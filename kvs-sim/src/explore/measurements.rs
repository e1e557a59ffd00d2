//! Measures what a run's requests have cost: how long they took, and how many messages were sent.
//!
//! Latency counts from the moment at which an operation was requested, so it includes any time that the operation has
//! spent queued at a busy client.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};

use crate::world::{Moment, Observer};
use crate::{History, Input, Operation, OperationEnd, Recording, Runner};

/// The measurements of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Measurements {
    /// The number of requested operations, including those that still wait for their client to be idle.
    pub requested: u64,
    /// The latency of answered operations, counted from when they were requested. `None` if no operation was answered.
    pub latency: Option<Percentiles>,
    /// The number of messages sent, of all kinds.
    pub messages: u64,
}

/// The median, 95th and 99th percentile of a duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Percentiles {
    /// The median.
    pub p50: Span,
    /// The 95th percentile.
    pub p95: Span,
    /// The 99th percentile.
    pub p99: Span,
}

impl Percentiles {
    /// Returns the percentiles of these durations; `None` if there are none.
    pub fn from_spans(mut spans: Vec<Span>) -> Option<Self> {
        spans.sort();
        let percentile = |percent: usize| {
            let rank = (spans.len() * percent).div_ceil(100);
            spans.get(rank.saturating_sub(1)).copied()
        };
        Some(Self {
            p50: percentile(50)?,
            p95: percentile(95)?,
            p99: percentile(99)?,
        })
    }
}

impl Measurements {
    /// Replays a run up to `until` and measures it.
    pub fn from_recording(recording: &Recording, until: Time) -> Self {
        let mut counter = MessageCounter::default();
        let mut runner = Runner::new(recording.clone(), &mut counter);
        runner.advance_to(until, &mut counter);

        let operations = requested_operations(runner.inputs(), runner.history());
        Self {
            requested: operations.len() as u64,
            latency: Percentiles::from_spans(operations.iter().filter_map(RequestedOperation::latency).collect()),
            messages: counter.messages,
        }
    }

    /// Returns the average number of messages for ten requested operations, or `None` if none was requested.
    pub fn messages_per_ten_operations(&self) -> Option<u64> {
        (self.messages * 10).checked_div(self.requested)
    }
}

#[derive(Default)]
struct MessageCounter {
    messages: u64,
}

impl Observer for MessageCounter {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if matches!(event, WorldEvent::Sent { .. }) {
            self.messages += 1;
        }
    }
}

/// An operation, timed from when it was requested. Its client may have started it later, after another operation.
struct RequestedOperation<'a> {
    at: Time,
    ended: Option<&'a OperationEnd>,
}

impl RequestedOperation<'_> {
    /// Returns the time from the request to the answer, or `None` if there was no answer.
    fn latency(&self) -> Option<Span> {
        self.ended
            .filter(|ended| ended.outcome.is_success())
            .map(|ended| ended.at.since(self.at))
    }
}

/// Returns all requested operations, including those that their clients haven't started yet.
///
/// The history only says when a client started an operation, so the time at which it was requested comes from the
/// matching `Input::Call`. Operations of random traffic have no such input, but they never wait, so their start time is
/// used.
fn requested_operations<'a>(inputs: &[(Moment, Input)], history: &'a History) -> Vec<RequestedOperation<'a>> {
    let mut queues: SortedMap<NodeId, VecDeque<(Time, &KVSOperation)>> = SortedMap::new();
    for (at, input) in inputs {
        if let Input::Call { client, call } = input {
            queues.entry(*client).or_default().push_back((at.time, &call.op));
        }
    }

    let mut requested = Vec::with_capacity(history.operations().len());
    for operation in history.operations() {
        let queue = queues.entry(operation.client()).or_default();
        let at = match queue.front() {
            Some(&(at, op)) if at <= operation.called && carries_out(operation, op) => {
                queue.pop_front();
                at
            }
            _ => operation.called,
        };
        requested.push(RequestedOperation {
            at,
            ended: operation.ended.as_ref(),
        });
    }

    let not_started = queues
        .into_values()
        .flatten()
        .map(|(at, _)| RequestedOperation { at, ended: None });
    requested.extend(not_started);
    requested
}

/// Whether `operation` does what was requested. The two can differ if the client turns a put into a conditional put.
fn carries_out(operation: &Operation, requested: &KVSOperation) -> bool {
    if requested == operation.op() {
        return true;
    }
    requested.is_write() && !requested.puts().is_empty() && requested.puts() == operation.op().puts()
}
