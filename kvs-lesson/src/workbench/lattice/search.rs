//! Breadth-first search through the runs of a lattice, where a run is a sequence of updates and merges.
//!
//! Shorter runs are visited first, so the first failure found is a shortest one. The test of a lattice uses the search
//! to try all short runs. The puzzle, in which the reader has to make a check fail, uses it for hints.

use std::collections::{BTreeSet, VecDeque};

use kvs_sim::schedule::LatticeCheck;

use super::cluster::{LatticeCluster, LatticeMove};
use super::model::LatticeModel;
use super::{Help, MOVES_MAX};

/// The search gives up after it has seen this many distinct states of the cluster.
const CLUSTERS_MAX: usize = 40_000;

/// A callback that gets each run that the search reaches, and the cluster at its end. The cluster is `None` if the last
/// move panics.
pub(super) type RunVisitor<'a> =
    &'a mut dyn FnMut(&mut LatticeModel, Option<&LatticeCluster>, &[LatticeMove]) -> Traversal;

/// What the search should do after it has visited a run.
#[derive(PartialEq, Eq)]
pub(super) enum Traversal {
    /// Also visit the continuations of this run.
    Expand,
    /// Skip the continuations of this run, but keep searching.
    Prune,
    /// End the search.
    Stop,
}

impl LatticeModel {
    /// Helps the reader with the puzzle. For a hint, returns `moves` plus one move toward a win, and otherwise a
    /// complete solution. Returns `None` if no short run wins.
    pub(crate) fn solve(&mut self, moves: &[LatticeMove], help: Help) -> Option<Vec<LatticeMove>> {
        let goal = self.scene.goal.clone()?.check;
        match help {
            Help::Solution => self.shortest_failure(&[], self.scene.search_depth.into(), &goal),
            // If no win can be reached from the reader's moves, discard them and suggest a first move instead.
            Help::Hint => self.add_hint(moves, &goal).or_else(|| self.add_hint(&[], &goal)),
        }
    }

    /// Extends `start` by one move toward a violation of `goal`.
    fn add_hint(&mut self, start: &[LatticeMove], goal: &LatticeCheck) -> Option<Vec<LatticeMove>> {
        let mut moves = self.shortest_failure(start, self.scene.search_depth.into(), goal)?;
        moves.truncate(start.len() + 1);
        Some(moves)
    }

    /// Returns a shortest run that begins with `start`, adds at most `extra_updates` updates, and fails `check` or
    /// panics.
    pub(super) fn shortest_failure(
        &mut self,
        start: &[LatticeMove],
        extra_updates: usize,
        check: &LatticeCheck,
    ) -> Option<Vec<LatticeMove>> {
        let mut found = self.run_fails(Some(check), start).then(|| start.to_vec());
        self.breadth_first(
            start,
            &self.offered_moves.clone(),
            extra_updates,
            &mut |model, cluster, moves| {
                if found.is_none() && cluster.is_none_or(|cluster| model.fails(check, cluster)) {
                    found = Some(moves.into());
                }
                if found.is_some() {
                    Traversal::Stop
                } else {
                    Traversal::Expand
                }
            },
        );
        found
    }

    /// Whether a run panics, or ends in a cluster that fails `check`.
    pub(super) fn run_fails(&mut self, check: Option<&LatticeCheck>, moves: &[LatticeMove]) -> bool {
        let Ok(cluster) = self.play(moves) else { return true };
        check.is_some_and(|check| self.fails(check, &cluster))
    }

    /// Visits the runs that continue `start` with `allowed` moves, of which at most `extra_updates` are updates.
    ///
    /// Returns whether the search was complete, rather than cut short by the visitor or a limit.
    pub(super) fn breadth_first(
        &mut self,
        start: &[LatticeMove],
        allowed: &[LatticeMove],
        extra_updates: usize,
        visit: RunVisitor<'_>,
    ) -> bool {
        let Ok(first) = self.play(start) else { return false };
        let updates_max = first.history.len() + extra_updates;
        let mut seen = BTreeSet::new();
        let mut queue = VecDeque::from([(first, start.to_vec())]);

        while let Some((cluster, moves)) = queue.pop_front() {
            if seen.len() > CLUSTERS_MAX || moves.len() >= MOVES_MAX {
                return false;
            }
            let may_update = cluster.history.len() < updates_max;
            for &next in allowed.iter().filter(|next| may_update || !next.is_update()) {
                if self.table.is_budget_spent() {
                    return false;
                }
                let after = self.apply_move(&cluster, next).ok();
                let is_known = after
                    .as_ref()
                    .is_some_and(|after| *after == cluster || seen.contains(after));
                if is_known {
                    continue;
                }

                let moves = [&moves[..], &[next]].concat();
                let traversal = visit(self, after.as_ref(), &moves);
                if traversal == Traversal::Stop {
                    return false;
                }
                // Don't continue after a merge that delivers no new update. In a correct lattice, it changes nothing.
                if traversal == Traversal::Expand
                    && let Some(after) = after
                    && after.versions != cluster.versions
                {
                    seen.insert(after.clone());
                    queue.push_back((after, moves));
                }
            }
        }
        true
    }
}
