//! A single server of versioned values, with conditional puts.

mod invariants;
mod server;

use alloc::sync::Arc;
use alloc::vec::Vec;

use self::invariants::VersionedInvariants;
pub use self::server::{ANSWER_DROPPED, CHECKED, COPY_DROPPED, VersionedServer};
use crate::fault::Fault;
use crate::invariant::InvariantList;
use crate::options::Options;
use crate::process::{NodeId, Server};
use crate::server::{ClerkOptions, ClientOptions};
use crate::storage::versioned::VersionedOptions;
use crate::zoo::{
    Architecture, Claim, Guarantee, Part, Properties, StorageOptions, Store, StoreInfo, StoreProtocol, part,
};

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
    Store::new(INFO, Architecture { storage, client, ..Architecture::new(ConditionalPuts) })
}

/// The protocol of a server of versioned values. Its options are those of its storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConditionalPuts;

impl Options for ConditionalPuts {}

impl StoreProtocol for ConditionalPuts {
    fn part(&self) -> Part {
        part("versions", "None")
    }

    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let options = (store.versioned().copied().unwrap_or_default(), store.custom.engine.clone());
        vec![Server::new::<VersionedServer, _>(Arc::new(options), servers.clone()); servers.len()]
    }

    fn claims(&self, store: &Architecture) -> Vec<Claim> {
        let is_durable = store.versioned().is_some_and(VersionedOptions::is_to_survive);
        let ended_by: &[Fault] = if is_durable { &[Fault::Wipe] } else { &[Fault::Crash, Fault::Wipe] };
        let lost_by = [ended_by, &[Fault::DamagedDisk]].concat();
        vec![Claim::new(Guarantee::Linearizability, ended_by), Claim::new(Guarantee::Durability, &lost_by)]
    }

    fn invariants(&self, store: &Architecture, list: &mut InvariantList) {
        let Some(options) = store.versioned() else { return };
        for server in store.server_ids() {
            list.add_for(server.0..server.0 + 1, || VersionedInvariants::new(server, *options));
        }
    }

    fn properties(&self) -> Properties {
        Properties { has_server_options: true, timers: &["Insert"], ..Properties::default() }
    }
}
