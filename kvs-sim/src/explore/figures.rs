//! Measures a run: how many requests were answered, how fast, how stale reads were, and how many messages it took.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use kvs_check::Budget;
use kvs_process::data::SortedMap;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};

use super::served::{PATIENCE, ServedTime, served};
use crate::check::{CheckedRun, Judge, Judgment, states};
use crate::world::Observer;
use crate::{Ended, History, Input, Operation, Recording, Runner};

/// The measurements of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Measurements {
    /// Every guarantee that applies to the run, with its verdict.
    pub judgements: Vec<Judgment>,
    /// How much of the time clients were served during the faults; see [`served`].
    pub served: Vec<ServedTime>,
    /// The number of requested operations, including those that still wait for their client to be idle.
    pub asked: u64,
    /// The number of answered operations.
    pub answered: u64,
    /// The number of operations that had no effect: refused, or timed out before they could take effect.
    pub failed: u64,
    /// The number of operations that may have taken effect, as far as the client knows.
    pub unknown: u64,
    /// The latency of answered operations, from when they were requested; None if none was answered.
    pub latency: Option<Percentiles>,
    /// The number of answered reads.
    pub reads: u64,
    /// The number of stale reads: those that returned a value which an acknowledged write had replaced before the read
    /// began.
    pub stale: u64,
    /// The greatest staleness of a read: the time between the replacement of its value and its beginning.
    pub staleness: Span,
    /// The number of messages sent, of all kinds.
    pub messages: u64,
    /// The length of the interval that each point of a series covers.
    pub every: Span,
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
    /// Returns the percentiles of these durations; None if there are none.
    pub fn of(mut spans: Vec<Span>) -> Option<Self> {
        spans.sort();
        let at = |percent: usize| spans.get((spans.len() * percent).div_ceil(100).saturating_sub(1)).copied();
        Some(Self { p50: at(50)?, p95: at(95)?, p99: at(99)? })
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
    /// When the request, the reply or the sample behind the value occurred.
    pub at: Time,
}

impl Measurements {
    /// Replays a run up to an instant and measures it, with one point of each series per interval `every`.
    pub fn of(recording: &Recording, until: Time, every: Span) -> Self {
        let (figures, _) = Self::with_runner(recording.clone(), until, every);
        figures
    }

    /// Like [`Self::of`], and returns the run, which can go on.
    pub(super) fn with_runner(recording: Recording, until: Time, every: Span) -> (Self, Runner) {
        let every = every.max(Span::from_ms(1));
        let mut watch = MessageCounter::default();
        let mut runner = Runner::new(recording, &mut watch);
        let mut convergence = Vec::new();
        let mut at = Time::ZERO;
        while at < until {
            at = (at + every).min(until);
            runner.advance_to(at, &mut watch);
            convergence.push(Some(Sample { value: states(runner.world()) as u64, at }));
        }
        let judgements = Judge::new(runner.config()).judge(&CheckedRun::so_far(&runner), Budget::LIVE);
        let (asked, reads) = (asked(runner.inputs(), runner.history()), reads(runner.history()));
        let mut series = Measure::ALL.map(|_| vec![None; convergence.len()]);
        series[Measure::Availability as usize] = availability(&asked, every, until, convergence.len());
        for ask in &asked {
            if let (Some(took), Some(index)) = (ask.latency(), interval_of(ask.at, every, convergence.len())) {
                raise(&mut series[Measure::Latency as usize][index], took.as_us(), ask.at);
            }
        }
        for read in &reads {
            if let Some(index) = interval_of(read.called, every, convergence.len()) {
                raise(&mut series[Measure::Staleness as usize][index], read.age.as_us(), read.ended);
            }
        }
        series[Measure::Convergence as usize] = convergence;
        let count =
            |what: fn(&Outcome) -> bool| asked.iter().filter(|ask| ask.outcome().is_some_and(what)).count() as u64;
        let figures = Self {
            judgements,
            served: served(runner.recording(), runner.history(), until),
            asked: asked.len() as u64,
            answered: count(Outcome::is_success),
            failed: count(|outcome| !outcome.is_success() && !is_unknown(outcome)),
            unknown: count(is_unknown),
            latency: Percentiles::of(asked.iter().filter_map(Requested::latency).collect()),
            reads: reads.len() as u64,
            stale: reads.iter().filter(|read| read.age > Span::ZERO).count() as u64,
            staleness: reads.iter().map(|read| read.age).max().unwrap_or(Span::ZERO),
            messages: watch.messages,
            every,
            series,
        };
        (figures, runner)
    }

    /// Returns a measure over time: one point per interval [`every`](Self::every), from the beginning; None where there
    /// was nothing to measure.
    pub fn series(&self, measure: Measure) -> &[Option<Sample>] {
        &self.series[measure as usize]
    }

    /// The number of operations that were still open at the end.
    pub fn open(&self) -> u64 {
        self.asked - self.answered - self.failed - self.unknown
    }

    /// The number of messages per requested operation, in tenths; None if no operation was requested.
    pub fn tenths_of_messages_an_operation(&self) -> Option<u64> {
        (self.messages * 10).checked_div(self.asked)
    }
}

#[derive(Default)]
struct MessageCounter {
    messages: u64,
}

impl Observer for MessageCounter {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        self.messages += u64::from(matches!(event, WorldEvent::Sent { .. }));
    }
}

/// An operation, timed from when it was requested. Its client may have started it later, after another operation.
struct Requested<'a> {
    at: Time,
    ended: Option<&'a Ended>,
}

impl Requested<'_> {
    fn outcome(&self) -> Option<&Outcome> {
        self.ended.map(|ended| &ended.outcome)
    }

    /// The latency; None if it was not answered.
    fn latency(&self) -> Option<Span> {
        self.ended.filter(|ended| ended.outcome.is_success()).map(|ended| ended.at.since(self.at))
    }
}

fn is_unknown(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Maybe | Outcome::MaybeClosed)
}

/// Returns all requested operations. A recorded call may wait until its client is idle; random traffic starts at once.
fn asked<'a>(inputs: &[(crate::world::Moment, Input)], history: &'a History) -> Vec<Requested<'a>> {
    let mut calls: SortedMap<NodeId, VecDeque<(Time, &KVSOperation)>> = SortedMap::new();
    for (at, input) in inputs {
        if let Input::Call { client, call } = input {
            calls.entry(*client).or_default().push_back((at.time, &call.op));
        }
    }
    let mut asked = Vec::with_capacity(history.operations().len());
    for operation in history.operations() {
        let calls = calls.entry(operation.client()).or_default();
        // The client may have turned a put into a conditional put.
        let is_same = |op: &KVSOperation| {
            op == operation.op() || (op.is_write() && !op.puts().is_empty() && op.puts() == operation.op().puts())
        };
        let is_recorded = calls.front().is_some_and(|(at, op)| *at <= operation.called && is_same(op));
        let at = if is_recorded { calls.pop_front().map(|(at, _)| at) } else { None };
        asked.push(Requested { at: at.unwrap_or(operation.called), ended: operation.ended.as_ref() });
    }
    let waiting = calls.into_values().flatten().map(|(at, _)| Requested { at, ended: None });
    asked.extend(waiting);
    asked
}

/// Returns the percentage of operations in each interval that were answered in time. Leaves out open operations that
/// may still make it.
fn availability(asked: &[Requested<'_>], every: Span, until: Time, length: usize) -> Vec<Option<Sample>> {
    #[derive(Clone, Default)]
    struct Tally {
        all: u64,
        served: u64,
        /// When the first operation that was not served was requested.
        missed: Option<Time>,
        first: Option<Time>,
    }
    let mut tallies = vec![Tally::default(); length];
    for ask in asked {
        let Some(index) = interval_of(ask.at, every, length) else { continue };
        let is_served = ask.latency().is_some_and(|took| took <= PATIENCE);
        let is_early = ask.ended.is_none() && until.since(ask.at) <= PATIENCE;
        if is_early {
            continue;
        }
        let tally = &mut tallies[index];
        tally.all += 1;
        tally.served += u64::from(is_served);
        tally.first = tally.first.into_iter().chain([ask.at]).min();
        if !is_served {
            tally.missed = tally.missed.into_iter().chain([ask.at]).min();
        }
    }
    let point = |tally: Tally| {
        let value = (tally.served * 100).checked_div(tally.all)?;
        Some(Sample { value, at: tally.missed.or(tally.first)? })
    };
    tallies.into_iter().map(point).collect()
}

/// The index of the interval that contains an instant; None if it lies after the last one.
fn interval_of(at: Time, every: Span, length: usize) -> Option<usize> {
    let index = usize::try_from(at.as_us() / every.as_us().max(1)).ok()?;
    (index < length).then_some(index)
}

fn raise(point: &mut Option<Sample>, value: u64, at: Time) {
    if point.is_none_or(|point| point.value < value) {
        *point = Some(Sample { value, at });
    }
}

/// An answered read.
struct AnsweredRead {
    called: Time,
    ended: Time,
    /// The staleness of the returned value when the read began.
    age: Span,
}

/// A write of one key.
#[derive(Clone)]
struct TimedWrite<'a> {
    /// The new value; None for a delete.
    value: Option<&'a Value>,
    called: Time,
    /// When the write ended for good; None if it may still take effect.
    ended: Option<Time>,
    is_acknowledged: bool,
}

fn reads(history: &History) -> Vec<AnsweredRead> {
    let mut writes: SortedMap<&Key, Vec<TimedWrite<'_>>> = SortedMap::new();
    for operation in history.operations() {
        let (key, value) = match operation.op() {
            KVSOperation::Put(key, value)
            | KVSOperation::PutIf(key, value, _)
            | KVSOperation::PutFor(key, value, _) => (key, Some(value)),
            KVSOperation::Delete(key) => (key, None),
            _ => continue,
        };
        let ended = operation.ended.as_ref();
        let is_acknowledged = ended.is_some_and(|ended| ended.outcome.is_success());
        let ended = ended.filter(|ended| ended.outcome != Outcome::Maybe).map(|ended| ended.at);
        writes.entry(key).or_default().push(TimedWrite { value, called: operation.called, ended, is_acknowledged });
    }
    let read = |operation: &Operation| {
        let KVSOperation::Get(key) = operation.op() else { return None };
        let ended = operation.ended.as_ref()?;
        let Outcome::Ok(response) = &ended.outcome else { return None };
        let values = response.values()?;
        let writes = writes.get(key).map(Vec::as_slice).unwrap_or_default();
        Some(AnsweredRead {
            called: operation.called,
            ended: ended.at,
            age: staleness(values, writes, operation.called),
        })
    };
    history.operations().iter().filter_map(read).collect()
}

/// Returns how long the returned value had been replaced when the read began; zero if it had not. A later write
/// replaces a value if it began after the value's own write had ended and was acknowledged; the time counts from the
/// first such acknowledgment. Of several values, or several writes of one value, the newest counts.
fn staleness(values: &[Value], writes: &[TimedWrite<'_>], now: Time) -> Span {
    let replaced_for = |over: Option<Time>| {
        let Some(over) = over else { return Span::ZERO };
        let later = writes.iter().filter(|write| write.is_acknowledged && write.called >= over);
        later.filter_map(|write| write.ended).min().map_or(Span::ZERO, |ended| now.since(ended))
    };
    let wrote = |write: &&TimedWrite<'_>| match write.value {
        Some(value) => values.contains(value),
        None => values.is_empty(),
    };
    let of_writes = writes.iter().filter(wrote).map(|write| replaced_for(write.ended));
    let of_the_beginning = values.is_empty().then(|| replaced_for(Some(Time::ZERO)));
    of_writes.chain(of_the_beginning).min().unwrap_or(Span::ZERO)
}
