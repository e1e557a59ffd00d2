//! Checks the store's guarantees in the states of an exhaustive search, and remembers which ones that has tested.

use alloc::vec::Vec;

use kvs_check::Budget;
use kvs_process::data::SortedSet;
use kvs_process::store::{Claim, ClusterConfig, Guarantee};
use kvs_sim::check::{CheckedRun, Judge, Violation, can_judge, has_nothing_to_check};

pub(super) struct GuaranteeChecks {
    claims: Vec<Claim>,
    /// The guarantees that were found to hold in some state.
    decided: SortedSet<Guarantee>,
    /// The guarantees whose check gave up in some state, which may hide a violation.
    out_of_budget: SortedSet<Guarantee>,
}

impl GuaranteeChecks {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        let mut claims = config.strongest_claims();
        // Replicas only have to converge after a while, and no time passes in this search.
        claims.retain(|claim| claim.guarantee != Guarantee::Convergence && can_judge(claim.guarantee, config));
        Self {
            claims,
            decided: SortedSet::new(),
            out_of_budget: SortedSet::new(),
        }
    }

    pub(super) fn violation(&mut self, run: &CheckedRun<'_>) -> Option<Violation> {
        let mut judge = Judge::new(run.config);
        if let Some(violation) = judge.violation(run, Budget::LIVE) {
            return Some(violation);
        }

        self.out_of_budget.extend(judge.out_of_budget().iter().copied());
        for &Claim { guarantee, .. } in &self.claims {
            if self.decided.contains(&guarantee) || has_nothing_to_check(guarantee, run) {
                continue;
            }
            let is_undecided = judge.undecided().iter().any(|(other, _)| *other == guarantee);
            if !is_undecided && judge.is_claimed(guarantee, run) {
                self.decided.insert(guarantee);
            }
        }
        None
    }

    /// Returns the guarantees whose violation the search could have found.
    pub(super) fn tested(&self) -> Vec<Guarantee> {
        let decided = self.decided.iter().copied();
        decided
            .filter(|guarantee| !self.out_of_budget.contains(guarantee))
            .collect()
    }
}
