//! Turns one moment of a lattice's run into what the playground shows.
//!
//! A worker replays the moves with the reader's code, and builds a [`LatticeView`]: the figure, a caption for the last
//! move, each replica's buttons, and the values to show beside the code.

use kvs_interpreter::{Error, LineValues};
use kvs_sim::schedule::LatticeCheck;
use serde::{Deserialize, Serialize};

use super::checks::LatticeViolation;
use super::cluster::{LatticeCluster, LatticeMove};
use super::model::LatticeModel;

/// Everything that the playground shows for one moment of a lattice's run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatticeView {
    /// The figure, as SVG markup.
    pub svg: String,
    /// The last move, in a sentence.
    pub caption: String,
    /// The violation that the replicas show now, in a sentence or two.
    pub violation: Option<String>,
    /// Whether the violation is the one that the puzzle asks for.
    pub is_won: bool,
    /// The controls of each replica.
    pub replicas: Vec<ReplicaView>,
    /// The name of the replica at which the last move has run, and the values to show beside the code.
    pub values: Option<(String, Vec<LineValues>)>,
    /// The line at which the last move panics, if it does.
    pub panic: Option<Error>,
}

/// A replica in a [`LatticeView`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaView {
    /// The replica's name, such as `Berlin`.
    pub name: String,
    /// For each client, the number of its updates that have reached this replica.
    pub update_counts: Vec<u32>,
    /// The buttons for the moves that start at this replica.
    pub buttons: Vec<ReplicaButton>,
}

/// A button that makes a move.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaButton {
    /// The text on the button, such as `→ Tokyo`.
    pub label: String,
    /// The move in a sentence, for screen readers.
    pub description: String,
    /// The move to make. `None` if the button is disabled, because a replica has no value to send yet.
    pub action: Option<LatticeMove>,
}

impl LatticeModel {
    /// Returns the view after the first `shown` moves. If one of them panics, the view stops at that move. `width` and
    /// `height` are in pixels.
    pub(crate) fn view(
        &mut self,
        moves: &[LatticeMove],
        shown: usize,
        (width, height): (u32, u32),
    ) -> Result<LatticeView, Error> {
        let (clusters, panic) = self.play_until_panic(moves);
        // A move that panics is attempted but not completed: it gets a caption, but produces no cluster. Report the
        // panic only once the reader has stepped as far as that move.
        let completed = shown.min(clusters.len() - 1);
        let attempted = shown.min(clusters.len());
        let panic = if attempted > completed { panic } else { None };
        let now = &clusters[completed];

        let goal_violation = self.goal_violation(now)?;
        let is_won = goal_violation.is_some();
        let violation = if is_won {
            goal_violation
        } else {
            self.visible_violation(now)?
        };

        let figure = self.figure(&clusters, &moves[..completed], violation.as_ref())?;
        let mut svg = String::new();
        figure.draw(width.into(), height.into()).root.print(&mut svg);

        let mut caption = "No update has reached a replica yet.".into();
        let mut values = None;
        if let Some(&last) = moves[..attempted].last() {
            let before = &clusters[attempted - 1];
            let after = panic.is_none().then_some(now);
            let is_unchanged = after.is_some_and(|after| after.states == before.states);
            let remark = if is_unchanged { " That changes nothing." } else { "" };
            caption = format!("**Move {attempted}:** {}.{remark}", self.describe(last, before));
            values = Some(self.trace_move(last, before, after));
        }

        let violation = violation.map(|violation| self.explain(&violation, now)).transpose()?;
        let replicas = self
            .replicas()
            .map(|replica| self.replica_view(replica, now, moves))
            .collect();
        Ok(LatticeView {
            svg,
            caption,
            violation,
            is_won,
            replicas,
            values,
            panic,
        })
    }

    /// Returns the initial cluster and the cluster after each move, and the panic that has cut the run short, if any.
    fn play_until_panic(&mut self, moves: &[LatticeMove]) -> (Vec<LatticeCluster>, Option<Error>) {
        let mut clusters = vec![LatticeCluster::new()];
        for (index, &next) in moves.iter().enumerate() {
            match self.apply_move(&clusters[index], next) {
                Ok(after) => clusters.push(after),
                Err(panic) => return (clusters, Some(panic)),
            }
        }
        (clusters, None)
    }

    /// Returns a violation of the check that the puzzle asks the reader to break.
    fn goal_violation(&mut self, cluster: &LatticeCluster) -> Result<Option<LatticeViolation>, Error> {
        let Some(goal) = self.scene.goal.clone() else {
            return Ok(None);
        };
        self.violation(&goal.check, cluster)
    }

    /// Returns a violation that the reader can see by looking at the replicas, such as divergence. Broken algebraic
    /// laws aren't visible in that way, so they are ignored.
    fn visible_violation(&mut self, cluster: &LatticeCluster) -> Result<Option<LatticeViolation>, Error> {
        let mut checks = self.scene.checks.clone();
        checks.retain(|check| matches!(check, LatticeCheck::Monotonic | LatticeCheck::Method { .. }));
        checks.insert(0, LatticeCheck::Convergent);
        for check in &checks {
            if let Some(violation) = self.violation(check, cluster)? {
                return Ok(Some(violation));
            }
        }
        Ok(None)
    }

    /// Computes [`LatticeView::values`] for the move `last`. `after` is `None` if the move has panicked.
    fn trace_move(
        &self,
        last: LatticeMove,
        before: &LatticeCluster,
        after: Option<&LatticeCluster>,
    ) -> (String, Vec<LineValues>) {
        let (LatticeMove::Update { replica, .. }
        | LatticeMove::Gossip { to: replica, .. }
        | LatticeMove::Exchange(replica, _)) = last;
        let new_state = after.map(|after| after.states[replica]);
        let lines = self
            .table
            .line_values(before.operation(last, replica), new_state, &self.names);
        (self.replica_names[replica].server.clone(), lines)
    }

    pub(super) fn update_name(&self, update: usize) -> &str {
        self.table.code.updates().nth(update).unwrap_or_default()
    }

    /// Describes a move in a sentence, without the final period.
    fn describe(&self, next: LatticeMove, before: &LatticeCluster) -> String {
        let name = |replica: usize| &self.replica_names[replica].server;
        match next {
            LatticeMove::Update { replica, update } => {
                format!(
                    "{} tells {}: “{}”",
                    self.replica_names[replica].client,
                    name(replica),
                    self.update_name(update)
                )
            }
            LatticeMove::Gossip { from, to } if !before.has_value(to) => {
                format!("{} has no value yet, and takes {}'s", name(to), name(from))
            }
            LatticeMove::Gossip { from, to } => format!("{} merges {}'s value into its own", name(to), name(from)),
            LatticeMove::Exchange(one, other) => {
                format!(
                    "The messages of {} and {} cross, and each merges the other's value",
                    name(one),
                    name(other)
                )
            }
        }
    }

    fn replica_view(&self, replica: usize, cluster: &LatticeCluster, run: &[LatticeMove]) -> ReplicaView {
        // A failing run from a test may use updates that the scene has no buttons for. Add buttons for them, so that
        // the reader can repeat the run.
        let mut offered = self.offered_moves.clone();
        for next in run {
            if !offered.contains(next) {
                offered.insert(0, *next);
            }
        }

        ReplicaView {
            name: self.replica_names[replica].server.clone(),
            update_counts: cluster.versions[replica].0[self.replicas()].into(),
            buttons: offered
                .into_iter()
                .filter_map(|next| self.button(replica, next, cluster))
                .collect(),
        }
    }

    /// Returns the button for a move, or `None` if the move starts at a replica other than `owner`.
    fn button(&self, owner: usize, next: LatticeMove, cluster: &LatticeCluster) -> Option<ReplicaButton> {
        let (label, is_enabled) = match next {
            LatticeMove::Update { replica, update } if replica == owner => (self.update_name(update).into(), true),
            LatticeMove::Gossip { from, to } if from == owner => {
                (format!("→ {}", self.replica_names[to].server), cluster.has_value(from))
            }
            LatticeMove::Exchange(one, other) if one == owner => (
                format!("⇄ {}", self.replica_names[other].server),
                cluster.has_value(one) && cluster.has_value(other),
            ),
            _ => return None,
        };
        Some(ReplicaButton {
            label,
            description: self.describe(next, cluster),
            action: is_enabled.then_some(next),
        })
    }
}
