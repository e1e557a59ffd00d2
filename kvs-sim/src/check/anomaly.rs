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
use crate::{History, HistoryEvent, Recording, Replay, Runner};

/// An answer that a single copy could not have given, an acknowledged write that is gone, or replicas that have
/// diverged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Anomaly {
    /// The kind of anomaly.
    pub kind: AnomalyKind,
    /// The operations that prove it, as indices into the history, in order of their calls.
    pub operations: Vec<usize>,
    /// The operation that got the wrong answer, or whose write is lost or missing on a replica.
    pub subject: usize,
    /// The violated guarantee. If there are several: the one that the store claims, otherwise the weakest.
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
    /// Finds the first anomaly of a recording up to an instant. Misses anomalies that the budget doesn't suffice for.
    pub fn first(recording: &Recording, until: Time, budget: Budget) -> Option<Self> {
        let mut runner = Runner::new(recording.clone(), &mut ());
        let mut judge = Judge::new(&recording.config);
        let settling = replicas::settling_time(&recording.config);
        // The state at the last check, and whether that check came after a quiet time.
        let (mut judged, mut events, mut was_quiet) = (runner.replay().clone(), runner.history().events().len(), false);
        loop {
            let is_over = !runner.has_step_by(until);
            if is_over {
                runner.advance_to(until, &mut ());
            } else {
                runner.step(&mut ());
            }
            let is_disturbed = runner.history().events().len() > events || runner.inputs().len() > judged.inputs_done();
            let is_quiet = !was_quiet && runner.now().since(judged.moment().time) >= settling;
            if !(is_disturbed || is_quiet || is_over) {
                continue;
            }
            if let Some(found) = judge.anomaly(&CheckedRun::so_far(&runner), budget) {
                let at = match found.kind {
                    AnomalyKind::LostWrite => {
                        when_lost(recording, judged, runner.history(), events, found.at).unwrap_or(found.at)
                    }
                    AnomalyKind::WrongAnswer | AnomalyKind::Divergence => found.at,
                };
                return Some(Self { at, ..found });
            }
            if is_over {
                return None;
            }
            (judged, events, was_quiet) = (runner.replay().clone(), runner.history().events().len(), !is_disturbed);
        }
    }
}

/// Continues from a point before the loss to the step in which a write is lost. No client calls or returns in between.
fn when_lost(recording: &Recording, mut replay: Replay, history: &History, events: usize, until: Time) -> Option<Time> {
    while replay.step(recording, &mut ()) && replay.moment().time <= until {
        let inputs = &recording.inputs()[..replay.inputs_done()];
        if lost_write(&CheckedRun::new(&recording.config, replay.sim().world(), history, events, inputs)).is_some() {
            return Some(replay.moment().time);
        }
    }
    None
}

/// Finds an acknowledged write that is gone. Returns None for stores that may evict values.
fn lost_write(run: &CheckedRun<'_>) -> Option<Vec<usize>> {
    let may_evict = run.config.values.evicts();
    match replicas::durability(run, Time::ZERO) {
        Verdict::Broken(lost) if !may_evict => Some(lost.operations),
        _ => None,
    }
}

impl Judge {
    /// Finds the first anomaly of a run up to its present. Another call later in the same run continues where this one
    /// stopped.
    ///
    /// A wrong answer is found by any later call. A lost write is found only until another write of its key is called.
    pub fn anomaly(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Option<Anomaly> {
        if run.config.has_transactions() {
            return broken_isolation(run);
        }
        let wrong = self.wrong_answer(run, budget);
        let found = |kind, guarantee, operations: Vec<usize>| {
            let subject = *operations.last()?;
            Some(Anomaly { kind, operations, subject, guarantee, at: run.world.now() })
        };
        let lost = || found(AnomalyKind::LostWrite, Guarantee::Durability, lost_write(run)?);
        let apart = || match replicas::convergence(run, Time::ZERO) {
            Verdict::Broken(apart) if run.config.replication().gossips() => {
                found(AnomalyKind::Divergence, Guarantee::Convergence, apart.operations)
            }
            _ => None,
        };
        wrong.or_else(lost).or_else(apart)
    }

    /// Finds the first answer that a single copy could not have given.
    fn wrong_answer(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Option<Anomaly> {
        use Guarantee::{
            CausalConsistency, CausalConvergence, Linearizability, MonotonicReads, ReadYourWrites, Replies,
            SnapshotReads,
        };
        /// The weakest comes first, because it says most about what went wrong. A stale value also breaks snapshot
        /// reads, which says less about it.
        const GUARANTEES: [Guarantee; 7] = [
            Replies,
            ReadYourWrites,
            MonotonicReads,
            CausalConsistency,
            CausalConvergence,
            Linearizability,
            SnapshotReads,
        ];
        self.follow(run);
        let mut found: Vec<(Guarantee, Vec<usize>, usize, usize)> = Vec::new();
        for guarantee in GUARANTEES {
            if let Verdict::Broken(proof) = self.verdict(guarantee, run, budget)
                && let Some((event, subject)) = last_answer(run.events_so_far(), &proof.operations)
            {
                found.push((guarantee, proof.operations, event, subject));
            }
        }
        let first = found.iter().map(|(_, _, event, _)| *event).min()?;
        found.retain(|(_, _, event, _)| *event == first);
        let claims = |guarantee: Guarantee| self.claims().iter().any(|claim| claim.guarantee == guarantee);
        let index = found.iter().position(|(guarantee, ..)| *guarantee == Linearizability && claims(*guarantee));
        let index = index.or_else(|| found.iter().position(|(guarantee, ..)| claims(*guarantee))).unwrap_or(0);
        let (guarantee, mut operations, _, subject) = found.swap_remove(index);
        operations.sort_unstable();
        operations.dedup();
        let at = run.history.operations()[subject].ended.as_ref()?.at;
        Some(Anomaly { kind: AnomalyKind::WrongAnswer, operations, subject, guarantee, at })
    }
}

fn broken_isolation(run: &CheckedRun<'_>) -> Option<Anomaly> {
    let (guarantee, found) = isolation::broken(run.history, run.events, &Names::new(run.config))?;
    let operations = found.proof.operations;
    let (_, subject) = last_answer(run.events_so_far(), &operations)?;
    let at = run.history.operations()[subject].ended.as_ref()?.at;
    Some(Anomaly { kind: AnomalyKind::WrongAnswer, operations, subject, guarantee, at })
}

/// Returns which of these operations returned last, preceded by the index of its return among the events.
pub(crate) fn last_answer(events: &[HistoryEvent], operations: &[usize]) -> Option<(usize, usize)> {
    let mut returns = events.iter().enumerate().rev().filter_map(|(event, what)| match what {
        HistoryEvent::Returned(index) => Some((event, *index)),
        HistoryEvent::Called(_) => None,
    });
    returns.find(|(_, index)| operations.contains(index))
}
