//! Two or three replicas of one value, and the moves between them.

use std::collections::BTreeMap;
use std::iter::zip;
use std::ops::Range;
use std::rc::Rc;

use kvs_interpreter::{Error, Lattice, LatticeOp};
use kvs_process::model::ReplicaId;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use kvs_sim::schedule::{LatticeCheck, LatticeScene};
use serde::{Deserialize, Serialize};

use super::super::{Draft, Exercise, Submission, cast};
use super::FILE_CHECKS;
use super::table::{State, Table};
use crate::lattice_store::{Event, Heard};
use crate::library::Library;
use crate::workbench::SourceKind;

/// A move of a run. Replicas are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LatticeMove {
    /// A replica applies an update of its client.
    Update {
        /// The replica.
        replica: usize,
        /// The index among the value's updates.
        update: usize,
    },
    /// A replica merges another's state into its own.
    Gossip {
        /// The sender.
        from: usize,
        /// The receiver.
        to: usize,
    },
    /// The messages of two replicas cross: each merges the state that the other had before.
    Exchange(usize, usize),
}

impl LatticeMove {
    /// Returns the replica whose state this one gets.
    pub(super) fn sender(self, receiver: usize) -> Option<usize> {
        match self {
            Self::Gossip { from, to } | Self::Exchange(from, to) | Self::Exchange(to, from) if to == receiver => {
                Some(from)
            }
            _ => None,
        }
    }
}

/// The replicas at one moment.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cluster {
    pub(super) states: [State; LatticeScene::REPLICAS_MAX],
    /// The updates that have reached each replica.
    pub(super) heard: [Heard; LatticeScene::REPLICAS_MAX],
    /// A replica that has taken back its answer in the last move, with its state before that.
    pub(super) retraction: Option<(usize, State)>,
    /// Each update, with what its replica had heard just after it. They are sorted, so that runs which differ only in
    /// the order of concurrent updates lead to the same cluster.
    pub(super) history: Rc<Vec<Event>>,
}

impl Cluster {
    pub(super) fn new() -> Self {
        Self { states: [State::BOTTOM; _], heard: Default::default(), retraction: None, history: Rc::default() }
    }

    /// Returns the code that a move runs at a replica. As in a map, a replica without a value takes the first that it
    /// hears, and doesn't merge.
    pub(super) fn operation(&self, next: LatticeMove, at: usize) -> Option<LatticeOp<State>> {
        if let LatticeMove::Update { replica, update } = next {
            return (replica == at).then(|| update_at(replica, self.states[at], update));
        }
        let from = next.sender(at)?;
        let have_values = !self.heard[at].is_empty() && !self.heard[from].is_empty();
        have_values.then_some(LatticeOp::Merge(self.states[at], self.states[from]))
    }
}

/// Returns the update of a state by the replica with this number.
pub(super) fn update_at(replica: usize, state: State, update: usize) -> LatticeOp<State> {
    let node = NodeId(u32::try_from(replica).unwrap_or(u32::MAX));
    LatticeOp::Update { state, update, replica: ReplicaId { node, ..ReplicaId::default() } }
}

/// A check's name, a state, all updates that have led to it, and the latest of them.
pub(super) type Question = (State, Vec<usize>, Vec<usize>, String);

/// A reader's value in its scene. Each method that runs it fails with the line at which it panics.
pub(in super::super) struct Model {
    pub(super) lattice: Table,
    pub(super) scene: LatticeScene,
    pub(super) names: Names,
    /// The name of each replica, and of its client.
    pub(super) places: Vec<(String, String)>,
    /// The moves that have buttons.
    pub(super) moves: Vec<LatticeMove>,
    pub(super) answers: BTreeMap<State, Option<Rc<str>>>,
    pub(super) complaints: BTreeMap<Question, Option<String>>,
}

impl Model {
    /// Checks the code. The outer error is the author's, and the inner one the reader's.
    pub(in super::super) fn of(code: &Submission, library: &Library) -> Result<Result<Self, Error>, String> {
        if code.scene.is_none() {
            return Self::of_file(&code.draft.text());
        }
        let scene = code.scene(library)?;
        let exercise = Exercise::new(&scene)?;
        let store = scene.config();
        let (SourceKind::Lattice(listing), Some(lattice_scene)) = (exercise.source.kind, scene.header.lattice.clone())
        else {
            return Err("this scene has no lattice".into());
        };
        let methods = lattice_scene
            .checks
            .iter()
            .filter(|check| matches!(check, LatticeCheck::Method { .. }))
            .map(|check| check.name().into());
        let (text, own_lines) = (code.draft.text(), exercise.own_lines(&code.draft));
        let lattice = match Lattice::new(listing, &text, &own_lines, methods.collect()).and_then(Table::new) {
            Ok(lattice) => lattice,
            Err(error) => return Ok(Err(error)),
        };
        Self::new(lattice, lattice_scene, store).map(Ok)
    }

    /// Gives each of three replicas a button for each of the first updates.
    fn of_file(text: &str) -> Result<Result<Self, Error>, String> {
        const BUTTONS_MAX: usize = 4;
        let lattice = match Lattice::of_file(text, &[Draft::whole(text).hole()]).and_then(Table::new) {
            Ok(lattice) if lattice.code.updates().len() == 0 => return Err("`updates` must return an update".into()),
            Ok(lattice) => lattice,
            Err(error) => return Ok(Err(error)),
        };
        let scene = LatticeScene {
            searched: 0,
            drawn: 1,
            shows_contents: false,
            text: String::new(),
            replicas: vec![
                lattice.code.updates().take(BUTTONS_MAX).map(String::from).collect();
                LatticeScene::REPLICAS_MAX
            ],
            checks: FILE_CHECKS.into(),
            goal: None,
        };
        Self::new(lattice, scene, &cast()).map(Ok)
    }

    fn new(lattice: Table, scene: LatticeScene, config: &ClusterConfig) -> Result<Self, String> {
        let (count, mut moves) = (scene.replicas.len(), Vec::new());
        for (replica, names) in scene.replicas.iter().enumerate() {
            for name in names {
                let update = lattice.code.updates().position(|known| known == name);
                moves.push(LatticeMove::Update {
                    replica,
                    update: update.ok_or(format!("the file has no update `{name}`"))?,
                });
            }
        }
        if count < 2 || moves.is_empty() || scene.checks.is_empty() {
            return Err("a `lattice` needs two lines with `replica`, an update, and a `check`".into());
        }
        for from in 0..count {
            moves.extend((0..count).filter(|to| *to != from).map(|to| LatticeMove::Gossip { from, to }));
        }
        moves.extend((0..count * (count - 1) / 2).map(|one| LatticeMove::Exchange(one, (one + 1) % count)));

        let names = Names::new(config);
        let nodes = zip(config.server_ids(), config.client_ids()).take(count);
        let places = nodes.map(|(server, client)| (names.name(server).into(), names.name(client).into())).collect();
        Ok(Self { lattice, scene, names, places, moves, answers: BTreeMap::new(), complaints: BTreeMap::new() })
    }

    pub(super) fn replicas(&self) -> Range<usize> {
        0..self.places.len()
    }

    pub(super) fn merge(&mut self, mine: State, theirs: State) -> Result<State, Error> {
        Ok(self.lattice.apply(LatticeOp::Merge(mine, theirs))?.0)
    }

    /// Returns the answer of a state, if the scene is about a question.
    pub(super) fn answer(&mut self, state: State) -> Result<Option<Rc<str>>, Error> {
        if self.scene.checks.contains(&LatticeCheck::Monotonic) && !self.answers.contains_key(&state) {
            self.answers.insert(state, self.lattice.answer(state)?.map(Rc::from));
        }
        Ok(self.answers.get(&state).cloned().flatten())
    }

    /// Returns the cluster after a move.
    pub(super) fn step(&mut self, before: &Cluster, next: LatticeMove) -> Result<Cluster, Error> {
        let mut after = Cluster { retraction: None, ..before.clone() };
        for replica in self.replicas() {
            if let Some(from) = next.sender(replica) {
                after.heard[replica] = before.heard[replica].join(before.heard[from]);
                if before.heard[replica].is_empty() {
                    after.states[replica] = before.states[from];
                }
            }
            if let Some(operation) = before.operation(next, replica) {
                after.states[replica] = self.lattice.apply(operation)?.0;
            }
            let (old, new) = (self.answer(before.states[replica])?, self.answer(after.states[replica])?);
            if old.is_some() && old != new {
                after.retraction = Some((replica, before.states[replica]));
            }
        }
        if let LatticeMove::Update { replica, update } = next {
            after.heard[replica].0[replica] += 1;
            let (history, event) = (Rc::make_mut(&mut after.history), (after.heard[replica], update));
            history.insert(history.partition_point(|earlier| *earlier < event), event);
        }
        Ok(after)
    }

    /// Returns the cluster at the end of a run.
    pub(super) fn play(&mut self, moves: &[LatticeMove]) -> Result<Cluster, Error> {
        moves.iter().try_fold(Cluster::new(), |cluster, next| self.step(&cluster, *next))
    }
}
