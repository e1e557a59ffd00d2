//! The state of two or three replicas of a lattice, and the moves that change it.
//!
//! There is no network here: a move hands one replica's state directly to another. Besides the states, a
//! [`LatticeCluster`] tracks which updates have reached each replica. The reader's code never sees that bookkeeping,
//! but the checks need it, for example to know that two replicas should be equal.

use std::rc::Rc;

use kvs_interpreter::LatticeOp;
use kvs_process::model::ReplicaId;
use kvs_process::process::NodeId;
use kvs_sim::schedule::LatticeScene;
use serde::{Deserialize, Serialize};

use super::table::StateId;
use crate::lattice_history::{UpdateEvent, VersionVector};

/// One step in a run of a lattice: an update or a merge. Replicas are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LatticeMove {
    /// A replica applies an update from its client.
    Update {
        /// The replica that is updated.
        replica: usize,
        /// An index into the list that the lattice's `updates` function returns.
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
    pub(super) fn is_update(self) -> bool {
        matches!(self, Self::Update { .. })
    }

    /// Returns the replica whose state `receiver` gets in this move, if any.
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
pub(super) struct LatticeCluster {
    pub(super) states: [StateId; LatticeScene::REPLICAS_MAX],
    /// Each replica's version vector, which says what updates have reached it.
    pub(super) versions: [VersionVector; LatticeScene::REPLICAS_MAX],
    /// Set if the last move made a replica change or withdraw the result of its `answer` method, which should be final.
    pub(super) retraction: Option<Retraction>,
    /// All updates, each with its replica's version vector just after it. The list is sorted, so that runs which differ
    /// only in the order of concurrent updates lead to equal clusters.
    pub(super) history: Rc<Vec<UpdateEvent>>,
}

/// The record of a replica changing or withdrawing the result of the lattice's `answer` method, which is supposed to be
/// final once it is `Some`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Retraction {
    pub(super) replica: usize,
    /// The state in which the replica gave its earlier answer.
    pub(super) before: StateId,
}

impl LatticeCluster {
    pub(super) fn new() -> Self {
        Self {
            states: [StateId::BOTTOM; _],
            versions: Default::default(),
            retraction: None,
            history: Rc::default(),
        }
    }

    /// Whether any update has reached this replica.
    pub(super) fn has_value(&self, replica: usize) -> bool {
        !self.versions[replica].is_empty()
    }

    /// Adds an update to the replica's version vector and to the history.
    pub(super) fn record_update(&mut self, replica: usize, update: usize) {
        self.versions[replica].0[replica] += 1;
        let event = UpdateEvent {
            version: self.versions[replica],
            update,
        };
        let history = Rc::make_mut(&mut self.history);
        let index = history.partition_point(|earlier| *earlier < event);
        history.insert(index, event);
    }

    /// Returns the operation that the move `next` runs at the replica `at`, if any.
    ///
    /// A replica without a value adopts the first state that it receives without calling `merge`, as a store does for a
    /// new key.
    pub(super) fn operation(&self, next: LatticeMove, at: usize) -> Option<LatticeOp<StateId>> {
        if let LatticeMove::Update { replica, update } = next {
            return (replica == at).then(|| update_at(replica, self.states[at], update));
        }
        let from = next.sender(at)?;
        let have_values = self.has_value(at) && self.has_value(from);
        have_values.then_some(LatticeOp::Merge(self.states[at], self.states[from]))
    }
}

/// Returns the operation with which `replica` applies an update to `state`.
pub(super) fn update_at(replica: usize, state: StateId, update: usize) -> LatticeOp<StateId> {
    let node = NodeId(u32::try_from(replica).unwrap_or(u32::MAX));
    LatticeOp::Update {
        state,
        update,
        replica: ReplicaId {
            node,
            ..ReplicaId::default()
        },
    }
}
