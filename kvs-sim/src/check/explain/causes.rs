//! Finds the faults and options that an anomaly needs, by taking them away while it recurs.
//!
//! Any change also shifts when messages arrive, which alone can end an anomaly. So a trial first keeps the
//! random numbers of the run, and then tries other seeds. A suspect stays only if the anomaly recurs in none of them.

use alloc::vec::Vec;
use core::cmp::Reverse;

use kvs_core::process::{Mark, NodeId};
use kvs_core::sorted;
use kvs_core::time::Time;
use kvs_core::zoo::{Architecture, Kind, OptionSpec};

use super::experiments::{Lab, Reduced, SEEDS, Suspect, with_option};
use super::rerun::{Rerun, Step};
use super::story::{Story, Told, is_volatile};
use super::{Ending, Event, EventKind, Evidence, Experiment, Fact, Statement};
use crate::world::Moment;
use crate::{Fate, FaultKind, Input};

/// How a suspect relates to the anomaly in the trace, from the least to the most suspicious.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    /// A fault that had ended before the missing write set out. It is never named.
    Past,
    /// A fault that had ended before the witnesses began, or an option that isn't about safety.
    Doubtful,
    /// A fault that mostly decides when things happen. It isn't named beside one on the write's way.
    Timing,
    /// Any other fault or option.
    Plausible,
    /// A fault that hit another copy of the write, or that was in effect during an election.
    Nearby,
    /// A fault of a server or link on the write's way.
    OnTheWay,
    /// A fault by which a message with the write was lost.
    LostIt,
}

/// Tries an experiment without some suspects. The inner None: it fails.
type Attempt<'a> = &'a dyn Fn(&mut Lab<'_>, &[usize]) -> Option<Option<Experiment>>;

/// The causes that an anomaly needs.
#[derive(Default)]
pub(super) struct Causes {
    pub(super) facts: Vec<Fact>,
    /// A run with the anomaly, without what it doesn't need. None if no replay has the anomaly.
    pub(super) reduced: Option<Rerun>,
    /// The faults that it doesn't need, as indices of suspects.
    pub(super) unneeded: Vec<usize>,
}

impl Lab<'_> {
    /// Finds what the anomaly needs.
    pub(super) fn causes(&mut self, story: &Story) -> Option<Causes> {
        let roles: Vec<Role> = self.suspects.iter().map(|suspect| self.role(*suspect, story)).collect();
        let Some(base) = self.reduce(&roles)? else { return Some(Causes::default()) };
        let mut needed: Vec<usize> = (0..roles.len()).filter(|it| !base.without.contains(it)).collect();
        sorted::sort_by_key(&mut needed, |suspect| (Reverse(roles[*suspect]), *suspect));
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
            if is_named && let Some(experiment) = self.counterfactual(suspect, roles[suspect], &base.without)? {
                named.push((suspect, experiment));
            }
        }
        // Of several options, one may only have shifted the timing. Then the guarantee also breaks without it.
        let options = Vec::from_iter(named.iter().map(|it| it.0).filter(|it| self.suspects[*it].step().is_none()));
        let mut lucky = Vec::new();
        for option in options.iter().filter(|_| options.len() > 1) {
            lucky.extend(self.ever_breaks(&[*option])?.then_some(*option));
        }
        // Beside a better one of its kind, a cause says little if the anomaly only moves, or has other causes, too.
        let is_option = |suspect: usize| self.suspects[suspect].step().is_none();
        let is_weak = |(suspect, it): &(usize, Experiment)| {
            let is_hidden = !is_option(*suspect) && self.is_overwritten(&it.ending);
            let is_unclear = !it.also_without.is_empty() || it.is_broken || is_hidden || lucky.contains(suspect);
            is_unclear && roles[*suspect] < Role::OnTheWay
        };
        let has_better_option = named.iter().any(|it| is_option(it.0) && !is_weak(it));
        let is_told =
            |told: &Told| !told.is_optional && matches!(told.event.kind, EventKind::Crashed { is_logged: false, .. });
        if !named.iter().all(is_weak) || story.events.iter().any(is_told) {
            named.retain(|it| !is_weak(it) || (is_option(it.0) && it.1.also_without.is_empty() && !has_better_option));
        }
        let (base, spared) = self.spare_disks(base, &needed)?;
        let cause = |(suspect, experiment)| self.cause(suspect, Some(experiment), spared.contains(&suspect), story);
        let mut facts: Vec<Fact> = named.into_iter().map(cause).collect();
        // A rule whose absence decided a step of the story is named even if another gap would have done the same.
        for suspect in base.without.iter().filter(|it| roles[**it] == Role::OnTheWay) {
            if let Suspect::Option(option, _) = self.suspects[*suspect]
                && self.told_mark(option, story).is_some()
            {
                facts.push(self.cause(*suspect, None, false, story));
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
        let unneeded = faults.into_iter().filter(|it| base.without.contains(it)).collect();
        Some(Causes { facts, reduced: Some(base.run), unneeded })
    }

    /// Takes suspects away while the anomaly recurs. The inner None: it recurs not even with all of them.
    fn reduce(&mut self, roles: &[Role]) -> Option<Option<Reduced>> {
        let found = self.recurrence(&[], self.seed(0), Some(self.record.timing.clone()))?;
        let Some(mut base) = (if found.is_some() { found } else { self.any_recurrence(&[], SEEDS)? }) else {
            return Some(None);
        };
        // If either of two suspects is enough, the one that is tried last stays: the more suspicious, or the earlier.
        let mut order: Vec<usize> = (0..roles.len()).collect();
        sorted::sort_by_key(&mut order, |suspect| (roles[*suspect], Reverse(*suspect)));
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

    /// Turns the losses of disks into plain crashes while the anomaly recurs. Returns the run, and these suspects.
    fn spare_disks(&mut self, mut base: Reduced, needed: &[usize]) -> Option<(Reduced, Vec<usize>)> {
        let (steps, mut spared) = (self.steps.clone(), Vec::new());
        for suspect in needed.iter().copied() {
            let Some(index) = self.suspects[suspect].step() else { continue };
            let Input::Wipe(node) = steps[index].input else { continue };
            self.steps[index].input = Input::Crash(node);
            match self.recurrence(&base.without, base.seed, Some(base.timing.clone()))? {
                Some(found) => {
                    base = found;
                    spared.push(suspect);
                }
                None => self.steps[index].input = Input::Wipe(node),
            }
        }
        self.steps = steps;
        Some((base, spared))
    }

    fn role(&self, suspect: Suspect, story: &Story) -> Role {
        let index = match suspect {
            Suspect::Step(index) => index,
            Suspect::Option(option, default) => {
                let gains = |safe: Architecture| !self.store().changes_of_claims(&safe).is_empty();
                let is_about_safety = option.group == "Safety" || option.kind == Kind::Percent;
                let is_plausible = is_about_safety || with_option(self.store(), option, default).is_some_and(gains);
                // Without a lost disk, only a disk that lies loses what a server has stored.
                let is_forgotten = |told: &Told| {
                    matches!(told.event.kind, EventKind::Crashed { is_wiped: false, is_logged: false, .. })
                };
                let has_lied =
                    option.name == "disk" && !is_volatile(self.store()) && story.events.iter().any(is_forgotten);
                return if has_lied || self.told_mark(option, story).is_some() {
                    Role::OnTheWay
                } else if is_plausible {
                    Role::Plausible
                } else {
                    Role::Doubtful
                };
            }
        };
        let Step { at, input, .. } = &self.steps[index];
        let called = self.witnesses.first().map_or(Time::ZERO, |first| self.record.run.operations()[*first].called);
        let (until, began) = (self.repair(index).unwrap_or(Time::MAX), story.start.unwrap_or(called));
        let is_over = match input {
            Input::Wipe(_) => story.start.is_some() && until < began,
            Input::Message { fate: Fate::Hold, .. } => false,
            Input::Message { .. } | Input::Fire { .. } => at.time < began,
            _ => until < began,
        };
        let role = |told: &Told| match &told.event.kind {
            _ if told.is_optional => Role::Nearby,
            EventKind::Undelivered { .. } | EventKind::CutOff { .. } => Role::LostIt,
            // The event itself tells the damage.
            EventKind::Crashed { .. } if matches!(input, Input::FlipBit { .. } | Input::DamageFile { .. }) => {
                Role::Nearby
            }
            EventKind::Answered { .. } if story.has_reason(told.event.node) => Role::Nearby,
            // It kept the only copy away from the server for all of the time.
            EventKind::Answered { copies, .. } if copies.len() == 1 && story.start >= Some(at.time) => Role::LostIt,
            EventKind::Elected { .. } | EventKind::Conflict { .. } => Role::Nearby,
            _ => Role::OnTheWay,
        };
        match (story.led_to_by(at.time..=until, input).map(role).max(), input) {
            (Some(role), _) => role,
            _ if is_over && story.start.is_some() => Role::Past,
            _ if is_over => Role::Doubtful,
            (None, Input::Slow { .. } | Input::Fire { .. } | Input::Message { fate: Fate::Deliver, .. }) => {
                Role::Timing
            }
            (None, input) if input.fault() == Some(FaultKind::Links) => Role::Timing,
            // With a single copy, these only decide which requests are answered before its loss.
            (None, Input::Pause(_) | Input::Cut(_) | Input::Hold(_) | Input::DropNext(_) | Input::Message { .. })
                if self.store().servers == 1 && story.start.is_some() =>
            {
                Role::Timing
            }
            (None, _) if !story.events.is_empty() && !self.concerns(story, input) => Role::Timing,
            (None, _) => Role::Plausible,
        }
    }

    /// Whether a fault hits a server of a story, or its link to another server.
    fn concerns(&self, story: &Story, fault: &Input) -> bool {
        let is_between_servers = |(from, to): (NodeId, NodeId)| {
            self.store().is_server(from) && self.store().is_server(to) && (story.is_about(from) || story.is_about(to))
        };
        match fault {
            Input::Crash(node) | Input::Wipe(node) if self.store().timestamp_server() == Some(*node) => {
                story.events.iter().all(|told| match &told.event.kind {
                    EventKind::ReadAsOf { deciders, .. } => deciders.contains(node),
                    _ => true,
                })
            }
            Input::Crash(node)
            | Input::Wipe(node)
            | Input::Pause(node)
            | Input::Clock { node, .. }
            | Input::ClockSpeed { node, .. }
            | Input::FlipBit { node, .. }
            | Input::DamageFile { node, .. } => story.is_about(*node),
            Input::Cut(links) => links.directions().into_iter().any(is_between_servers),
            Input::Hold(pattern) | Input::DropNext(pattern) => {
                pattern.from.zip(pattern.to).is_none_or(is_between_servers)
            }
            Input::Message { .. } => false,
            _ => true,
        }
    }

    /// Returns when the fault of a step was repaired. None if it wasn't, or only in part.
    fn repair(&self, index: usize) -> Option<Time> {
        let fault = &self.steps[index].input;
        let repair = self.steps[index..].iter().find(|step| match (fault, &step.input) {
            (Input::Cut(_), Input::HealAll) | (Input::LinksEverywhere(_), Input::LinksEverywhere(_)) => {
                step.input != *fault
            }
            (Input::Cut(cut), Input::Heal(healed)) => {
                cut.directions().iter().all(|it| healed.directions().contains(it))
            }
            (Input::Crash(node) | Input::Wipe(node), Input::Restart(it))
            | (Input::Pause(node), Input::Resume(it) | Input::Crash(it) | Input::Wipe(it)) => node == it,
            (Input::Hold(held), Input::Release(released)) => held == released,
            _ => false,
        });
        repair.map(|step| step.at.time)
    }

    /// Returns a run without a suspect in which the anomaly doesn't recur. As little else as possible is different.
    fn counterfactual(&mut self, suspect: usize, role: Role, unneeded: &[usize]) -> Option<Option<Experiment>> {
        self.without_fewest(unneeded, &|lab, others| {
            let (without, timing) = ([others, &[suspect]].concat(), Some(lab.record.timing.clone()));
            if role != Role::LostIt && lab.recurrence(&without, lab.seed(0), timing)?.is_some() {
                return Some(None);
            }
            let run = lab.play_without(&without, lab.seed(0), None)?;
            let ending = lab.ending(&run);
            Some((ending != Ending::Recurs).then(|| lab.experiment(run, ending)))
        })
    }

    /// Returns an experiment that succeeds without as few of some suspects as possible, and that names them.
    pub(super) fn without_fewest(&mut self, suspects: &[usize], attempt: Attempt<'_>) -> Option<Option<Experiment>> {
        let plain = attempt(self, &[])?;
        if plain.is_some() || suspects.is_empty() {
            return Some(plain);
        }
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
                let message = message.map(|(pattern, _)| pattern);
                let (at, until) = (at.time, self.repair(index));
                let is_same_outage = |earlier: &usize| match (&self.steps[*earlier].input, &input) {
                    (Input::Crash(one) | Input::Wipe(one), Input::Wipe(other)) => {
                        one == other && self.repair(*earlier) == until
                    }
                    _ => false,
                };
                let down_since = (0..index).find(is_same_outage).map(|earlier| self.steps[earlier].at.time);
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

    /// Returns where a node acted without the rule of an option in an event of a story.
    fn told_mark(&self, option: &OptionSpec, story: &Story) -> Option<&(Moment, NodeId, Mark)> {
        story.events.iter().rev().filter(|told| !told.is_optional).find_map(|Told { event, .. }| {
            let period = match event.kind {
                EventKind::Crashed { restart, .. } => restart?..=restart?,
                // A reply waits for the disk.
                EventKind::Answered { read, .. } => self.record.run.operations()[read].called..=event.at,
                _ => event.at..=event.at,
            };
            let mut marks = self.record.seen.marks.iter();
            marks.rfind(|(at, node, mark)| {
                period.contains(&at.time) && (*node, Some(*mark)) == (event.node, option.mark)
            })
        })
    }

    /// Returns where a node acted without the rule of an option: in an event of the story, or the last time before it
    /// answered the wrong read or the subject, or while it served another witness, or else the only time.
    fn mark(&self, option: &OptionSpec, story: &Story) -> Option<(Time, NodeId, Mark)> {
        let (seen, operations) = (&self.record.seen, self.record.run.operations());
        let marks: Vec<_> = seen.marks.iter().filter(|(.., mark)| option.mark == Some(*mark)).collect();
        // A vote comes before its election.
        let vote = || {
            let mut events = story.events.iter().map(|told| &told.event);
            let election = events.find(|it| matches!(it.kind, EventKind::Elected { is_lacking: true, .. }));
            let election = election.filter(|_| self.store().primary_backup().is_none())?;
            let group = self.store().groups().find(|group| group.contains(&election.node.0))?;
            marks.iter().rfind(|(at, node, _)| at.time <= election.at && group.contains(&node.0))
        };
        let mut own = story.read().into_iter().chain(self.witnesses.iter().rev().copied()).filter_map(|index| {
            let (answer, _) = seen.answer(operations[index].id, None)?;
            let last = marks.iter().rfind(|(at, node, _)| *node == answer.server && *at <= answer.at)?;
            let is_own = last.0.time >= operations[index].called;
            let is_wrong = index == self.anomaly.subject || Some(index) == story.read();
            // An earlier one matters if it is the first since the write began.
            let began = story.events.last().map_or(Time::MAX, |told| operations[told.event.write].called);
            let first =
                marks.iter().find(|(at, node, _)| *node == answer.server && at.time >= began && *at <= answer.at);
            if is_own { Some(last) } else { (is_wrong && vote().is_none()).then(|| first.unwrap_or(last)) }
        });
        let of_client = self.witnesses.iter().rev().find_map(|index| {
            let (operation, client) = (&operations[*index], operations[*index].client());
            let period = operation.called..=operation.ended.as_ref()?.at;
            marks.iter().rfind(|(at, node, _)| *node == client && period.contains(&at.time))
        });
        let other = own.next().or(of_client).or_else(vote).or(marks.first().filter(|_| marks.len() == 1)).copied();
        let (at, node, mark) = self.told_mark(option, story).or(other)?;
        Some((at.time, *node, *mark))
    }
}
