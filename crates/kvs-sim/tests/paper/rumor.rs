//! Spreads a rumor among 1,000 sites, and measures its residue and its traffic.

use kvs_core::gossip;
use kvs_core::gossip::{Contacts, Cooling, GossipConfig, Ticks};
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::{NodeId, Server};
use kvs_process::random::Probability;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{AnyProtocol, ClusterConfig, LinkOptions};
use kvs_process::time::{Span, Time};
use kvs_sim::world::Observer;
use kvs_sim::{Input, Sim};

use crate::support::catalog;

const SITES: u32 = 1_000;
const CYCLE: Span = Span::from_ms(100);

#[derive(Default)]
struct SentRumors {
    count: u64,
}

impl Observer for SentRumors {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent { message, .. } = event
            && let Some(gossip::Message::Rumor { items, .. }) = message.get()
        {
            self.count += items.len() as u64;
        }
    }
}

/// Returns sites that push rumors, and lose interest after `k` contacts or with probability 1/`k`.
pub(super) fn cluster(contacts: Contacts, cooling: Cooling, k: u32) -> ClusterConfig {
    let gossip = GossipConfig {
        gossip_interval: CYCLE,
        gossip_fanout: 1,
        ticks: Ticks::Together,
        contacts,
        cooling,
        counter_limit: k,
        tombstone_prob: Probability::from_ppm(1_000_000 / k),
        anti_entropy: false,
        ..GossipConfig::default()
    };
    ClusterConfig {
        servers: SITES,
        clients: 1,
        protocol: AnyProtocol::new(gossip),
        links: LinkOptions {
            latency_min: Span::from_ms(1),
            latency_max: Span::from_ms(40),
            ..catalog().get("replicated").config().links
        },
        ..catalog().get("replicated").config()
    }
}

fn sites(sim: &Sim) -> impl Iterator<Item = &Server> {
    let world = sim.world();
    world.node_ids().filter_map(move |node| world.node(node).as_server())
}

fn put_at_the_first_site(key: Key) -> Input {
    let call = Call {
        op: KVSOperation::Put(key, Value::abridged("x")),
        to: Some(NodeId(0)),
    };
    // The client is numbered after the sites.
    Input::Call {
        client: NodeId(SITES),
        call: call.into(),
    }
}

fn run_until_the_rumor_dies(sim: &mut Sim, sent: &mut SentRumors) {
    const CYCLES_MAX: u64 = 200;
    /// Longer than a round trip, and shorter than a cycle.
    const LATE_IN_THE_CYCLE: Span = Span::from_ms(90);
    for cycle in 1..=CYCLES_MAX {
        sim.advance_to(Time::ZERO + CYCLE.saturating_mul(cycle) + LATE_IN_THE_CYCLE, sent);
        if sites(sim).all(|site| site.status().spreading == 0) {
            return;
        }
    }
    panic!("the rumor still spreads after {CYCLES_MAX} cycles");
}

#[derive(Debug)]
pub(super) struct Spread {
    pub(super) residue: f64,
    pub(super) traffic: f64,
}

/// Spreads one rumor in each run.
pub(super) fn mean_spread(config: &ClusterConfig, runs: u64) -> Spread {
    let key = Key::abridged("rumor");
    let mut sent = SentRumors::default();
    let mut missed = 0;
    for seed in 0..runs {
        let mut sim = Sim::new(config, seed, &mut sent);
        sim.apply(&put_at_the_first_site(key.clone()), &mut sent)
            .expect("a valid call");
        run_until_the_rumor_dies(&mut sim, &mut sent);
        missed += sites(&sim).filter(|site| site.read(&key).to_string() == "none").count();
    }

    let sites_of_all_runs = f64::from(SITES) * runs as f64;
    Spread {
        residue: missed as f64 / sites_of_all_runs,
        traffic: sent.count as f64 / sites_of_all_runs,
    }
}
