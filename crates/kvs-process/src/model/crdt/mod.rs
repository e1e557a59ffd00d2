//! Conflict-free replicated data types (CRDTs), the values of gossip-based stores.
//!
//! A replica applies a client's update to its own copy of a [`Crdt`], and the other replicas merge the result later.
//! [`Replica`] gives the update the IDs and clocks that it may need. Servers and messages hold values in the
//! type-erased form [`StoredCrdt`]. The built-in CRDTs are in `kvs-core`.

mod parts;
mod stored;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

pub use parts::{MergeBasis, ValuePart};
pub use stored::{AnyCrdt, ByReading, CrdtWrite, Flaw, StoredCrdt};

use crate::data::Data;
use crate::model::{
    CausalVersion, Dependencies, HybridTimestamp, KVSOperation, KVStoreError, Merge, ReplicaId, RequestId, Seen, Value,
    VectorClock,
};
use crate::node_id::NodeId;
use crate::random::Random;
use crate::time::{Span, Time};

/// The state of one key at one replica, and the updates that change it.
pub trait Crdt: Merge + Data + Default {
    /// A change that a client can ask for, such as "add this item". Use `Self` if clients send values to be merged.
    type Update: Data;

    /// Applies a client's update. This runs only at the replica that received the request.
    fn update(&mut self, update: &Self::Update, replica: Replica<'_>);

    /// Generates a random update for a `hunt`.
    fn random_update(random: &mut Random<'_>) -> Self::Update;

    /// Returns the value as an application sees it, such as the text of a document.
    ///
    /// If this returns `Some`, the checks of convergence and of the merge laws compare these strings instead of using
    /// `==`. That is useful for wrapping a library whose values can look the same to an application without being
    /// equal, for example because it reorders or compacts its state.
    fn reading(&self) -> Option<String> {
        None
    }

    /// Checks an invariant that must hold for every state of every replica.
    ///
    /// # Errors
    ///
    /// Returns a description of the violation, which fails the run.
    fn invariant(&self) -> Result<(), String> {
        Ok(())
    }

    /// Checks the converged value against all updates of its key. This can catch a merge that obeys the merge laws, but
    /// loses updates.
    ///
    /// The check runs only if every update is known to have taken effect exactly once. So it is skipped if a request
    /// has timed out, a server without a journal has crashed, or keys have moved between shards.
    ///
    /// `updates` is in the order in which clients sent them, but a replica may have applied an update without having
    /// seen the earlier ones.
    ///
    /// # Errors
    ///
    /// Returns a description of the violation, which fails the run.
    fn check_updates(&self, updates: &[Self::Update]) -> Result<(), String> {
        let _ = updates;
        Ok(())
    }

    /// Translates a standard operation, such as a put or a delete, to an update at this replica.
    ///
    /// # Errors
    ///
    /// Returns why the operation is refused. The default implementation refuses every operation.
    fn update_for(&self, op: &KVSOperation, replica: ReplicaId) -> Result<Self::Update, KVStoreError> {
        let _ = (op, replica);
        Err(KVStoreError::Unsupported)
    }

    /// Returns the strings with which the server answers a read, in order. If this returns `None`, as it does by
    /// default, the server answers with the whole encoded value.
    fn strings(&self) -> Option<Vec<Value>> {
        None
    }

    /// Returns a clock of the writes that this value includes. A read returns it along with the
    /// [`strings`](Self::strings), and the client sends it back with its next write, as [`Replica::context`].
    fn context(&self) -> VectorClock {
        VectorClock::default()
    }

    /// Returns the [`Replica::timestamp`] that is stored in the value, if any. When a replica merges the value, it
    /// advances its hybrid logical clock to that timestamp.
    fn timestamp(&self) -> Option<HybridTimestamp> {
        None
    }

    /// Returns the value's [`Replica::version`] and [`Replica::dependencies`], if it keeps them. A client that has read
    /// the value never reads older versions than these.
    fn version(&self) -> Option<(CausalVersion, &Dependencies)> {
        None
    }

    /// Returns the versions that the value consists of, for a server's card. With none, the card shows only what a
    /// read returns.
    fn parts(&self) -> Vec<ValuePart> {
        Vec::new()
    }
}

/// The replica that applies an update of a [`Crdt`], and what it knows about the request.
#[derive(Clone, Copy, Debug)]
pub struct Replica<'a> {
    /// The replica's ID, for use in unique tags and per-replica counters. The ID changes after a crash, because the
    /// replica may have forgotten how far it had counted.
    pub id: ReplicaId,
    /// The replica's wall clock, as the time since the run began. It can be wrong, jump back, and show the same time
    /// for two updates.
    pub wall_clock: Duration,
    /// The [`Crdt::context`] of the versions of this key that the client has read.
    pub context: &'a VectorClock,
    /// The ID of the client's request, which lets an update supersede the same client's earlier updates. `None` if the
    /// store's options turn this behavior off.
    pub request: Option<RequestId>,
    /// The versions and timestamps that the client's session has seen, over all keys.
    pub seen: &'a Seen,
    /// For a deletion, the replicas that retain its death certificate (tombstone) after the others have discarded it.
    pub retained_by: Option<&'a [NodeId]>,
    /// The replica's logical clocks.
    pub clocks: Clocks,
}

impl Replica<'_> {
    /// Returns a hybrid logical timestamp that is later than any that the replica or the client has seen.
    pub fn timestamp(&self) -> HybridTimestamp {
        self.clocks.latest.max(self.seen.time).next(self.now())
    }

    /// Returns a version that is greater than any that the replica or the client has seen.
    pub fn version(&self) -> CausalVersion {
        let seen = self.seen.versions.iter().flat_map(|versions| versions.0.values());
        let greatest = seen.map(|version| version.lamport).fold(self.clocks.lamport, u64::max);
        CausalVersion {
            lamport: greatest.saturating_add(1),
            replica: self.id,
        }
    }

    /// Returns the versions, of all keys, that the client has seen.
    pub fn dependencies(&self) -> Arc<Dependencies> {
        self.seen.versions.clone().unwrap_or_default()
    }

    /// Returns the wall clock as a [`Time`].
    pub fn now(&self) -> Time {
        Time::ZERO + Span::from(self.wall_clock)
    }
}

/// The logical clocks of a replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Clocks {
    /// The latest timestamp that this replica has assigned. With hybrid logical clocks, the timestamps that it has
    /// received count as well.
    pub latest: HybridTimestamp,
    /// The greatest Lamport timestamp of any version that this replica stores.
    pub lamport: u64,
}
