//! Replays a run on a changed store, and finds out whether its anomaly happens again.
//!
//! A changed store can be faster or slower, so a replay can't simply repeat each input at its original time. Inputs
//! wait for the *witnesses* that preceded them, which are the operations that prove the anomaly. Afterward, the
//! witnesses' replies are compared with those in the original run.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_check::transactions::Phenomenon;
use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSResponse, Outcome};
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};

use super::operations::values_read;
use super::original::OriginalRun;
use super::stale_read::real_time_evidence;
use super::{Contradiction, ExperimentResult, Explanation};
use crate::Recording;
use crate::check::{Anomaly, AnomalyKind, Judge, WrongRead, isolation, replicas};
use crate::edit::{OperationRef, Rerun, ScriptStep};
use crate::world::{Moment, Timing};

/// The number of seeds that are tried, including the seed of the original run.
pub(super) const SEEDS: u64 = 9;
/// How long a replay waits for a reply. By default, clients give up much earlier.
const REPLY_TIMEOUT: Span = Span::from_secs(10);
/// How long a replay continues after the time of a lost write, in case the change has only delayed the loss.
const DELAYED_LOSS_TIMEOUT: Span = Span::from_secs(2);
/// The number of events that all replays together may take. A browser needs a few seconds for them.
const EVENTS_MAX: u64 = 2_000_000;
/// Converts the cost of judging a replay into events: comparing this many pairs of operations takes about as long as
/// simulating one event.
const PAIRS_PER_EVENT: u64 = 200;

/// Replays variants of a run within a budget.
pub(super) struct Experimenter<'a> {
    pub(super) original: &'a OriginalRun,
    pub(super) anomaly: &'a Anomaly,
    contradiction: &'a Contradiction,
    /// Whether the original run is [small](super::is_small). Replies are compared only for small runs.
    pub(super) is_small: bool,
    /// The indices of the finished operations that prove the anomaly, in ascending order. Empty for a long run.
    witnesses: Vec<usize>,
    /// The inputs to replay. They wait only for witnesses, so that other slow operations don't delay them.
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

        let mut witnesses = Vec::new();
        if *is_small {
            witnesses.push(anomaly.subject);
            witnesses.extend(&anomaly.operations);
            witnesses.extend(contradiction.operations());
            witnesses.retain(|index| {
                original
                    .operations()
                    .get(*index)
                    .is_some_and(|witness| witness.ended.is_some())
            });
            witnesses.sort_unstable();
            witnesses.dedup();
        }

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
        let original_timing = self.original.timing.clone();
        let mut recurs_with = |seed_offset, timing| {
            let replay = self.replay(config.clone(), &[], seed_offset, timing);
            self.compare(&replay) == ExperimentResult::Recurs
        };
        recurs_with(0, Some(original_timing)) || (0..SEEDS).any(|seed_offset| recurs_with(seed_offset, None))
    }

    /// Replays all steps whose indices are not in `skipped`. `seed_offset` is added to the seed of the original run.
    pub(super) fn replay(
        &mut self,
        config: ClusterConfig,
        skipped: &[usize],
        seed_offset: u64,
        timing: Option<Arc<Timing>>,
    ) -> Rerun {
        let seed = self.original.run.runner.recording().seed.wrapping_add(seed_offset);
        let mut replay = Rerun::new(Recording::new(config, seed), REPLY_TIMEOUT, self.events_left);
        if let Some(timing) = timing {
            replay.runner.world_mut().follow_timing(timing);
        }

        for (index, step) in self.steps.iter().enumerate() {
            replay.advance(step.at, &step.after);
            if replay.is_cut_short() {
                break;
            }
            if !skipped.contains(&index) {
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
        let Some(index) = self.index_in(replay, subject) else {
            return ExperimentResult::Unsent(subject);
        };
        let Some(outcome) = self.outcome_in(replay, subject) else {
            return self.replies(replay, &[subject]);
        };

        if *self.contradiction == Contradiction::Lost {
            if self.differs(replay, subject) && !outcome.is_success() {
                return self.replies(replay, &[subject]);
            }
            return if self.is_lost(replay, index) {
                ExperimentResult::Recurs
            } else {
                ExperimentResult::Kept
            };
        }
        if self.anomaly.kind == AnomalyKind::Divergence {
            let is_equal = replicas::convergence(&replay.checked_run(), Time::MAX) == Verdict::Holds;
            return if is_equal {
                ExperimentResult::Converged
            } else {
                ExperimentResult::Recurs
            };
        }
        if self.has_contradiction(replay, index) {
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

    /// Picks one of the many `changed` replies to transactions: a refusal of the subject, or else the first reply to an
    /// operation on a key.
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

    /// Whether a replay has the same contradiction as the original run. `subject` is an index into the replay.
    fn has_contradiction(&self, replay: &Rerun, subject: usize) -> bool {
        match self.contradiction {
            Contradiction::Missed { key, write, .. } => self
                .index_in(replay, *write)
                .is_some_and(|write| !real_time_evidence(replay.operations(), subject, key, write).is_empty()),
            Contradiction::NotIsolated {
                phenomenon, conflicts, ..
            } => self.has_same_conflicts(replay, *phenomenon, conflicts),
            Contradiction::Siblings(key) => {
                values_read(&replay.operations()[subject], key).is_some_and(|values| values.len() > 1)
                    && self.breaks_guarantee(replay)
            }
            Contradiction::WrongRead(_) => {
                WrongRead::detect(self.config().workload(), replay.operations(), subject).is_some()
            }
            _ => false,
        }
    }

    /// Whether the transactions of a replay miss the same writes, and break their isolation in the same way.
    fn has_same_conflicts(&self, replay: &Rerun, phenomenon: Phenomenon, conflicts: &[usize]) -> bool {
        let checked = replay.checked_run();
        let names = Names::new(self.config());
        let Some((_, failure)) = isolation::weakest_broken_level(checked.history, checked.events, &names) else {
            return false;
        };
        failure.phenomenon == phenomenon && !conflicts.iter().any(|index| self.differs(replay, *index))
    }

    /// Whether a replay has lost the write, too. `subject` is an index into the replay.
    fn is_lost(&self, replay: &Rerun, subject: usize) -> bool {
        if replicas::is_write_lost(&self.original.run.checked_run(), self.anomaly.subject) {
            return replicas::is_write_lost(&replay.checked_run(), subject);
        }
        // `LiveCheck` also reports some writes that another write may have replaced, so only look for the value.
        replay.operations()[subject]
            .op()
            .puts()
            .iter()
            .any(|(key, value)| !replicas::has_copy(&replay.checked_run(), key, value))
    }

    /// Returns the index that an operation of the original run has in a replay.
    fn index_in(&self, replay: &Rerun, index: usize) -> Option<usize> {
        replay.history_index(self.original.run.operation_refs[index])
    }

    fn outcome_in<'b>(&self, replay: &'b Rerun, index: usize) -> Option<&'b Outcome> {
        replay.outcome(self.original.run.operation_refs[index])
    }

    /// Whether an operation has another outcome in a replay.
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

    fn replies(&self, replay: &Rerun, operations: &[usize]) -> ExperimentResult {
        ExperimentResult::Replies(
            operations
                .iter()
                .map(|index| (*index, self.outcome_in(replay, *index).cloned()))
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
