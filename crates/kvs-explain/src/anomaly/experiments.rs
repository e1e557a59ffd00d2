//! Replays a run on a changed store, and finds out whether its anomaly happens again.
//!
//! A changed store can be faster or slower, so a replay can't simply repeat each input at its original time. For
//! example, a read that followed a write could now overlap that write, and would then be allowed to miss it.
//!
//! We call the operations that prove the anomaly its *witnesses*. They include its [subject](Anomaly::subject). If a
//! witness ended before an input in the original run, the replay holds that input back until the witness has ended.
//! Afterward, the witnesses' replies are compared with those in the original run.
//!
//! Operations are identified by their indices in the history of the original run, unless a name says `in_replay`.

use alloc::vec::Vec;
use core::iter;

use kvs_check::transactions::Phenomenon;
use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSResponse, Outcome};
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::Recording;
use kvs_sim::check::{
    Anomaly, AnomalyKind, Judge, WrongRead, convergence, has_copy, is_write_lost, weakest_broken_level,
};
use kvs_sim::edit::{OperationRef, Rerun, ScriptStep};
use kvs_sim::world::Moment;

use super::operations::values_read;
use super::original::OriginalRun;
use super::stale_read::real_time_evidence;
use super::{Contradiction, ExperimentResult, Explanation, ReplayedReply};

/// The number of seeds that are tried, including the seed of the original run.
pub(super) const SEEDS: u64 = 9;
/// How long a replay waits for a reply. By default, clients give up much earlier.
const REPLY_TIMEOUT: Span = Span::from_secs(10);
/// How long a replay continues after the time of a lost write, in case the change has only delayed the loss.
const DELAYED_LOSS_TIMEOUT: Span = Span::from_secs(2);
/// The maximum number of events to simulate in all replays together. This many take a few seconds in a browser.
const EVENTS_MAX: u64 = 2_000_000;
/// Converts the cost of judging a replay into events: comparing this many pairs of operations takes about as long as
/// simulating one event.
const PAIRS_PER_EVENT: u64 = 200;

/// The changes that a replay makes to the original run.
pub(super) struct RunVariant<'a> {
    pub(super) config: &'a ClusterConfig,
    /// The indices of the [steps](Experimenter::steps) to leave out.
    pub(super) skipped_steps: &'a [usize],
}

impl<'a> RunVariant<'a> {
    pub(super) fn with_all_steps(config: &'a ClusterConfig) -> Self {
        Self {
            config,
            skipped_steps: &[],
        }
    }
}

/// Where a replay gets its random choices, such as the delays of messages.
#[derive(Clone, Copy)]
pub(super) enum Randomness {
    /// Reuse the random numbers that were recorded in the original run.
    OriginalTiming,
    /// Draw fresh random numbers, seeded with the original run's seed plus this offset.
    SeedOffset(u64),
}

/// Replays variants of a run within a budget.
pub(super) struct Experimenter<'a> {
    pub(super) original: &'a OriginalRun,
    pub(super) anomaly: &'a Anomaly,
    contradiction: &'a Contradiction,
    /// Whether the original run is [small](super::is_small). Replies are compared only for small runs.
    pub(super) is_small: bool,
    /// The indices of the finished operations that prove the anomaly, in ascending order. Empty for a long run.
    witnesses: Vec<usize>,
    /// The inputs to replay. An input can wait for earlier operations to end, but only for those in `witnesses`, so
    /// that unrelated slow operations don't delay it.
    pub(super) steps: Vec<ScriptStep>,
    /// The number of events that further replays may take.
    events_left: u64,
    /// Whether a replay was cut short because the budget ran out. Results are meaningless from then on.
    pub(super) is_exhausted: bool,
}

impl<'a> Experimenter<'a> {
    pub(super) fn new(original: &'a OriginalRun, outline: &'a Explanation) -> Self {
        let Explanation {
            anomaly,
            contradiction,
            is_small,
            ..
        } = outline;

        let witnesses = if *is_small {
            find_witnesses(original, anomaly, contradiction)
        } else {
            Vec::new()
        };

        let mut steps = original.steps.clone();
        for step in &mut steps {
            step.after.retain(|ended| {
                original
                    .run
                    .history_index(*ended)
                    .is_some_and(|index| witnesses.contains(&index))
            });
        }

        Self {
            original,
            anomaly,
            contradiction,
            is_small: *is_small,
            witnesses,
            steps,
            events_left: EVENTS_MAX,
            is_exhausted: false,
        }
    }

    pub(super) fn config(&self) -> &'a ClusterConfig {
        self.original.config()
    }

    /// Whether the anomaly also happens on the store with this `config`.
    ///
    /// Any change to a store shifts when messages arrive, which can hide an anomaly by luck. So the first replay keeps
    /// the timing of the original run, and further replays try several seeds.
    pub(super) fn recurs(&mut self, config: &ClusterConfig) -> bool {
        let variant = RunVariant::with_all_steps(config);
        for randomness in iter::once(Randomness::OriginalTiming).chain((0..SEEDS).map(Randomness::SeedOffset)) {
            let replay = self.replay(&variant, randomness);
            if self.compare(&replay) == ExperimentResult::Recurs {
                return true;
            }
        }
        false
    }

    /// Replays a variant of the run, and charges the cost to the budget.
    pub(super) fn replay(&mut self, variant: &RunVariant<'_>, randomness: Randomness) -> Rerun {
        let original_seed = self.original.run.runner.recording().seed;
        let seed = match randomness {
            Randomness::OriginalTiming => original_seed,
            Randomness::SeedOffset(offset) => original_seed.wrapping_add(offset),
        };
        let recording = Recording::new(variant.config.clone(), seed);
        let mut replay = Rerun::new(recording, REPLY_TIMEOUT, self.events_left);
        if let Randomness::OriginalTiming = randomness {
            replay.runner.world_mut().follow_timing(self.original.timing.clone());
        }

        for (index, step) in self.steps.iter().enumerate() {
            replay.advance(step.at, &step.after);
            if replay.is_cut_short() {
                break;
            }
            if !variant.skipped_steps.contains(&index) {
                replay.apply(step);
            }
        }
        self.advance_to_anomaly(&mut replay);

        let judging_cost = (replay.operations().len() as u64).pow(2) / PAIRS_PER_EVENT;
        self.events_left = self.events_left.saturating_sub(replay.world().events() + judging_cost);
        self.is_exhausted |= replay.is_cut_short();
        replay
    }

    /// Continues a replay after its last input, until the anomaly has had its chance to happen.
    fn advance_to_anomaly(&self, replay: &mut Rerun) {
        let witnesses: Vec<OperationRef> = self
            .witnesses
            .iter()
            .map(|index| self.original.run.operation_refs[*index])
            .collect();
        if self.is_small && self.anomaly.kind == AnomalyKind::WrongAnswer {
            replay.wait(&witnesses, replay.world().now().max(self.anomaly.at) + REPLY_TIMEOUT);
        } else {
            let end_of_instant = Moment {
                events: u32::MAX,
                ..self.original.run.world().moment()
            };
            replay.advance(end_of_instant, &witnesses);
        }

        if *self.contradiction == Contradiction::Lost && self.compare(replay) == ExperimentResult::Kept {
            replay.advance((self.anomaly.at + DELAYED_LOSS_TIMEOUT).into(), &[]);
        }
    }

    /// Compares a replay with the original run.
    pub(super) fn compare(&self, replay: &Rerun) -> ExperimentResult {
        if !self.is_small {
            return if self.breaks_guarantee(replay) {
                ExperimentResult::Recurs
            } else {
                ExperimentResult::Gone
            };
        }

        let subject = self.anomaly.subject;
        let Some(subject_in_replay) = self.index_in(replay, subject) else {
            return ExperimentResult::Unsent(subject);
        };
        let Some(outcome) = self.outcome_in(replay, subject) else {
            return self.replies(replay, &[subject]);
        };

        if *self.contradiction == Contradiction::Lost {
            // If the changed store never confirms the write, the write doesn't count as lost. Report the changed reply
            // instead.
            if self.differs(replay, subject) && !outcome.is_success() {
                return self.replies(replay, &[subject]);
            }
            return if self.is_lost(replay, subject_in_replay) {
                ExperimentResult::Recurs
            } else {
                ExperimentResult::Kept
            };
        }
        if self.anomaly.kind == AnomalyKind::Divergence {
            // We only care whether the replicas are equal, so pass `Time::MAX` to make the check ignore lost writes.
            let is_equal = convergence(&replay.checked_run(), Time::MAX) == Verdict::Holds;
            return if is_equal {
                ExperimentResult::Converged
            } else {
                ExperimentResult::Recurs
            };
        }
        if self.has_contradiction(replay, subject_in_replay) {
            return ExperimentResult::Recurs;
        }
        self.compare_replies(replay)
    }

    /// Picks the changed replies that best show why a wrong answer is gone.
    fn compare_replies(&self, replay: &Rerun) -> ExperimentResult {
        let changed: Vec<usize> = self
            .witnesses
            .iter()
            .copied()
            .filter(|index| self.differs(replay, *index))
            .collect();
        let Some(&first_changed) = changed.first() else {
            return if self.breaks_guarantee(replay) {
                ExperimentResult::Recurs
            } else {
                ExperimentResult::Allowed
            };
        };
        if self.config().has_transactions() {
            return self.compare_transactions(replay, &changed);
        }

        let subject = self.anomaly.subject;
        if let Some(&write) = changed
            .iter()
            .find(|index| **index != subject && self.is_unconfirmed(replay, **index))
        {
            self.replies(replay, &[write, subject])
        } else if changed.contains(&subject) {
            self.replies(replay, &[subject])
        } else {
            self.replies(replay, &[first_changed, subject])
        }
    }

    /// Picks one changed reply to show, because many replies can change in a run with transactions. If the operation
    /// that got the wrong answer is now refused, picks that refusal. Otherwise, picks the first changed reply to a read
    /// or a write of a key.
    fn compare_transactions(&self, replay: &Rerun, changed: &[usize]) -> ExperimentResult {
        let subject = self.anomaly.subject;
        if changed.contains(&subject) && self.outcome_in(replay, subject).is_some_and(Outcome::is_refused) {
            return self.replies(replay, &[subject]);
        }
        match changed
            .iter()
            .find(|index| self.original.operations()[**index].op().key().is_some())
        {
            Some(index) => self.replies(replay, &[*index]),
            None => ExperimentResult::Gone,
        }
    }

    /// Whether a replay has the same contradiction as the original run.
    fn has_contradiction(&self, replay: &Rerun, subject_in_replay: usize) -> bool {
        match self.contradiction {
            Contradiction::Missed { key, write, .. } => self.index_in(replay, *write).is_some_and(|write_in_replay| {
                !real_time_evidence(replay.operations(), subject_in_replay, key, write_in_replay).is_empty()
            }),
            Contradiction::NotIsolated {
                phenomenon, conflicts, ..
            } => self.has_same_conflicts(replay, *phenomenon, conflicts),
            Contradiction::Siblings(key) => {
                values_read(&replay.operations()[subject_in_replay], key).is_some_and(|values| values.len() > 1)
                    && self.breaks_guarantee(replay)
            }
            Contradiction::WrongRead(_) => {
                WrongRead::detect(self.config().workload(), replay.operations(), subject_in_replay).is_some()
            }
            _ => false,
        }
    }

    /// Whether the transactions of a replay miss the same writes, and break their isolation in the same way.
    fn has_same_conflicts(&self, replay: &Rerun, phenomenon: Phenomenon, conflicts: &[usize]) -> bool {
        let checked = replay.checked_run();
        let names = Names::new(self.config());
        let Some((_, failure)) = weakest_broken_level(checked.history, checked.events, &names) else {
            return false;
        };
        failure.phenomenon == phenomenon && !conflicts.iter().any(|index| self.differs(replay, *index))
    }

    /// Whether the write that was lost in the original run is also lost in `replay`.
    fn is_lost(&self, replay: &Rerun, subject_in_replay: usize) -> bool {
        if is_write_lost(&self.original.run.checked_run(), self.anomaly.subject) {
            return is_write_lost(&replay.checked_run(), subject_in_replay);
        }
        // `is_write_lost` doesn't see the loss even in the original run, so it can't judge the replay. This happens if
        // the anomaly was found by `LiveCheck`, which also reports some writes that may have been overwritten. Instead,
        // check whether any copy of the written value is left.
        replay.operations()[subject_in_replay]
            .op()
            .puts()
            .iter()
            .any(|(key, value)| !has_copy(&replay.checked_run(), key, value))
    }

    /// Returns the index that an operation of the original run has in a replay.
    fn index_in(&self, replay: &Rerun, index: usize) -> Option<usize> {
        replay.history_index(self.original.run.operation_refs[index])
    }

    fn outcome_in<'b>(&self, replay: &'b Rerun, index: usize) -> Option<&'b Outcome> {
        replay.outcome(self.original.run.operation_refs[index])
    }

    /// Whether the operation at `index` has a different outcome in `replay` than in the original run.
    fn differs(&self, replay: &Rerun, index: usize) -> bool {
        let has_timestamps = self.config().clients_run_transactions();
        !is_same_outcome(
            self.outcome_in(&self.original.run, index),
            self.outcome_in(replay, index),
            has_timestamps,
        )
    }

    fn is_unconfirmed(&self, replay: &Rerun, index: usize) -> bool {
        self.original.operations()[index].op().is_write()
            && !self.outcome_in(replay, index).is_some_and(Outcome::is_success)
    }

    /// Returns a result that shows what these operations return in the replay.
    fn replies(&self, replay: &Rerun, operations: &[usize]) -> ExperimentResult {
        ExperimentResult::Replies(
            operations
                .iter()
                .map(|&operation| ReplayedReply {
                    operation,
                    outcome: self.outcome_in(replay, operation).cloned(),
                })
                .collect(),
        )
    }

    /// Whether a replay breaks the anomaly's guarantee in any way, even with other operations.
    pub(super) fn breaks_guarantee(&self, replay: &Rerun) -> bool {
        let checked = replay.checked_run();
        let mut judge = Judge::new(checked.config);
        judge.follow(&checked);
        judge
            .verdict(self.anomaly.guarantee, &checked, Budget::LIVE)
            .is_broken()
    }
}

/// Returns the finished operations that prove an anomaly, in ascending order.
fn find_witnesses(original: &OriginalRun, anomaly: &Anomaly, contradiction: &Contradiction) -> Vec<usize> {
    let operations = original.operations();
    let mut witnesses = vec![anomaly.subject];
    witnesses.extend(&anomaly.operations);
    witnesses.extend(contradiction.operations());
    witnesses.retain(|index| operations.get(*index).is_some_and(|witness| witness.ended.is_some()));
    witnesses.sort_unstable();
    witnesses.dedup();
    witnesses
}

/// Whether two outcomes mean the same to a client. Ignores causal contexts and the timestamps of transactions.
fn is_same_outcome(one: Option<&Outcome>, other: Option<&Outcome>, has_timestamps: bool) -> bool {
    let (Some(Outcome::Ok(one)), Some(Outcome::Ok(other))) = (one, other) else {
        return one == other;
    };
    match one {
        KVSResponse::GetResult { .. } => one.values() == other.values(),
        KVSResponse::Items(_) | KVSResponse::All { .. } => {
            let items = one.items().iter().map(|item| (&item.key, &item.values));
            let other_items = other.items().iter().map(|item| (&item.key, &item.values));
            items.eq(other_items)
        }
        KVSResponse::GetAt(_) | KVSResponse::PutAt(_) if has_timestamps => {
            one.values() == other.values() && one.refusal() == other.refusal()
        }
        _ => one == other,
    }
}
