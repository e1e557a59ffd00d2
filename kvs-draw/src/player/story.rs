//! The part of a run's trace and history that is kept. It ends at or after the present.

use kvs_process::process::SourceLine;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;
use kvs_sim::{Input, RecentHistory, Trace, TraceEntry};

/// With more entries than this, the first quarter is dropped.
const ENTRIES_MAX: usize = 80_000;

/// The trace entries and client operations of a part of the run. All numbers count from the beginning of the run.
pub(super) struct Story {
    trace: Trace,
    history: RecentHistory,
    /// The totals after each step, beginning with the step before the first one that is kept.
    steps: Vec<StoryExtent>,
    first_step: u64,
    first_entry: usize,
    entries_max: usize,
}

/// Totals since the beginning of the run.
#[derive(Clone, Copy, Default)]
pub(super) struct StoryExtent {
    /// Entries of the trace.
    pub(super) entries: usize,
    /// Calls and returns of the history.
    pub(super) events: usize,
}

impl Story {
    /// Starts an empty story after this many steps, entries and operations.
    pub(super) fn after(step: u64, entries: usize, operations: usize) -> Self {
        Self {
            trace: Trace::default(),
            history: RecentHistory::after(operations),
            steps: Vec::new(),
            first_step: step,
            first_entry: entries,
            entries_max: ENTRIES_MAX,
        }
    }

    pub(super) fn history(&self) -> &RecentHistory {
        &self.history
    }

    pub(super) fn trace(&self) -> &[TraceEntry] {
        self.trace.entries()
    }

    pub(super) fn first_entry(&self) -> usize {
        self.first_entry
    }

    pub(super) fn first_step(&self) -> u64 {
        self.first_step
    }

    pub(super) fn last_step(&self) -> u64 {
        self.first_step + self.steps.len().saturating_sub(1) as u64
    }

    /// Returns the totals after a step; None if they are not kept.
    pub(super) fn extent_at(&self, step: u64) -> Option<StoryExtent> {
        self.steps.get(usize::try_from(step.checked_sub(self.first_step)?).ok()?).copied()
    }

    pub(super) fn record_input(&mut self, time: Time, input: Input) {
        self.trace.did(time, input);
    }

    /// Ends a step: stores the totals, and drops old entries if there are too many.
    pub(super) fn note_step(&mut self) {
        let entries = self.first_entry + self.trace.entries().len();
        self.steps.push(StoryExtent { entries, events: self.history.events() });
        if self.trace.entries().len() > self.entries_max {
            self.forget(self.entries_max / 4);
        }
    }

    /// Halves the maximum number of trace entries, and drops the oldest ones beyond it.
    pub(super) fn shrink(&mut self) {
        self.entries_max = (self.entries_max / 2).max(1_000);
        self.forget(self.trace.entries().len().saturating_sub(self.entries_max));
    }

    /// Drops the first entries, and the rest of the steps that made them.
    fn forget(&mut self, entries: usize) {
        let until = self.first_entry + entries;
        let steps = self.steps.partition_point(|extent| extent.entries < until).min(self.steps.len().saturating_sub(1));
        let StoryExtent { entries, events } = self.steps[steps];
        self.trace.forget(entries - self.first_entry);
        self.history.forget(events);
        self.steps.drain(..steps);
        self.first_step += steps as u64;
        self.first_entry = entries;
    }

    pub(super) fn rewind(&mut self, step: u64) {
        let Some(StoryExtent { entries, events }) = self.extent_at(step) else { return };
        self.trace.truncate(entries - self.first_entry);
        self.history.rewind(events);
        self.steps.truncate(usize::try_from(step - self.first_step).unwrap_or(usize::MAX).saturating_add(1));
    }
}

impl Observer for Story {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        self.trace.saw(now, event);
        self.history.saw(now, event);
    }

    fn saw_line(&mut self, line: SourceLine) {
        self.trace.saw_line(line);
    }
}
