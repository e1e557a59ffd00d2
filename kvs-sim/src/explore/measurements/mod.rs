//! Measures a run: how many requests were answered and how fast, how stale reads were, and how many messages were sent.
//!
//! [`Measurements`] has totals for the whole run, and a time series for each [`Measure`]. Latency counts from the
//! moment at which an operation was requested, so it includes any time that the operation has spent queued at a busy
//! client.

mod series;
mod staleness;

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use kvs_check::Budget;
use kvs_process::data::SortedMap;
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};

use self::series::Intervals;
use self::staleness::answered_reads;
use super::served::{ServedTime, served};
use crate::check::{CheckedRun, Judge, Judgment, count_distinct_states};
use crate::world::{Moment, Observer};
use crate::{History, Input, Operation, OperationEnd, Recording, Runner};

/// The measurements of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Measurements {
    /// Every guarantee that applies to the run, with its verdict.
    pub judgments: Vec<Judgment>,
    /// How much of the time clients were served during the faults; see [`served`].
    pub served: Vec<ServedTime>,
    /// The number of requested operations, including those that still wait for their client to be idle.
    pub requested: u64,
    /// The number of answered operations.
    pub answered: u64,
    /// The number of operations that had no effect: refused, or timed out before they could take effect.
    pub failed: u64,
    /// The number of operations whose client doesn't know whether they took effect.
    pub unknown: u64,
    /// The latency of answered operations, counted from when they were requested. `None` if no operation was answered.
    pub latency: Option<Percentiles>,
    /// The number of answered reads.
    pub reads: u64,
    /// The number of stale reads: those that returned a value which an acknowledged write had replaced before the read
    /// began.
    pub stale: u64,
    /// The worst staleness of any read: how long its value had already been replaced when the read began.
    pub staleness: Span,
    /// The number of messages sent, of all kinds.
    pub messages: u64,
    /// The length of the interval that each point of a series covers.
    pub every: Span,
    /// The time series, indexed by [`Measure`].
    series: [Vec<Option<Sample>>; Measure::ALL.len()],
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

/// A quantity that is measured over time. Operations and reads count for the interval in which they began.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Measure {
    /// The percentage of operations that were answered within a second.
    Availability,
    /// The highest latency of an answered operation, in microseconds.
    Latency,
    /// The greatest staleness of a read, in microseconds.
    Staleness,
    /// The number of different states among servers that should have the same state.
    Convergence,
}

impl Measure {
    /// All measures.
    pub const ALL: [Self; 4] = [Self::Availability, Self::Latency, Self::Staleness, Self::Convergence];
}

/// A point of a series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sample {
    /// The measured value, in the unit of its [`Measure`].
    pub value: u64,
    /// When the event that determines the value happened, such as the slowest request of the interval.
    pub at: Time,
}

impl Measurements {
    /// Replays a run up to `until` and measures it. Each point of a time series covers an interval of length `every`.
    pub fn from_recording(recording: &Recording, until: Time, every: Span) -> Self {
        let (measurements, _) = Self::with_runner(recording.clone(), until, every);
        measurements
    }

    /// Like [`Measurements::from_recording`], but also returns the runner, so that the caller can continue the run.
    pub(super) fn with_runner(recording: Recording, until: Time, every: Span) -> (Self, Runner) {
        let every = every.max(Span::from_ms(1));
        let mut counter = MessageCounter::default();
        let mut runner = Runner::new(recording, &mut counter);

        let mut convergence = Vec::new();
        let mut at = Time::ZERO;
        while at < until {
            at = (at + every).min(until);
            runner.advance_to(at, &mut counter);
            convergence.push(Some(Sample {
                value: count_distinct_states(runner.world()) as u64,
                at,
            }));
        }

        let operations = requested_operations(runner.inputs(), runner.history());
        let reads = answered_reads(runner.history());
        let intervals = Intervals {
            length: every,
            count: convergence.len(),
        };
        // The order must match the variants of `Measure`.
        let series = [
            series::availability(&operations, intervals, until),
            series::latency(&operations, intervals),
            series::staleness(&reads, intervals),
            convergence,
        ];

        let count = |predicate: fn(&Outcome) -> bool| {
            operations
                .iter()
                .filter(|operation| operation.outcome().is_some_and(predicate))
                .count() as u64
        };
        let measurements = Self {
            judgments: Judge::new(runner.config()).judge(&CheckedRun::so_far(&runner), Budget::LIVE),
            served: served(runner.recording(), runner.history(), until),
            requested: operations.len() as u64,
            answered: count(Outcome::is_success),
            failed: count(|outcome| !outcome.is_success() && !is_unknown(outcome)),
            unknown: count(is_unknown),
            latency: Percentiles::from_spans(operations.iter().filter_map(RequestedOperation::latency).collect()),
            reads: reads.len() as u64,
            stale: reads.iter().filter(|read| read.staleness > Span::ZERO).count() as u64,
            staleness: reads.iter().map(|read| read.staleness).max().unwrap_or(Span::ZERO),
            messages: counter.messages,
            every,
            series,
        };
        (measurements, runner)
    }

    /// Returns a measure over time, with one point for each interval since the start of the run. A point is `None` if
    /// its interval had nothing to measure.
    pub fn series(&self, measure: Measure) -> &[Option<Sample>] {
        &self.series[measure as usize]
    }

    /// The number of operations that were still open at the end.
    pub fn open(&self) -> u64 {
        self.requested - self.answered - self.failed - self.unknown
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
    fn outcome(&self) -> Option<&Outcome> {
        self.ended.map(|ended| &ended.outcome)
    }

    /// Returns the time from the request to the answer, or `None` if there was no answer.
    fn latency(&self) -> Option<Span> {
        self.ended
            .filter(|ended| ended.outcome.is_success())
            .map(|ended| ended.at.since(self.at))
    }
}

fn is_unknown(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Maybe | Outcome::MaybeClosed)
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
