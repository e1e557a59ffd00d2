//! Copying a process that doesn't implement `Clone`.
//!
//! A step is deterministic: its result depends only on the state, the event, the clocks, the disk and the random
//! choices. A [`StepLog`] records these inputs from the boot on, so that replaying them on a new process produces an
//! equal state.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::slice;

use super::{ClockReadings, Event, Host, NodeId};
use crate::disk::Disk;
use crate::random::Choose;

/// All inputs that a process has received from its host since it booted.
#[derive(Clone)]
pub(super) struct StepLog {
    me: NodeId,
    incarnation: u32,
    steps: Vec<LoggedStep>,
    /// The random choices of all steps, in order.
    choices: Vec<u32>,
}

#[derive(Clone)]
struct LoggedStep {
    event: Event,
    clocks: ClockReadings,
    /// A snapshot of the disk before the step. `None` if no snapshot is needed, because replaying the earlier steps
    /// produces the same files.
    disk: Option<Arc<Disk>>,
}

/// A function that makes the process handle one event.
type TakeStep<'a> = dyn FnMut(Event, Host<'_>) + 'a;

impl StepLog {
    pub(super) fn new(host: &Host<'_>) -> Self {
        Self {
            me: host.me,
            incarnation: host.incarnation,
            steps: Vec::new(),
            choices: Vec::new(),
        }
    }

    /// Takes a step and records its inputs.
    pub(super) fn record(&mut self, event: Event, host: Host<'_>, take_step: &mut TakeStep<'_>) {
        // Keep a snapshot of the disk on the first step, and whenever the disk is damaged. A replay only repeats the
        // process's own writes, so it can't reproduce the initial files or the damage.
        let needs_disk = self.steps.is_empty() || host.disk.has_rotted();
        let disk = needs_disk.then(|| host.disk.clone());
        self.steps.push(LoggedStep {
            event: event.clone(),
            clocks: host.clocks,
            disk,
        });

        let mut choices = ChoiceRecorder {
            source: host.choices,
            chosen: &mut self.choices,
        };
        take_step(
            event,
            Host {
                choices: &mut choices,
                ..host
            },
        );
    }

    /// Takes all steps again. Their effects are dropped.
    pub(super) fn replay(&self, take_step: &mut TakeStep<'_>) {
        let mut disk = Arc::default();
        let mut choices = ChoiceReplayer(self.choices.iter());
        for step in &self.steps {
            if let Some(recorded) = &step.disk {
                disk = recorded.clone();
            }
            let host = Host {
                me: self.me,
                incarnation: self.incarnation,
                clocks: step.clocks,
                effects: &mut Vec::new(),
                disk: &mut disk,
                choices: &mut choices,
            };
            take_step(step.event.clone(), host);
        }
    }
}

/// Draws random choices from `source`, and records them in `chosen`.
struct ChoiceRecorder<'a> {
    source: &'a mut dyn Choose,
    chosen: &'a mut Vec<u32>,
}

impl Choose for ChoiceRecorder<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        let choice = self.source.choose(bound);
        self.chosen.push(choice);
        choice
    }
}

/// Returns recorded choices in their original order.
struct ChoiceReplayer<'a>(slice::Iter<'a, u32>);

impl Choose for ChoiceReplayer<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        // A choice is missing or out of range only if the process is not deterministic.
        self.0.next().copied().filter(|choice| *choice < bound).unwrap_or(0)
    }
}
