//! The built-in ways to store and replicate values.

use crate::blueprint::Blueprint;
#[cfg(doc)]
use crate::{Causal, KVStoreSMR, LastWriteWins, Siblings};
use crate::{Crdt, KeyValue, StateMachine, Versioned, crdt, machine};

/// A way to store and replicate values `V`: the `S` of a [`KVSServer`](crate::KVSServer).
///
/// | backend | values | servers |
/// |---|---|---|
/// | [`Local`] | [`KeyValue`] | `S1` |
/// | [`Gossip`] | [`Siblings`], [`LastWriteWins`], [`Causal`], your [`Crdt`] | `R1`, `R2`, … |
/// | [`Raft`], [`Viewstamped`], [`PrimaryBackup`], [`Chain`] | any [`StateMachine`] | `S1`, `S2`, … |
/// | [`MultiPaxos`] | the same | `R1`, `R2`, … |
/// | [`Rabia`] | the same | `N1`, `N2`, … |
/// | [`Sharded`] around one of the above | those of that backend but [`KVStoreSMR`] | `A1`, `A2`, …, `B1`, … |
/// | [`Abd`] | [`KeyValue`] | `R1`, `R2`, … |
/// | [`InMemory`], [`FlatFile`], [`EmbeddedDb`], [`OnDisk`](crate::engine::OnDisk) with your engine | [`Versioned`] | `S1` |
/// | [`Servers`](crate::Servers) with your protocol | [`KeyValue`], your [`StateMachine`] | `S1`, `S2`, … |
///
/// You don't implement this trait. For a backend of your own, implement [`Process`](crate::Process).
#[diagnostic::on_unimplemented(
    message = "the backend `{Self}` can't keep values of the type `{V}`",
    note = "`Gossip` needs a `Crdt`, and consensus a `StateMachine`: see the table in the docs of `Backend`"
)]
pub trait Backend<V> {
    #[doc(hidden)]
    fn into_blueprint(self) -> Blueprint;
}

/// One server, with everything in memory unless it has a [`journal`](crate::KVSServer::journal).
#[derive(Clone, Copy, Debug, Default)]
pub struct Local;

impl Backend<KeyValue> for Local {
    fn into_blueprint(self) -> Blueprint {
        Blueprint::of("local")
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
    /// Gossip with causal delivery: a replica applies an update only after those that it depends on, and a request
    /// waits until its replica has what the client has seen.
    ///
    /// This doesn't reach across shards. Use [`Causal`] values there.
    pub fn causal() -> Self {
        Self { is_causal: true }
    }

    fn blueprint(self) -> Blueprint {
        Blueprint::of("replicated").with("delivery", if self.is_causal { "causal" } else { "eventual" })
    }
}

impl<V: Crdt> Backend<V> for Gossip {
    fn into_blueprint(self) -> Blueprint {
        crdt::add_to::<V>(self.blueprint())
    }
}

/// Declares backends that execute the commands of any state machine in one order.
macro_rules! ordered {
    ($($(#[$about:meta])* $Name:ident = $blueprint:expr;)*) => {$(
        $(#[$about])*
        #[derive(Clone, Copy, Debug, Default)]
        pub struct $Name;

        impl<M: StateMachine> Backend<M> for $Name {
            fn into_blueprint(self) -> Blueprint {
                machine::add_to::<M>($blueprint)
            }
        }

        impl<M: StateMachine> Shardable<M> for $Name {}
    )*};
}

ordered! {
    /// Raft: an elected leader replicates its log.
    ///
    /// Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm*, USENIX ATC 2014.
    Raft = Blueprint::of("raft");
    /// Multi-Paxos, with a proxy `P1`, proposers `L1`…, acceptors `A1`… and replicas `R1`….
    ///
    /// Van Renesse and Altinbuken, *Paxos Made Moderately Complex*, ACM Computing Surveys 2015.
    MultiPaxos = Blueprint::of("linearizable");
    /// Rabia: replicas agree on each slot with a common coin, without a leader.
    ///
    /// Pan et al., *Rabia: Simplifying State-Machine Replication Through Randomization*, SOSP 2021.
    Rabia = Blueprint::of("smr");
    /// Viewstamped Replication, which needs no disk as long as a majority keeps its memory.
    ///
    /// Oki and Liskov, 1988; here as in Liskov and Cowling, *Viewstamped Replication Revisited*, 2012.
    Viewstamped = Blueprint::of("vr");
    /// A primary and its backups. A view service `VS` replaces servers that fail.
    PrimaryBackup = Blueprint::of("primary-backup");
    /// Chain replication: writes enter at the head, and the tail replies.
    ///
    /// Van Renesse and Schneider, *Chain Replication for Supporting High Throughput and Availability*, OSDI 2004.
    Chain = Blueprint::of("primary-backup").with("form", "chain");
}

/// Registers that a majority keeps: linearizable reads and writes without an order of requests.
///
/// Attiya, Bar-Noy and Dolev, *Sharing Memory Robustly in Message-Passing Systems*, JACM 1995.
#[derive(Clone, Copy, Debug, Default)]
pub struct Abd;

impl Backend<KeyValue> for Abd {
    fn into_blueprint(self) -> Blueprint {
        Blueprint::of("abd")
    }
}

/// Declares the built-in engines of the server of versioned values.
macro_rules! engines {
    ($($(#[$about:meta])* $Name:ident = $option:literal;)*) => {$(
        $(#[$about])*
        #[derive(Clone, Copy, Debug, Default)]
        pub struct $Name;

        impl Backend<Versioned> for $Name {
            fn into_blueprint(self) -> Blueprint {
                Blueprint::of("versioned").with("engine", $option)
            }
        }
    )*};
}

engines! {
    /// One server with versioned values in memory. A crash loses them.
    InMemory = "memory";
    /// One server with versioned values in a text file, which it replaces atomically.
    FlatFile = "flat-file";
    /// One server with versioned values in a log-structured merge tree.
    EmbeddedDb = "embedded";
}

/// Divides the keys among shards by consistent hashing. Each shard is an instance of the backend `S`.
///
/// Servers are named by their shards, `A1`, `A2`, …, `B1`, …, without `C`; around [`Local`], they are `S1`, `S2`, …. A
/// spare shard can [`join`](crate::Cluster::join), except with [`Gossip`].
#[derive(Clone, Copy, Debug)]
pub struct Sharded<S> {
    shards: u32,
    backend: S,
}

impl<S> Sharded<S> {
    /// Creates 1 to 12 shards.
    pub fn new(shards: u32, backend: S) -> Self {
        Self { shards, backend }
    }
}

/// A backend that [`Sharded`] can wrap, because it can hand keys over to another shard.
#[diagnostic::on_unimplemented(
    message = "`{Self}` with values of the type `{V}` can't be sharded",
    note = "`Local`, `Gossip` and the backends that replicate a `StateMachine` can hand keys over to another shard"
)]
pub trait Shardable<V>: Backend<V> {}

impl Shardable<KeyValue> for Local {}

impl<V> Shardable<V> for Gossip where Self: Backend<V> {}

impl<V, S: Shardable<V>> Backend<V> for Sharded<S> {
    fn into_blueprint(self) -> Blueprint {
        let mut shard = self.backend.into_blueprint();
        let (kind, ordering) = match shard.kind {
            "local" => ("sharded", None),
            "replicated" => ("sharded-replicated", None),
            "linearizable" => ("sharded-raft", Some("multi-paxos")),
            "smr" => ("sharded-raft", Some("rabia")),
            "vr" => ("sharded-raft", Some("vr")),
            "primary-backup" => ("sharded-raft", Some("primary-backup")),
            _ => ("sharded-raft", None),
        };
        // First, because the other options belong to the protocol.
        shard.presets.splice(..0, ordering.map(|protocol| ("ordering".into(), protocol.into())));
        Blueprint { kind, ..shard }.with("shards", self.shards)
    }
}
