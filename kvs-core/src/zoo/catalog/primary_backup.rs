use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::consensus::primary_backup::{Options, PrimaryBackup, Reads, ViewService, Views};
use crate::fault::Fault;
use crate::process::NodeId;
use crate::routing::RoutingOptions;
use crate::server::{Agreement, Node};
use crate::time::Span;
use crate::zoo::architecture::StoreProtocol;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::error::check;
use crate::zoo::{Architecture, Claim, Guarantee, OptionError, ReplicationOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::PrimaryBackup,
    name: "primary-backup",
    title: "Primary-backup",
    summary: "The primary puts requests in order and replies when its backups have stored them. A view service \
              replaces servers that crash.",
    promise: "Linearizable, whatever the network does, as long as no disk is lost. After a crash, another server takes \
              over. If every server with the latest data has crashed, the data is lost and the store stops.",
    try_this: "Crash S1: S2 takes over, S3 becomes its backup, and waiting clients get their replies. Then crash S2 \
               and S3 at once: the store stops.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 480ms",
    letter: 'S',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    Architecture {
        kind: StoreKind::PrimaryBackup,
        servers: 4,
        routing: RoutingOptions::Leader,
        replication: ReplicationOptions::PrimaryBackup(Options::default()),
        ..super::local::INFO.architecture()
    }
}

pub(super) fn claims(store: &Architecture) -> Vec<Claim> {
    let options = store.primary_backup();
    // When all servers with the current state have lost it, the store stops answering: writes are lost, but no reply is
    // wrong.
    let has_journal = options.is_some_and(|options| options.journal);
    let lost_by: &[Fault] = if has_journal { &[Fault::Wipe] } else { &[Fault::LostMemory, Fault::Wipe] };
    let has_leases = options.is_some_and(|options| options.reads == Reads::Lease);
    let ended_by: &[Fault] = if has_leases { &[Fault::Wipe, Fault::Drift] } else { &[Fault::Wipe] };
    vec![Claim::new(Guarantee::Linearizability, ended_by), Claim::new(Guarantee::Durability, lost_by)]
}

impl StoreProtocol for Options {
    fn build(&self, store: &Architecture, nodes: &Arc<[NodeId]>) -> Vec<Node> {
        let (options, service) = (Arc::new(self.clone()), nodes.first().and_then(|node| store.view_service(*node)));
        let servers: Arc<[NodeId]> = nodes.iter().copied().filter(|node| Some(*node) != service).collect();
        let node = |me: &NodeId| match service {
            Some(service) if service == *me => Node::ViewService(ViewService::new(options.clone(), servers.clone())),
            _ => {
                let server = PrimaryBackup::new(options.clone(), servers.clone(), service, *me);
                store.replicated_log(*me, Agreement::PrimaryBackup(server.into()))
            }
        };
        nodes.iter().map(node).collect()
    }

    fn nodes_without_copies(&self) -> u32 {
        u32::from(self.views == Views::Service)
    }

    fn reacts_within(&self) -> Option<Span> {
        Some(self.patience())
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        let has_service = store.has_view_service();
        check(self.reads != Reads::Lease || has_service, || {
            "primary-reads=lease needs views=service: only the view service grants leases".into()
        })?;
        let servers = store.group_size() - self.nodes_without_copies();
        check((2..=5).contains(&servers), || {
            format!("a primary-backup store needs 2 to 5 replicas besides the view service, not {servers}")
        })
    }
}
