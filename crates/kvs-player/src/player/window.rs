//! The part of a run's trace and history that is kept in memory.
//!
//! The trace lists everything that happens, and the history lists the clients' calls and returns. A run can go on
//! forever, so a [`TraceWindow`] drops the oldest of both. It also remembers how long they were after each step (an
//! event or an input), which lets the player look at an earlier moment without recording it again.

use kvs_process::process::SourceLine;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;
use kvs_sim::{Input, RecentHistory, Trace, TraceEntry};

/// The number of trace entries that a window holds before it drops the oldest quarter.
const INITIAL_CAPACITY: usize = 80_000;
/// The capacity doesn't go below this, even when memory is short.
const CAPACITY_MIN: usize = 1_000;

/// The trace and history of a range of steps. Steps and entries are numbered from the beginning of the run.
pub(super) struct TraceWindow {
    trace: Trace,
    history: RecentHistory,
    /// The lengths of the trace and the history after each step, beginning with `first_step`.
    steps: Vec<TraceLengths>,
    first_step: u64,
    /// The number of trace entries that precede the window.
    dropped_entries: usize,
    capacity: usize,
}

/// The lengths of the trace and the history, including their dropped parts.
#[derive(Clone, Copy, Default)]
pub(super) struct TraceLengths {
    /// The number of trace entries.
    pub(super) entries: usize,
    /// The number of calls and returns in the history.
    pub(super) events: usize,
}

impl TraceWindow {
    /// Creates an empty window at the beginning of a run.
    pub(super) fn new() -> Self {
        Self {
            trace: Trace::default(),
            history: RecentHistory::after(0),
            steps: Vec::new(),
            first_step: 0,
            dropped_entries: 0,
            capacity: INITIAL_CAPACITY,
        }
    }

    /// Empties the window, and lets it start after the given numbers of steps, trace entries and client operations.
    pub(super) fn restart_after(&mut self, step: u64, entries: usize, operations: usize) {
        *self = Self {
            history: RecentHistory::after(operations),
            first_step: step,
            dropped_entries: entries,
            // The capacity may have been lowered because memory is short.
            capacity: self.capacity,
            ..Self::new()
        };
    }

    pub(super) fn history(&self) -> &RecentHistory {
        &self.history
    }

    pub(super) fn trace(&self) -> &[TraceEntry] {
        self.trace.entries()
    }

    pub(super) fn dropped_entries(&self) -> usize {
        self.dropped_entries
    }

    pub(super) fn first_step(&self) -> u64 {
        self.first_step
    }

    pub(super) fn last_step(&self) -> u64 {
        self.first_step + self.steps.len().saturating_sub(1) as u64
    }

    /// Returns the lengths that the trace and the history had after `step`, or `None` if that step lies outside the
    /// window.
    pub(super) fn lengths_at(&self, step: u64) -> Option<TraceLengths> {
        let offset = step.checked_sub(self.first_step)?;
        self.steps.get(usize::try_from(offset).ok()?).copied()
    }

    pub(super) fn record_input(&mut self, time: Time, input: Input) {
        self.trace.record_input(time, input);
    }

    /// Records the lengths of the trace and the history at the end of a step, and drops old entries if there are too
    /// many.
    pub(super) fn finish_step(&mut self) {
        let entries = self.dropped_entries + self.trace.entries().len();
        self.steps.push(TraceLengths {
            entries,
            events: self.history.event_count(),
        });
        if self.trace.entries().len() > self.capacity {
            self.drop_oldest(self.capacity / 4);
        }
    }

    /// Halves the capacity, and drops the oldest entries to fit.
    pub(super) fn halve_capacity(&mut self) {
        self.capacity = (self.capacity / 2).max(CAPACITY_MIN);
        self.drop_oldest(self.trace.entries().len().saturating_sub(self.capacity));
    }

    /// Drops the oldest `count` entries, rounded up to whole steps.
    fn drop_oldest(&mut self, count: usize) {
        let first_kept_entry = self.dropped_entries + count;
        let last_index = self.steps.len().saturating_sub(1);
        let dropped_steps = self
            .steps
            .partition_point(|lengths| lengths.entries < first_kept_entry)
            .min(last_index);

        let TraceLengths { entries, events } = self.steps[dropped_steps];
        self.trace.forget(entries - self.dropped_entries);
        self.history.forget(events);
        self.steps.drain(..dropped_steps);
        self.first_step += dropped_steps as u64;
        self.dropped_entries = entries;
    }

    /// Discards everything after a step. Does nothing if the step lies outside the window.
    pub(super) fn discard_after(&mut self, step: u64) {
        let Some(TraceLengths { entries, events }) = self.lengths_at(step) else {
            return;
        };
        self.trace.truncate(entries - self.dropped_entries);
        self.history.rewind(events);

        let index = usize::try_from(step - self.first_step).unwrap_or(usize::MAX);
        self.steps.truncate(index.saturating_add(1));
    }
}

impl Observer for TraceWindow {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.trace.on_event(now, event);
        self.history.on_event(now, event);
    }

    fn on_source_line(&mut self, line: SourceLine) {
        self.trace.on_source_line(line);
    }
}
