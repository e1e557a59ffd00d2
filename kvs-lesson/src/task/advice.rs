//! Finds what a reader should do next, by trying the author's steps from where she is.
//!
//! As with the hints of a puzzle, each plan is a suffix of the solution. If none wins, the same plans are tried after
//! the reader's own faults have been repaired, and then after a wait.

use std::iter;

use kvs_player::Player;
use kvs_process::time::Span;
use kvs_sim::Input;

use super::moves::{Fault, Progress, has_effect, takes_step};
use super::solution::{Solution, Step};
use super::trial::{Trial, TrialBudget};
use super::view::GoalChecker;

/// The most events of all trials for one piece of advice.
const EVENTS_MAX: u64 = 40_000;

/// The next move for a reader.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Advice {
    /// Take these steps, which are known to win. If there are none, she has to wait first.
    Plan(Vec<Step>),
    /// This step is next in the solution, but it isn't known whether that still wins.
    Guess(Step),
    /// Choose another value for a setting.
    ChangeSetting,
    /// No part of the solution wins anymore.
    DeadEnd,
    /// Nothing is known.
    None,
}

impl Advice {
    pub(crate) fn next_step(&self) -> Option<&Step> {
        match self {
            Self::Plan(steps) => steps.first(),
            Self::Guess(step) => Some(step),
            Self::ChangeSetting | Self::DeadEnd | Self::None => None,
        }
    }
}

impl Solution {
    /// Returns the advice for a reader who has done nothing yet.
    pub(crate) fn first_advice(&self) -> Advice {
        if self.changes_setting() {
            Advice::ChangeSetting
        } else {
            Advice::Plan(self.steps.clone())
        }
    }

    /// Returns the advice for the reader's run at its current moment.
    pub(crate) fn advice(&self, checker: &mut GoalChecker, player: &Player) -> Advice {
        let has_other_setting = *player.config() != self.recording.config;
        let advice = if self.has_traffic() {
            None
        } else {
            self.look_ahead(checker, player)
        };
        match advice {
            Some(Advice::DeadEnd) if has_other_setting => Advice::ChangeSetting,
            Some(advice) => advice,
            None if has_other_setting && self.changes_setting() => Advice::ChangeSetting,
            None => self.guess(player),
        }
    }

    /// Returns the steps after those that the reader has taken in order, and whether her last move was one of those.
    pub(crate) fn remaining_steps(&self, player: &Player) -> (&[Step], bool) {
        let inputs = self.inputs();
        let progress = Progress::new(&inputs, self.moves_of(player));
        let mut inputs_left = progress.remaining.len();
        let mut first = self.steps.len();
        while inputs_left > 0 {
            first -= 1;
            inputs_left = inputs_left.saturating_sub(self.steps[first].inputs.len());
        }
        (&self.steps[first..], progress.is_on_track)
    }

    /// Advises without a trial.
    fn guess(&self, player: &Player) -> Advice {
        let moves = self.moves_of(player);
        let inputs = self.inputs();
        let has_followed_solution = *player.config() == self.recording.config
            && moves.len() <= inputs.len()
            && moves.iter().zip(&inputs).all(|(made, step)| takes_step(made, step));
        let (remaining, _) = self.remaining_steps(player);
        if has_followed_solution {
            return Advice::Plan(remaining.to_vec());
        }
        let is_foreseen = |fault| inputs.iter().any(|step| Fault::of(step) == Some(fault));
        if !moves.into_iter().filter_map(Fault::of).all(is_foreseen) {
            return Advice::None;
        }
        let next = remaining
            .iter()
            .find(|step| has_effect(&step.inputs[0], player.world()));
        next.cloned().map_or(Advice::None, Advice::Guess)
    }

    /// Returns the first plan that wins, or else a dead end. Returns `None` if trials can't tell.
    fn look_ahead(&self, checker: &mut GoalChecker, player: &Player) -> Option<Advice> {
        let mut here = Trial::from_here(self, checker, player)?;
        if player.is_playing() {
            here.wait(self.click_pause);
        }

        // The solution may wait after a step that she has just taken, for example for gossip.
        let longest_wait = self.steps.iter().map(|step| step.duration).max();
        let delays = iter::once(Span::ZERO).chain(longest_wait.filter(|wait| *wait > self.click_pause));
        let attempts = delays.flat_map(|delay| self.plans(player).map(move |plan| (delay, plan)));

        let mut budget = TrialBudget::new(EVENTS_MAX);
        for (delay, plan) in attempts {
            let mut trial = here.clone();
            trial.wait(delay);
            let trial = trial.after(&plan);
            if trial.has_won() {
                if delay > Span::ZERO {
                    return Some(Advice::Plan(Vec::new()));
                }
                let needed = &plan[..trial.step_times().len()];
                return Some(Advice::Plan(self.without_repetitions(needed, &here, player).to_vec()));
            }
            if trial.is_cut_short() || !budget.pay_for(&trial) {
                return None;
            }
        }
        // Failed trials mean nothing if the solution itself fails in one, for example because of its timing.
        self.rehearse().map(|_| Advice::DeadEnd)
    }

    /// Leaves out the first steps of a winning plan if the reader has taken them, and the rest wins, too. Otherwise, a
    /// hint could ask for the same click again and again.
    fn without_repetitions<'a>(&self, mut plan: &'a [Step], here: &Trial<'_>, player: &Player) -> &'a [Step] {
        let moves = self.moves_of(player);
        while let [first, rest @ ..] = plan
            && moves.iter().any(|made| takes_step(made, &first.inputs[0]))
            && here.clone().after(rest).has_won()
        {
            plan = rest;
        }
        plan
    }

    /// Returns the plans in the order of preference: to wait, to go on, to skip or repeat steps, and to repair first.
    fn plans<'a>(&'a self, player: &'a Player) -> impl Iterator<Item = Vec<Step>> + 'a {
        let (remaining, _) = self.remaining_steps(player);
        let suffixes = (0..self.steps.len()).rev().map(|first| &self.steps[first..]);
        let others = suffixes.filter(move |suffix| suffix.len() != remaining.len());
        let preferred = [&[], remaining]
            .into_iter()
            .take(1 + usize::from(!remaining.is_empty()));
        let suffixes = preferred.chain(others);

        // Steps whose effect is already there make a plan begin with a click that does nothing.
        let as_they_are = suffixes.clone().map(|suffix| {
            let is_needless = |step: &&Step| step.inputs.iter().all(|input| !has_effect(input, player.world()));
            suffix.iter().skip_while(is_needless).cloned().collect()
        });
        let repairs = repairs(player);
        let has_repairs = !repairs.is_empty();
        let after_repairs = suffixes.map(move |suffix| [&repairs, suffix].concat());
        as_they_are.chain(after_repairs.take_while(move |_| has_repairs))
    }

    /// Plays the whole solution at a person's pace. Returns `None` if that doesn't win.
    pub(crate) fn rehearse(&self) -> Option<Trial<'_>> {
        let trial = Trial::from_start(self, &self.recording)?.after(&self.steps);
        trial.has_won().then_some(trial)
    }
}

/// Returns the steps that end all crashes, pauses and cuts.
fn repairs(player: &Player) -> Vec<Step> {
    let servers = player.config().server_ids();
    let repairs = servers.flat_map(|server| [Input::Restart(server), Input::Resume(server)]);
    repairs
        .chain([Input::HealAll])
        .filter(|repair| has_effect(repair, player.world()))
        .map(Step::on_stage)
        .collect()
}
