//! The values of replicas that gossip: the trait [`Crdt`]. The built-in types are in `kvs-core`.

mod stored;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

pub use stored::{AnyCrdt, ByReading, CrdtWrite, Flaw, Stored};

use crate::data::Data;
use crate::model::{
    CausalVersion, Dependencies, HybridTimestamp, KVSOperation, KVStoreError, Merge, ReplicaId, RequestId, Seen, Value,
    VectorClock,
};
use crate::node_id::NodeId;
use crate::random::Random;
use crate::time::{Span, Time};

/// One value of this type is the state of one key at one replica.
pub trait Crdt: Merge + Data + Default {
    /// A change that a client can ask for, such as "add this item". Use `Self` if clients send values to be merged.
    type Update: Data;

    /// Applies an update at the replica that the client has asked.
    fn update(&mut self, update: &Self::Update, replica: Replica<'_>);

    /// Returns an update for a `hunt`.
    fn random_update(random: &mut Random<'_>) -> Self::Update;

    /// Returns what a user of the value reads, such as the text of a document. If there is a reading, the checks of
    /// the laws and of convergence compare it, and not the state. A library may order or compact equal values
    /// differently, and may read equal states differently.
    fn reading(&self) -> Option<String> {
        None
    }

    /// Checks each value that a replica ever has.
    ///
    /// # Errors
    ///
    /// Returns what is wrong. The run then fails.
    fn invariant(&self) -> Result<(), String> {
        Ok(())
    }

    /// Checks the value on which all replicas agree against all updates of its key. The laws can't tell whether a merge
    /// loses updates: this can.
    ///
    /// It is called only while every update has taken effect exactly once, so not after a timeout, a crash without a
    /// journal, or a move of keys. The updates are in the order in which clients sent them. A replica need not have
    /// seen an earlier one when it applied a later one.
    ///
    /// # Errors
    ///
    /// Returns what is wrong. The run then fails.
    fn check_updates(&self, updates: &[Self::Update]) -> Result<(), String> {
        let _ = updates;
        Ok(())
    }

    /// Translates an operation that all stores know, such as a put or a delete, to an update at this replica.
    ///
    /// # Errors
    ///
    /// Returns why the operation is refused. By default, all are.
    fn update_for(&self, op: &KVSOperation, replica: ReplicaId) -> Result<Self::Update, KVStoreError> {
        let _ = (op, replica);
        Err(KVStoreError::Unsupported)
    }

    /// Returns the strings that a read gets, in order. By default there are none, and a read gets the whole value.
    fn strings(&self) -> Option<Vec<Value>> {
        None
    }

    /// Returns the clock that a read gets with the [`strings`](Self::strings). The client sends it back with its next
    /// write of the key, as [`Replica::context`].
    fn context(&self) -> VectorClock {
        VectorClock::default()
    }

    /// Returns the value's [`Replica::timestamp`], if it keeps one. A replica that merges the value advances its hybrid
    /// logical clock to it.
    fn timestamp(&self) -> Option<HybridTimestamp> {
        None
    }

    /// Returns the value's [`Replica::version`] and [`Replica::dependencies`], if it keeps them. A client that has read
    /// the value never reads older versions than these.
    fn version(&self) -> Option<(CausalVersion, &Dependencies)> {
        None
    }
}

/// The replica that applies an update of a [`Crdt`], and what it knows about the request.
#[derive(Clone, Copy, Debug)]
pub struct Replica<'a> {
    /// Its ID, for tags and counts. It gets a new one after a crash, in which it may have lost its earlier counts.
    pub id: ReplicaId,
    /// Its wall clock, since the run began. It can be wrong, jump back, and show the same time for two updates.
    pub wall_clock: Duration,
    /// The [`Crdt::context`] of the versions of this key that the client has read.
    pub context: &'a VectorClock,
    /// The client's request, if an update replaces the earlier ones of the same client.
    pub request: Option<RequestId>,
    /// The versions and timestamps that the client's session has seen, over all keys.
    pub seen: &'a Seen,
    /// The replicas that keep the death certificate of a deletion.
    pub retained_by: Option<&'a [NodeId]>,
    /// The replica's logical clocks.
    pub clocks: Clocks,
}

/// The logical clocks of a replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Clocks {
    /// The latest timestamp assigned here or, with hybrid logical clocks, seen here.
    pub latest: HybridTimestamp,
    /// The greatest Lamport timestamp of a version that is stored here.
    pub lamport: u64,
}

impl Replica<'_> {
    /// Returns a timestamp of its hybrid logical clock: later than all that it or the client has seen.
    pub fn timestamp(&self) -> HybridTimestamp {
        self.clocks.latest.max(self.seen.time).next(self.now())
    }

    /// Returns a version that is greater than all that it or the client has seen.
    pub fn version(&self) -> CausalVersion {
        let seen = self.seen.versions.iter().flat_map(|versions| versions.0.values());
        let greatest = seen.map(|version| version.lamport).fold(self.clocks.lamport, u64::max);
        CausalVersion { lamport: greatest.saturating_add(1), replica: self.id }
    }

    /// Returns the versions, of all keys, that the client has seen.
    pub fn dependencies(&self) -> Arc<Dependencies> {
        self.seen.versions.clone().unwrap_or_default()
    }

    /// Returns the wall clock as a moment of the run.
    pub fn now(&self) -> Time {
        Time::ZERO + Span::from(self.wall_clock)
    }
}
