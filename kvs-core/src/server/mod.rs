//! The nodes' programs: four kinds of server, the client, and the messages and timers of all nodes.
//!
//! | server | stores | how it handles a request |
//! |---|---|---|
//! | [`Store`] | without agreement: local, gossip replication, sharded, causal | execute, gossip, reply |
//! | [`ReplicatedLog`] | Raft, Multi-Paxos, Rabia, Viewstamped Replication, primary-backup, chain | agree on its place, execute in order, reply |
//! | [`Abd`] | ABD registers | ask a majority, store at a majority, reply |
//! | [`VersionedServer`] | versioned values | check the version, store, reply |
//!
//! A [`Store`] can be one of several shards ([`sharding`](crate::sharding)). Clients pick the server
//! ([`routing`](crate::routing)). A [`ProgramServer`] runs a program from outside, such as a user's own store.

pub mod abd;
mod client;
mod custom;
mod node;
mod notifier;
pub mod open_traffic;
mod packet_loss;
pub mod program;
mod replicated_log;
mod store;
mod subscriber;
pub mod subscriptions;
mod timestamps;
mod versioned;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

pub use client::{
    COPIES_POSSIBLE, Call, ClerkMessage, ClerkOptions, Client, ClientOptions, Create, FIRST_COPY, Fill, GAVE_UP,
    IN_ANOTHER_LIFE, MAY_HAVE_ARRIVED, MAY_STILL_ARRIVE, NEVER_LEFT, NEVER_THERE, OVERWRITES, OnMismatch, PUT_ON_TOP,
    REDIRECTED, REROUTED, RETRIED, ReadContext, Recovery, Return, SECOND_ROUND, TAKEN_FOR_SUCCESS, Traffic,
};
pub use custom::{CustomProgram, CustomServer, fields};
pub use node::{Message, Node, Timer};
pub use open_traffic::OpenTraffic;
pub use packet_loss::{PacketLoss, PacketLossWrapper};
pub use program::{Program, ProgramMessage, ProgramServer};
pub use replicated_log::{Agreement, ReplicatedLog};
use serde::Serialize;
pub use store::{CausalReads, PARKED, Pipeline, ReplicatedInto, ServerOptions, Store};
pub use subscriber::Subscription;
pub use subscriptions::{Notice, Noticed, Watch};
pub use timestamps::{RESERVED, TimestampServer};
pub use versioned::{ANSWER_DROPPED, CHECKED, COPY_DROPPED, VersionedServer};

use self::abd::Abd;
use crate::consensus::ServerStatus;
use crate::consensus::paxos::Replica;
use crate::consensus::primary_backup::PrimaryBackup;
use crate::consensus::raft::Raft;
use crate::consensus::vr::Vr;
use crate::gossip::EpidemicGossip;
use crate::op::{ClientId, KVSResponse, Key};
use crate::process::{Context, EventOf, Mark};
pub use crate::request::{Request, Response, Seen};
use crate::routing::map::ShardMap;
use crate::sharding::Sharding;
use crate::storage::{Group, Sessions, StorageRef};

/// A retry was answered with the stored response.
pub const REPEATED: Mark = Mark("repeated request: answered from memory");
/// A request was ignored: a later request of the same client has been served.
pub const OUTDATED: Mark = Mark("outdated request: ignored");
/// A server has recovered its state from the journal.
pub const RECOVERED: Mark = Mark("recovered from the journal");

/// The program of a server.
trait ServerProgram {
    /// Handles one event.
    fn step(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>);

    /// Returns the stored values.
    fn storage(&self) -> StorageRef<'_>;

    /// Returns the response to a read of this key on this server.
    fn read(&self, key: &Key) -> KVSResponse {
        self.storage().read(key)
    }

    /// Returns the stored values as text, such as `x = 1`.
    fn held(&self) -> Vec<String> {
        self.storage().lines()
    }

    /// Returns the last response to each client, if the program remembers them.
    fn sessions(&self) -> Option<&Sessions> {
        None
    }

    /// Returns the protocol's status, if the program runs one.
    fn status(&self) -> Option<ServerStatus> {
        None
    }
}

/// A server of any store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Server {
    /// Executes requests as they arrive.
    Store(Store),
    /// Agrees with other servers on an order of requests.
    ReplicatedLog(ReplicatedLog),
    /// Stores ABD registers: reads and writes go to a majority of the servers.
    Abd(Abd),
    /// Keeps versioned values.
    Versioned(VersionedServer),
    /// Runs a [`Process`](crate::typed::Process) that is written with the typed API.
    Custom(CustomProgram),
}

/// Calls a method of the server's program.
macro_rules! program {
    ($server:ident.$method:ident($($argument:expr),*)) => {
        match $server {
            Server::Store(store) => store.$method($($argument),*),
            Server::ReplicatedLog(log) => log.$method($($argument),*),
            Server::Abd(abd) => abd.$method($($argument),*),
            Server::Versioned(server) => server.$method($($argument),*),
            Server::Custom(server) => server.$method($($argument),*),
        }
    };
}

impl Server {
    /// Handles one event.
    pub(crate) fn step(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>) {
        program!(self.step(event, cx));
    }

    /// Returns the stored values.
    pub fn storage(&self) -> StorageRef<'_> {
        program!(self.storage())
    }

    /// Returns the response to a read of this key on this server.
    pub fn read(&self, key: &Key) -> KVSResponse {
        program!(self.read(key))
    }

    /// Returns the stored values as text, such as `x = 1`.
    pub fn held(&self) -> Vec<String> {
        program!(self.held())
    }

    /// Returns the protocol's status, if the server runs one.
    pub fn status(&self) -> Option<ServerStatus> {
        program!(self.status())
    }

    /// Returns the last response to each client, if the server remembers them.
    pub fn sessions(&self) -> Option<&Sessions> {
        program!(self.sessions())
    }

    /// Returns the last responses to clients, in client order. Empty if the server remembers none.
    pub fn served(&self) -> impl Iterator<Item = &Arc<Response>> {
        self.sessions().into_iter().flat_map(Sessions::iter)
    }

    /// Returns the sequence number of the client's last served request; 0 if there is none.
    pub fn last_served(&self, client: ClientId) -> u32 {
        self.sessions().map_or(0, |sessions| sessions.last_sequence(client))
    }

    /// Returns the server's state if it executes requests as they arrive.
    pub fn as_store(&self) -> Option<&Store> {
        match self {
            Self::Store(store) => Some(store),
            _ => None,
        }
    }

    /// Returns the server's state if it agrees with others on an order.
    pub fn as_replicated_log(&self) -> Option<&ReplicatedLog> {
        match self {
            Self::ReplicatedLog(log) => Some(log),
            _ => None,
        }
    }

    /// Returns the replica of ABD registers, if this is one.
    pub fn abd(&self) -> Option<&Abd> {
        match self {
            Self::Abd(abd) => Some(abd),
            _ => None,
        }
    }

    /// Returns the server's state if it is written with the typed API.
    pub fn custom(&self) -> Option<&dyn CustomServer> {
        match self {
            Self::Custom(program) => Some(program.server()),
            _ => None,
        }
    }

    /// Returns the gossip component, if the server uses gossip.
    pub fn gossip(&self) -> Option<&EpidemicGossip> {
        self.as_store()?.gossip()
    }

    /// Returns the shard map and the state of handoffs, if the store is sharded.
    pub fn sharding(&self) -> Option<&Sharding> {
        self.as_store()?.sharding()
    }

    /// Returns the keys that the server's group owns, if the servers of each shard agree on an order.
    pub fn group(&self) -> Option<&Group> {
        self.as_replicated_log()?.machine().group()
    }

    /// Returns the shard map that the server uses, if the store is sharded.
    pub fn shard_map(&self) -> Option<&Arc<ShardMap>> {
        self.sharding().map(Sharding::map).or_else(|| self.group().map(Group::map))
    }

    /// Returns the Raft server, if this is one.
    pub fn raft(&self) -> Option<&Raft> {
        match self.as_replicated_log()?.agreement() {
            Agreement::Raft(raft) => Some(raft),
            _ => None,
        }
    }

    /// Returns the Multi-Paxos replica, if this is one.
    pub fn paxos(&self) -> Option<&Replica> {
        match self.as_replicated_log()?.agreement() {
            Agreement::MultiPaxos(replica) => Some(replica),
            _ => None,
        }
    }

    /// Returns the replica of Viewstamped Replication, if this is one.
    pub fn vr(&self) -> Option<&Vr> {
        match self.as_replicated_log()?.agreement() {
            Agreement::Vr(vr) => Some(vr),
            _ => None,
        }
    }

    /// Returns the state of primary-backup replication, if the server uses it.
    pub fn primary_backup(&self) -> Option<&PrimaryBackup> {
        match self.as_replicated_log()?.agreement() {
            Agreement::PrimaryBackup(server) => Some(server),
            _ => None,
        }
    }

    /// Whether the server is neither primary nor backup in a store that has these roles. Its data may be old.
    pub fn is_idle(&self) -> bool {
        self.as_replicated_log().is_some_and(|log| log.agreement().is_idle())
    }

    /// Returns how many slots the server has executed; None if it executes requests before they are decided, or without
    /// agreement.
    pub fn applied(&self) -> Option<u64> {
        self.as_replicated_log()?.agreement().applied()
    }
}
