//! Finds the faults and options that an anomaly needs, by taking them away while it recurs.
//!
//! Any change also shifts when messages arrive, which alone can end an anomaly. So a trial first keeps the
//! random numbers of the run, and then tries other seeds. A suspect stays only if the anomaly recurs in none of them.

use alloc::vec::Vec;
use core::cmp::Reverse;

use kvs_core::disk::Honesty;
use kvs_core::process::{Mark, NodeId};
use kvs_core::time::Time;

use super::doubts::Cause;
use super::experiments::{Lab, Reduced, SEEDS, Suspect};
use super::roles::Role;
use super::story::Story;
use super::{Ending, Event, EventKind, Evidence, Experiment, Fact, Statement};
use crate::Input;
use crate::edit::{Rerun, Step};

/// Tries an experiment without some suspects. The inner None: it fails.
type Attempt<'a> = &'a dyn Fn(&mut Lab<'_>, &[usize]) -> Option<Option<Experiment>>;

/// The causes that an anomaly needs.
#[derive(Default)]
pub(super) struct Causes {
    pub(super) facts: Vec<Fact>,
    /// A run with the anomaly, without what it doesn't need. None if no replay has the anomaly.
    pub(super) reduced: Option<Rerun>,
}

impl Lab<'_> {
    /// Finds what the anomaly needs.
    pub(super) fn causes(&mut self, story: &Story) -> Option<Causes> {
        let roles: Vec<Role> = self.suspects.iter().map(|suspect| self.role(*suspect, story)).collect();
        let Some(base) = self.reduce(&roles)? else { return Some(Causes::default()) };
        let mut needed: Vec<usize> = (0..roles.len()).filter(|it| !base.without.contains(it)).collect();
        needed.sort_by_key(|suspect| (Reverse(roles[*suspect]), *suspect));
        let (mut named, mut recurrences) = (Vec::new(), None);
        let has_option = needed.iter().any(|it| self.suspects[*it].step().is_none());
        for suspect in needed.iter().copied() {
            let has_account = !story.events.is_empty() && (has_option || !named.is_empty());
            let is_named = match (roles[suspect], self.suspects[suspect]) {
                (Role::Past, _) => false,
                (Role::Timing, _) => roles[needed[0]] < Role::OnTheWay && !has_account,
                (Role::Plausible, Suspect::Step(_)) if !has_account => true,
                // If the anomaly rarely recurs even with it, its absence from the other seeds proves little.
                (Role::Doubtful, _) | (Role::Plausible, Suspect::Step(_)) => {
                    let count = recurrences.map_or_else(|| self.count_recurrences(&base.without), Some)?;
                    *recurrences.insert(count) * 3 >= SEEDS
                }
                _ => true,
            };
            if is_named {
                named.extend(self.try_cause(suspect, roles[suspect], &base.without, story)?);
            }
        }
        self.drop_doubtful(&mut named, story)?;
        let without_wipes = self.with_crashes_for_wipes(None, &base.without)?;
        // A disk that lies loses data in a plain crash, too. To say only that a crash is enough would mislead.
        let spares_all =
            self.store().disks.honesty == Honesty::Honest && self.with_crashes_for_wipes(None, &[])?.is_some();
        let (mut facts, told) = (Vec::new(), Vec::from_iter(named.iter().map(|cause| cause.suspect)));
        for Cause { suspect, experiment, .. } in named {
            let step = self.suspects[suspect].step().filter(|_| spares_all);
            let is_crash_enough = step.is_some() && self.with_crashes_for_wipes(step, &[])?.is_some();
            facts.push(self.cause(suspect, Some(experiment), is_crash_enough, story));
        }
        // A rule whose absence decided a step of the story is named even if the anomaly can do without that step.
        for suspect in base.without.iter().copied().filter(|it| roles[*it] == Role::OnTheWay && !told.contains(it)) {
            if let Suspect::Option(option, _) = self.suspects[suspect]
                && self.told_mark(option, story).is_some()
            {
                let run = self.play_without(&[suspect], self.seed(0), None)?;
                let ending = self.ending(&run);
                let experiment = (!ending.is_silent()).then(|| self.experiment(run, ending));
                facts.push(self.cause(suspect, experiment, false, story));
            }
        }
        let faults: Vec<usize> = (0..roles.len()).filter(|it| self.suspects[*it].step().is_some()).collect();
        if facts.is_empty() && !has_option {
            let found = if faults.is_empty() { None } else { self.any_recurrence(&faults, SEEDS)? };
            let experiment = found.map(|found| self.experiment(found.run, Ending::Recurs));
            if faults.is_empty() || experiment.is_some() {
                facts.push(Fact { statement: Statement::NoFault, evidence: Evidence::default(), experiment });
            }
        }
        Some(Causes { facts, reduced: Some(without_wipes.unwrap_or(base).run) })
    }

    /// Returns a suspect as a cause, if there is a run without it and without the anomaly.
    pub(super) fn try_cause(
        &mut self,
        suspect: usize,
        role: Role,
        unneeded: &[usize],
        story: &Story,
    ) -> Option<Option<Cause>> {
        let (is_option, is_marked) = match self.suspects[suspect] {
            Suspect::Option(option, _) => (true, self.mark(option, story).is_some()),
            Suspect::Step(_) => (false, false),
        };
        let experiment = self.counterfactual(suspect, role, unneeded)?;
        Some(experiment.map(|experiment| Cause { suspect, role, is_option, is_marked, experiment }))
    }

    /// Returns a run with the anomaly in which lost disks are plain crashes: that of one step, or all of them.
    /// The inner None: no disk is lost, or the anomaly needs that.
    fn with_crashes_for_wipes(&mut self, only: Option<usize>, without: &[usize]) -> Option<Option<Reduced>> {
        let (steps, mut has_wipe) = (self.steps.clone(), false);
        for (_, step) in self.steps.iter_mut().enumerate().filter(|(index, _)| only.is_none_or(|only| only == *index)) {
            if let Input::Wipe(node) = step.input {
                (step.input, has_wipe) = (Input::Crash(node), true);
            }
        }
        let found = if has_wipe { self.recurrence(without, self.seed(0), None) } else { Some(None) };
        self.steps = steps;
        found
    }

    /// Takes suspects away while the anomaly recurs. The inner None: it recurs not even with all of them.
    fn reduce(&mut self, roles: &[Role]) -> Option<Option<Reduced>> {
        let found = self.recurrence(&[], self.seed(0), Some(self.record.timing.clone()))?;
        let Some(mut base) = (if found.is_some() { found } else { self.any_recurrence(&[], SEEDS)? }) else {
            return Some(None);
        };
        // If either of two suspects is enough, the one that is tried last stays: the more suspicious, or the earlier.
        let mut order: Vec<usize> = (0..roles.len()).collect();
        order.sort_by_key(|suspect| (roles[*suspect], Reverse(*suspect)));
        // Other faults come first. Those on the write's way come after the safety options, so that one that had no part
        // in this run can't take their place. The remaining options come last: some of them protect the store.
        let (faults, options): (Vec<usize>, Vec<usize>) =
            order.into_iter().partition(|it| self.suspects[*it].step().is_some());
        let (direct, faults): (Vec<usize>, Vec<usize>) =
            faults.into_iter().partition(|it| roles[*it] >= Role::OnTheWay);
        let (safety, rest): (Vec<usize>, Vec<usize>) =
            options.into_iter().partition(|it| roles[*it] == Role::Plausible);
        for (suspects, is_thorough) in
            [(&faults, false), (&faults, true), (&safety, true), (&direct, true), (&rest, true)]
        {
            for suspect in suspects.iter().copied() {
                if base.without.contains(&suspect) {
                    continue;
                }
                let without = [&*base.without, &[suspect]].concat();
                // What stopped the write in this run is a cause, even if chance can stop it in another one.
                let found = match roles[suspect] {
                    Role::LostIt => self.any_recurrence(&without, 1)?,
                    role => match self.recurrence(&without, base.seed, Some(base.timing.clone()))? {
                        None if is_thorough => {
                            self.any_recurrence(&without, if role == Role::OnTheWay { 1 } else { SEEDS })?
                        }
                        found => found,
                    },
                };
                base = found.unwrap_or(base);
            }
        }
        Some(Some(base))
    }

    /// Returns when the fault of a step was repaired. None if it wasn't, or only in part.
    pub(super) fn repair(&self, index: usize) -> Option<Time> {
        let fault = &self.steps[index].input;
        if let Input::Crash(node) | Input::Wipe(node) = *fault {
            return Some(self.record.seen.outage(node, self.steps[index].at)?.until?.time);
        }
        let repair = self.steps[index..].iter().find(|step| match (fault, &step.input) {
            (Input::Cut(_), Input::HealAll) | (Input::LinksEverywhere(_), Input::LinksEverywhere(_)) => {
                step.input != *fault
            }
            (Input::Cut(cut), Input::Heal(healed)) => {
                cut.directions().iter().all(|it| healed.directions().contains(it))
            }
            (Input::Pause(node), Input::Resume(it) | Input::Crash(it) | Input::Wipe(it)) => node == it,
            (Input::Hold(held), Input::Release(released)) => held == released,
            _ => false,
        });
        repair.map(|step| step.at.time)
    }

    /// Returns a run without a suspect in which the anomaly doesn't recur. As little else as possible is different.
    fn counterfactual(&mut self, suspect: usize, role: Role, unneeded: &[usize]) -> Option<Option<Experiment>> {
        // A fault that matters only with other options is none of this run's causes.
        let is_option = |it: usize| self.suspects[it].step().is_none();
        let unneeded = Vec::from_iter(unneeded.iter().copied().filter(|it| is_option(suspect) || !is_option(*it)));
        let attempt = |lab: &mut Lab<'_>, others: &[usize], may_break: bool| {
            let (without, timing) = ([others, &[suspect]].concat(), Some(lab.record.timing.clone()));
            if role != Role::LostIt && lab.recurrence(&without, lab.seed(0), timing)?.is_some() {
                return Some(None);
            }
            let run = lab.play_without(&without, lab.seed(0), None)?;
            let ending = lab.ending(&run);
            Some(
                (ending != Ending::Recurs).then(|| lab.experiment(run, ending)).filter(|it| may_break || !it.is_broken),
            )
        };
        let plain = attempt(self, &[], true)?;
        if plain.as_ref().is_some_and(|it| !it.is_broken) {
            return Some(plain);
        }
        // If the anomaly only moves, a second fault may do the same as this one.
        let found = self.without_fewest(&unneeded, &|lab, others| attempt(lab, others, plain.is_none()))?;
        Some(found.filter(|it| plain.is_none() || (role >= Role::OnTheWay && it.also_without.len() == 1)).or(plain))
    }

    /// Returns an experiment that succeeds without as few of some suspects as possible, and that names them.
    fn without_fewest(&mut self, suspects: &[usize], attempt: Attempt<'_>) -> Option<Option<Experiment>> {
        let Some(mut experiment) = attempt(self, suspects)? else { return Some(None) };
        let mut without = suspects.to_vec();
        for suspect in suspects {
            let fewer: Vec<usize> = without.iter().copied().filter(|it| it != suspect).collect();
            if let Some(found) = attempt(self, &fewer)? {
                (experiment, without) = (found, fewer);
            }
        }
        without.sort_unstable();
        experiment.also_without =
            without.into_iter().map(|it| self.statement(self.suspects[it], None, false)).collect();
        Some(Some(experiment))
    }

    fn statement(&self, suspect: Suspect, mark: Option<(Time, NodeId, Mark)>, is_crash_enough: bool) -> Statement {
        match suspect {
            Suspect::Step(index) => {
                let Step { at, input, message, .. } = self.steps[index].clone();
                let message = message.map(|it| it.pattern);
                let outage = if let Input::Wipe(node) = input { self.record.seen.outage(node, at) } else { None };
                let down_since = outage.map(|outage| outage.since.time).filter(|since| *since < at.time);
                let (at, until) = (at.time, self.repair(index));
                Statement::Fault { at, until, input, message, is_crash_enough, down_since, loss: None }
            }
            Suspect::Option(option, default) => {
                Statement::Option { option, value: self.store().option(option.name).unwrap_or(default), mark }
            }
        }
    }

    fn cause(&self, suspect: usize, experiment: Option<Experiment>, is_crash_enough: bool, story: &Story) -> Fact {
        let (suspect, mut evidence, mut mark) = (self.suspects[suspect], Evidence::default(), None);
        match suspect {
            Suspect::Step(index) => {
                let Step { at, input, .. } = &self.steps[index];
                let period = at.time..=self.repair(index).unwrap_or(Time::MAX);
                let lost = self.record.seen.losses.iter().filter(|(at, lost, why)| {
                    let kind =
                        EventKind::Undelivered { senders: vec![lost.from], count: 1, loss: Some(*why), until: *at };
                    Event { at: *at, node: lost.to, write: self.anomaly.subject, kind }.involves(&period, input)
                });
                evidence.messages = match input {
                    Input::Message { id, .. } => vec![*id],
                    Input::DropNext(_) => lost.take(1).map(|(_, lost, _)| lost.id).collect(),
                    _ => lost.rev().take(Evidence::MESSAGES_MAX).map(|(_, lost, _)| lost.id).collect(),
                };
                evidence.instants.push(at.time);
            }
            Suspect::Option(option, _) => {
                mark = self.mark(option, story);
                evidence.instants.extend(mark.map(|(at, ..)| at));
            }
        }
        Fact { statement: self.statement(suspect, mark, is_crash_enough), evidence, experiment }
    }
}
