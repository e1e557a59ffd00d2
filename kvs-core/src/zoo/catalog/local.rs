use alloc::vec::Vec;

use crate::environment::{DiskOptions, LinkOptions, LoadOptions};
use crate::fault::Fault;
use crate::routing::RoutingOptions;
use crate::server::program::Task;
use crate::server::{ClientOptions, ServerOptions};
use crate::zoo::catalog::StoreInfo;
use crate::zoo::{
    Architecture, Claim, CustomParts, Guarantee, OrderingOptions, ReplicationOptions, StorageOptions, StoreKind,
};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Local,
    name: "local",
    title: "Single server",
    summary: "One server stores every value. Clients reach it over a network that can lose, delay and duplicate \
        messages.",
    promise: "Linearizable: the store behaves like a single copy. A crash loses everything unless the journal is on.",
    try_this: "Put a value, crash the server, restart it and read. Then switch the journal on and do it again.",
    picture: "put x=1 expect ok\ntraffic every 300ms\nrun 420ms",
    letter: 'S',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    Architecture {
        kind: StoreKind::Local,
        servers: 1,
        clients: 2,
        routing: RoutingOptions::Sticky,
        sharding: None,
        ordering: OrderingOptions::Arrival,
        storage: StorageOptions::Core,
        replication: ReplicationOptions::NoReplication,
        server: ServerOptions::default(),
        client: ClientOptions::default(),
        own_clients: Vec::new(),
        names: crate::zoo::GivenNames::default(),
        links: LinkOptions::default(),
        disks: DiskOptions::default(),
        load: LoadOptions::default(),
        program: None,
        task: Task::default(),
        custom: CustomParts::default(),
    }
}

/// Returns the guarantees of a store with one copy of each key.
pub(super) fn claims(store: &Architecture) -> Vec<Claim> {
    let ended_by: &[Fault] = if store.server.journal { &[Fault::Wipe] } else { &[Fault::Crash, Fault::Wipe] };
    let lost_by = [ended_by, &[Fault::DamagedDisk]].concat();
    vec![Claim::new(Guarantee::Linearizability, ended_by), Claim::new(Guarantee::Durability, &lost_by)]
}
