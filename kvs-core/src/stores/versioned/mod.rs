//! A single server of versioned values, with conditional puts.

mod invariants;
mod server;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::{ClerkOptions, ClientOptions};
use kvs_process::options::Options;
use kvs_process::process::{NodeId, Server};
use kvs_process::store::component::versioned::VersionedOptions;
use kvs_process::store::invariant::InvariantList;
use kvs_process::store::{
    Claim, ClusterConfig, Fault, Guarantee, Part, Properties, StorageOptions, Store, StoreInfo, StoreProtocol, Survives,
};

use self::invariants::VersionedInvariants;
pub use self::server::{ANSWER_DROPPED, CHECKED, COPY_DROPPED, VersionedServer};

const INFO: StoreInfo = StoreInfo {
    title: "Versioned",
    summary: "One server stores a version number with every value. A put names the version that it replaces, so two \
              clients can't both replace the same version.",
    promise: "Linearizable. If a reply is lost, the client may report that the outcome of its put is unknown, or \
              unknown but final. A crash loses everything that isn't on disk.",
    try_this: "Put x as C1 and drop the reply. C1 retries and is told that the key exists. Did C1 create it, or \
               another client?",
    ..StoreInfo::named("versioned")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let storage = StorageOptions::Versioned(VersionedOptions::default());
    let client = ClientOptions { clerk: Some(ClerkOptions::default()), ..ClientOptions::default() };
    Store::new(INFO, ClusterConfig { storage, client, ..ClusterConfig::new(ConditionalPuts) })
}

/// The protocol of a server of versioned values. Its options are those of its storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConditionalPuts;

impl Options for ConditionalPuts {}

impl StoreProtocol for ConditionalPuts {
    fn part(&self) -> Part {
        Part::new("versions", "None")
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let engine = config.custom.engine.as_deref().and_then(|engine| engine.downcast_ref()).cloned();
        debug_assert_eq!(engine.is_some(), config.custom.engine.is_some(), "it must be a `Part<dyn CustomEngine>`");
        let options = (config.versioned().copied().unwrap_or_default(), engine);
        vec![Server::new::<VersionedServer, _>(Arc::new(options), servers.clone()); servers.len()]
    }

    fn claims(&self, config: &ClusterConfig) -> Vec<Claim> {
        let is_durable = config.versioned().is_some_and(VersionedOptions::is_to_survive);
        let ended_by: &[Fault] = if is_durable { &[Fault::Wipe] } else { &[Fault::Crash, Fault::Wipe] };
        let lost_by = [ended_by, &[Fault::DamagedDisk]].concat();
        vec![Claim::new(Guarantee::Linearizability, ended_by), Claim::new(Guarantee::Durability, &lost_by)]
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        let Some(options) = config.versioned() else { return };
        for server in config.server_ids() {
            list.add_for(server.0..server.0 + 1, VersionedInvariants::new(server, *options));
        }
    }

    fn survives(&self, _config: &ClusterConfig) -> Option<Survives> {
        Some(Survives::TransientFaults)
    }

    fn properties(&self) -> Properties {
        Properties { takes_deletes: false, timers: &["Insert"], ..Properties::of_shared_server() }
    }
}
