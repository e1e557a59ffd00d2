//! Reproduces measurements from papers with our own replicas.
//!
//! Demers et al. 1987, tables 1 and 2: a rumor among 1,000 sites that gossip in synchronous cycles. The residue is the
//! fraction of sites that never receive the rumor. The traffic is the number of times it is sent, per site. An
//! independent simulation confirmed the paper's values. They depend on two details: a site counts consecutive contacts,
//! and judges them by what was known when the cycle began.

use kvs_core::gossip;
use kvs_core::gossip::{Contacts, Cooling, GossipConfig, Ticks};
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, LinkOptions};
use kvs_process::time::{Span, Time};
use kvs_sim::world::Observer;
use kvs_sim::{Input, Sim};

use crate::support::catalog;

const SITES: u32 = 1_000;
const CYCLE: Span = Span::from_ms(100);

/// Counts the messages with rumors.
#[derive(Default)]
struct Told(u64);

impl Observer for Told {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent { message, .. } = event
            && let Some(gossip::Message::Rumor { items, .. }) = message.get()
        {
            self.0 += items.len() as u64;
        }
    }
}

/// Spreads one rumor. Returns the residue and the traffic.
fn rumor(gossip: &GossipConfig, seed: u64) -> (f64, f64) {
    let config = ClusterConfig {
        servers: SITES,
        clients: 1,
        protocol: kvs_process::store::AnyProtocol::new(gossip.clone()),
        links: LinkOptions {
            latency_min: Span::from_ms(1),
            latency_max: Span::from_ms(40),
            ..catalog().get("replicated").config().links
        },
        ..catalog().get("replicated").config()
    };
    let mut told = Told::default();
    let mut sim = Sim::new(&config, seed, &mut told);

    let key = Key::new("rumor").expect("short");
    let value = Value::new("x").expect("short");
    let call = Call {
        op: KVSOperation::Put(key.clone(), value),
        to: Some(NodeId(0)),
    };
    sim.apply(
        &Input::Call {
            client: NodeId(SITES),
            call: call.into(),
        },
        &mut told,
    )
    .expect("it is there");

    let servers = |sim: &Sim| {
        let world = sim.world();
        world
            .node_ids()
            .filter_map(move |node| world.node(node).as_server())
            .cloned()
            .collect::<Vec<_>>()
    };
    let is_hot = |sim: &Sim| servers(sim).iter().any(|server| server.status().spreading > 0);
    for cycle in 1..=200_u64 {
        sim.advance_to(Time::ZERO + CYCLE.saturating_mul(cycle) + Span::from_ms(90), &mut told);
        if !is_hot(&sim) {
            break;
        }
    }
    assert!(!is_hot(&sim), "the rumor dies out");

    let missed = servers(&sim)
        .iter()
        .filter(|server| server.read(&key).to_string() == "none")
        .count();
    (missed as f64 / f64::from(SITES), told.0 as f64 / f64::from(SITES))
}

/// A table row: the paper's parameter k, the residue, and the traffic.
type Row = (u32, f64, f64);

fn reproduce(name: &str, contacts: Contacts, cooling: Cooling, runs: u64, rows: &[Row]) {
    for &(k, residue, traffic) in rows {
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

        let seen: Vec<_> = (0..runs).map(|seed| rumor(&gossip, seed)).collect();
        let mean = |of: fn(&(f64, f64)) -> f64| seen.iter().map(of).sum::<f64>() / runs as f64;
        let our_residue = mean(|(residue, _)| *residue);
        let our_traffic = mean(|(_, traffic)| *traffic);

        println!("{name}, k = {k}: residue {our_residue:.4} ({residue}), traffic {our_traffic:.2} ({traffic})");
        // The paper gives two digits, and our values are means of a few runs.
        assert!(
            (our_residue - residue).abs() < 0.12 * residue + 0.003,
            "{name}, k = {k}: residue {our_residue}, not {residue}"
        );
        assert!(
            (our_traffic - traffic).abs() < 0.06 * traffic + 0.02,
            "{name}, k = {k}: traffic {our_traffic}, not {traffic}"
        );
    }
}

#[test]
fn table_1_push_feedback_counter() {
    let rows = [
        (1, 0.18, 1.74),
        (2, 0.037, 3.30),
        (3, 0.011, 4.53),
        (4, 0.0036, 5.64),
        (5, 0.0012, 6.68),
    ];
    reproduce(
        "push, feedback, counter",
        Contacts::Feedback,
        Cooling::Counter,
        12,
        &rows,
    );
}

/// With k = 1, a site sends the rumor once, so it often dies out at its origin. The mean needs many runs.
#[test]
fn table_2_push_blind_coin() {
    let rows = [
        (1, 0.96, 0.04),
        (2, 0.20, 1.59),
        (3, 0.060, 2.82),
        (4, 0.021, 3.91),
        (5, 0.008, 4.95),
    ];
    reproduce("push, blind, coin", Contacts::Blind, Cooling::Coin, 40, &rows);
}
