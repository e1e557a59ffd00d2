//! Describes the ABD store to the catalog and the simulator: how to build its servers, what they guarantee, and which
//! options are valid.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientOptions;
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::{RetryPolicy, RoutingOptions};
use kvs_process::store::invariant::InvariantList;
use kvs_process::store::{
    Claim, ClusterConfig, Fault, Figure, Guarantee, OptionError, PartNames, Replication, Role, Store, StoreInfo,
    StoreProtocol, Survives, Vocabulary, check,
};
use strum::VariantNames;

use super::invariants::AbdInvariants;
use super::options::QuorumSizes;
use super::{Abd, AbdConfig, Options, Timer};

/// The smallest group that still has a majority when one replica fails.
const REPLICAS_MIN: u32 = 3;
const REPLICAS_MAX: u32 = 9;

const INFO: StoreInfo = StoreInfo {
    title: "ABD registers",
    summary: "Every read and write asks a majority of the replicas, and makes sure that a majority has the newest \
              value. There is no leader and no log.",
    promise: "Linearizable and durable, even if servers crash or the network fails, as long as no disk is lost. A \
              majority is enough to reply, without an election. A write may get no reply if its replica crashes \
              or is cut off.",
    letter: 'R',
    opening: include_str!("opening.kvs"),
    ..StoreInfo::named("abd")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    // A client retries a write only at the replica that coordinates it. Allow few retries, so that the client soon
    // gives up if that replica is down.
    let client = ClientOptions {
        retries: 3,
        ..ClientOptions::default()
    };
    Store::new(
        INFO,
        ClusterConfig {
            servers: 3,
            routing: RoutingOptions::Failover,
            client,
            ..ClusterConfig::new(Options::default())
        },
    )
}

impl StoreProtocol for Options {
    fn part(&self) -> PartNames {
        PartNames::new("majorities", "Majorities")
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let options = Arc::new(AbdConfig {
            options: Arc::new(self.clone()),
            dedupe: config.server.dedupe,
        });
        vec![Server::new::<Abd, _>(options, servers.clone()); servers.len()]
    }

    fn claims(&self, config: &ClusterConfig) -> Vec<Claim> {
        let QuorumSizes { read, write } = self.quorum_sizes(config.group_size());
        // If a read quorum and a write quorum need not overlap, a read can miss an acknowledged write.
        if read + write <= config.group_size() {
            return Vec::new();
        }
        vec![
            Claim::new(Guarantee::Linearizability, &[Fault::Wipe]),
            Claim::new(Guarantee::Durability, &[Fault::Wipe]),
        ]
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        for servers in config.groups() {
            list.add_for(servers, AbdInvariants::new(self, config.group_size()));
        }
    }

    fn survives(&self, config: &ClusterConfig) -> Option<Survives> {
        let QuorumSizes { read, write } = self.quorum_sizes(config.group_size());
        Some(Survives::AllBut(read.max(write)))
    }

    fn replication(&self) -> Replication {
        Replication::Quorums {
            reacts_within: self.resend_after,
        }
    }

    fn vocabulary(&self) -> Vocabulary {
        Vocabulary {
            messages: super::message::KINDS,
            timers: Timer::VARIANTS,
            figure: Figure::Votes,
            ..Vocabulary::default()
        }
    }

    fn retries(&self) -> RetryPolicy {
        if self.one_coordinator {
            RetryPolicy::ReadsAnywhere
        } else {
            RetryPolicy::Anywhere
        }
    }

    fn has_server_options(&self) -> bool {
        true
    }

    fn quorums(&self, voters: u32) -> (u32, u32) {
        let QuorumSizes { read, write } = self.quorum_sizes(voters);
        (read, write)
    }

    fn role(&self, _index: u32, _servers: u32) -> Role {
        Role::Replica
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        let servers = config.group_size();
        check((REPLICAS_MIN..=REPLICAS_MAX).contains(&servers), || {
            format!("ABD registers need {REPLICAS_MIN} to {REPLICAS_MAX} replicas, not {servers}")
        })?;
        let largest = self.read_quorum.max(self.write_quorum);
        check(largest <= servers, || {
            format!("a quorum of {largest} needs {largest} replicas, and there are {servers}")
        })
    }
}
