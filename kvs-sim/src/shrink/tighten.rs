//! Searches at random for a smaller run that still fails: with fewer inputs and events, and a milder network.
//!
//! Whether a changed run fails is mostly a matter of luck, since it has other latencies and timeouts. So many small
//! changes are tried, with many seeds, on a script that follows the leader.

use alloc::vec::Vec;

use kvs_process::random::{Choose, Purpose, Stream};
use kvs_process::store::LinkOptions;
use kvs_process::time::{Span, Time};

use super::Fails;
use crate::edit::{Cue, PacedStep, events, paced_script, play_paced};
use crate::{Input, Recording};

/// The budget, in events of all attempts. They take a few seconds.
const EVENTS_MAX: u64 = 1_000_000;
/// The search ends after so many attempts without success, for each step of the script.
const PATIENCE: u64 = 150;
/// A run with one input and at most so many events can't get shorter in a way that matters.
const TINY_EVENTS: u64 = 10;

pub(super) struct Tightening {
    random: Stream,
    /// The script of the smallest run. Empty until the first attempt.
    script: Vec<PacedStep>,
    size: Option<Size>,
    events_spent: u64,
    failures_in_a_row: u64,
}

#[derive(Clone, Copy)]
struct Size {
    /// The number of inputs. One that changes links counts once for each way in which they are unusual.
    inputs: u64,
    events: u64,
}

impl Size {
    fn of(recording: &Recording, at: Time) -> Self {
        let usual = recording.config.links;
        let weight = |input: &Input| match input {
            Input::LinksEverywhere(links) | Input::LinksBetween(_, links) => {
                let milder = (0..LINK_ASPECTS).filter(|aspect| with_usual(*links, usual, *aspect) != *links);
                milder.count().max(1) as u64
            }
            _ => 1,
        };
        let inputs = recording.inputs().iter().map(|(_, input)| weight(input)).sum();
        Self { inputs, events: events(recording, at) }
    }

    /// A reader is told each input, but only some events. So inputs count more.
    fn cost(self) -> u64 {
        (self.inputs + 2).saturating_pow(2).saturating_mul(self.events + 10)
    }
}

impl Tightening {
    pub(super) fn new(seed: u64) -> Self {
        let random = Stream::new(seed, Purpose::Workload);
        Self { random, script: Vec::new(), size: None, events_spent: 0, failures_in_a_row: 0 }
    }

    pub(super) fn is_over(&self) -> bool {
        let Some(size) = self.size else { return false };
        let is_tiny = size.inputs <= 1 && size.events <= TINY_EVENTS;
        is_tiny || self.events_spent >= EVENTS_MAX || self.failures_in_a_row >= PATIENCE * self.script.len() as u64
    }

    /// Tries one change of the smallest run. Returns the new run and when it fails, if it is smaller.
    pub(super) fn attempt(&mut self, best: &Recording, at: Time, fails: &mut Fails<'_>) -> Option<(Recording, Time)> {
        let Some(size) = self.size else {
            self.keep(best, at);
            return None;
        };
        self.failures_in_a_row += 1;
        // The script is played, and then the run is checked. Starting a run takes as long as some events.
        self.events_spent += 2 * (size.events + 50) * best.config.testability().step_cost;
        let mut steps = self.script.clone();
        self.change(&mut steps, best.config.links);
        let seed = if self.below(4) == 0 { best.seed } else { self.random.choose(1_000_000).into() };
        let until = at + Span::from_us(at.as_us() / 4);
        let mut recording = play_paced(&steps, &best.config, seed, until);
        let at = fails(&recording, until)?;
        recording.truncate(at.into());
        if Size::of(&recording, at).cost() >= size.cost() {
            return None;
        }
        self.keep(&recording, at);
        Some((recording, at))
    }

    fn keep(&mut self, recording: &Recording, at: Time) {
        self.script = paced_script(recording, at);
        (self.size, self.failures_in_a_row) = (Some(Size::of(recording, at)), 0);
    }

    fn change(&mut self, steps: &mut Vec<PacedStep>, usual: LinkOptions) {
        let index = self.below(steps.len());
        match self.below(12) {
            0..=2 => self.remove(steps, index),
            // A fault may be needed only as long as its repair is there.
            3 | 4 => {
                let later = index + 1 + self.below(4);
                self.remove(steps, later);
                self.remove(steps, index);
            }
            5 => {
                for _ in 0..2 + self.below(steps.len() / 2) {
                    self.remove(steps, index);
                }
            }
            6 => {
                for index in (0..steps.len()).rev() {
                    let cue = steps.get(index).map(|step| &step.cue);
                    if matches!(cue, Some(Cue::Input { is_unanswered: true, .. })) && self.below(2) == 0 {
                        self.remove(steps, index);
                    }
                }
            }
            7 | 8 => self.shorten(&mut steps[index]),
            9 => {
                for step in steps {
                    if self.below(3) == 0 {
                        self.shorten(step);
                    }
                }
            }
            10 if index + 1 < steps.len() => {
                let later = steps[index + 1].cue.clone();
                steps[index + 1].cue = core::mem::replace(&mut steps[index].cue, later);
            }
            // Without a change of links, only the seed changes.
            _ => {
                for step in &mut steps[index..] {
                    if let Cue::Input { step, .. } = &mut step.cue
                        && let Input::LinksEverywhere(links) | Input::LinksBetween(_, links) = &mut step.input
                    {
                        *links = with_usual(*links, usual, self.below(LINK_ASPECTS));
                        break;
                    }
                }
            }
        }
    }

    /// Removes a step, if there is one at this index. Later ones keep their times, or come earlier.
    fn remove(&mut self, steps: &mut Vec<PacedStep>, mut index: usize) {
        if index >= steps.len() {
            return;
        }
        let mut removed = steps.remove(index);
        // A message is mostly waited for only because of the next step.
        let is_cue = index > 0 && matches!(steps[index - 1].cue, Cue::Sent { .. });
        if is_cue && steps.get(index).is_none_or(|next| next.gap > Span::ZERO) && self.below(4) > 0 {
            index -= 1;
            removed = steps.remove(index);
        }
        if let Some(next) = steps.get_mut(index) {
            next.gap = match self.below(3) {
                0 => next.gap.min(removed.gap),
                _ => next.gap + removed.gap,
            };
        }
    }

    fn shorten(&mut self, step: &mut PacedStep) {
        step.gap = Span::from_us(step.gap.as_us() * self.below(8) as u64 / 8);
        if let Cue::Sent { nth, .. } = &mut step.cue {
            *nth = 1 + self.below(*nth);
        }
    }

    fn below(&mut self, bound: usize) -> usize {
        self.random.choose(u32::try_from(bound).unwrap_or(u32::MAX)) as usize
    }
}

/// Loss, duplication and latency.
const LINK_ASPECTS: usize = 3;

fn with_usual(links: LinkOptions, usual: LinkOptions, aspect: usize) -> LinkOptions {
    match aspect {
        0 => LinkOptions { loss: usual.loss, ..links },
        1 => LinkOptions { duplication: usual.duplication, ..links },
        _ => LinkOptions { latency_min: usual.latency_min, latency_max: usual.latency_max, ..links },
    }
}
