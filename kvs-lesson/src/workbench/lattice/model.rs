//! Simulates two or three replicas of a lattice (a state-based CRDT) that a reader has written.
//!
//! A [`LatticeCluster`] holds the states of all replicas at one moment, and a [`LatticeMove`] updates a replica or
//! merges one's state into another's. [`LatticeModel::apply_move`] calls the reader's code to get from one cluster to
//! the next. The sibling modules add the checks, the search and the figure to [`LatticeModel`].
//!
//! Besides its updates and its merge, a lattice can define two kinds of methods for a scene to test:
//!
//! - `answer` gives a replica's *answer* to a question about the value, or `None` if it is too early to tell. An answer
//!   is supposed to be final, so a move that changes or withdraws it causes a [`Retraction`].
//! - A [*check method*](LatticeCheck::Method) tests whether a state is right for the updates that have led to it.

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
use crate::workbench::TaskError;

/// A reader's lattice, with the replicas and the checks that its scene asks for.
///
/// Most methods take `&mut self` only to cache results. If the reader's code panics, they return an [`Error`].
pub(crate) struct LatticeModel {
    /// The reader's code, and the states that it has produced so far.
    pub(super) table: StateTable,
    pub(super) scene: LatticeScene,
    /// The names with which node IDs inside a state are printed.
    pub(super) names: Names,
    pub(super) replica_names: Vec<ReplicaNames>,
    /// The moves for which the figure has buttons.
    pub(super) offered_moves: Vec<LatticeMove>,
    /// The cached results of [`answer`](Self::answer).
    pub(super) answers: BTreeMap<StateId, Option<Rc<str>>>,
    /// The cached results of [`run_check`](Self::run_check).
    check_results: BTreeMap<CheckCall, Option<String>>,
}

/// The names of a replica and of the client that sends it updates.
pub(super) struct ReplicaNames {
    pub(super) server: String,
    pub(super) client: String,
}

/// The arguments of [`StateTable::run_check`], as a cache key.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CheckCall {
    state: StateId,
    all_updates: Vec<usize>,
    latest_updates: Vec<usize>,
    method: String,
}

impl LatticeModel {
    /// Sets up the replicas of `scene`, and names them after the servers and clients of `config`.
    pub(super) fn new(table: StateTable, scene: LatticeScene, config: &ClusterConfig) -> Result<Self, TaskError> {
        let replica_count = scene.replicas.len();
        let mut offered_moves = update_moves(&scene, &table.code)?;
        if replica_count < 2 || offered_moves.is_empty() || scene.checks.is_empty() {
            return Err(TaskError::IncompleteLattice);
        }
        offered_moves.extend(merge_moves(replica_count));

        let names = Names::new(config);
        let replica_names = zip(config.server_ids(), config.client_ids())
            .take(replica_count)
            .map(|(server, client)| ReplicaNames {
                server: names.name(server).into(),
                client: names.name(client).into(),
            })
            .collect();
        Ok(Self {
            table,
            scene,
            names,
            replica_names,
            offered_moves,
            answers: BTreeMap::new(),
            check_results: BTreeMap::new(),
        })
    }

    /// Returns the indexes of all replicas.
    pub(super) fn replicas(&self) -> Range<usize> {
        0..self.replica_names.len()
    }

    /// Returns the cluster that results from `moves`, starting with replicas that have seen no updates.
    pub(super) fn play(&mut self, moves: &[LatticeMove]) -> Result<LatticeCluster, Error> {
        moves
            .iter()
            .try_fold(LatticeCluster::new(), |cluster, next| self.apply_move(&cluster, *next))
    }

    /// Returns the cluster after the move `next`.
    pub(super) fn apply_move(&mut self, before: &LatticeCluster, next: LatticeMove) -> Result<LatticeCluster, Error> {
        let mut after = LatticeCluster {
            retraction: None,
            ..before.clone()
        };
        // Read only from `before`, so that in an exchange, each replica receives the other's old state.
        for replica in self.replicas() {
            let old_state = before.states[replica];
            let new_state = self.state_after(before, next, replica)?;
            after.states[replica] = new_state;
            if let Some(sender) = next.sender(replica) {
                after.versions[replica] = before.versions[replica].join(before.versions[sender]);
            }

            let old_answer = self.answer(old_state)?;
            let new_answer = self.answer(new_state)?;
            if old_answer.is_some() && old_answer != new_answer {
                after.retraction = Some(Retraction {
                    replica,
                    before: old_state,
                });
            }
        }

        if let LatticeMove::Update { replica, update } = next {
            after.record_update(replica, update);
        }
        Ok(after)
    }

    /// Returns the state of one replica after the move `next`.
    fn state_after(&mut self, before: &LatticeCluster, next: LatticeMove, replica: usize) -> Result<StateId, Error> {
        if let Some(operation) = before.operation(next, replica) {
            let (state, _has_changed) = self.table.apply(operation)?;
            return Ok(state);
        }
        Ok(match next.sender(replica) {
            // A replica that has no value yet has nothing to merge, so it adopts the state that it receives.
            Some(sender) if !before.has_value(replica) => before.states[sender],
            _ => before.states[replica],
        })
    }

    pub(super) fn merge(&mut self, mine: StateId, theirs: StateId) -> Result<StateId, Error> {
        let (merged, _has_changed) = self.table.apply(LatticeOp::Merge(mine, theirs))?;
        Ok(merged)
    }

    /// Returns the result of the lattice's `answer` method. Always `None` unless the scene checks that answers are
    /// final.
    pub(super) fn answer(&mut self, state: StateId) -> Result<Option<Rc<str>>, Error> {
        if !self.scene.checks.contains(&LatticeCheck::Monotonic) {
            return Ok(None);
        }
        if let Some(cached) = self.answers.get(&state) {
            return Ok(cached.clone());
        }

        let answer = self.table.answer(state)?.map(Rc::from);
        self.answers.insert(state, answer.clone());
        Ok(answer)
    }

    /// Asks one of the lattice's check methods whether a replica's state fits the updates that have reached it. Returns
    /// the method's message if it doesn't.
    pub(super) fn run_check(
        &mut self,
        method: &str,
        cluster: &LatticeCluster,
        replica: usize,
    ) -> Result<Option<String>, Error> {
        let known_events = cluster
            .history
            .iter()
            .filter(|event| cluster.versions[replica].includes(event.version));
        let call = CheckCall {
            state: cluster.states[replica],
            all_updates: known_events.clone().map(|event| event.update).collect(),
            latest_updates: latest_updates(known_events),
            method: method.into(),
        };
        if let Some(cached) = self.check_results.get(&call) {
            return Ok(cached.clone());
        }

        let message = self
            .table
            .run_check(method, call.state, &call.all_updates, &call.latest_updates)?;
        self.check_results.insert(call, message.clone());
        Ok(message)
    }
}

/// Returns a move for each update that the scene offers at each replica. Fails if the lattice lacks one of them.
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

/// Returns all moves that merge states: for each pair of replicas, a `Gossip` in each direction and one `Exchange`.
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
