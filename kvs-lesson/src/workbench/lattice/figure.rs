//! Collects the data for the figure of a lattice: a Hasse diagram of its states, with each replica's path through them.
//!
//! A lattice may have infinitely many states, so the figure only has those of the run, plus a few near the bottom as a
//! background. The reader's code doesn't define an order, so it is derived from `merge`: `a` is below `b` if merging
//! the two gives `b`.

use kvs_draw::figure::lattice::{LatticeFigure, LatticeNode, ReplicaTrail, TrailStep};
use kvs_interpreter::Error;

use super::checks::LatticeViolation;
use super::cluster::{LatticeCluster, LatticeMove, update_at};
use super::model::LatticeModel;
use super::table::StateId;
use super::timeline::ShownValue;

/// The maximum number of states that the figure draws for context, whether or not the run reaches them.
const BACKGROUND_MAX: usize = 20;

impl LatticeModel {
    /// Builds the figure after the `shown` moves.
    ///
    /// `clusters` covers the whole run, including later moves. All their states are drawn, so that the layout doesn't
    /// change while the reader steps through the run.
    pub(super) fn figure(
        &mut self,
        clusters: &[LatticeCluster],
        shown: &[LatticeMove],
        violation: Option<&LatticeViolation>,
    ) -> Result<LatticeFigure, Error> {
        let mut states = self.background();
        let mut figure = LatticeFigure::default();

        for replica in self.replicas() {
            let mut trail = ReplicaTrail {
                name: self.replica_names[replica].server.clone(),
                path: Vec::new(),
                has_moved: false,
                merged: None,
                is_wrong: violation.is_some_and(|violation| violation.concerns(replica)),
            };
            for (index, (before, after)) in clusters.iter().zip(&clusters[1..]).enumerate() {
                let from = find_or_add(&mut states, before.states[replica]);
                let to = find_or_add(&mut states, after.states[replica]);
                figure.origins.push((from, to));

                // Moves that the reader hasn't stepped to yet are left out of the replica's trail. So after the loop,
                // `merged` and `has_moved` describe the last move that is shown.
                let Some(next) = shown.get(index) else { continue };
                let sender = next.sender(replica);
                trail.merged = sender.map(|sender| find_or_add(&mut states, before.states[sender]));
                trail.has_moved = from != to;
                if trail.has_moved {
                    let label = match *next {
                        LatticeMove::Update { update, .. } => format!("{}: {}", trail.name, self.update_name(update)),
                        _ => format!("{} merges", trail.name),
                    };
                    trail.path.push(TrailStep {
                        state: to,
                        is_update: sender.is_none(),
                        label,
                    });
                }
            }
            figure.replicas.push(trail);
        }

        for (index, &state) in states.iter().enumerate() {
            figure.states.push(self.node(state)?);
            self.add_edges(&mut figure, &states, index);
        }
        Ok(figure)
    }

    fn node(&mut self, state: StateId) -> Result<LatticeNode, Error> {
        let ShownValue {
            label,
            contents,
            answer,
        } = self.shown_value(state)?;
        Ok(LatticeNode {
            label,
            contents: contents.unwrap_or_default(),
            answer,
        })
    }

    /// Adds the edges from `states[low]` to the states above it.
    ///
    /// If `merge(a, b) == b`, then `a` is below `b` in the lattice's order. If the result is a third state `c`, the
    /// edge from `a` to `c` goes into [`LatticeFigure::origins`] instead, which only guides the layout.
    fn add_edges(&mut self, figure: &mut LatticeFigure, states: &[StateId], low: usize) {
        let state = states[low];
        for (high, &other) in states.iter().enumerate() {
            if other == state || other == StateId::BOTTOM {
                continue;
            }
            if state == StateId::BOTTOM {
                figure.order.push((low, high));
                continue;
            }

            let Ok(merged) = self.merge(state, other) else { continue };
            if merged == other {
                // The reader's merge may not be commutative, so both directions have to agree.
                if self.merge(other, state) == Ok(other) {
                    figure.order.push((low, high));
                }
            } else if let Some(result) = states.iter().position(|known| *known == merged) {
                figure.origins.push((low, result));
            }
        }
    }

    /// Returns the states that the figure draws for context: the bottom state, the states that each replica reaches by
    /// itself with a few updates, and their merges.
    ///
    /// A state is left out if the reader's code panics while computing it. The panic isn't reported here, but when the
    /// code is tested.
    fn background(&mut self) -> Vec<StateId> {
        let mut states = vec![StateId::BOTTOM];
        for replica in self.replicas() {
            let local_states = self.local_states(replica);
            for mine in states.clone() {
                for &theirs in &local_states[1..] {
                    if mine == StateId::BOTTOM {
                        find_or_add(&mut states, theirs);
                    } else if let Ok(merged) = self.merge(mine, theirs) {
                        find_or_add(&mut states, merged);
                    }
                }
            }
            states.truncate(BACKGROUND_MAX);
        }
        states
    }

    /// Returns the bottom, followed by the states that the replica `owner` reaches with a few updates and no merges.
    fn local_states(&mut self, owner: usize) -> Vec<StateId> {
        let mut states = vec![StateId::BOTTOM];
        for _ in 0..self.scene.figure_depth {
            for state in states.clone().into_iter().take(BACKGROUND_MAX) {
                for next in &self.offered_moves {
                    if let LatticeMove::Update { replica, update } = *next
                        && replica == owner
                        && let Ok((updated, _)) = self.table.apply(update_at(replica, state, update))
                    {
                        find_or_add(&mut states, updated);
                    }
                }
            }
        }
        states
    }
}

/// Returns the index of `state` in `states`, and appends it first if it is missing.
fn find_or_add(states: &mut Vec<StateId>, state: StateId) -> usize {
    if let Some(index) = states.iter().position(|known| *known == state) {
        return index;
    }
    states.push(state);
    states.len() - 1
}
