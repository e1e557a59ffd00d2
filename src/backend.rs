//! The built-in ways to store and replicate values.
//!
//! Pass one of these types to [`KVSServer::new`](crate::KVSServer::new). Each implements [`Backend<V>`] only for the
//! values `V` that it can keep, so a mismatch is a compile error.

use kvs_core::catalog::parts::BackendKind;
use kvs_core::gossip::{Delivery, GossipConfig};
use kvs_process::store::{AnyProtocol, ClusterConfig};

use crate::erased_store::ErasedStore;
#[cfg(doc)]
use crate::values::{Causal, KVStoreSMR, LastWriteWins, Siblings};
use crate::values::{KeyValue, Versioned};
use crate::{Crdt, StateMachine, crdt, machine};

/// A way to store and replicate values `V`: the `S` of a [`KVSServer`](crate::KVSServer).
///
/// | backend | values | names of servers |
/// |---|---|---|
/// | [`Local`] | [`KeyValue`] | `S1` |
/// | [`Gossip`] | [`Siblings`], [`LastWriteWins`], [`Causal`], your [`Crdt`] | `R1`, `R2`, … |
/// | [`Raft`], [`PrimaryBackup`], [`Chain`] | any [`StateMachine`] | `S1`, `S2`, … |
/// | [`MultiPaxos`] | the same | `R1`, `R2`, … |
/// | [`Rabia`] | the same | `N1`, `N2`, … |
/// | [`Abd`] | [`KeyValue`] | `R1`, `R2`, … |
/// | [`InMemory`], [`FlatFile`], [`EmbeddedDb`] | [`Versioned`] | `S1` |
/// | [`OnDisk`](crate::engine::OnDisk) with your engine | [`Versioned`] | `S1` |
/// | [`Sharded`] around any of these | those of that backend, except [`KVStoreSMR`] | `A1`, `A2`, …, `B1`, … |
///
/// You don't implement this trait. For a protocol of your own, implement [`Process`](crate::Process), and use
/// [`Servers`](crate::Servers).
#[diagnostic::on_unimplemented(
    message = "the backend `{Self}` can't keep values of the type `{V}`",
    note = "`Gossip` needs a `Crdt`, and consensus a `StateMachine`: see the table in the docs of `Backend`"
)]
pub trait Backend<V>: Clone {
    #[doc(hidden)]
    fn erase(&self) -> ErasedStore;
}

/// One server, with everything in memory unless it has a [`journal`](crate::KVSServer::journal).
#[derive(Clone, Copy, Debug, Default)]
pub struct Local;

impl Backend<KeyValue> for Local {
    fn erase(&self) -> ErasedStore {
        ErasedStore::new(BackendKind::LOCAL.config())
    }
}

/// Replicas that reply at once, and exchange their changes later by rumors and anti-entropy.
///
/// Demers et al., *Epidemic Algorithms for Replicated Database Maintenance*, PODC 1987. The default guarantees
/// [convergence](crate::Guarantee::Convergence).
#[derive(Clone, Copy, Debug, Default)]
pub struct Gossip {
    is_causal: bool,
}

impl Gossip {
    /// Gossip with causal delivery: a replica applies an update only after the updates that it depends on, and holds
    /// back a request until it has received every update that the client has seen.
    ///
    /// Causal delivery only works within a shard. For causal consistency across shards, use [`Causal`] values.
    pub fn causal() -> Self {
        Self { is_causal: true }
    }
}

impl<V: Crdt> Backend<V> for Gossip {
    fn erase(&self) -> ErasedStore {
        let delivery = if self.is_causal {
            Delivery::Causal
        } else {
            Delivery::Eventual
        };
        let protocol = AnyProtocol::new(GossipConfig {
            delivery,
            ..GossipConfig::default()
        });
        crdt::add_to::<V>(ErasedStore::new(ClusterConfig {
            protocol,
            ..BackendKind::GOSSIP.config()
        }))
    }
}

/// Declares the backends that can replicate any state machine, by executing its commands in the same order on every
/// replica.
macro_rules! state_machine_backends {
    ($($(#[$attribute:meta])* $Name:ident = $kind:expr;)*) => {$(
        $(#[$attribute])*
        #[derive(Clone, Copy, Debug, Default)]
        pub struct $Name;

        impl<M: StateMachine> Backend<M> for $Name {
            fn erase(&self) -> ErasedStore {
                machine::replicated::add_to::<M>(ErasedStore::new($kind.config()))
            }
        }
    )*};
}

state_machine_backends! {
    /// Raft: an elected leader replicates its log.
    ///
    /// Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm*, USENIX ATC 2014.
    Raft = BackendKind::RAFT;
    /// Multi-Paxos, with a proxy `P1`, proposers `L1`…, acceptors `A1`… and replicas `R1`….
    ///
    /// Van Renesse and Altinbuken, *Paxos Made Moderately Complex*, ACM Computing Surveys 2015.
    MultiPaxos = BackendKind::MULTI_PAXOS;
    /// Rabia: replicas agree on each slot with a common coin, without a leader.
    ///
    /// Pan et al., *Rabia: Simplifying State-Machine Replication Through Randomization*, SOSP 2021.
    Rabia = BackendKind::RABIA;
    /// A primary and its backups. A view service `VS` replaces servers that fail.
    PrimaryBackup = BackendKind::PRIMARY_BACKUP;
    /// Chain replication: writes enter at the head, and the tail replies.
    ///
    /// Van Renesse and Schneider, *Chain Replication for Supporting High Throughput and Availability*, OSDI 2004.
    Chain = BackendKind::CHAIN;
}

/// ABD: registers replicated on majority quorums. Reads and writes are linearizable without consensus.
///
/// Attiya, Bar-Noy and Dolev, *Sharing Memory Robustly in Message-Passing Systems*, JACM 1995.
#[derive(Clone, Copy, Debug, Default)]
pub struct Abd;

impl Backend<KeyValue> for Abd {
    fn erase(&self) -> ErasedStore {
        ErasedStore::new(BackendKind::ABD.config())
    }
}

/// Declares backends whose single server keeps versioned values in a built-in storage engine.
macro_rules! engine_backends {
    ($($(#[$attribute:meta])* $Name:ident = $kind:expr;)*) => {$(
        $(#[$attribute])*
        #[derive(Clone, Copy, Debug, Default)]
        pub struct $Name;

        impl Backend<Versioned> for $Name {
            fn erase(&self) -> ErasedStore {
                ErasedStore::new($kind.config())
            }
        }
    )*};
}

engine_backends! {
    /// One server with versioned values in memory. A crash loses them.
    InMemory = BackendKind::IN_MEMORY;
    /// One server with versioned values in a text file, which it replaces atomically.
    FlatFile = BackendKind::FLAT_FILE;
    /// One server with versioned values in a log-structured merge tree.
    EmbeddedDb = BackendKind::EMBEDDED_DB;
}

/// Divides the keys among shards by consistent hashing. Each shard is an instance of the backend `S`.
///
/// `S` can be any backend except another `Sharded`, which is refused with [`Error::Invalid`](crate::Error::Invalid).
///
/// Servers are named after their shards: `A1`, `A2`, …, `B1`, and so on. Shard C uses `CR1`, `CR2`, …, because `C1` is
/// a client. If each shard has only one server, the servers are named `S1`, `S2`, and so on.
///
/// With [`Local`], [`Gossip`] or a backend that replicates a [`StateMachine`], keys can move between shards. Such a
/// store gets a spare shard that can [`join`](crate::Cluster::join), and its shards can
/// [`leave`](crate::Cluster::leave). With any other backend, the shards are fixed.
#[derive(Clone, Copy, Debug)]
pub struct Sharded<S> {
    shards: u32,
    backend: S,
}

impl<S> Sharded<S> {
    /// Creates a backend with `shards` instances of `backend`. There must be 1 to 12 shards.
    pub fn new(shards: u32, backend: S) -> Self {
        Self { shards, backend }
    }
}

impl<V, S: Backend<V>> Backend<V> for Sharded<S> {
    fn erase(&self) -> ErasedStore {
        let mut store = self.backend.erase();
        if store.config.sharding.is_some() {
            let conflict = "shards don't nest, because a store has one shard map: use one `Sharded` with more shards";
            return ErasedStore {
                conflict: Some(conflict),
                ..store
            };
        }
        store.config = store.config.in_shards(self.shards);
        store
    }
}
