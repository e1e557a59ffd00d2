//! Turns a moment of a run into what the page shows: the figure, the buttons, and the values beside the code.

use kvs_draw::figure::lattice as figure;
use kvs_interpreter::{Error, LineValues};
use kvs_sim::schedule::LatticeCheck;
use serde::{Deserialize, Serialize};

use super::checks::Violation;
use super::cluster::{Cluster, LatticeMove, Model, update_at};
use super::table::State;

/// The most states that the figure has besides those of the run.
const BACKGROUND_MAX: usize = 20;

/// A moment of a run, as plain data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatticeView {
    /// The figure.
    pub svg: String,
    /// The last move, in a sentence.
    pub caption: String,
    /// The violation that the replicas show now, in a sentence or two.
    pub violation: Option<String>,
    /// Whether that is the goal of the puzzle.
    pub is_won: bool,
    /// The replicas.
    pub replicas: Vec<ReplicaView>,
    /// The name of a replica that the last move has reached, and the values of the lines there.
    pub values: Option<(String, Vec<LineValues>)>,
    /// The line at which the last move panics, if it does.
    pub panic: Option<Error>,
}

/// A replica in a [`LatticeView`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaView {
    /// Its name.
    pub name: String,
    /// For each client, the number of its updates that have reached this replica.
    pub heard: Vec<u32>,
    /// Its buttons: a label, a name for screen readers, and the move if it is possible.
    pub buttons: Vec<(String, String, Option<LatticeMove>)>,
}

impl Model {
    /// Returns the moment after `shown` moves, with a figure for a room of this size. A panic ends the run early.
    pub(in super::super) fn view(
        &mut self,
        moves: &[LatticeMove],
        shown: usize,
        size: (u32, u32),
    ) -> Result<LatticeView, Error> {
        let (mut clusters, mut panic) = (vec![Cluster::new()], None);
        for (index, &next) in moves.iter().enumerate() {
            match self.step(&clusters[index], next) {
                Ok(after) => clusters.push(after),
                Err(error) => {
                    panic = (index < shown).then_some(error);
                    break;
                }
            }
        }
        let (made, tried) = (shown.min(clusters.len() - 1), shown.min(clusters.len()));
        let now = &clusters[made];
        let (violation, is_won) = self.visible_violation(now)?;
        let figure = self.figure(&clusters, &moves[..made], violation.as_ref())?;
        let mut svg = String::new();
        figure.draw(size.0.into(), size.1.into()).root.print(&mut svg);

        let (mut caption, mut values) = ("No update has reached a replica yet.".into(), None);
        if let Some(&last) = moves[..tried].last() {
            let before = &clusters[tried - 1];
            let effect = if panic.is_none() && before.states == now.states { " That changes nothing." } else { "" };
            caption = format!("**Move {tried}:** {}.{effect}", self.describe(last, before));
            let (LatticeMove::Update { replica, .. }
            | LatticeMove::Gossip { to: replica, .. }
            | LatticeMove::Exchange(replica, _)) = last;
            let read = panic.is_none().then_some(now.states[replica]);
            let lines = self.lattice.values(before.operation(last, replica), read, &self.names);
            values = Some((self.places[replica].0.clone(), lines));
        }
        let violation = violation.map(|violation| self.explain(&violation, now)).transpose()?;
        let replicas = self.replicas().map(|replica| self.replica_view(replica, now, moves)).collect();
        Ok(LatticeView { svg, caption, violation, is_won, replicas, values, panic })
    }

    /// Returns a violation that one can see in the replicas, and whether it is the puzzle's goal.
    fn visible_violation(&mut self, cluster: &Cluster) -> Result<(Option<Violation>, bool), Error> {
        let goal = self.scene.goal.clone().map(|(check, _)| check);
        let mut others = self.scene.checks.clone();
        others.retain(|check| matches!(check, LatticeCheck::Monotonic | LatticeCheck::Method { .. }));
        for check in goal.iter().chain([&LatticeCheck::Convergent]).chain(&others) {
            if let Some(violation) = self.violation(check, cluster)? {
                return Ok((Some(violation), goal.as_ref() == Some(check)));
            }
        }
        Ok((None, false))
    }

    fn name_of_update(&self, update: usize) -> &str {
        self.lattice.code.updates().nth(update).unwrap_or_default()
    }

    pub(super) fn describe(&self, next: LatticeMove, before: &Cluster) -> String {
        let name = |replica: usize| &self.places[replica].0;
        match next {
            LatticeMove::Update { replica, update } => {
                format!("{} tells {}: “{}”", self.places[replica].1, name(replica), self.name_of_update(update))
            }
            LatticeMove::Gossip { from, to } if before.heard[to].is_empty() => {
                format!("{} has no value yet, and takes {}'s", name(to), name(from))
            }
            LatticeMove::Gossip { from, to } => format!("{} merges {}'s value into its own", name(to), name(from)),
            LatticeMove::Exchange(one, other) => {
                format!("The messages of {} and {} cross, and each merges the other's value", name(one), name(other))
            }
        }
    }

    fn replica_view(&self, own: usize, cluster: &Cluster, run: &[LatticeMove]) -> ReplicaView {
        let has_value = |replica: usize| !cluster.heard[replica].is_empty();
        let mut buttons = Vec::new();
        // The search has more updates than the scene. The reader can repeat those of its run.
        let mut offered = self.moves.clone();
        for next in run {
            if !offered.contains(next) {
                offered.insert(0, *next);
            }
        }
        for next in offered {
            let (label, is_possible) = match next {
                LatticeMove::Update { replica, update } if replica == own => (self.name_of_update(update).into(), true),
                LatticeMove::Gossip { from, to } if from == own => (format!("→ {}", self.places[to].0), has_value(own)),
                LatticeMove::Exchange(one, other) if one == own => {
                    (format!("⇄ {}", self.places[other].0), has_value(own) && has_value(other))
                }
                _ => continue,
            };
            buttons.push((label, self.describe(next, cluster), is_possible.then_some(next)));
        }
        ReplicaView { name: self.places[own].0.clone(), heard: cluster.heard[own].0[self.replicas()].into(), buttons }
    }

    /// Returns the states that each replica reaches alone with a few updates, and their merges. Where the code panics,
    /// the figure lacks a state: the verdict reports that.
    fn background(&mut self) -> Vec<State> {
        let mut all = vec![State::BOTTOM];
        for own in self.replicas() {
            let mut alone = vec![State::BOTTOM];
            for _ in 0..self.scene.drawn {
                for state in alone.clone().into_iter().take(BACKGROUND_MAX) {
                    for next in &self.moves {
                        if let LatticeMove::Update { replica, update } = *next
                            && replica == own
                            && let Ok((new, _)) = self.lattice.apply(update_at(replica, state, update))
                        {
                            index_of(new, &mut alone);
                        }
                    }
                }
            }
            for mine in all.clone() {
                for &theirs in &alone[1..] {
                    if let Ok(new) = if mine == State::BOTTOM { Ok(theirs) } else { self.merge(mine, theirs) } {
                        index_of(new, &mut all);
                    }
                }
            }
            all.truncate(BACKGROUND_MAX);
        }
        all
    }

    /// The figure has the states of all `clusters`, so that it holds still while the reader steps through a run.
    fn figure(
        &mut self,
        clusters: &[Cluster],
        shown: &[LatticeMove],
        violation: Option<&Violation>,
    ) -> Result<figure::LatticeFigure, Error> {
        let (mut states, mut figure) = (self.background(), figure::LatticeFigure::default());
        for own in self.replicas() {
            let (name, is_wrong) = (self.places[own].0.clone(), violation.is_some_and(|it| it.concerns(own)));
            let mut replica = figure::ReplicaTrail { name, path: Vec::new(), has_moved: false, merged: None, is_wrong };
            for (index, pair) in clusters.windows(2).enumerate() {
                let [from, to] = [0, 1].map(|end| index_of(pair[end].states[own], &mut states));
                figure.origins.push((from, to));
                let Some(next) = shown.get(index) else { continue };
                replica.has_moved = from != to;
                replica.path.extend(replica.has_moved.then_some((to, next.sender(own).is_none())));
                replica.merged = next.sender(own).map(|sender| index_of(pair[0].states[sender], &mut states));
            }
            figure.replicas.push(replica);
        }
        for (low, &state) in states.iter().enumerate() {
            let contents = (self.scene.shows_contents && low > 0).then(|| self.lattice.contents(state, &self.names));
            let (label, answer) = (self.lattice.label(state)?, self.answer(state)?.as_deref().map(String::from));
            figure.states.push(figure::LatticeNode { label, contents: contents.unwrap_or_default(), answer });
            for (high, &other) in states.iter().enumerate().skip(1).filter(|(high, _)| *high != low) {
                let merged = if low == 0 { Ok(other) } else { self.merge(state, other) };
                if merged == Ok(other) && (low == 0 || self.merge(other, state) == merged) {
                    figure.order.push((low, high));
                } else if let Some(third) = states.iter().position(|known| Ok(*known) == merged && *known != other) {
                    figure.origins.push((low, third));
                }
            }
        }
        Ok(figure)
    }
}

/// Returns the index of a state in a list, to which it is added if it is new.
fn index_of(state: State, states: &mut Vec<State>) -> usize {
    states.iter().position(|known| *known == state).unwrap_or_else(|| {
        states.push(state);
        states.len() - 1
    })
}
