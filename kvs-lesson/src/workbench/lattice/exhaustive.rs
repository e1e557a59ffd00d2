//! Tries all short runs of a value, breadth first, so that the figure can show the smallest one that fails.

use std::collections::{BTreeSet, VecDeque};
use std::iter::zip;

use kvs_interpreter::Error;
use kvs_sim::schedule::LatticeCheck;
use serde::{Deserialize, Serialize};

use super::checks::Violation;
use super::cluster::{Cluster, LatticeMove, Model};
use super::{Help, MOVES_MAX};

/// The most clusters of a breadth-first search.
const CLUSTERS_MAX: usize = 40_000;
/// Runs with at most so many updates may also have those without a button.
const FREE_UPDATES: usize = 2;
/// The most updates of a value of which each three are tried together.
const COMBINED_UPDATES_MAX: usize = 20;
const LAWS: [LatticeCheck; 3] = [LatticeCheck::Commutative, LatticeCheck::Idempotent, LatticeCheck::Associative];

/// The verdict on a value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatticeVerdict {
    /// The number of the scene's first checks that no run has failed.
    pub passed: usize,
    /// The short run that fails the next check, or in which the code panics. A run on the real gossip is a
    /// [`Replay`](super::super::Replay) instead.
    pub counterexample: Option<LatticeFailure>,
    /// Whether the search has got through all short runs.
    pub is_exhaustive: bool,
    /// The number of random runs on the real gossip that have passed.
    pub random_runs: u32,
    /// Whether the merge breaks a law that the scene doesn't ask for.
    pub breaks_other_law: bool,
}

/// A run that fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatticeFailure {
    /// The violation, in a sentence or two.
    pub headline: String,
    /// The run. After a broken law, it goes on until two replicas differ, if merges can lead there.
    pub moves: Vec<LatticeMove>,
    /// The line at which the code panics, if it does.
    pub panic: Option<Error>,
}

/// How a breadth-first search goes on after a cluster.
enum Next {
    Expand,
    Skip,
    Stop,
}

/// Gets the end of each new run, or the panic in its last move.
type Visitor<'a> = &'a mut dyn FnMut(&mut Model, Option<&Cluster>, &[LatticeMove]) -> Next;

/// The failures so far.
#[derive(Default)]
struct Findings {
    /// The index of the first check that a run fails, and the first such run.
    failure: Option<(usize, Vec<LatticeMove>)>,
    /// The first run with a panic.
    panic: Option<Vec<LatticeMove>>,
    breaks_other_law: bool,
}

impl Findings {
    fn visit(
        &mut self,
        model: &mut Model,
        checks: &[LatticeCheck],
        cluster: Option<&Cluster>,
        moves: &[LatticeMove],
    ) -> Next {
        // A scene that lets merges add up has to forgive an overflow of their results.
        let may_overflow =
            self.breaks_other_law && moves.iter().any(|next| !matches!(next, LatticeMove::Update { .. }));
        let Some(cluster) = cluster else {
            if !may_overflow {
                self.panic.get_or_insert_with(|| moves.into());
            }
            return Next::Skip;
        };
        let fails =
            |check: &LatticeCheck| model.violation(check, cluster).map_or(!may_overflow, |found| found.is_some());
        let open = &checks[..self.failure.as_ref().map_or(checks.len(), |(index, _)| *index)];
        if let Some(index) = open.iter().position(fails) {
            self.failure = Some((index, moves.into()));
        }
        if checks.contains(&LatticeCheck::Commutative) && !self.breaks_other_law {
            self.breaks_other_law = LAWS.iter().any(|law| !checks.contains(law) && model.fails(law, cluster));
        }
        match self.failure {
            Some((0, _)) => Next::Stop,
            // Replicas that have parted can reach ever more states.
            Some(_) if model.fails(&LatticeCheck::Convergent, cluster) => Next::Skip,
            _ => Next::Expand,
        }
    }
}

impl Model {
    /// Gives the verdict on the short runs.
    pub(super) fn judge_short_runs(&mut self) -> LatticeVerdict {
        let checks = self.scene.checks.clone();
        let mut found = Findings::default();
        let visit: Visitor<'_> = &mut |model, cluster, moves| found.visit(model, &checks, cluster, moves);
        let is_exhaustive = self.breadth_first(&[], &self.moves.clone(), self.scene.searched.into(), visit);
        self.breadth_first(&[], &self.moves_of_two_replicas(), FREE_UPDATES, visit);
        if checks.contains(&LatticeCheck::Associative) {
            for moves in self.runs_with_three_values() {
                let cluster = self.play(&moves).ok();
                visit(self, cluster.as_ref(), &moves);
            }
        }

        let (passed, counterexample) = match (found.failure, found.panic) {
            (Some((index, moves)), _) => (index, self.counterexample(Some(&checks[index]), moves)),
            (None, Some(moves)) => (0, self.counterexample(None, moves)),
            (None, None) => (checks.len(), None),
        };
        LatticeVerdict {
            passed,
            counterexample,
            is_exhaustive,
            random_runs: 0,
            breaks_other_law: found.breaks_other_law,
        }
    }

    /// Returns the moves of the first two replicas, with each update of the value.
    fn moves_of_two_replicas(&self) -> Vec<LatticeMove> {
        let mut moves = vec![
            LatticeMove::Gossip { from: 0, to: 1 },
            LatticeMove::Gossip { from: 1, to: 0 },
            LatticeMove::Exchange(0, 1),
        ];
        for update in 0..self.lattice.code.updates().len() {
            moves.extend([0, 1].map(|replica| LatticeMove::Update { replica, update }));
        }
        moves
    }

    /// Returns the runs in which three replicas make one update each, because associativity is about three values.
    fn runs_with_three_values(&self) -> Vec<Vec<LatticeMove>> {
        let count = self.lattice.code.updates().len().min(COMBINED_UPDATES_MAX);
        let run = |updates: [usize; 3]| {
            zip(self.replicas(), updates).map(|(replica, update)| LatticeMove::Update { replica, update }).collect()
        };
        let mut runs = Vec::new();
        for third in 0..count {
            for second in 0..third {
                runs.extend((0..second).map(|first| run([first, second, third])));
            }
        }
        runs
    }

    /// Returns the run after some help with the puzzle. None if no short run wins it.
    pub(in super::super) fn solve(&mut self, moves: &[LatticeMove], help: Help) -> Option<Vec<LatticeMove>> {
        let (goal, updates) = (self.scene.goal.clone()?.0, self.scene.searched.into());
        match help {
            Help::Solution => self.continuation(&[], updates, &goal),
            // If the reader's run leads nowhere, the hint begins anew.
            Help::Hint => [moves, &[]].into_iter().find_map(|start| {
                Some(self.continuation(start, updates, &goal)?.into_iter().take(start.len() + 1).collect())
            }),
        }
    }

    fn fails(&mut self, check: &LatticeCheck, cluster: &Cluster) -> bool {
        !matches!(self.violation(check, cluster), Ok(None))
    }

    /// Visits each cluster that can follow a run with so many more updates, the nearest first. A run ends with a merge
    /// that brings no news: with a lattice, that changes nothing. Returns whether it has visited all.
    fn breadth_first(
        &mut self,
        start: &[LatticeMove],
        offered: &[LatticeMove],
        updates: usize,
        visit: Visitor<'_>,
    ) -> bool {
        let Ok(first) = self.play(start) else { return false };
        let updates = first.history.len() + updates;
        let (mut seen, mut queue) = (BTreeSet::new(), VecDeque::from([(first, start.to_vec())]));
        while let Some((cluster, moves)) = queue.pop_front() {
            if seen.len() > CLUSTERS_MAX || moves.len() >= MOVES_MAX {
                return false;
            }
            let may_update = cluster.history.len() < updates;
            for &next in offered.iter().filter(|next| may_update || !matches!(next, LatticeMove::Update { .. })) {
                let after = self.step(&cluster, next).ok();
                if after.as_ref().is_some_and(|after| *after == cluster || seen.contains(after)) {
                    continue;
                }
                let moves = [&moves[..], &[next]].concat();
                match (visit(self, after.as_ref(), &moves), after) {
                    (Next::Stop, _) => return false,
                    (Next::Expand, Some(after)) if after.heard != cluster.heard => {
                        seen.insert(after.clone());
                        queue.push_back((after, moves));
                    }
                    _ => {}
                }
            }
        }
        true
    }

    /// Returns a shortest run that begins with these moves, has so many more updates at most, and fails or panics.
    fn continuation(
        &mut self,
        start: &[LatticeMove],
        updates: usize,
        check: &LatticeCheck,
    ) -> Option<Vec<LatticeMove>> {
        let mut found = self.ends_badly(Some(check), start).then(|| start.to_vec());
        self.breadth_first(start, &self.moves.clone(), updates, &mut |model, cluster, moves| {
            if found.is_none() && cluster.is_none_or(|cluster| model.fails(check, cluster)) {
                found = Some(moves.into());
            }
            if found.is_some() { Next::Stop } else { Next::Expand }
        });
        found
    }

    fn ends_badly(&mut self, check: Option<&LatticeCheck>, moves: &[LatticeMove]) -> bool {
        self.play(moves).map_or(true, |cluster| check.is_some_and(|check| self.fails(check, &cluster)))
    }

    /// Removes moves, and puts simpler updates in the place of others, as long as the run fails.
    fn shrunk(&mut self, check: Option<&LatticeCheck>, mut moves: Vec<LatticeMove>) -> Vec<LatticeMove> {
        // A law is shown with the smallest values. Other runs stay with the scene's story as far as they can.
        let kept = if check.is_some_and(|check| LAWS.contains(check)) { Vec::new() } else { self.moves.clone() };
        let simpler = |moves: &[LatticeMove]| {
            let mut runs = Vec::new();
            for (index, old) in moves.iter().enumerate() {
                let mut replace = |new: &[LatticeMove]| runs.push([&moves[..index], new, &moves[index + 1..]].concat());
                replace(&[]);
                if let LatticeMove::Update { replica, update } = *old
                    && !kept.contains(old)
                {
                    // Equal updates would be hard to tell apart.
                    let is_new = |new: &usize| {
                        !moves.iter().any(|it| matches!(it, LatticeMove::Update { update, .. } if update == new))
                    };
                    (0..update).filter(is_new).for_each(|update| replace(&[LatticeMove::Update { replica, update }]));
                }
            }
            runs
        };
        while let Some(smaller) = simpler(&moves).into_iter().find(|moves| self.ends_badly(check, moves)) {
            moves = smaller;
        }
        moves
    }

    /// Makes a failing run small, and explains it.
    fn counterexample(&mut self, check: Option<&LatticeCheck>, moves: Vec<LatticeMove>) -> Option<LatticeFailure> {
        let mut moves = self.shrunk(check, moves);
        let explained = self.play(&moves).and_then(|cluster| {
            let Some(violation) = check.map_or(Ok(None), |check| self.violation(check, &cluster))? else {
                return Ok(None);
            };
            Ok(Some((self.explain(&violation, &cluster)?, matches!(violation, Violation::Law(_)))))
        });
        let (headline, goes_on, panic) = match explained.transpose()? {
            Ok((headline, is_law)) => (headline, is_law, None),
            Err(panic) => (format!("**The code stops** in {panic}."), true, Some(panic)),
        };
        if goes_on && let Some(longer) = self.continuation(&moves, 0, &LatticeCheck::Convergent) {
            moves = longer;
        }
        Some(LatticeFailure { headline, moves, panic })
    }
}
