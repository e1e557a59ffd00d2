//! The protocol of a store: its options, its servers, and what follows from them.

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::{self, Debug};
use core::ops::{Deref, DerefMut, Range};

use serde::{Serialize, Serializer};

use super::{Claim, ClusterConfig, Figure, OptionError, Part, Role, Survives};
use crate::message::MessageKind;
use crate::options::{OptionSpec, Options};
use crate::process::{Mark, NodeId, Server};
use crate::replication::{ReadMode, majority};
use crate::routing::Retries;
use crate::store::invariant::{ClusterView, InvariantList};
use crate::time::Span;

/// All that the simulator, the page and `kvs` know about a protocol. Its options implement this trait.
pub trait StoreProtocol: Options + ErasedOptions {
    /// Returns the name and the label of the protocol.
    fn part(&self) -> Part;

    /// Creates the servers of one instance of the protocol: all servers, or those of one shard.
    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server>;

    /// Returns the guarantees with these options, without those that follow from them.
    fn claims(&self, config: &ClusterConfig) -> Vec<Claim>;

    /// Returns how many servers it can lose for good with these options. None if it promises nothing.
    fn survives(&self, config: &ClusterConfig) -> Option<Survives> {
        let _ = config;
        None
    }

    /// Adds the protocol's invariants, for all of its instances. The search checks them after every step.
    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        let _ = (config, list);
    }

    /// Checks the protocol's own conditions of liveness on those servers of an instance that are up and connected.
    /// The error says what doesn't hold yet. None if it has no such condition.
    fn eventually(&self, servers: &[NodeId], cluster: &dyn ClusterView) -> Option<Result<(), String>> {
        let _ = (servers, cluster);
        None
    }

    /// Whether the instance with these servers has stopped by design, because crashes have erased the state on all
    /// servers that may lead. It then need not reply.
    fn is_stuck(&self, config: &ClusterConfig, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
        let _ = (config, servers, cluster);
        false
    }

    /// Returns what follows from the options for clients, checks and the search.
    fn properties(&self) -> Properties {
        Properties::default()
    }

    /// Returns the role of the server with this index among the `servers` of an instance.
    fn role(&self, index: u32, servers: u32) -> Role {
        let _ = (index, servers);
        Role::Server
    }

    /// Returns how many of so many voters must agree in a round that reads, and in one that writes.
    fn quorums(&self, voters: u32) -> (u32, u32) {
        (majority(voters), majority(voters))
    }

    /// Takes the number of replicas that each shard has, if the protocol has an option for that, too.
    fn set_replicas(&mut self, replicas: u32) {
        let _ = replicas;
    }

    /// Checks that the options fit together.
    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        let _ = config;
        Ok(())
    }
}

impl StoreProtocol for () {
    fn part(&self) -> Part {
        Part { name: "nothing", label: "None" }
    }

    fn build(&self, _config: &ClusterConfig, _servers: &Arc<[NodeId]>) -> Vec<Server> {
        Vec::new()
    }

    fn claims(&self, _config: &ClusterConfig) -> Vec<Claim> {
        Vec::new()
    }
}

/// The properties of a protocol with its present options. The default has none of them.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Properties {
    /// Whether servers agree on an order of requests before they execute them.
    pub is_ordered: bool,
    /// Whether clients can look for a leader, with `routing=leader`.
    pub may_have_leader: bool,
    /// Whether the servers act as a single copy: only several of them together confirm a request.
    pub is_one_copy: bool,
    /// Whether servers keep their values in a journal, unless the protocol has an option for that.
    pub has_own_journal: bool,
    /// Whether servers follow the [`ServerOptions`](crate::store::component::server::ServerOptions), such as `dedupe`.
    pub has_server_options: bool,
    /// Whether servers hand keys over when the shard map changes. Otherwise each shard is an instance of the protocol,
    /// whose keys are fixed.
    pub moves_keys: bool,
    /// Whether the process can't be cloned, as the exhaustive search must.
    pub lacks_clone: bool,
    /// Whether its messages can't be encoded, as real processes must.
    pub lacks_serde: bool,
    /// Whether servers take compare-and-set, besides puts and gets.
    pub takes_cas: bool,
    /// Whether servers take deletes.
    pub takes_deletes: bool,
    /// Whether a client may have several open requests, each in a session of its own.
    pub takes_concurrent_requests: bool,
    /// Whether the protocol has no clients, as an election.
    pub lacks_clients: bool,
    /// Whether only the standard invariants check the servers' states.
    pub lacks_invariants: bool,
    /// Whether the guarantees hold if a timer fires before it is due. A lease that a timer ends rules that out.
    pub tolerates_early_timers: bool,
    /// How many times longer than usual a step takes, if it is much slower. Shrinking then makes fewer attempts, and
    /// long runs are shorter.
    pub slowdown: Option<u32>,
    /// Whether clients send begin, commit and abort to the servers, which run the transactions.
    pub takes_transactions: bool,
    /// The longest time until servers react to the failure of one of them. None if they don't have to.
    pub reacts_within: Option<Span>,
    /// The read mode, if the protocol has several.
    pub reads: Option<ReadMode>,
    /// Where clients may retry a request.
    pub retries: Retries,
    /// Whether the reply to a request can come from another server than the one that took it.
    pub has_replies_from_others: bool,
    /// The number of nodes of an instance, if it follows from the protocol's own options.
    pub nodes: Option<u32>,
    /// How many nodes an instance needs besides the replicas.
    pub nodes_without_copies: u32,
    /// How many servers are no members at first. None if the members never change.
    pub spares: Option<u32>,
    /// Whether an administrator announces the members or their roles.
    pub takes_views: bool,
    /// Whether the options rule out that keys move to other shards.
    pub forbids_resharding: bool,
    /// Whether a write is confirmed only when all servers of the current view have it.
    pub waits_for_all: bool,
    /// The time between two rounds of gossip, of the slowest kind. None without gossip; zero if it has no rounds.
    pub gossip_round: Option<Span>,
    /// Whether a replica applies an update only after those that it depends on.
    pub delivers_causally: bool,
    /// How long servers keep tombstones, if not forever.
    pub tombstone_lifetime: Option<Span>,
    /// The marks of a server that starts with a damaged disk, and needs the others to recover.
    pub damage_marks: &'static [Mark],
    /// The marks that say no more than its messages show. Figures leave them out.
    pub plain_marks: &'static [Mark],
    /// The figure that shows its idea.
    pub figure: Figure,
    /// The kinds of its messages. If there are none, schedules may name any.
    pub messages: &'static [MessageKind],
    /// The names of its timers. If there are none, schedules may name any.
    pub timers: &'static [&'static str],
}

impl Properties {
    /// Whether replicas exchange their values by gossip.
    pub fn gossips(&self) -> bool {
        self.gossip_round.is_some()
    }

    /// Returns how many of a budget's steps one step of the protocol uses up. Budgets count steps, so that results
    /// are the same on each machine, but they stand for time.
    pub fn step_cost(&self) -> u64 {
        self.slowdown.map_or(1, |factor| factor.max(1).into())
    }

    /// Returns the properties of a [`Process`](crate::process::Process) whose author states none.
    pub fn of_process() -> Self {
        Self { has_own_journal: true, may_have_leader: true, ..Self::default() }
    }

    /// Returns the properties of all protocols whose servers have the shared storage and client table.
    pub fn of_shared_server() -> Self {
        Self {
            has_server_options: true,
            takes_deletes: true,
            takes_concurrent_requests: true,
            tolerates_early_timers: true,
            ..Self::default()
        }
    }

    /// Returns the properties that the protocols with a replicated log share.
    pub fn of_log(reacts_within: Span) -> Self {
        Self {
            is_ordered: true,
            may_have_leader: true,
            is_one_copy: true,
            has_own_journal: true,
            moves_keys: true,
            reacts_within: Some(reacts_within),
            retries: Retries::Anywhere,
            figure: Figure::Logs,
            ..Self::of_shared_server()
        }
    }
}

/// Copies and compares options whose type is erased. A type has it after `#[derive(Clone, Debug, PartialEq)]`.
pub trait ErasedOptions: Any + Debug + Send + Sync {
    #[doc(hidden)]
    fn duplicate(&self) -> AnyProtocol;
    #[doc(hidden)]
    fn equals(&self, other: &dyn Any) -> bool;
}

impl<P: StoreProtocol + Any + Clone + Debug + PartialEq + Send + Sync> ErasedOptions for P {
    fn duplicate(&self) -> AnyProtocol {
        AnyProtocol::new(self.clone())
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
}

/// Any protocol with its options.
pub struct AnyProtocol(Box<dyn StoreProtocol>);

impl AnyProtocol {
    /// Erases the type of a protocol's options.
    pub fn new(options: impl StoreProtocol) -> Self {
        Self(Box::new(options))
    }

    /// Returns a protocol without servers. It stands in a configuration that is being decoded.
    pub(super) fn none() -> Self {
        Self::new(())
    }

    /// Returns the options if they have the type `P`.
    pub fn downcast_ref<P: StoreProtocol>(&self) -> Option<&P> {
        (&*self.0 as &dyn Any).downcast_ref()
    }
}

impl Deref for AnyProtocol {
    type Target = dyn StoreProtocol;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

impl DerefMut for AnyProtocol {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut *self.0
    }
}

impl Clone for AnyProtocol {
    fn clone(&self) -> Self {
        self.0.duplicate()
    }
}

impl PartialEq for AnyProtocol {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(&*other.0)
    }
}

impl Eq for AnyProtocol {}

impl Debug for AnyProtocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Writes the name, and the value of each option as text. To be read back, the protocol must be in the
/// [catalog](crate::store::catalog).
impl Serialize for AnyProtocol {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let value = |spec: &'static OptionSpec| Some((spec.name, self.get(spec.name)?.to_string()));
        let values: Vec<(&str, String)> = self.specs().into_iter().filter_map(value).collect();
        (self.part().name, values).serialize(serializer)
    }
}

/// An option that chooses among protocols.
#[derive(Debug)]
pub struct ProtocolChoice {
    /// The option. Its values are the names of the protocols' [parts](StoreProtocol::part).
    pub option: OptionSpec,
    /// Returns the protocol with this name, with its default options.
    pub protocol: fn(&str) -> Option<AnyProtocol>,
}
