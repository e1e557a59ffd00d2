//! The workloads that are measured both natively and in the browser: the simulator, the search and the storage engines.

pub(crate) mod engines;

use kvs_core::catalog;
use kvs_core::gossip::GossipConfig;
use kvs_core::message::Traffic;
use kvs_core::time::Span;
use kvs_core::zoo::{AnyProtocol, Architecture};
use kvs_sim::explore::Hunt;
use kvs_sim::{Input, Sim};

/// Creates a cluster that never stops gossiping. Four clients keep changing a few keys, and each change spreads as a
/// rumor with feedback, in addition to anti-entropy.
pub(crate) fn gossiping_cluster(replicas: u32) -> Sim {
    let architecture = Architecture {
        servers: replicas,
        clients: 4,
        protocol: AnyProtocol::new(GossipConfig {
            gossip_interval: Span::from_ms(20),
            gossip_fanout: 2,
            ..GossipConfig::default()
        }),
        ..catalog::get("replicated").architecture()
    };
    let mut sim = Sim::new(&architecture, 1, &mut ());
    let traffic = Traffic { every: Span::from_ms(100), keys: 5, reads_percent: 50 };
    let applied = sim.apply(&Input::Traffic(Some(traffic)), &mut ());
    assert_eq!(applied, Ok(()), "clients are there");
    sim
}

/// Runs until this many more messages are delivered. Returns the number of events that it took.
pub(crate) fn deliver(sim: &mut Sim, messages: u64) -> u64 {
    let before = sim.world().events();
    let until = sim.world().delivered() + messages;
    while sim.world().delivered() < until && sim.step(&mut ()) {}
    sim.world().events() - before
}

/// The stores in the benchmark of random runs.
pub(crate) const HUNTED: [&str; 6] = ["local", "replicated", "sharded-replicated", "linearizable", "raft", "smr"];
/// The number of random runs per iteration.
pub(crate) const WORLDS: u64 = 50;

/// Creates the search that the page's button starts: every kind of fault, with invariants and guarantees.
pub(crate) fn hunt(store: &str) -> Hunt {
    Hunt::new(catalog::find(store).expect("it is in the catalog").architecture())
}

/// Simulates random runs, none of which may break anything.
pub(crate) fn live(hunt: &Hunt, first: u64) {
    for seed in first..first + WORLDS {
        assert!(hunt.run(seed).is_none(), "the defaults are safe");
    }
}
