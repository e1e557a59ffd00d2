//! Searches at random for a smaller run that still fails: with fewer inputs, fewer events, and milder link faults.
//!
//! Whether a changed run fails is mostly a matter of luck, since it gets different latencies and timeouts. So this
//! search tries many small mutations, with many seeds. It mutates a [paced script](kvs_sim::edit::PacedScript), in
//! which a step that was aimed at the leader still hits the leader if another server wins the election.

use alloc::vec::Vec;

use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::LinkOptions;
use kvs_process::time::{Span, Time};
use kvs_sim::edit::{PacedCue, PacedStep, count_events, play_paced_steps, transcribe_paced_steps};
use kvs_sim::{Input, Recording};

use super::Fails;

/// The total number of events that all attempts may simulate, which takes a few seconds.
const EVENTS_MAX: u64 = 1_000_000;
/// The search gives up after this number times the script's length of unsuccessful attempts in a row.
const ATTEMPTS_PER_STEP: u64 = 150;
/// A run with one input and at most this many events is not worth shrinking further.
const TINY_EVENTS: u64 = 10;
/// The cost of starting a run, expressed in events, which counts toward [`EVENTS_MAX`].
const STARTUP_EVENTS: u64 = 50;
/// New seeds are drawn below this bound.
const SEED_BOUND: u32 = 1_000_000;

/// The state of a random search for a failing run with fewer inputs and events.
pub(super) struct Tightening {
    random: Stream,
    /// The smallest failing run so far. `None` until the first attempt.
    smallest: Option<SmallestRun>,
    events_spent: u64,
    attempts_since_success: u64,
}

/// The smallest failing run so far, which each attempt mutates and tries to beat.
struct SmallestRun {
    script: Vec<PacedStep>,
    size: RunSize,
}

impl Tightening {
    pub(super) fn new(seed: u64) -> Self {
        let random = Stream::new(seed, StreamPurpose::Workload);
        Self {
            random,
            smallest: None,
            events_spent: 0,
            attempts_since_success: 0,
        }
    }

    pub(super) fn is_over(&self) -> bool {
        let Some(SmallestRun { script, size }) = &self.smallest else {
            return false;
        };
        let is_tiny = size.inputs <= 1 && size.events <= TINY_EVENTS;
        let is_stuck = self.attempts_since_success >= ATTEMPTS_PER_STEP * script.len() as u64;
        is_tiny || is_stuck || self.events_spent >= EVENTS_MAX
    }

    /// Tries one random mutation of `best`, a run that fails at the time `at`. If the mutated run is smaller and still
    /// fails, returns it with the time of its failure. The first call only records `best` as the run to beat, and
    /// returns `None`.
    pub(super) fn attempt(&mut self, best: &Recording, at: Time, fails: &mut Fails<'_>) -> Option<(Recording, Time)> {
        let Some(SmallestRun { script, size }) = &self.smallest else {
            self.keep(best, at);
            return None;
        };
        self.attempts_since_success += 1;
        // Each run is simulated twice: once to play the script, and once to check the result.
        self.events_spent += 2 * (size.events + STARTUP_EVENTS) * best.config.testability().step_cost;

        let cost_to_beat = size.cost();
        let mut steps = script.clone();
        self.mutate(&mut steps, best.config.links);
        let seed = if self.one_in(4) {
            best.seed
        } else {
            self.random.choose(SEED_BOUND).into()
        };
        // Give the mutated run 25% more time to fail than `best` needed.
        let until = at + Span::from_us(at.as_us() / 4);
        let mut recording = play_paced_steps(&steps, &best.config, seed, until);

        let at = fails(&recording, until)?;
        recording.truncate(at.into());
        if RunSize::measure(&recording, at).cost() >= cost_to_beat {
            return None;
        }
        self.keep(&recording, at);
        Some((recording, at))
    }

    fn keep(&mut self, recording: &Recording, at: Time) {
        self.smallest = Some(SmallestRun {
            script: transcribe_paced_steps(recording, at),
            size: RunSize::measure(recording, at),
        });
        self.attempts_since_success = 0;
    }

    /// Applies a random mutation. `usual` is how the store's links behave without faults.
    fn mutate(&mut self, steps: &mut Vec<PacedStep>, usual: LinkOptions) {
        let index = self.below(steps.len());
        // The width of each range is the weight of its mutation.
        match self.below(12) {
            0..=2 => self.remove(steps, index),
            3..=4 => self.remove_pair(steps, index),
            5 => self.remove_several(steps, index),
            6 => self.remove_some_unanswered(steps),
            7..=8 => self.shorten_wait(&mut steps[index]),
            9 => self.shorten_some_waits(steps),
            10 if index + 1 < steps.len() => swap_with_next(steps, index),
            _ => self.soften_link_fault(&mut steps[index..], usual),
        }
    }

    /// Removes the step at `index`, if there is one. A random choice decides whether the later steps keep their times
    /// or happen earlier.
    fn remove(&mut self, steps: &mut Vec<PacedStep>, mut index: usize) {
        if index >= steps.len() {
            return;
        }
        let mut removed = steps.remove(index);

        // If the previous step waits for a message, it probably only served to time the step that was just removed. So
        // usually remove it, too.
        let follows_wait = index > 0 && matches!(steps[index - 1].cue, PacedCue::Sent { .. });
        let next_needs_wait = steps.get(index).is_some_and(|next| next.gap == Span::ZERO);
        if follows_wait && !next_needs_wait && !self.one_in(4) {
            index -= 1;
            removed = steps.remove(index);
        }

        if let Some(next) = steps.get_mut(index) {
            next.gap = if self.one_in(3) {
                next.gap.min(removed.gap)
            } else {
                next.gap + removed.gap
            };
        }
    }

    /// Removes a step and one of the next few, because a fault and its repair may only be removable together.
    fn remove_pair(&mut self, steps: &mut Vec<PacedStep>, index: usize) {
        const DISTANCE_MAX: usize = 4;

        let later = index + 1 + self.below(DISTANCE_MAX);
        self.remove(steps, later);
        self.remove(steps, index);
    }

    fn remove_several(&mut self, steps: &mut Vec<PacedStep>, index: usize) {
        let count = 2 + self.below(steps.len() / 2);
        for _ in 0..count {
            self.remove(steps, index);
        }
    }

    /// Removes about half of the requests that were refused or got no reply.
    fn remove_some_unanswered(&mut self, steps: &mut Vec<PacedStep>) {
        for index in (0..steps.len()).rev() {
            let cue = steps.get(index).map(|step| &step.cue);
            let is_unanswered = matches!(cue, Some(PacedCue::Input { is_unanswered, .. }) if *is_unanswered);
            if is_unanswered && self.one_in(2) {
                self.remove(steps, index);
            }
        }
    }

    /// Shortens the pause before a step. If the step waits for several messages, it may also wait for fewer.
    fn shorten_wait(&mut self, step: &mut PacedStep) {
        let eighths = self.below(8) as u64;
        step.gap = Span::from_us(step.gap.as_us() * eighths / 8);
        if let PacedCue::Sent { count, .. } = &mut step.cue {
            *count = 1 + self.below(*count);
        }
    }

    fn shorten_some_waits(&mut self, steps: &mut [PacedStep]) {
        for step in steps {
            if self.one_in(3) {
                self.shorten_wait(step);
            }
        }
    }

    /// Finds the first step that changes link options, and resets its loss, duplication or latency (chosen at random)
    /// to the value in `usual`. Does nothing if there is no such step.
    fn soften_link_fault(&mut self, steps: &mut [PacedStep], usual: LinkOptions) {
        for step in steps {
            if let PacedCue::Input { original, .. } = &mut step.cue
                && let Input::LinksEverywhere(links) | Input::LinksBetween(_, links) = &mut original.input
            {
                let aspect = LinkAspect::ALL[self.below(LinkAspect::ALL.len())];
                *links = aspect.reset(*links, usual);
                return;
            }
        }
    }

    /// Draws a random number in `0..bound`.
    fn below(&mut self, bound: usize) -> usize {
        self.random.choose(u32::try_from(bound).unwrap_or(u32::MAX)) as usize
    }

    fn one_in(&mut self, chances: usize) -> bool {
        self.below(chances) == 0
    }
}

/// Swaps what happens in two neighboring steps, but not the pauses before them.
fn swap_with_next(steps: &mut [PacedStep], index: usize) {
    if let [step, next, ..] = &mut steps[index..] {
        core::mem::swap(&mut step.cue, &mut next.cue);
    }
}

#[derive(Clone, Copy)]
struct RunSize {
    /// The number of inputs. An input that changes link options counts once for each [`LinkAspect`] (loss, duplication
    /// or latency) in which it differs from the store's configuration.
    inputs: u64,
    events: u64,
}

impl RunSize {
    fn measure(recording: &Recording, at: Time) -> Self {
        let usual = recording.config.links;
        let weight = |input: &Input| match input {
            Input::LinksEverywhere(links) | Input::LinksBetween(_, links) => {
                let unusual = LinkAspect::ALL
                    .iter()
                    .filter(|aspect| aspect.reset(*links, usual) != *links);
                unusual.count().max(1) as u64
            }
            _ => 1,
        };
        let inputs = recording.inputs().iter().map(|(_, input)| weight(input)).sum();
        Self {
            inputs,
            events: count_events(recording, at),
        }
    }

    /// Returns the number that the search minimizes. Inputs weigh more than events, because the report of a failure
    /// describes every input but only some events.
    fn cost(self) -> u64 {
        (self.inputs + 2).saturating_pow(2).saturating_mul(self.events + 10)
    }
}

/// One of the ways in which a fault can make links worse.
#[derive(Clone, Copy)]
enum LinkAspect {
    Loss,
    Duplication,
    Latency,
}

impl LinkAspect {
    const ALL: [Self; 3] = [Self::Loss, Self::Duplication, Self::Latency];

    /// Returns `links` with this aspect set back to its value in `usual`.
    fn reset(self, links: LinkOptions, usual: LinkOptions) -> LinkOptions {
        match self {
            Self::Loss => LinkOptions {
                loss: usual.loss,
                ..links
            },
            Self::Duplication => LinkOptions {
                duplication: usual.duplication,
                ..links
            },
            Self::Latency => LinkOptions {
                latency_min: usual.latency_min,
                latency_max: usual.latency_max,
                ..links
            },
        }
    }
}
