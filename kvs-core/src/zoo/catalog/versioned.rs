use alloc::vec::Vec;

use crate::fault::Fault;
use crate::server::{ClerkOptions, ClientOptions};
use crate::storage::versioned::VersionedOptions;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::{Architecture, Claim, Guarantee, StorageOptions, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Versioned,
    name: "versioned",
    title: "Versioned",
    summary: "One server stores a version number with every value. A put names the version that it replaces, so two \
              clients can't both replace the same version.",
    promise: "Linearizable. If a reply is lost, the client may report that the outcome of its put is unknown, or \
              unknown but final. A crash loses everything that isn't on disk.",
    try_this: "Put x as C1 and drop the reply. C1 retries and is told that the key exists. Did C1 create it, or \
               another client?",
    picture: "put x=1 @0 expect ok\ntraffic every 300ms\nrun 430ms",
    letter: 'S',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    let local = super::local::INFO.architecture();
    Architecture {
        kind: StoreKind::Versioned,
        storage: StorageOptions::Versioned(VersionedOptions::default()),
        client: ClientOptions { clerk: Some(ClerkOptions::default()), ..local.client.clone() },
        ..local
    }
}

fn claims(store: &Architecture) -> Vec<Claim> {
    let is_durable = store.versioned().is_some_and(VersionedOptions::is_to_survive);
    let ended_by: &[Fault] = if is_durable { &[Fault::Wipe] } else { &[Fault::Crash, Fault::Wipe] };
    let lost_by = [ended_by, &[Fault::DamagedDisk]].concat();
    vec![Claim::new(Guarantee::Linearizability, ended_by), Claim::new(Guarantee::Durability, &lost_by)]
}
