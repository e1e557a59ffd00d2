//! Finds the first anomaly: the moment at which clients can notice that the store isn't a single, durable copy.
//!
//! The term *anomaly* is that of Berenson et al. (SIGMOD 1995) and of Jepsen. It doesn't matter whether the store
//! claims the violated guarantee: a stale read is an anomaly in every store.

use alloc::vec::Vec;

use kvs_check::{Budget, Verdict};
use kvs_process::store::{Guarantee, Names};
use kvs_process::time::Time;
use serde::{Deserialize, Serialize};

use super::{CheckedRun, Judge, isolation, replicas};
use crate::world::Observer;
use crate::{History, HistoryEvent, Recording, Replay, Runner};

/// The guarantees that a wrong answer can break. They are listed weakest first, because breaking a weak guarantee says
/// the most about what went wrong. `SnapshotReads` comes last because it says little: any stale value in a read of
/// several keys breaks it.
const ANSWER_GUARANTEES: [Guarantee; 7] = [
    Guarantee::Replies,
    Guarantee::ReadYourWrites,
    Guarantee::MonotonicReads,
    Guarantee::CausalConsistency,
    Guarantee::CausalConvergence,
    Guarantee::Linearizability,
    Guarantee::SnapshotReads,
];

/// Evidence that the store doesn't behave like a single, durable copy of the data: a wrong answer, an acknowledged
/// write that is gone, or replicas that have diverged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Anomaly {
    /// The kind of anomaly.
    pub kind: AnomalyKind,
    /// The operations that prove the anomaly, as indices into the history, in the order in which they were called.
    pub operations: Vec<usize>,
    /// The operation that got the wrong answer, or whose write is lost or missing on a replica.
    pub subject: usize,
    /// The violated guarantee. If several are violated, this is one that the store claims, or the weakest if it claims
    /// none of them.
    pub guarantee: Guarantee,
    /// When the client got the answer, the write was lost, or the replicas were found to differ.
    pub at: Time,
}

/// A kind of anomaly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AnomalyKind {
    /// A client got an answer that a single copy could not have given.
    WrongAnswer,
    /// An acknowledged write is gone: no server keeps it, and no message carries it.
    LostWrite,
    /// Replicas have different data although they had enough time to converge.
    Divergence,
}

impl Anomaly {
    /// Finds the first anomaly of a recording up to `until`. May miss an anomaly if a check runs out of budget.
    /// The `observer` sees each step on the way.
    pub fn first(recording: &Recording, until: Time, budget: Budget, observer: &mut dyn Observer) -> Option<Self> {
        let mut runner = Runner::new(recording.clone(), &mut ());
        let mut judge = Judge::new(&recording.config);
        let settling_time = replicas::settling_time(&recording.config);

        let mut last_checked = runner.replay().clone();
        let mut events_checked = runner.history().events().len();
        let mut was_settled = false;
        loop {
            let is_over = !runner.has_step_by(until);
            if is_over {
                runner.advance_to(until, &mut ());
            } else {
                runner.step(observer);
            }

            // Check after each input, call and return, and once more when the replicas have had time to settle.
            let has_activity =
                runner.history().events().len() > events_checked || runner.inputs().len() > last_checked.inputs_done();
            let has_just_settled = !was_settled && runner.now().since(last_checked.moment().time) >= settling_time;
            if !(has_activity || has_just_settled || is_over) {
                continue;
            }

            if let Some(mut anomaly) = judge.anomaly(&CheckedRun::so_far(&runner), budget) {
                // The write may have disappeared in any step since the previous check, so go back and find that step.
                if anomaly.kind == AnomalyKind::LostWrite
                    && let Some(at) =
                        time_of_loss(recording, last_checked, runner.history(), events_checked, anomaly.at)
                {
                    anomaly.at = at;
                }
                return Some(anomaly);
            }
            if is_over {
                return None;
            }

            last_checked = runner.replay().clone();
            events_checked = runner.history().events().len();
            was_settled = !has_activity;
        }
    }

    /// Creates an anomaly that was found in the servers' current data, such as a lost write. The last of the
    /// `operations` becomes its `subject`.
    fn in_data(run: &CheckedRun<'_>, kind: AnomalyKind, guarantee: Guarantee, operations: Vec<usize>) -> Option<Self> {
        let subject = *operations.last()?;
        Some(Self {
            kind,
            operations,
            subject,
            guarantee,
            at: run.world.now(),
        })
    }

    /// Creates an anomaly for a wrong answer to the operation with index `subject`. Returns `None` if that operation
    /// has not ended.
    fn in_answer(run: &CheckedRun<'_>, subject: usize, guarantee: Guarantee, operations: Vec<usize>) -> Option<Self> {
        let at = run.history.operations()[subject].ended.as_ref()?.at;
        Some(Self {
            kind: AnomalyKind::WrongAnswer,
            operations,
            subject,
            guarantee,
            at,
        })
    }
}

impl Judge {
    /// Finds the first anomaly of a run so far. A later call for the same run continues where this call stopped.
    ///
    /// A wrong answer stays in the history, so it is found however late this is called. But a late call can miss a lost
    /// write: once a client has overwritten the key, the old value is allowed to be gone.
    pub fn anomaly(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Option<Anomaly> {
        if run.config.has_transactions() {
            return find_broken_isolation(run);
        }
        self.find_wrong_answer(run, budget)
            .or_else(|| find_lost_write(run))
            .or_else(|| find_divergence(run))
    }

    /// Finds the first answer that a single copy could not have given.
    fn find_wrong_answer(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Option<Anomaly> {
        self.follow(run);
        let mut candidates = Vec::new();
        for guarantee in ANSWER_GUARANTEES {
            if let Verdict::Broken(proof) = self.verdict(guarantee, run, budget)
                && let Some(answer) = last_answer(run.events_so_far(), &proof.operations)
            {
                candidates.push(BrokenGuarantee {
                    guarantee,
                    operations: proof.operations,
                    answer,
                });
            }
        }

        let first_event = candidates.iter().map(|broken| broken.answer.event).min()?;
        candidates.retain(|broken| broken.answer.event == first_event);

        // A claim that a fault has voided would make a real bug look like a false alarm.
        if candidates.iter().any(|broken| self.is_claimed(broken.guarantee, run)) {
            candidates.retain(|broken| self.is_claimed(broken.guarantee, run));
        }

        // Choose which of the broken guarantees to report. Prefer linearizability if the store claims it, then the
        // weakest one that the store claims. If it claims none of them, take the weakest.
        let is_claimed = |guarantee| self.claims().iter().any(|claim| claim.guarantee == guarantee);
        let chosen = candidates
            .iter()
            .position(|broken| broken.guarantee == Guarantee::Linearizability && is_claimed(broken.guarantee))
            .or_else(|| candidates.iter().position(|broken| is_claimed(broken.guarantee)))
            .unwrap_or(0);

        let BrokenGuarantee {
            guarantee,
            mut operations,
            answer,
        } = candidates.swap_remove(chosen);
        operations.sort_unstable();
        operations.dedup();
        Anomaly::in_answer(run, answer.operation, guarantee, operations)
    }
}

/// A guarantee that a wrong answer breaks. One answer often breaks several, and only one of them is reported.
struct BrokenGuarantee {
    guarantee: Guarantee,
    /// The indices of the operations that prove the violation.
    operations: Vec<usize>,
    /// The last answer that any of these operations got, which is when the violation became visible.
    answer: AnswerPosition,
}

fn find_broken_isolation(run: &CheckedRun<'_>) -> Option<Anomaly> {
    let (guarantee, failure) = isolation::weakest_broken_level(run.history, run.events, &Names::new(run.config))?;
    let operations = failure.proof.operations;
    let answer = last_answer(run.events_so_far(), &operations)?;
    Anomaly::in_answer(run, answer.operation, guarantee, operations)
}

/// Finds an acknowledged write that is gone. In a store that may evict values, that is not an anomaly.
fn find_lost_write(run: &CheckedRun<'_>) -> Option<Anomaly> {
    match replicas::durability(run, Time::ZERO, usize::MAX) {
        Verdict::Broken(proof) if !run.config.values.evicts() => {
            Anomaly::in_data(run, AnomalyKind::LostWrite, Guarantee::Durability, proof.operations)
        }
        _ => None,
    }
}

fn find_divergence(run: &CheckedRun<'_>) -> Option<Anomaly> {
    match replicas::convergence(run, Time::ZERO) {
        Verdict::Broken(proof) if run.config.replication().gossips() => {
            Anomaly::in_data(run, AnomalyKind::Divergence, Guarantee::Convergence, proof.operations)
        }
        _ => None,
    }
}

/// Finds the exact time at which a write was lost, by stepping `replay` forward from a point before the loss.
///
/// `events` is the number of history events at the point where `replay` starts. This assumes that no client operation
/// begins or ends between that point and the loss.
fn time_of_loss(
    recording: &Recording,
    mut replay: Replay,
    history: &History,
    events: usize,
    until: Time,
) -> Option<Time> {
    while replay.step(recording, &mut ()) && replay.moment().time <= until {
        let inputs = &recording.inputs()[..replay.inputs_done()];
        let run = CheckedRun::new(&recording.config, replay.sim().world(), history, events, inputs);
        if find_lost_write(&run).is_some() {
            return Some(replay.moment().time);
        }
    }
    None
}

/// Where an answer is in the history.
pub struct AnswerPosition {
    /// The index of the operation that was answered.
    pub operation: usize,
    /// The index of the event in which the operation returned.
    event: usize,
}

/// Finds which of the `operations` returned last.
pub fn last_answer(events: &[HistoryEvent], operations: &[usize]) -> Option<AnswerPosition> {
    for (index, event) in events.iter().enumerate().rev() {
        if let HistoryEvent::Returned(operation) = *event
            && operations.contains(&operation)
        {
            return Some(AnswerPosition {
                operation,
                event: index,
            });
        }
    }
    None
}
