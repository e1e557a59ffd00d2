//! Runs moves on a reader's lattice.
//!
//! A [`LatticeModel`] is a state machine. Its states are [`LatticeCluster`]s, its transitions are [`LatticeMove`]s, and
//! [`step`](LatticeModel::step) calls the reader's code to get from one cluster to the next. The sibling modules build
//! the checks, the search and the figure on top of it.

use std::collections::BTreeMap;
use std::iter::zip;
use std::ops::Range;
use std::rc::Rc;

use kvs_interpreter::{Error, Lattice, LatticeOp};
use kvs_process::store::{ClusterConfig, Names};
use kvs_sim::schedule::{LatticeCheck, LatticeScene};

use super::cluster::{LatticeCluster, LatticeMove, Retraction};
use super::table::{StateId, StateTable};
use crate::lattice_history::latest_updates;
use crate::library::Library;
use crate::workbench::{Draft, Exercise, SourceKind, Submission, TaskError, naming_config};

/// How many of a standalone file's updates get a button at each replica.
const FILE_BUTTONS_MAX: usize = 4;

/// A reader's lattice in its scene. If the code panics, the method that ran it returns the panic as an [`Error`].
pub(crate) struct LatticeModel {
    pub(super) table: StateTable,
    pub(super) scene: LatticeScene,
    pub(super) names: Names,
    /// The display names for each replica.
    pub(super) sites: Vec<SiteNames>,
    /// The moves for which the figure has buttons.
    pub(super) offered_moves: Vec<LatticeMove>,
    /// The cached results of [`answer`](Self::answer).
    pub(super) answers: BTreeMap<StateId, Option<Rc<str>>>,
    /// The cached results of [`complaint`](Self::complaint).
    complaints: BTreeMap<CheckCall, Option<String>>,
}

/// The names of a replica and of the client that sends it updates.
pub(super) struct SiteNames {
    pub(super) server: String,
    pub(super) client: String,
}

/// The arguments of [`StateTable::complaint`], as a cache key.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CheckCall {
    state: StateId,
    all_updates: Vec<usize>,
    latest_updates: Vec<usize>,
    method: String,
}

impl LatticeModel {
    /// Type-checks the code, and sets up its replicas. A mistake in the reader's code gives [`TaskError::Code`].
    pub(crate) fn load(code: &Submission, library: &Library) -> Result<Self, TaskError> {
        let text = code.draft.text();
        if code.scene.is_none() {
            return Self::from_file(&text);
        }

        let scene = code.load_scene(library)?;
        let exercise = Exercise::new(&scene)?;
        let SourceKind::Lattice(listing) = exercise.source.kind else {
            return Err(TaskError::NoLattice);
        };
        let lattice_scene = scene.header.lattice.clone().ok_or(TaskError::NoLattice)?;

        let methods = lattice_scene
            .checks
            .iter()
            .filter(|check| matches!(check, LatticeCheck::Method { .. }))
            .map(|check| check.name().into())
            .collect();
        let lattice = Lattice::new(listing, &text, &exercise.own_lines(&code.draft), methods)?;
        Self::new(StateTable::new(lattice)?, lattice_scene, scene.config())
    }

    /// Loads a standalone file into a default scene, which has three replicas and only checks convergence.
    fn from_file(text: &str) -> Result<Self, TaskError> {
        let table = StateTable::new(Lattice::from_file(text, &[Draft::whole(text).hole()])?)?;
        let buttons: Vec<String> = table.code.updates().take(FILE_BUTTONS_MAX).map(String::from).collect();
        if buttons.is_empty() {
            return Err(TaskError::NoUpdates);
        }

        let scene = LatticeScene {
            search_depth: 0,
            figure_depth: 1,
            shows_contents: false,
            text: String::new(),
            replicas: vec![buttons; LatticeScene::REPLICAS_MAX],
            checks: vec![LatticeCheck::Convergent],
            goal: None,
        };
        Self::new(table, scene, &naming_config())
    }

    fn new(table: StateTable, scene: LatticeScene, config: &ClusterConfig) -> Result<Self, TaskError> {
        let replica_count = scene.replicas.len();
        let mut offered_moves = update_moves(&scene, &table.code)?;
        if replica_count < 2 || offered_moves.is_empty() || scene.checks.is_empty() {
            return Err(TaskError::IncompleteLattice);
        }
        offered_moves.extend(merge_moves(replica_count));

        let names = Names::new(config);
        let sites = zip(config.server_ids(), config.client_ids())
            .take(replica_count)
            .map(|(server, client)| SiteNames {
                server: names.name(server).into(),
                client: names.name(client).into(),
            })
            .collect();
        Ok(Self {
            table,
            scene,
            names,
            sites,
            offered_moves,
            answers: BTreeMap::new(),
            complaints: BTreeMap::new(),
        })
    }

    pub(super) fn replicas(&self) -> Range<usize> {
        0..self.sites.len()
    }

    /// Returns the cluster at the end of a run.
    pub(super) fn play(&mut self, moves: &[LatticeMove]) -> Result<LatticeCluster, Error> {
        moves
            .iter()
            .try_fold(LatticeCluster::new(), |cluster, next| self.step(&cluster, *next))
    }

    /// Returns the cluster after a move.
    pub(super) fn step(&mut self, before: &LatticeCluster, next: LatticeMove) -> Result<LatticeCluster, Error> {
        let mut after = LatticeCluster {
            retraction: None,
            ..before.clone()
        };
        for replica in self.replicas() {
            if let Some(from) = next.sender(replica) {
                after.heard[replica] = before.heard[replica].join(before.heard[from]);
                if !before.has_value(replica) {
                    after.states[replica] = before.states[from];
                }
            }
            if let Some(operation) = before.operation(next, replica) {
                let (state, _has_changed) = self.table.apply(operation)?;
                after.states[replica] = state;
            }

            let old_answer = self.answer(before.states[replica])?;
            let new_answer = self.answer(after.states[replica])?;
            if old_answer.is_some() && old_answer != new_answer {
                after.retraction = Some(Retraction {
                    replica,
                    before: before.states[replica],
                });
            }
        }

        if let LatticeMove::Update { replica, update } = next {
            after.record_update(replica, update);
        }
        Ok(after)
    }

    pub(super) fn merge(&mut self, mine: StateId, theirs: StateId) -> Result<StateId, Error> {
        let (merged, _has_changed) = self.table.apply(LatticeOp::Merge(mine, theirs))?;
        Ok(merged)
    }

    /// Returns the result of the lattice's `answer` method. Always `None` unless the scene checks that answers are
    /// final.
    pub(super) fn answer(&mut self, state: StateId) -> Result<Option<Rc<str>>, Error> {
        if self.scene.checks.contains(&LatticeCheck::Monotonic) && !self.answers.contains_key(&state) {
            self.answers.insert(state, self.table.answer(state)?.map(Rc::from));
        }
        Ok(self.answers.get(&state).cloned().flatten())
    }

    /// Asks one of the lattice's check methods whether a replica's state fits the updates that have reached it. Returns
    /// the method's message if it doesn't.
    pub(super) fn complaint(
        &mut self,
        method: &str,
        cluster: &LatticeCluster,
        replica: usize,
    ) -> Result<Option<String>, Error> {
        let events = cluster
            .history
            .iter()
            .filter(|event| cluster.heard[replica].includes(event.version));
        let call = CheckCall {
            state: cluster.states[replica],
            all_updates: events.clone().map(|event| event.update).collect(),
            latest_updates: latest_updates(events),
            method: method.into(),
        };
        if let Some(cached) = self.complaints.get(&call) {
            return Ok(cached.clone());
        }

        let complaint = self
            .table
            .complaint(method, call.state, &call.all_updates, &call.latest_updates)?;
        self.complaints.insert(call, complaint.clone());
        Ok(complaint)
    }
}

/// Looks up the updates that the scene lists by name for each replica.
fn update_moves(scene: &LatticeScene, lattice: &Lattice) -> Result<Vec<LatticeMove>, TaskError> {
    let mut moves = Vec::new();
    for (replica, names) in scene.replicas.iter().enumerate() {
        for name in names {
            let update = lattice
                .updates()
                .position(|known| known == name)
                .ok_or_else(|| TaskError::UnknownUpdate(name.clone()))?;
            moves.push(LatticeMove::Update { replica, update });
        }
    }
    Ok(moves)
}

/// Returns gossip in both directions, and one exchange, for each pair of replicas.
fn merge_moves(replica_count: usize) -> Vec<LatticeMove> {
    let mut moves = Vec::new();
    for from in 0..replica_count {
        moves.extend(
            (0..replica_count)
                .filter(|to| *to != from)
                .map(|to| LatticeMove::Gossip { from, to }),
        );
    }
    // With at most three replicas, pairing each with the next one in a ring covers all pairs.
    let pair_count = replica_count * (replica_count - 1) / 2;
    moves.extend((0..pair_count).map(|one| LatticeMove::Exchange(one, (one + 1) % replica_count)));
    moves
}
