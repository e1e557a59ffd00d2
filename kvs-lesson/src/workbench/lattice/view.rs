//! Turns one moment of a lattice's run into what the playground shows.
//!
//! A worker replays the moves with the reader's code, and builds a [`LatticeView`]: both pictures, a caption for the
//! last move, each replica's buttons, and the values to show beside the code.

use kvs_interpreter::{Error, LineValues};
use kvs_sim::schedule::LatticeCheck;
use serde::{Deserialize, Serialize};

use super::checks::LatticeViolation;
use super::cluster::{LatticeCluster, LatticeMove};
use super::model::LatticeModel;
use super::timeline::{ShownValue, TimelineEvent};

/// Everything that the playground shows for one moment of a lattice's run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatticeView {
    /// The Hasse diagram, as SVG markup.
    pub svg: String,
    /// The timeline up to this moment.
    pub events: Vec<TimelineEvent>,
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
    /// Its current value.
    pub value: ShownValue,
    /// Whether a check fails here.
    pub is_wrong: bool,
    /// The buttons for its client's updates.
    pub updates: Vec<ReplicaButton>,
    /// The gossip of each other replica that has a value.
    pub inbox: Vec<WaitingGossip>,
}

/// A message with a replica's current value, which the reader can deliver any number of times.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingGossip {
    /// The sender's value.
    pub value: ShownValue,
    /// Whether the sender has heard of an update that the receiver hasn't.
    pub has_news: bool,
    /// The button that delivers the message.
    pub deliver: ReplicaButton,
    /// The button that lets it cross a message in the other direction, if the receiver has a value to send.
    pub cross: Option<ReplicaButton>,
}

/// A button that makes a move.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaButton {
    /// The text on the button, such as `from Tokyo`.
    pub label: String,
    /// The move in a sentence, for screen readers.
    pub description: String,
    /// The move to make.
    pub action: LatticeMove,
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

        let mut events = self.timeline(&clusters, &moves[..completed])?;
        let mut replicas = Vec::new();
        for replica in self.replicas() {
            let is_wrong = violation.as_ref().is_some_and(|violation| violation.concerns(replica));
            if let Some(latest) = events.iter_mut().rfind(|event| event.replica == replica) {
                latest.is_wrong = is_wrong;
            }
            replicas.push(ReplicaView {
                is_wrong,
                ..self.replica_view(replica, now, moves)?
            });
        }

        let violation = violation.map(|violation| self.explain(&violation, now)).transpose()?;
        Ok(LatticeView {
            svg,
            events,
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

    fn replica_view(
        &mut self,
        replica: usize,
        cluster: &LatticeCluster,
        run: &[LatticeMove],
    ) -> Result<ReplicaView, Error> {
        // A failing run from a test may use updates that the scene has no buttons for. Add buttons for them, so that
        // the reader can repeat the run.
        let mut offered = self.offered_moves.clone();
        for next in run {
            if !offered.contains(next) {
                offered.insert(0, *next);
            }
        }

        let mut updates = Vec::new();
        let mut inbox = Vec::new();
        for next in offered {
            match next {
                LatticeMove::Update { replica: at, update } if at == replica => {
                    updates.push(self.button(self.update_name(update).into(), next, cluster));
                }
                LatticeMove::Gossip { from, to } if to == replica && cluster.has_value(from) => {
                    inbox.push(self.waiting_gossip(from, to, cluster)?);
                }
                _ => {}
            }
        }
        Ok(ReplicaView {
            name: self.replica_names[replica].server.clone(),
            update_counts: cluster.versions[replica].0[self.replicas()].into(),
            value: self.shown_value(cluster.states[replica])?,
            is_wrong: false,
            updates,
            inbox,
        })
    }

    fn waiting_gossip(&mut self, from: usize, to: usize, cluster: &LatticeCluster) -> Result<WaitingGossip, Error> {
        let label = format!("from {}", self.replica_names[from].server);
        let either_way = [LatticeMove::Exchange(from, to), LatticeMove::Exchange(to, from)];
        let exchange = either_way
            .into_iter()
            .find(|exchange| cluster.has_value(to) && self.offered_moves.contains(exchange));
        Ok(WaitingGossip {
            value: self.shown_value(cluster.states[from])?,
            has_news: !cluster.versions[to].includes(cluster.versions[from]),
            deliver: self.button(label, LatticeMove::Gossip { from, to }, cluster),
            cross: exchange.map(|exchange| self.button("⇄".into(), exchange, cluster)),
        })
    }

    fn button(&self, label: String, action: LatticeMove, cluster: &LatticeCluster) -> ReplicaButton {
        ReplicaButton {
            label,
            description: self.describe(action, cluster),
            action,
        }
    }
}
