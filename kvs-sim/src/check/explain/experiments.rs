//! Replays variants of a run, and tells whether they have its anomaly.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_check::transactions::Phenomenon;
use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSResponse, Outcome};
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};

use super::contradiction::{found, signs};
use super::record::Record;
use super::{Contradiction, ExperimentResult, Explanation};
use crate::Recording;
use crate::check::{Anomaly, AnomalyKind, Judge, WrongRead, isolation, replicas};
use crate::edit::{OperationRef, Rerun, Step};
use crate::world::{Moment, Timing};

/// The number of seeds that are tried, including that of the run.
pub(super) const SEEDS: u64 = 9;
/// How long a replay waits for a reply. By default, clients give up much earlier.
const PATIENCE: Span = Span::from_secs(10);
/// How long a replay waits for a loss that a change may only have put off.
const CATCH_UP: Span = Span::from_secs(2);
/// The number of events that all replays together may take. A browser needs a few seconds for them.
const EVENTS_MAX: u64 = 2_000_000;
/// Judging a run compares pairs of operations. So many pairs take about as long as one event.
const PAIRS_PER_EVENT: u64 = 200;

/// Replays variants of a run within a budget.
pub(super) struct Lab<'a> {
    pub(super) record: &'a Record,
    pub(super) anomaly: &'a Anomaly,
    contradiction: &'a Contradiction,
    /// Whether the run is small. Only then are the replies of a replay compared with its own.
    pub(super) is_small: bool,
    /// The operations that prove the anomaly and had ended, in the order of their calls. Empty in a long run.
    witnesses: Vec<usize>,
    /// The steps of the run. They wait only for witnesses, so that the others keep their timing.
    pub(super) steps: Vec<Step>,
    /// The number of events that further replays may take.
    events: u64,
    /// Whether a replay was cut short for lack of events. No later result counts.
    pub(super) is_exhausted: bool,
}

impl<'a> Lab<'a> {
    pub(super) fn new(record: &'a Record, outline: &'a Explanation) -> Self {
        let Explanation { anomaly, contradiction, is_small, .. } = outline;
        let run = &record.run;
        let mut witnesses = [&[anomaly.subject], &*anomaly.operations, &*contradiction.operations()].concat();
        witnesses.retain(|index| *is_small && run.operations().get(*index).is_some_and(|it| it.ended.is_some()));
        witnesses.sort_unstable();
        witnesses.dedup();
        let mut steps = record.steps.clone();
        for step in &mut steps {
            step.after.retain(|ended| run.index(*ended).is_some_and(|index| witnesses.contains(&index)));
        }
        let is_small = *is_small;
        Self { record, anomaly, contradiction, is_small, witnesses, steps, events: EVENTS_MAX, is_exhausted: false }
    }

    pub(super) fn config(&self) -> &'a ClusterConfig {
        self.record.config()
    }

    /// Whether a store has the anomaly, too. Any change also shifts when messages arrive, which alone can end an
    /// anomaly. So the first replay keeps the random numbers of the run, and the others try some seeds.
    pub(super) fn recurs(&mut self, config: &ClusterConfig) -> bool {
        let same_timing = (0, Some(self.record.timing.clone()));
        for (nth_seed, timing) in [same_timing].into_iter().chain((0..SEEDS).map(|nth| (nth, None))) {
            let run = self.play(config.clone(), &[], nth_seed, timing);
            if self.ending(&run) == ExperimentResult::Recurs {
                return true;
            }
        }
        false
    }

    /// Repeats the steps, except for some, until the witnesses have ended and the anomaly is due. The seed is that of
    /// the run if `nth_seed` is 0.
    pub(super) fn play(
        &mut self,
        config: ClusterConfig,
        skipped: &[usize],
        nth_seed: u64,
        timing: Option<Arc<Timing>>,
    ) -> Rerun {
        let seed = self.record.run.runner.recording().seed.wrapping_add(nth_seed);
        let mut run = Rerun::new(Recording::new(config, seed), PATIENCE, self.events);
        if let Some(timing) = timing {
            run.runner.world_mut().follow_timing(timing);
        }
        for (index, step) in self.steps.iter().enumerate() {
            run.advance(step.at, &step.after);
            if run.is_cut_short() {
                break;
            }
            if !skipped.contains(&index) {
                run.apply(step);
            }
        }
        let witnesses: Vec<OperationRef> = self.witnesses.iter().map(|it| self.record.run.references[*it]).collect();
        if self.is_small && self.anomaly.kind == AnomalyKind::WrongAnswer {
            run.wait(&witnesses, run.world().now().max(self.anomaly.at) + PATIENCE);
        } else {
            run.advance(Moment { events: u32::MAX, ..self.record.run.world().moment() }, &witnesses);
        }
        if *self.contradiction == Contradiction::Lost && self.ending(&run) == ExperimentResult::Kept {
            run.advance((self.anomaly.at + CATCH_UP).into(), &[]);
        }
        let judging = (run.operations().len() as u64).pow(2) / PAIRS_PER_EVENT;
        self.events = self.events.saturating_sub(run.world().events() + judging);
        self.is_exhausted |= run.is_cut_short();
        run
    }

    /// Compares a replay with the run.
    pub(super) fn ending(&self, run: &Rerun) -> ExperimentResult {
        if !self.is_small {
            return if self.is_broken(run) { ExperimentResult::Recurs } else { ExperimentResult::Gone };
        }
        let subject = self.anomaly.subject;
        let Some(index) = self.index_in(run, subject) else { return ExperimentResult::Unsent(subject) };
        let Some(outcome) = self.outcome_in(run, subject) else { return self.replies(run, &[subject]) };
        if *self.contradiction == Contradiction::Lost {
            if self.differs(run, subject) && !outcome.is_success() {
                return self.replies(run, &[subject]);
            }
            return if self.is_lost(run, index) { ExperimentResult::Recurs } else { ExperimentResult::Kept };
        }
        if self.anomaly.kind == AnomalyKind::Divergence {
            let is_equal = replicas::convergence(&run.run(), Time::MAX) == Verdict::Holds;
            return if is_equal { ExperimentResult::Converged } else { ExperimentResult::Recurs };
        }
        if self.has_contradiction(run, index) {
            return ExperimentResult::Recurs;
        }
        let changed: Vec<usize> = self.witnesses.iter().copied().filter(|it| self.differs(run, *it)).collect();
        match *changed {
            [] if self.is_broken(run) => ExperimentResult::Recurs,
            [] => ExperimentResult::Allowed,
            _ if self.config().has_transactions() => self.ending_of_transactions(run, &changed),
            [first, ..] => match changed.iter().find(|it| **it != subject && self.is_unconfirmed(run, **it)) {
                Some(write) => self.replies(run, &[*write, subject]),
                None if changed.contains(&subject) => self.replies(run, &[subject]),
                None => self.replies(run, &[first, subject]),
            },
        }
    }

    /// Picks one of the many changed replies to transactions: a refusal of the subject, or else that of a read.
    fn ending_of_transactions(&self, run: &Rerun, changed: &[usize]) -> ExperimentResult {
        let subject = self.anomaly.subject;
        if changed.contains(&subject) && self.outcome_in(run, subject).is_some_and(Outcome::is_refused) {
            return self.replies(run, &[subject]);
        }
        match changed.iter().find(|it| self.record.operations()[**it].op().key().is_some()) {
            Some(index) => self.replies(run, &[*index]),
            None => ExperimentResult::Gone,
        }
    }

    /// Whether the subject of a replay, which has this index there, is contradicted as in the run.
    fn has_contradiction(&self, run: &Rerun, subject: usize) -> bool {
        let store = self.config();
        match self.contradiction {
            Contradiction::Missed { key, write, .. } => {
                self.index_in(run, *write).is_some_and(|write| !signs(run.operations(), subject, key, write).is_empty())
            }
            Contradiction::NotIsolated(kind, _, misses) => self.has_misses(run, *kind, misses),
            Contradiction::Siblings(key) => {
                found(&run.operations()[subject], key).is_some_and(|values| values.len() > 1) && self.is_broken(run)
            }
            Contradiction::Mistake(_) => WrongRead::of(store.workload(), run.operations(), subject).is_some(),
            _ => false,
        }
    }

    /// Whether the transactions of a replay miss the same writes, and break their isolation in the same way.
    fn has_misses(&self, run: &Rerun, kind: Phenomenon, misses: &[usize]) -> bool {
        let now = run.run();
        let Some((_, found)) = isolation::broken(now.history, now.events, &Names::new(self.config())) else {
            return false;
        };
        found.kind == kind && !misses.iter().any(|miss| self.differs(run, *miss))
    }

    /// Whether a replay has lost the subject, which has this index there.
    fn is_lost(&self, run: &Rerun, subject: usize) -> bool {
        if replicas::has_lost(&self.record.run.run(), self.anomaly.subject) {
            return replicas::has_lost(&run.run(), subject);
        }
        // The check that runs while a run plays also reports writes that others may have replaced.
        run.operations()[subject].op().puts().iter().any(|(key, value)| !replicas::is_kept(&run.run(), key, value))
    }

    /// Returns the index that an operation of the run has in a replay.
    fn index_in(&self, run: &Rerun, index: usize) -> Option<usize> {
        run.index(self.record.run.references[index])
    }

    fn outcome_in<'b>(&self, run: &'b Rerun, index: usize) -> Option<&'b Outcome> {
        run.outcome(self.record.run.references[index])
    }

    /// Whether an operation has another outcome in a replay.
    fn differs(&self, run: &Rerun, index: usize) -> bool {
        let has_timestamps = self.config().clients_run_transactions();
        !is_same_outcome(self.outcome_in(&self.record.run, index), self.outcome_in(run, index), has_timestamps)
    }

    fn is_unconfirmed(&self, run: &Rerun, index: usize) -> bool {
        self.record.operations()[index].op().is_write() && !self.outcome_in(run, index).is_some_and(Outcome::is_success)
    }

    fn replies(&self, run: &Rerun, operations: &[usize]) -> ExperimentResult {
        ExperimentResult::Replies(
            operations.iter().map(|index| (*index, self.outcome_in(run, *index).cloned())).collect(),
        )
    }

    /// Whether a replay breaks the guarantee that the anomaly breaks, with any reply.
    pub(super) fn is_broken(&self, run: &Rerun) -> bool {
        let (mut judge, run) = (Judge::new(run.runner.config()), run.run());
        judge.follow(&run);
        judge.verdict(self.anomaly.guarantee, &run, Budget::LIVE).is_broken()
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
