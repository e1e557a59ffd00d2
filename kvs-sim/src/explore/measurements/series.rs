//! Turns the operations of a run into time series.
//!
//! A series has one point for each of the run's [`Intervals`], which covers the operations that began in that interval.
//! The point is `None` if there was nothing to measure.

use alloc::vec::Vec;

use kvs_process::time::{Span, Time};

use super::staleness::MeasuredRead;
use super::{RequestedOperation, Sample};
use crate::explore::served::REPLY_DEADLINE;

/// The division of a run into equal intervals, one for each point of a time series.
#[derive(Clone, Copy)]
pub(super) struct Intervals {
    pub(super) length: Span,
    pub(super) count: usize,
}

impl Intervals {
    /// Returns the index of the interval that contains `at`, or `None` if `at` is after the last interval.
    fn index_of(self, at: Time) -> Option<usize> {
        let index = usize::try_from(at.as_us() / self.length.as_us().max(1)).ok()?;
        (index < self.count).then_some(index)
    }
}

/// Returns the percentage of operations in each interval that were answered in time. The run ends at `until`.
pub(super) fn availability(
    operations: &[RequestedOperation<'_>],
    intervals: Intervals,
    until: Time,
) -> Vec<Option<Sample>> {
    let mut counts = vec![IntervalAvailability::default(); intervals.count];
    for operation in operations {
        // An operation that can still meet its deadline counts neither as served nor as missed.
        let is_undecided = operation.ended.is_none() && until.since(operation.at) <= REPLY_DEADLINE;
        if !is_undecided && let Some(index) = intervals.index_of(operation.at) {
            counts[index].add(operation);
        }
    }
    counts.iter().map(IntervalAvailability::sample).collect()
}

/// Counts how many of the operations in one interval were answered in time.
#[derive(Clone, Default)]
struct IntervalAvailability {
    requested: u64,
    served: u64,
    first_request: Option<Time>,
    first_missed_request: Option<Time>,
}

impl IntervalAvailability {
    fn add(&mut self, operation: &RequestedOperation<'_>) {
        let earliest = |known: Option<Time>| known.map_or(operation.at, |known| known.min(operation.at));
        self.requested += 1;
        self.first_request = Some(earliest(self.first_request));
        if operation.latency().is_some_and(|latency| latency <= REPLY_DEADLINE) {
            self.served += 1;
        } else {
            self.first_missed_request = Some(earliest(self.first_missed_request));
        }
    }

    fn sample(&self) -> Option<Sample> {
        let percent = (self.served * 100).checked_div(self.requested)?;
        let at = self.first_missed_request.or(self.first_request)?;
        Some(Sample { value: percent, at })
    }
}

/// Returns the highest latency in each interval, in microseconds.
pub(super) fn latency(operations: &[RequestedOperation<'_>], intervals: Intervals) -> Vec<Option<Sample>> {
    let mut series = vec![None; intervals.count];
    for operation in operations {
        if let Some(latency) = operation.latency()
            && let Some(index) = intervals.index_of(operation.at)
        {
            let sample = Sample {
                value: latency.as_us(),
                at: operation.at,
            };
            keep_maximum(&mut series[index], sample);
        }
    }
    series
}

/// Returns the greatest staleness of a read in each interval, in microseconds.
pub(super) fn staleness(reads: &[MeasuredRead], intervals: Intervals) -> Vec<Option<Sample>> {
    let mut series = vec![None; intervals.count];
    for read in reads {
        if let Some(index) = intervals.index_of(read.called) {
            let sample = Sample {
                value: read.staleness.as_us(),
                at: read.ended,
            };
            keep_maximum(&mut series[index], sample);
        }
    }
    series
}

fn keep_maximum(point: &mut Option<Sample>, sample: Sample) {
    if point.is_none_or(|point| point.value < sample.value) {
        *point = Some(sample);
    }
}
