//! The protocol of a store: its options, its servers, and what follows from them.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use super::{Claim, ClusterConfig, OptionError, PartNames, Role, Survives};
use crate::client::ClientNode;
use crate::data::{Boxable, Boxed};
use crate::message::PacketLoss;
use crate::model::{OperationKind, OperationKinds};
use crate::options::{OptionSpec, Options};
use crate::process::{NodeId, Server};
use crate::replication::majority;
use crate::routing::Retries;
use crate::store::invariant::{ClusterView, InvariantList};
use crate::store::{Membership, Replication, Testability, Vocabulary};

/// All that the simulator, the page and `kvs` know about a protocol. Its options implement this trait.
pub trait StoreProtocol: Options + Boxable {
    /// Returns the name and the label of the protocol.
    fn part(&self) -> PartNames;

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

    /// Returns how its servers keep copies.
    fn replication(&self) -> Replication {
        Replication::Unknown
    }

    /// Returns which nodes run it, and how that can change.
    fn membership(&self) -> Membership {
        Membership::default()
    }

    /// Returns the kinds of operation that its servers take.
    fn operations(&self) -> OperationKinds {
        OperationKinds::PUT_AND_GET.with(OperationKind::Delete)
    }

    /// Returns the names of its messages, timers and marks. If it lists no messages and says nothing about its
    /// [replication](Self::replication), schedules may name any.
    fn vocabulary(&self) -> Vocabulary {
        Vocabulary::default()
    }

    /// Returns what a search can do with its servers.
    fn testability(&self) -> Testability {
        Testability::FULL
    }

    /// Whether its servers follow the [`ServerOptions`](super::component::server::ServerOptions), such as `dedupe`.
    fn has_server_options(&self) -> bool {
        false
    }

    /// Whether a server that restarts by itself finds its values on its disk.
    fn recovers_values(&self, config: &ClusterConfig) -> bool {
        !config.is_one_copy() && (config.server.journal || !self.has_server_options())
    }

    /// Returns where clients may retry a request.
    fn retries(&self) -> Retries {
        match self.replication() {
            Replication::Log { .. } => Retries::Anywhere,
            _ => Retries::SameServer,
        }
    }

    /// Turns the plain client with this index into one of this protocol, such as one with a
    /// [library](Client::with_library) of its own.
    fn client(&self, config: &ClusterConfig, index: u32, plain: ClientNode) -> ClientNode {
        let _ = (config, index);
        plain
    }

    /// Returns the rates at which its clients and servers drop messages on purpose, if they can.
    fn packet_loss(&self) -> Option<PacketLoss> {
        None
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

/// Any protocol with its options.
pub type AnyProtocol = Boxed<dyn StoreProtocol>;

impl AnyProtocol {
    /// Erases the type of a protocol's options.
    pub fn new(options: impl StoreProtocol) -> Self {
        Self(Box::new(options))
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
