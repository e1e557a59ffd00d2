//! Replays variants of a run, and tells whether they have its anomaly.

use alloc::string::ToString;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_check::transactions::Phenomenon;
use kvs_check::{Budget, Verdict};
use kvs_core::environment::LinkOptions;
use kvs_core::op::{KVSResponse, Outcome};
use kvs_core::time::{Span, Time};
use kvs_core::zoo::{
    Architecture, ClaimChange, CustomParts, Guarantee, Kind, Names, OptionSpec, OptionValue, StoreKind, catalog,
};

use super::contradiction::{found, signs, writers};
use super::event::CATCH_UP;
use super::record::{Record, Sightings};
use super::{Contradiction, Ending, Experiment, Miss};
use crate::check::{Anomaly, AnomalyKind, Judge, Mistake, answered, isolation, replicas};
use crate::edit::{OperationRef, Rerun, Step, is_open};
use crate::world::{Moment, Timing};
use crate::{Input, Recording};

/// The number of seeds that are tried, including that of the run.
pub(super) const SEEDS: u64 = 9;
/// The most values of a number that are tried. That is enough for each size of a quorum.
const COUNTS_MAX: usize = 10;
/// How long a replay waits for a reply. By default, clients give up much earlier.
const PATIENCE: Span = Span::from_secs(10);
/// A reply that comes so much earlier in a replay may just have escaped the other faults.
const EARLY: Span = Span::from_ms(250);
/// Starting a replay takes about as long as this number of events.
const START_EVENTS: u64 = 30;
/// Judging a run compares pairs of operations. So many pairs take about as long as one event.
const PAIRS_PER_EVENT: u64 = 200;
/// A step of a user's program takes about as long as this number of events.
const PROGRAM_EVENTS: u64 = 10;

/// A part of a run that an experiment can take away.
#[derive(Clone, Copy)]
pub(super) enum Suspect {
    /// The fault of the step with this index.
    Step(usize),
    /// The change of an option, with its default.
    Option(&'static OptionSpec, OptionValue),
}

impl Suspect {
    /// Returns the index of its step. None for an option.
    pub(super) fn step(self) -> Option<usize> {
        if let Self::Step(index) = self { Some(index) } else { None }
    }
}

/// A run with the anomaly.
pub(super) struct Reduced {
    /// The suspects that were taken away, as indices.
    pub(super) without: Vec<usize>,
    pub(super) seed: u64,
    pub(super) timing: Arc<Timing>,
    pub(super) run: Rerun,
}

/// Replays variants of a run within a budget. Its methods return None if the budget is exhausted.
pub(super) struct Lab<'a> {
    pub(super) record: &'a Record,
    pub(super) anomaly: &'a Anomaly,
    contradiction: &'a Contradiction,
    /// The operations that prove the anomaly and had ended, in the order of their calls.
    pub(super) witnesses: Vec<usize>,
    /// The read that lacked a write, if that is known.
    stale_read: Option<usize>,
    /// The steps of the run. They wait only for witnesses, so that the others keep their timing.
    pub(super) steps: Vec<Step>,
    pub(super) suspects: Vec<Suspect>,
    /// The number of events that further replays may take.
    events: u64,
    pub(super) is_exhausted: bool,
}

impl<'a> Lab<'a> {
    pub(super) fn new(
        record: &'a Record,
        anomaly: &'a Anomaly,
        contradiction: &'a Contradiction,
        stale_read: Option<usize>,
        events: u64,
    ) -> Self {
        let (run, store) = (&record.run, record.run.runner.architecture());
        let mut witnesses = [&[anomaly.subject], &*anomaly.operations, &*contradiction.operations()].concat();
        witnesses.retain(|index| run.operations().get(*index).is_some_and(|operation| operation.ended.is_some()));
        witnesses.sort_unstable();
        witnesses.dedup();
        // Open traffic waits for nothing. If the faults were put off, they would miss its requests.
        let may_wait = !witnesses.iter().any(|index| is_open(&run.operations()[*index]));
        let mut steps = record.steps.clone();
        for step in &mut steps {
            step.after.retain(|ended| may_wait && run.index(*ended).is_some_and(|index| witnesses.contains(&index)));
        }
        let is_fault = |input: &Input| match input {
            Input::LinksEverywhere(new) => *new != store.links,
            // The judge of users' programs makes the links to services faster.
            Input::LinksBetween(_, new) => is_worse(new, &store.links),
            input => input.fault().is_some() || matches!(input, Input::View { .. }),
        };
        let faults = (0..steps.len()).filter(|index| is_fault(&steps[*index].input)).map(Suspect::Step);
        let suspects = faults.chain(changed_options(store, anomaly.guarantee)).collect();
        let events = if store.program.is_some() { events / PROGRAM_EVENTS } else { events };
        let mut lab = Self {
            record,
            anomaly,
            contradiction,
            witnesses,
            stale_read,
            steps,
            suspects,
            events,
            is_exhausted: false,
        };
        let is_new =
            |suspect: &&Suspect| suspect.step().is_none_or(|step| !(0..step).any(|first| lab.repeats(step, first)));
        lab.suspects = lab.suspects.iter().filter(is_new).copied().collect();
        lab
    }

    /// Whether a step repeats a fault that is still in effect. Both count as one suspect.
    fn repeats(&self, step: usize, first: usize) -> bool {
        let input = &self.steps[step].input;
        let is_lasting = matches!(input, Input::Cut(_) | Input::Hold(_) | Input::LinksEverywhere(_));
        is_lasting
            && *input == self.steps[first].input
            && !self.steps[first..step].iter().any(|it| matches!(it.input, Input::Heal(_)))
            && self.repair(first) == self.repair(step)
    }

    pub(super) fn store(&self) -> &'a Architecture {
        self.record.run.runner.architecture()
    }

    /// Returns the seed of the run for 0, and otherwise another one.
    pub(super) fn seed(&self, nth: u64) -> u64 {
        self.record.run.runner.recording().seed.wrapping_add(nth)
    }

    pub(super) fn count_recurrences(&mut self, without: &[usize]) -> Option<u64> {
        (0..SEEDS).map(|nth| Some(u64::from(self.recurrence(without, self.seed(nth), None)?.is_some()))).sum()
    }

    /// Whether the guarantee breaks with any of many seeds, without these suspects.
    pub(super) fn ever_breaks(&mut self, without: &[usize]) -> Option<bool> {
        for nth in 0..2 * SEEDS {
            let run = self.play_without(without, self.seed(nth), None)?;
            if self.is_broken(&run) {
                return Some(true);
            }
        }
        Some(false)
    }

    /// Returns the first run, of a number of seeds, that has the anomaly without these suspects.
    pub(super) fn any_recurrence(&mut self, without: &[usize], seeds: u64) -> Option<Option<Reduced>> {
        for nth in 0..seeds {
            if let found @ Some(_) = self.recurrence(without, self.seed(nth), None)? {
                return Some(found);
            }
        }
        Some(None)
    }

    /// Returns the run without these suspects, if it has the anomaly.
    pub(super) fn recurrence(
        &mut self,
        without: &[usize],
        seed: u64,
        timing: Option<Arc<Timing>>,
    ) -> Option<Option<Reduced>> {
        let mut run = self.play_without(without, seed, Some(timing.unwrap_or_default()))?;
        let timing = run.runner.world_mut().take_timing();
        Some((self.ending(&run) == Ending::Recurs).then(|| Reduced { without: without.into(), seed, timing, run }))
    }

    pub(super) fn play_without(&mut self, without: &[usize], seed: u64, timing: Option<Arc<Timing>>) -> Option<Rerun> {
        let mut store = self.store().clone();
        for suspect in without {
            // The option can have gone with another one.
            if let Suspect::Option(option, default) = self.suspects[*suspect] {
                store = with_option(&store, option, default).unwrap_or(store);
            }
        }
        self.play(Recording::new(store, seed), &self.steps_of(without), timing)
    }

    /// Returns the steps of the faults among some suspects.
    fn steps_of(&self, suspects: &[usize]) -> Vec<usize> {
        let with_repeats =
            |first: usize| (first..self.steps.len()).filter(move |it| *it == first || self.repeats(*it, first));
        suspects.iter().filter_map(|it| self.suspects[*it].step()).flat_map(with_repeats).collect()
    }

    /// Repeats the steps, except for some, until the witnesses have ended and the anomaly is due.
    pub(super) fn play(&mut self, start: Recording, skipped: &[usize], timing: Option<Arc<Timing>>) -> Option<Rerun> {
        let mut run = Rerun::new(start, PATIENCE, self.events);
        timing.into_iter().for_each(|timing| run.runner.world_mut().follow_timing(timing));
        for (index, step) in self.steps.iter().enumerate() {
            run.advance(step.at, &step.after);
            if run.is_cut_short() {
                break;
            } else if !skipped.contains(&index) {
                run.apply(step);
            }
        }
        let witnesses: Vec<OperationRef> = self.witnesses.iter().map(|it| self.record.run.references[*it]).collect();
        match self.anomaly.kind {
            AnomalyKind::WrongAnswer => run.wait(&witnesses, run.world().now().max(self.anomaly.at) + PATIENCE),
            _ => run.advance(Moment { events: u32::MAX, ..self.record.run.world().moment() }, &witnesses),
        }
        // A change may only have put the loss off.
        if *self.contradiction == Contradiction::Lost && self.ending(&run) == Ending::Kept {
            run.advance((self.anomaly.at + CATCH_UP).into(), &[]);
        }
        let judging = (run.operations().len() as u64).pow(2) / PAIRS_PER_EVENT;
        self.events = self.events.saturating_sub(START_EVENTS + run.world().events() + judging);
        self.is_exhausted |= run.is_cut_short();
        (!self.is_exhausted).then_some(run)
    }

    /// Compares a replay with the run.
    pub(super) fn ending(&self, run: &Rerun) -> Ending {
        let (original, store, now) = (&self.record.run, self.store(), run.run());
        let there = |index: usize| run.index(original.references[index]);
        let outcome = |index: usize| run.outcome(original.references[index]);
        let differs = |index: &usize| {
            let before = original.outcome(original.references[*index]);
            !is_same_outcome(before, outcome(*index), store.transactions().is_some())
        };
        let replies = |of: &[usize]| Ending::Replies(of.iter().map(|it| (*it, outcome(*it).cloned())).collect());
        let subject = self.anomaly.subject;
        let Some(index) = there(subject) else { return Ending::Unsent(subject) };
        if outcome(subject).is_none() {
            return replies(&[subject]);
        }
        // Open traffic makes other requests with another seed.
        let is_reseeded = run.runner.recording().seed != self.seed(0)
            && self.witnesses.iter().any(|it| is_open(&original.operations()[*it]));
        if is_reseeded {
            return Ending::Gone;
        }
        let recurs = match self.contradiction {
            Contradiction::Lost if differs(&subject) && !now.ended(index).is_some_and(|it| it.outcome.is_success()) => {
                return replies(&[subject]);
            }
            Contradiction::Lost => {
                // The check that runs while a run plays also reports writes that others may have replaced.
                let is_gone = |(key, value): &(&_, &_)| !replicas::is_kept(&now, key, value);
                let is_lost = match replicas::has_lost(&original.run(), subject) {
                    true => replicas::has_lost(&now, index),
                    false => run.operations()[index].op().puts().iter().any(is_gone),
                };
                return if is_lost { Ending::Recurs } else { Ending::Kept };
            }
            _ if self.anomaly.kind == AnomalyKind::Divergence => {
                let is_equal = replicas::convergence(&now, Time::MAX) == Verdict::Holds;
                return if is_equal { Ending::Converged } else { Ending::Recurs };
            }
            Contradiction::Missed { key, write, .. } => {
                there(*write).is_some_and(|write| !signs(run.operations(), index, key, write).is_empty())
            }
            Contradiction::NotIsolated(kind, _, misses) => {
                let is_same = |new: &Miss| misses.iter().any(|old| there(old.by.operation) == Some(new.by.operation));
                let found = isolation::broken(now.history, now.events, &Names::new(store));
                let is_unchanged = |miss: &Miss| {
                    !differs(&miss.by.operation) && miss.write.commit.is_some_and(|(it, _)| !differs(&it))
                };
                let is_stale = *kind == Phenomenon::StaleRead && misses.iter().any(is_unchanged);
                let is_read = |index: &&usize| original.operations()[**index].op().key().is_some();
                let has_same_reads = !misses.iter().any(|miss| differs(&miss.by.operation));
                let has_same_replies = !self.witnesses.iter().filter(is_read).any(differs);
                found.is_some_and(|(_, it)| {
                    let is_alike = misses.is_empty() || it.misses.iter().any(is_same);
                    is_stale || (has_same_reads && is_alike && (it.kind == *kind || has_same_replies))
                })
            }
            Contradiction::Siblings(key) => {
                found(&run.operations()[index], key).is_some_and(|values| values.len() > 1) && self.is_broken(run)
            }
            Contradiction::Mistake(_) => {
                Mistake::of(store.workload(), store.task.isolation, run.operations(), index).is_some()
            }
            _ => false,
        };
        let changed: Vec<usize> = self.witnesses.iter().copied().filter(differs).collect();
        let is_unconfirmed = |index: &&usize| {
            **index != subject
                && original.operations()[**index].op().is_write()
                && !outcome(**index).is_some_and(Outcome::is_success)
        };
        // Open traffic numbers its values anew if it no longer shares the count with other random traffic.
        let is_renamed = |index: usize| {
            there(index).is_some_and(|it| run.operations()[it].op().puts() != original.operations()[index].op().puts())
        };
        let has_other_values = (0..original.operations().len()).any(is_renamed);
        match (changed.first(), changed.iter().find(is_unconfirmed)) {
            _ if recurs => Ending::Recurs,
            _ if has_other_values && outcome(subject).is_some_and(Outcome::is_success) => {
                let is_known = matches!(self.contradiction, Contradiction::Missed { .. });
                if !is_known && self.is_broken(run) { Ending::Recurs } else { Ending::Gone }
            }
            _ if has_other_values => replies(&[subject]),
            (None, _) if self.is_broken(run) => Ending::Recurs,
            (None, _) => Ending::Allowed,
            // Replies to a transaction are many, and only those that differ say something.
            _ if let Contradiction::NotIsolated(.., misses) = self.contradiction => {
                let is_telling =
                    |index: &usize| original.operations()[*index].op().key().is_some() || *index == subject;
                let mut changed =
                    misses.iter().map(|miss| miss.by.operation).filter(differs).chain(changed.iter().copied());
                let is_refused = differs(&subject) && outcome(subject).is_some_and(Outcome::is_refused);
                is_refused
                    .then_some(subject)
                    .or_else(|| changed.find(is_telling))
                    .map_or(Ending::Gone, |index| replies(&[index]))
            }
            (Some(first), _) if store.transactions().is_some() => replies(&[*first]),
            _ if let Some(read) = self.stale_read.filter(|read| *read != subject) => replies(&[read, subject]),
            (_, Some(write)) => replies(&[*write, subject]),
            _ if differs(&subject) => replies(&[subject]),
            (Some(first), None) => replies(&[*first, subject]),
        }
    }

    /// Whether the stale read of a replay finds the value of another write. Then the missing write may still
    /// be missing.
    pub(super) fn is_overwritten(&self, ending: &Ending) -> bool {
        let (Contradiction::Missed { key, write, .. }, Ending::Replies(replies)) = (self.contradiction, ending) else {
            return false;
        };
        let Some((_, Some(Outcome::Ok(response)))) = replies.last() else { return false };
        let mut values = response.values().into_iter().flatten();
        values.any(|value| writers(self.record.run.operations(), key, value).all(|writer| writer != *write))
    }

    /// Whether a replay breaks the guarantee that the anomaly breaks, with any reply.
    pub(super) fn is_broken(&self, run: &Rerun) -> bool {
        let (mut judge, run) = (Judge::new(run.runner.architecture()), run.run());
        judge.follow(&run);
        judge.verdict(self.anomaly.guarantee, &run, Budget::LIVE).is_broken()
    }

    pub(super) fn experiment(&self, run: Rerun, ending: Ending) -> Experiment {
        let is_broken =
            self.anomaly.kind == AnomalyKind::WrongAnswer && ending != Ending::Recurs && self.is_broken(&run);
        let original = &self.record.run;
        let (at, read) = (run.world().now(), self.stale_read.unwrap_or(self.anomaly.subject));
        let there = run.index(original.references[read]).map(|index| run.operations()[index].clone());
        let recording = run.runner.finish().0;
        let key = self.contradiction.key();
        let answer = there.filter(|_| self.stale_read.is_some()).and_then(|there| {
            let seen = Sightings::of(&recording, at);
            Some((seen.answer(there.id, key)?.0.server, answered(&there)?.0))
        });
        let first = self.record.seen.answer(original.operations()[read].id, key).map(|(answer, _)| answer);
        let (elsewhere, early) = answer.zip(first).map_or((None, None), |((server, at), first)| {
            (Some(server).filter(|it| *it != first.server), Some(at).filter(|at| *at + EARLY < first.at.time))
        });
        Experiment { recording, at, ending, also_without: Vec::new(), elsewhere, early, is_broken }
    }
}

/// Whether a client is told the same. Causal contexts and the timestamps of transactions don't count.
fn is_same_outcome(one: Option<&Outcome>, other: Option<&Outcome>, has_timestamps: bool) -> bool {
    let (Some(Outcome::Ok(one)), Some(Outcome::Ok(other))) = (one, other) else { return one == other };
    let items = |response: &'_ KVSResponse| {
        Vec::from_iter(response.items().iter().map(|it| (it.key.clone(), it.values.clone())))
    };
    match one {
        KVSResponse::GetResult { .. } => one.values() == other.values(),
        KVSResponse::Items(_) | KVSResponse::All { .. } => items(one) == items(other),
        KVSResponse::GetAt(_) | KVSResponse::PutAt(_) if has_timestamps => {
            (one.values(), one.refusal()) == (other.values(), other.refusal())
        }
        _ => one == other,
    }
}

/// Returns a store with another value of an option. None if it is invalid, or has other nodes or requests.
pub(super) fn with_option(store: &Architecture, option: &OptionSpec, value: OptionValue) -> Option<Architecture> {
    let mut changed = store.clone();
    changed.set(option.name, &value.to_string()).and_then(|()| changed.validate()).ok()?;
    let shape = |it: &Architecture| (it.servers, it.clients, it.workload(), it.task.clone());
    (shape(&changed) == shape(store)).then_some(changed)
}

/// Whether all parts of a store are those of the catalog, so that its options say what it does.
pub(super) fn is_built_in(store: &Architecture) -> bool {
    let CustomParts { values, machine, engine, router, server, .. } = &store.custom;
    let has_usual_server = server.is_some() == catalog::info(store.kind).architecture().custom.server.is_some();
    has_usual_server
        && store.kind != StoreKind::Own
        && values.is_none()
        && machine.is_none()
        && engine.is_none()
        && router.is_none()
}

/// Returns the values of an option that are worth a try: all of them, but of a number only the smallest ones.
pub(super) fn alternatives(option: &OptionSpec) -> Vec<OptionValue> {
    match option.kind {
        Kind::Switch => [false, true].map(OptionValue::Switch).into(),
        Kind::Choice(names) => names.iter().map(|(name, _)| OptionValue::Choice(name)).collect(),
        Kind::Count { min, max } => (min..=max).take(COUNTS_MAX).map(OptionValue::Count).collect(),
        Kind::Span { .. } | Kind::Percent => Vec::new(),
    }
}

/// Whether a store would guarantee more with the default of an option, or with another value.
fn costs_a_claim(store: &Architecture, option: &OptionSpec, default: OptionValue) -> bool {
    let mut others = alternatives(option).into_iter().chain([default]).filter_map(|it| with_option(store, option, it));
    others.any(|other| store.changes_of_claims(&other).iter().any(ClaimChange::is_gain))
}

/// Returns the changes of options that may have weakened a store. A size or a time is one only if it costs a claim, as
/// a small quorum does. Otherwise it describes the cluster, and is no mistake.
fn changed_options(store: &Architecture, guarantee: Guarantee) -> Vec<Suspect> {
    // A change can bring further options, with defaults of their own.
    let (mut plain, mut suspects) = (catalog::info(store.kind).architecture(), Vec::new());
    for (option, value) in store.changes() {
        let Some(default) = plain.option(option.name).filter(|default| *default != value) else { continue };
        let is_choice = matches!(option.kind, Kind::Switch | Kind::Choice(_))
            || option.group == "Safety"
            || costs_a_claim(store, option, default);
        let is_no_worse = |reset: Architecture| {
            let changes = store.changes_of_claims(&reset);
            // If keys are placed otherwise, the faults hit other keys.
            let is_comparable = reset.first_map() == store.first_map();
            let claims = |it: &Architecture| it.claims().iter().any(|claim| claim.guarantee == guarantee);
            is_comparable
                && (changes.is_empty() || (claims(store) && claims(&reset)) || changes.iter().any(ClaimChange::is_gain))
        };
        if plain.set(option.name, &value.to_string()).is_ok()
            && (option.kind == Kind::Percent || (is_choice && is_built_in(store)))
            && with_option(store, option, default).is_some_and(is_no_worse)
        {
            suspects.push(Suspect::Option(option, default));
        }
    }
    suspects
}

/// Whether links are slower or less reliable than the usual ones, in any respect.
fn is_worse(links: &LinkOptions, usual: &LinkOptions) -> bool {
    links.latency_min > usual.latency_min
        || links.latency_max > usual.latency_max
        || links.loss > usual.loss
        || links.duplication > usual.duplication
        || (usual.fifo && !links.fifo)
}
