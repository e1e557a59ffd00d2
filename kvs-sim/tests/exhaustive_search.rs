//! The exhaustive search visits every state of a small cluster, and finds each violation.

use std::sync::Arc;

use kvs_core::stores::local::Unreplicated;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Request, Response, Value};
use kvs_process::options::Options;
use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{Invariant, InvariantList, InvariantResult, check};
use kvs_process::store::{Claim, ClusterConfig, PartNames, StoreProtocol};
use kvs_sim::explore::exhaustive::{
    Bounds, ClusterState, SearchLimits, StateSpace, Transition, exploration_config, explore, search,
};
use kvs_sim::explore::first_violation;
use kvs_sim::schedule::Schedule;

use crate::helpers::config;
use crate::support::parse_schedule;

fn put(client: u32, key: &str, value: &str, to: u32) -> (NodeId, Call) {
    let op = KVSOperation::Put(Key::new(key).expect("short"), Value::new(value).expect("short"));
    (
        NodeId(client),
        Call {
            op,
            to: Some(NodeId(to)),
        },
    )
}

fn get(client: u32, key: &str, to: u32) -> (NodeId, Call) {
    (
        NodeId(client),
        Call {
            op: KVSOperation::Get(Key::new(key).expect("short")),
            to: Some(NodeId(to)),
        },
    )
}

#[test]
fn every_run_of_a_small_single_server_is_linearizable() {
    let calls = [put(1, "k", "1", 0), put(2, "k", "2", 0), get(1, "k", 0), get(2, "k", 0)];
    let bounds = Bounds {
        duplicates: 1,
        drops: 1,
        timers: 1,
        ..Bounds::default()
    };

    let explored = explore(&config("local", &[]), &calls, bounds, &mut |_| true);

    assert!(explored.is_complete, "{explored:?}");
    assert!(explored.found.is_none(), "{explored:?}");
    assert!(explored.states > 500, "too few states: {}", explored.states);
}

/// A single server with an invariant that forbids answering two clients in this order.
#[derive(Clone, Debug, PartialEq)]
struct ForbiddenOrder {
    clients: [NodeId; 2],
    answered: Vec<NodeId>,
}

impl Options for ForbiddenOrder {}

impl StoreProtocol for ForbiddenOrder {
    fn part(&self) -> PartNames {
        Unreplicated.part()
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        Unreplicated.build(config, servers)
    }

    fn claims(&self, config: &ClusterConfig) -> Vec<Claim> {
        Unreplicated.claims(config)
    }

    fn invariants(&self, _config: &ClusterConfig, list: &mut InvariantList) {
        list.add(self.clone());
    }
}

impl Invariant for ForbiddenOrder {
    fn on_reply(&mut self, _server: NodeId, request: &Request, _response: &Arc<Response>) -> InvariantResult {
        self.answered.push(request.id.client.node);
        check(self.answered != self.clients, "order", || {
            "the order is forbidden".into()
        })
    }
}

/// Two reads lead to the same state in either order, so one of the orders ends in a state that the search has seen.
#[test]
fn a_violation_is_found_even_if_its_step_ends_in_a_known_state() {
    let calls = [get(1, "k", 0), get(2, "k", 0)];
    for clients in [[1, 2], [2, 1]] {
        let config = ClusterConfig::new(ForbiddenOrder {
            clients: clients.map(NodeId),
            answered: Vec::new(),
        });
        let explored = explore(&config, &calls, Bounds::default(), &mut |_| true);
        assert!(explored.found.is_some(), "{clients:?}");
    }
}

/// A state that is explored in every order of steps.
#[derive(Clone)]
struct AllOrders(ClusterState);

impl StateSpace for AllOrders {
    type Choice = Transition;

    fn fingerprint(&self) -> u128 {
        self.0.fingerprint()
    }

    fn add_choices(&self, choices: &mut Vec<Transition>) {
        self.0.add_choices(choices);
    }

    fn after(self, step: &Transition) -> Self {
        Self(self.0.after(step))
    }
}

#[test]
fn leaving_out_redundant_orders_misses_no_state() {
    let calls = |first: u32| [put(first, "k", "1", 0), get(first + 1, "k", 0)];
    let no_faults = Bounds::default();
    let drop_and_crash = Bounds {
        drops: 1,
        crashes: 1,
        ..no_faults
    };
    let duplicate = Bounds {
        duplicates: 1,
        ..no_faults
    };
    for (store, bounds) in [
        ("replicated", drop_and_crash),
        ("primary-backup", no_faults),
        ("abd", duplicate),
    ] {
        let config = exploration_config(&config(store, &[("replicas", "2"), ("clients", "2")]));
        let first = ClusterState::new(&config, &calls(config.servers), bounds);
        let limits = SearchLimits {
            states: 40_000,
            breadth: 1 << 10,
        };

        let all = search(AllOrders(first.clone()), limits, |_| None::<()>, &mut |_| true);
        let fewer = search(first, limits, |_| None::<()>, &mut |_| true);

        assert!(all.is_complete, "{store}");
        assert!(fewer.is_complete, "{store}");
        assert_eq!(all.states, fewer.states, "{store}");
        assert!(
            fewer.steps < all.steps,
            "{store}: {} of {} steps",
            fewer.steps,
            all.steps
        );
    }
}

fn two_writes_and_two_reads() -> [(NodeId, Call); 4] {
    [put(1, "k", "1", 0), put(2, "k", "2", 0), get(2, "k", 0), get(2, "k", 0)]
}

#[test]
fn without_dedupe_one_duplicate_breaks_linearizability() {
    let calls = two_writes_and_two_reads();
    let without_dedupe = config("local", &[("dedupe", "off")]);
    let found = explore(
        &without_dedupe,
        &calls,
        Bounds {
            duplicates: 1,
            ..Bounds::default()
        },
        &mut |_| true,
    );

    let found = found.found.expect("it is there");
    assert_eq!(found.violation.name(), "reference map");
    let text = Schedule::from_recording(&found.recording).to_string();
    let again = parse_schedule(&text)
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
        .run(&mut ());
    assert!(first_violation(&again.recording, found.at, true).is_some(), "{text}");
}

#[test]
fn without_duplicates_dedupe_is_not_needed() {
    let calls = two_writes_and_two_reads();
    let without_dedupe = config("local", &[("dedupe", "off")]);

    let without = explore(&without_dedupe, &calls, Bounds::default(), &mut |_| true);
    assert!(without.is_complete, "{without:?}");
    assert!(without.found.is_none(), "{without:?}");
}
