//! The methods of [`LatticeModel`] that prepare a failing run for the figure.
//!
//! The run is first shrunk, by dropping moves and simplifying updates for as long as it still fails. A broken algebraic
//! law isn't visible in the replicas themselves, so such a run is then extended with merges until two replicas diverge.

use kvs_interpreter::Error;
use kvs_sim::schedule::LatticeCheck;
use serde::{Deserialize, Serialize};

use super::checks::{LatticeViolation, MERGE_LAWS};
use super::cluster::LatticeMove;
use super::model::LatticeModel;

/// A run in which a lattice fails a check, or panics.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatticeFailure {
    /// The violation, in a sentence or two.
    pub headline: String,
    /// The moves of the run. If they break an algebraic law, merges that make two replicas diverge are appended where
    /// possible, so that the reader sees why the law matters.
    pub moves: Vec<LatticeMove>,
    /// The line at which the code panics, if it does.
    pub panic: Option<Error>,
}

impl LatticeModel {
    /// Shrinks and explains a run that fails `check`. Pass `None` for a run that panics in one of its moves.
    pub(super) fn counterexample(
        &mut self,
        check: Option<&LatticeCheck>,
        moves: Vec<LatticeMove>,
    ) -> Option<LatticeFailure> {
        let moves = self.shrink(check, moves);
        match self.explain_failure(check, &moves) {
            Ok(failure) => failure,
            Err(panic) => Some(LatticeFailure {
                headline: format!("**The code stops** in {panic}."),
                moves: self.extend_to_divergence(&moves),
                panic: Some(panic),
            }),
        }
    }

    /// Plays a run, and describes how its end violates `check`. Returns an error if the code panics.
    fn explain_failure(
        &mut self,
        check: Option<&LatticeCheck>,
        moves: &[LatticeMove],
    ) -> Result<Option<LatticeFailure>, Error> {
        let cluster = self.play(moves)?;
        let Some(check) = check else { return Ok(None) };
        let Some(violation) = self.violation(check, &cluster)? else {
            return Ok(None);
        };

        let headline = self.explain(&violation, &cluster)?;
        let moves = match violation {
            LatticeViolation::Law(_) => self.extend_to_divergence(moves),
            _ => moves.to_vec(),
        };
        Ok(Some(LatticeFailure {
            headline,
            moves,
            panic: None,
        }))
    }

    /// Appends merges until two replicas diverge or the code panics. Returns the run unchanged if neither can happen.
    fn extend_to_divergence(&mut self, moves: &[LatticeMove]) -> Vec<LatticeMove> {
        let extra_updates = 0;
        self.shortest_failure(moves, extra_updates, &LatticeCheck::Convergent)
            .unwrap_or_else(|| moves.to_vec())
    }

    fn shrink(&mut self, check: Option<&LatticeCheck>, mut moves: Vec<LatticeMove>) -> Vec<LatticeMove> {
        // A broken law is shown as an equation, so any update may be replaced with a simpler one. For other failures,
        // keep the updates that the reader knows from the scene's buttons.
        let is_law = check.is_some_and(|check| MERGE_LAWS.contains(check));
        let preferred = if is_law { Vec::new() } else { self.offered_moves.clone() };

        while let Some(simpler) = simpler_runs(&moves, &preferred)
            .into_iter()
            .find(|run| self.run_fails(check, run))
        {
            moves = simpler;
        }
        moves
    }
}

/// Returns all runs that result from dropping one move, or from replacing one update with a simpler one.
///
/// An update counts as simpler if the lattice lists it earlier. The `preferred` moves are never replaced.
fn simpler_runs(moves: &[LatticeMove], preferred: &[LatticeMove]) -> Vec<Vec<LatticeMove>> {
    let mut runs = Vec::new();
    for (index, current) in moves.iter().enumerate() {
        let mut shorter = moves.to_vec();
        shorter.remove(index);
        runs.push(shorter);

        if let LatticeMove::Update { replica, update } = *current
            && !preferred.contains(current)
        {
            // Don't substitute an update that already occurs in the run, because the reader couldn't tell the two
            // occurrences apart.
            for simpler in (0..update).filter(|&simpler| !contains_update(moves, simpler)) {
                let mut replaced = moves.to_vec();
                replaced[index] = LatticeMove::Update {
                    replica,
                    update: simpler,
                };
                runs.push(replaced);
            }
        }
    }
    runs
}

fn contains_update(moves: &[LatticeMove], wanted: usize) -> bool {
    moves
        .iter()
        .any(|next| matches!(*next, LatticeMove::Update { update, .. } if update == wanted))
}
