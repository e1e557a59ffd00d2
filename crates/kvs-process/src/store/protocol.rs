//! The interface between a replication protocol and the rest of the project.
//!
//! An *instance* of a protocol is a set of servers that run it together, such as one Raft cluster. A sharded store may
//! have one instance for each shard.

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
use crate::routing::RetryPolicy;
use crate::store::invariant::{ClusterView, InvariantList};
use crate::store::{Membership, Replication, Testability, Vocabulary};

/// A protocol as the simulator sees it: how to build its servers, and what to expect of them.
///
/// This trait is implemented by the struct that holds the protocol's options, so the result of every method can depend
/// on those options.
pub trait StoreProtocol: Options + Boxable {
    /// Returns the name and the label of the protocol.
    fn part(&self) -> PartNames;

    /// Creates the servers of one instance of the protocol: all servers, or those of one shard.
    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server>;

    /// Returns what the protocol guarantees. Weaker guarantees that these claims imply are added automatically.
    fn claims(&self, config: &ClusterConfig) -> Vec<Claim>;

    /// Returns how many servers the store can lose permanently and still make progress, or `None` if progress isn't
    /// promised.
    fn survives(&self, config: &ClusterConfig) -> Option<Survives> {
        let _ = config;
        None
    }

    /// Adds the protocol's invariants, for all of its instances. The search checks them after every step.
    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        let _ = (config, list);
    }

    /// Checks the protocol's own liveness conditions. `servers` are the servers of one instance that are up and
    /// connected.
    ///
    /// Returns `None` if the protocol has no such conditions. An error explains what doesn't hold yet.
    fn eventually(&self, servers: &[NodeId], cluster: &dyn ClusterView) -> Option<Result<(), String>> {
        let _ = (servers, cluster);
        None
    }

    /// Whether this group of `servers` can no longer make progress, because crashes have erased the state of every
    /// server that could lead it. Stopping is then the intended behavior, so the group is not expected to reply.
    fn is_stuck(&self, config: &ClusterConfig, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
        let _ = (config, servers, cluster);
        false
    }

    /// Returns how the protocol replicates data.
    fn replication(&self) -> Replication {
        Replication::Unknown
    }

    /// Returns which nodes run the protocol, and how that can change.
    fn membership(&self) -> Membership {
        Membership::default()
    }

    /// Returns the kinds of operation that the servers support.
    fn operations(&self) -> OperationKinds {
        OperationKinds::PUT_AND_GET.with(OperationKind::Delete)
    }

    /// Returns the names of the protocol's messages, timers and marks.
    ///
    /// If the vocabulary lists no messages and the [replication](Self::replication) is unknown, the names that a
    /// schedule uses aren't checked against it.
    fn vocabulary(&self) -> Vocabulary {
        Vocabulary::default()
    }

    /// Returns which techniques a search can use on the servers.
    fn testability(&self) -> Testability {
        Testability::FULL
    }

    /// Whether the servers honor the [`ServerOptions`](super::component::server::ServerOptions), such as `dedupe`.
    fn has_server_options(&self) -> bool {
        false
    }

    /// Whether a restarted server recovers its values from its own disk, without help from other servers.
    fn recovers_values(&self, config: &ClusterConfig) -> bool {
        !config.acts_as_one_copy() && (config.server.journal || !self.has_server_options())
    }

    /// Returns where clients may retry a request.
    fn retries(&self) -> RetryPolicy {
        match self.replication() {
            Replication::Log { .. } => RetryPolicy::Anywhere,
            _ => RetryPolicy::SameServer,
        }
    }

    /// Adapts a newly created client to this protocol, for example by installing a [library](ClientNode::with_library).
    /// `index` is its position among the clients.
    fn client(&self, config: &ClusterConfig, index: u32, plain: ClientNode) -> ClientNode {
        let _ = (config, index);
        plain
    }

    /// Returns the rates at which clients and servers drop messages on purpose, if the protocol has that feature.
    fn packet_loss(&self) -> Option<PacketLoss> {
        None
    }

    /// Returns the role of the server at position `index` in a group that runs the protocol together. `servers` is the
    /// size of that group.
    fn role(&self, index: u32, servers: u32) -> Role {
        let _ = (index, servers);
        Role::Server
    }

    /// Returns the sizes of a read quorum and of a write quorum, for the given number of voters.
    fn quorums(&self, voters: u32) -> (u32, u32) {
        (majority(voters), majority(voters))
    }

    /// Informs the protocol of the number of replicas in each shard, in case it keeps that number in its own options.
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
    /// The option. Each of its values is the [name](PartNames::name) of a protocol.
    pub option: OptionSpec,
    /// Returns the protocol with this name, with its default options.
    pub protocol: fn(&str) -> Option<AnyProtocol>,
}
