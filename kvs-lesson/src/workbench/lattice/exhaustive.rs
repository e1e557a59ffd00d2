//! Tests a lattice on all short runs of updates and merges, so that the figure can show a small run that fails.
//!
//! Trying every update at every replica would take too long, so the test makes three narrower passes:
//!
//! 1. runs of all replicas, with only the updates that have buttons in the scene,
//! 2. very short runs of two replicas, with all updates,
//! 3. if the scene checks associativity, one update at each of three replicas.
//!
//! A scene lists its checks in order, and the verdict names the first check that any run fails.

use std::iter::zip;

use kvs_sim::schedule::LatticeCheck;
use serde::{Deserialize, Serialize};

use super::checks::MERGE_LAWS;
use super::cluster::{LatticeCluster, LatticeMove};
use super::counterexample::LatticeFailure;
use super::model::LatticeModel;
use super::search::{RunVisitor, Traversal};

/// The maximum number of updates per run when all of a lattice's updates are tried on two replicas.
const TWO_REPLICA_UPDATES_MAX: usize = 2;
/// The most updates that the test of associativity uses. It tries all triples of them, so the number of runs grows
/// cubically.
const COMBINED_UPDATES_MAX: usize = 20;

/// The result of testing a lattice against the checks of its scene.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatticeVerdict {
    /// How many checks have passed, counting from the start of the scene's list up to the first failure.
    pub passed: usize,
    /// A short run in which the code panics, or which fails the check at index `passed`. A failure in the simulated
    /// gossip store is reported as a [`TracedRun`](crate::workbench::TracedRun) instead.
    pub counterexample: Option<LatticeFailure>,
    /// Whether all short runs with the scene's updates were tried.
    pub is_exhaustive: bool,
    /// The number of random runs in the simulated gossip store that have passed.
    pub random_runs: u32,
    /// Whether the code was so slow that the test has left out some runs, or hasn't finished them.
    pub is_cut_short: bool,
    /// Whether the merge breaks a law that the scene doesn't ask for.
    pub breaks_other_law: bool,
}

impl LatticeModel {
    /// Tests the lattice exhaustively on short runs of updates and merges, and shrinks the failing run if there is one.
    pub(super) fn judge_short_runs(&mut self) -> LatticeVerdict {
        let checks = self.scene.checks.clone();
        let mut findings = ShortRunFindings::default();
        let visit: RunVisitor<'_> = &mut |model, cluster, moves| findings.visit(model, &checks, cluster, moves);

        let is_exhaustive = self.breadth_first(&[], &self.offered_moves.clone(), self.scene.search_depth.into(), visit);
        self.breadth_first(&[], &self.moves_of_two_replicas(), TWO_REPLICA_UPDATES_MAX, visit);
        if checks.contains(&LatticeCheck::Associative) {
            for moves in self.runs_with_three_values() {
                if self.table.is_budget_spent() {
                    break;
                }
                let cluster = self.play(&moves).ok();
                visit(self, cluster.as_ref(), &moves);
            }
        }

        let (passed, counterexample) = match (findings.failure, findings.panic) {
            (Some(FailedCheck { index, moves }), _) => (index, self.counterexample(Some(&checks[index]), moves)),
            (None, Some(moves)) => (0, self.counterexample(None, moves)),
            (None, None) => (checks.len(), None),
        };
        LatticeVerdict {
            passed,
            counterexample,
            is_exhaustive,
            random_runs: 0,
            is_cut_short: self.table.is_budget_spent(),
            breaks_other_law: findings.breaks_other_law,
        }
    }

    /// Returns all possible moves of the first two replicas, including updates that have no button.
    fn moves_of_two_replicas(&self) -> Vec<LatticeMove> {
        let mut moves = vec![
            LatticeMove::Gossip { from: 0, to: 1 },
            LatticeMove::Gossip { from: 1, to: 0 },
            LatticeMove::Exchange(0, 1),
        ];
        for update in 0..self.table.code.updates().len() {
            moves.push(LatticeMove::Update { replica: 0, update });
            moves.push(LatticeMove::Update { replica: 1, update });
        }
        moves
    }

    /// Returns the runs in which three replicas make one update each, because associativity is about three values.
    fn runs_with_three_values(&self) -> Vec<Vec<LatticeMove>> {
        let count = self.table.code.updates().len().min(COMBINED_UPDATES_MAX);
        let mut runs = Vec::new();
        for third in 0..count {
            for second in 0..third {
                for first in 0..second {
                    let updates = zip(self.replicas(), [first, second, third]);
                    runs.push(
                        updates
                            .map(|(replica, update)| LatticeMove::Update { replica, update })
                            .collect(),
                    );
                }
            }
        }
        runs
    }
}

/// The failures that `judge_short_runs` has found so far.
#[derive(Default)]
struct ShortRunFindings {
    /// The earliest of the scene's checks that any run has failed.
    failure: Option<FailedCheck>,
    /// The first run whose last move has panicked.
    panic: Option<Vec<LatticeMove>>,
    /// See [`LatticeVerdict::breaks_other_law`].
    breaks_other_law: bool,
}

struct FailedCheck {
    /// The position of the check in the scene's list.
    index: usize,
    /// The first run that has failed the check.
    moves: Vec<LatticeMove>,
}

impl ShortRunFindings {
    /// Checks the cluster at the end of a run. `cluster` is `None` if the last move has panicked.
    fn visit(
        &mut self,
        model: &mut LatticeModel,
        checks: &[LatticeCheck],
        cluster: Option<&LatticeCluster>,
        moves: &[LatticeMove],
    ) -> Traversal {
        // If a scene doesn't require idempotence, it may accept a `merge` that adds two numbers. Repeated merges can
        // then overflow. So once the code has broken a law that the scene doesn't require, ignore panics in runs with
        // merges.
        let forgives_panic = self.breaks_other_law && moves.iter().any(|next| !next.is_update());
        let Some(cluster) = cluster else {
            if !forgives_panic && self.panic.is_none() {
                self.panic = Some(moves.into());
            }
            return Traversal::Prune;
        };

        // The verdict names the first failing check in the scene's list. So once a check has failed, only those listed
        // before it still need to run.
        let relevant_checks = match &self.failure {
            Some(failure) => &checks[..failure.index],
            None => checks,
        };
        let failed = relevant_checks
            .iter()
            .position(|check| match model.violation(check, cluster) {
                Ok(violation) => violation.is_some(),
                Err(_) => !forgives_panic,
            });
        if let Some(index) = failed {
            self.failure = Some(FailedCheck {
                index,
                moves: moves.into(),
            });
        }

        // In a scene about the laws of `merge`, also try the laws that it doesn't require.
        if checks.contains(&LatticeCheck::Commutative) && !self.breaks_other_law {
            self.breaks_other_law = MERGE_LAWS
                .iter()
                .any(|law| !checks.contains(law) && model.fails(law, cluster));
        }

        match self.failure {
            Some(FailedCheck { index: 0, .. }) => Traversal::Stop,
            // Replicas that have diverged keep producing new states, which would blow up the search.
            Some(_) if model.fails(&LatticeCheck::Convergent, cluster) => Traversal::Prune,
            _ => Traversal::Expand,
        }
    }
}
