//! Describes primary-backup replication to the catalog and the simulator: how to build its servers, what they
//! guarantee, and which options are valid.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::client::ClientNode;
use kvs_process::model::OperationKind;
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::invariant::{ClusterView, InvariantList};
use kvs_process::store::{
    Claim, ClusterConfig, Commit, Fault, Figure, Guarantee, Membership, OptionError, PartNames, Replication,
    Resharding, Role, Store, StoreInfo, StoreProtocol, Survives, Vocabulary, check,
};
use strum::VariantNames;

use super::invariants::{PrimaryBackupInvariants, is_stuck};
use super::options::failover_time;
use super::{Form, Options, PrimaryBackup, Timer, ViewService, Views};
use crate::server::replicated_log;
use crate::stores::shared_invariants::add_log_invariants;

// The limits on the number of replicas, not counting the view service.
const REPLICAS_MIN: u32 = 2;
const REPLICAS_MAX: u32 = 5;

const INFO: StoreInfo = StoreInfo {
    title: "Primary-backup",
    summary: "The primary puts requests in order and replies when its backups have stored them. A view service \
              replaces servers that crash.",
    promise: "Linearizable, whatever the network does, as long as no disk is lost. After a crash, another server takes \
              over. If every server with the latest data has crashed, the data is lost and the store stops.",
    opening: include_str!("opening.kvs"),
    ..StoreInfo::named("primary-backup")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let primary_backup = ClusterConfig::new(Options::default());
    Store::new(
        INFO,
        ClusterConfig {
            servers: 4,
            routing: RoutingOptions::Leader,
            ..primary_backup
        },
    )
}

impl StoreProtocol for Options {
    fn part(&self) -> PartNames {
        match self.form {
            Form::PrimaryBackup => PartNames::new("primary-backup", "Primary and backups"),
            Form::Chain => PartNames::new("chain", "Chain"),
        }
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let options = Arc::new(self.clone());
        let service = if self.views == Views::Service {
            servers.last().copied()
        } else {
            None
        };
        let replicas: Arc<[NodeId]> = servers
            .iter()
            .copied()
            .filter(|server| Some(*server) != service)
            .collect();

        let mut nodes = Vec::with_capacity(servers.len());
        for me in replicas.iter().copied() {
            let mut replica = PrimaryBackup::new(options.clone(), replicas.clone(), service, me);
            replica.cluster.has_subscriptions = config.supports(OperationKind::Subscribe);
            nodes.push(replicated_log(config, me, servers, replica));
        }
        if service.is_some() {
            nodes.push(Server::new::<ViewService, _>(options, servers.clone()).without_values());
        }
        nodes
    }

    fn claims(&self, _config: &ClusterConfig) -> Vec<Claim> {
        // If all servers with the current state lose it, the store stops answering. That breaks durability, but not
        // linearizability, because no reply is wrong.
        let lost_by: &[Fault] = if self.journal {
            &[Fault::Wipe]
        } else {
            &[Fault::LostMemory, Fault::Wipe]
        };
        vec![
            Claim::new(Guarantee::Linearizability, &[Fault::Wipe]),
            Claim::new(Guarantee::Durability, lost_by),
        ]
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        add_log_invariants(self, config, list, PrimaryBackupInvariants::new);
    }

    fn is_stuck(&self, config: &ClusterConfig, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
        is_stuck(config, servers, cluster)
    }

    fn survives(&self, _config: &ClusterConfig) -> Option<Survives> {
        // Without a view service, only an administrator can replace a server.
        Some(if self.views == Views::Service {
            Survives::AllBut(2)
        } else {
            Survives::TransientFaults
        })
    }

    fn replication(&self) -> Replication {
        Replication::Log {
            reacts_within: failover_time(),
            commit: Commit::All,
            reads: None,
        }
    }

    fn membership(&self) -> Membership {
        Membership {
            nodes_without_copies: match self.views {
                Views::Service => 1,
                Views::External => 0,
            },
            takes_views: self.views == Views::External,
            resharding: Resharding::Handoff,
            ..Membership::default()
        }
    }

    fn vocabulary(&self) -> Vocabulary {
        Vocabulary {
            failover: super::show::failover(self.views),
            messages: super::show::KINDS,
            timers: Timer::VARIANTS,
            damage_marks: &[super::LOST_STATE],
            is_chain: self.form == Form::Chain,
            figure: Figure::Logs,
            ..Vocabulary::default()
        }
    }

    fn client(&self, _config: &ClusterConfig, _index: u32, plain: ClientNode) -> ClientNode {
        if self.reads_through_chain() {
            plain.answered_by_others()
        } else {
            plain
        }
    }

    fn has_server_options(&self) -> bool {
        true
    }

    fn role(&self, index: u32, servers: u32) -> Role {
        if self.views == Views::Service && index + 1 == servers {
            Role::ViewService
        } else {
            Role::Server
        }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        let servers = config.group_size() - self.membership().nodes_without_copies;
        check((REPLICAS_MIN..=REPLICAS_MAX).contains(&servers), || {
            format!(
                "a primary-backup store needs {REPLICAS_MIN} to {REPLICAS_MAX} replicas besides the view service, \
                 not {servers}"
            )
        })
    }
}
