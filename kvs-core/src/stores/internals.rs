//! Access to the options and states of built-in protocols, for checks and figures that don't read a status yet.

use alloc::sync::Arc;

use super::abd::{self, Abd};
use super::followers::FollowersOptions;
use super::paxos::{PaxosConfig, Replica};
use super::primary_backup::{self, PrimaryBackup};
use super::rabia::{Rabia, RabiaOptions};
use super::raft::{Raft, RaftOptions};
use super::vr::{Vr, VrOptions};
use crate::consensus::Agreement;
use crate::gossip::{EpidemicGossip, GossipConfig};
use crate::op::ClientId;
use crate::process::Server;
use crate::request::Response;
use crate::routing::map::ShardMap;
use crate::server::{DirectServer, ReplicatedLog};
use crate::sharding::Sharding;
use crate::storage::{Group, Sessions};
use crate::zoo::Architecture;

impl Architecture {
    /// Returns the options of Dynamo, if the store uses it.
    pub fn dynamo(&self) -> Option<&super::dynamo::DynamoOptions> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of Raft, if the store uses it.
    pub fn raft(&self) -> Option<&RaftOptions> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of Multi-Paxos, if the store uses it.
    pub fn paxos(&self) -> Option<&PaxosConfig> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of Viewstamped Replication, if the store uses it.
    pub fn vr(&self) -> Option<&VrOptions> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of Rabia, if the store uses it.
    pub fn rabia(&self) -> Option<&RabiaOptions> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of primary-backup replication, if the store uses it.
    pub fn primary_backup(&self) -> Option<&primary_backup::Options> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of ABD, if the store uses it.
    pub fn abd(&self) -> Option<&abd::Options> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of gossip, if the store uses it.
    pub fn gossip(&self) -> Option<&GossipConfig> {
        self.protocol.downcast_ref()
    }

    /// Returns the options of leader-based replication, if the store uses it.
    pub fn followers(&self) -> Option<&FollowersOptions> {
        self.protocol.downcast_ref()
    }
}

impl Server {
    /// Returns the last response to each client, if the server remembers them.
    pub fn sessions(&self) -> Option<&Sessions> {
        self.as_store().map(DirectServer::sessions).or_else(|| Some(&self.as_replicated_log()?.machine().served))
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
    pub fn as_store(&self) -> Option<&DirectServer> {
        self.get()
    }

    /// Returns the server's state if it agrees with others on an order.
    pub fn as_replicated_log(&self) -> Option<&ReplicatedLog> {
        fn with<A: Agreement>(state: &dyn core::any::Any) -> Option<&ReplicatedLog> {
            Some(state.downcast_ref::<ReplicatedLog<A>>()?)
        }
        let state = self.state()?;
        with::<Raft>(state)
            .or_else(|| with::<Replica>(state))
            .or_else(|| with::<Rabia>(state))
            .or_else(|| with::<Vr>(state))
            .or_else(|| with::<PrimaryBackup>(state))
    }

    /// Returns the replica of ABD registers, if this is one.
    pub fn abd(&self) -> Option<&Abd> {
        self.get()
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

    /// Returns the state of Raft, if the server runs it.
    pub fn raft(&self) -> Option<&Raft> {
        self.get::<ReplicatedLog<Raft>>().map(ReplicatedLog::agreement)
    }

    /// Returns the state of a Multi-Paxos replica, if the server runs it.
    pub fn paxos(&self) -> Option<&Replica> {
        self.get::<ReplicatedLog<Replica>>().map(ReplicatedLog::agreement)
    }

    /// Returns the state of Viewstamped Replication, if the server runs it.
    pub fn vr(&self) -> Option<&Vr> {
        self.get::<ReplicatedLog<Vr>>().map(ReplicatedLog::agreement)
    }

    /// Returns the state of Rabia, if the server runs it.
    pub fn rabia(&self) -> Option<&Rabia> {
        self.get::<ReplicatedLog<Rabia>>().map(ReplicatedLog::agreement)
    }

    /// Returns the state of primary-backup replication, if the server runs it.
    pub fn primary_backup(&self) -> Option<&PrimaryBackup> {
        self.get::<ReplicatedLog<PrimaryBackup>>().map(ReplicatedLog::agreement)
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
