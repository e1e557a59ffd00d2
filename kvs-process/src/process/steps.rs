//! The steps of a process that can't be cloned. A step is a pure function, so repeating them makes a copy.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::slice;

use super::{ClockReadings, Event, Host, NodeId};
use crate::disk::Disk;
use crate::random::Choose;

/// All that a process has got from its host since its boot.
#[derive(Clone)]
pub(super) struct Steps {
    me: NodeId,
    incarnation: u32,
    steps: Vec<Step>,
    choices: Vec<u32>,
}

#[derive(Clone)]
struct Step {
    event: Event,
    clocks: ClockReadings,
    /// The disk before the step, unless it follows from the earlier steps.
    disk: Option<Arc<Disk>>,
}

type TakeStep<'a> = dyn FnMut(Event, Host<'_>) + 'a;

impl Steps {
    pub(super) fn new(host: &Host<'_>) -> Self {
        Self { me: host.me, incarnation: host.incarnation, steps: Vec::new(), choices: Vec::new() }
    }

    /// Takes a step, and remembers it.
    pub(super) fn record(&mut self, event: Event, host: Host<'_>, take_step: &mut TakeStep<'_>) {
        let disk = (self.steps.is_empty() || host.disk.has_rotted()).then(|| host.disk.clone());
        self.steps.push(Step { event: event.clone(), clocks: host.clocks, disk });
        let mut choices = Recorded { source: host.choices, chosen: &mut self.choices };
        take_step(event, Host { choices: &mut choices, ..host });
    }

    /// Takes all steps again. Their effects are dropped.
    pub(super) fn repeat(&self, take_step: &mut TakeStep<'_>) {
        let Self { me, incarnation, .. } = *self;
        let (mut disk, mut choices) = (Arc::default(), Repeated(self.choices.iter()));
        for step in &self.steps {
            disk = step.disk.clone().unwrap_or(disk);
            let (clocks, effects) = (step.clocks, &mut Vec::new());
            let host = Host { me, incarnation, clocks, effects, disk: &mut disk, choices: &mut choices };
            take_step(step.event.clone(), host);
        }
    }
}

struct Recorded<'a> {
    source: &'a mut dyn Choose,
    chosen: &'a mut Vec<u32>,
}

impl Choose for Recorded<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        let choice = self.source.choose(bound);
        self.chosen.push(choice);
        choice
    }
}

struct Repeated<'a>(slice::Iter<'a, u32>);

impl Choose for Repeated<'_> {
    /// Only a process that isn't deterministic asks for other numbers than before.
    fn choose(&mut self, bound: u32) -> u32 {
        self.0.next().copied().filter(|choice| *choice < bound).unwrap_or(0)
    }
}
