//! A run of moves that is checked while the moves are made.

use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::check::{Property, Violation};
use kvs_sim::world::Observer;
use kvs_sim::{Runner, StepCheck};

use super::{Fit, Move, Play};
use crate::explore::RunCheck;

/// A [`Play`] with the state of its checks, so that each continuation only has to check its own moves. It ends with the
/// move in which a check fails.
pub(super) struct CheckedPlay {
    pub(super) play: Play,
    check: FirstViolation,
}

struct FirstViolation {
    check: RunCheck,
    found: Option<Violation>,
}

impl CheckedPlay {
    /// Starts the run of `play` again, without its moves, and with the checks that detect a violation of `property`.
    pub(super) fn restart(play: &Play, property: Property) -> Self {
        let config = play.runner().config();
        let mut check = FirstViolation {
            check: RunCheck::for_property(property, config),
            found: None,
        };
        let seed = play.runner().recording().seed;
        let play = Play::checked_from_start(config, seed, play.network().clone(), &mut check);
        Self { play, check }
    }

    pub(super) fn fork(&self) -> Self {
        Self {
            play: self.play.clone(),
            check: FirstViolation {
                check: self.check.check.fork(self.play.runner().config()),
                found: self.check.found.clone(),
            },
        }
    }

    /// Makes those of the moves that are possible, up to the first violation.
    pub(super) fn make(&mut self, moves: &[Move], fit: Fit) {
        for wanted in moves {
            if self.check.found.is_some() {
                return;
            }
            self.play.make_checked(wanted, fit, &mut (), &mut self.check);
        }
    }

    /// Returns the run and its first violation, if it has one.
    pub(super) fn into_failure(self) -> Option<(Play, Violation)> {
        let Self { play, mut check } = self;
        let violation = check.found.or_else(|| check.check.judge(play.runner()).err())?;
        Some((play, violation))
    }
}

impl Observer for FirstViolation {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        if self.found.is_none() {
            self.check.on_event(now, event);
        }
    }
}

impl StepCheck for FirstViolation {
    fn after_step(&mut self, runner: &Runner) {
        if self.found.is_none() {
            self.found = self.check.after_step(runner).err();
        }
    }
}
