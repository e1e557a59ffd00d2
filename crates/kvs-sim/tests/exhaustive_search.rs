//! The exhaustive search visits every state of a small cluster, and finds each violation.

use std::sync::Arc;

use kvs_core::stores::local::Unreplicated;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Request, Response, Value};
use kvs_process::options::Options;
use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{Invariant, InvariantList, InvariantResult, check};
use kvs_process::store::{Claim, ClusterConfig, PartNames, StoreProtocol};
use kvs_search::explore::exhaustive::{
    Bounds, ClusterState, SearchLimits, StateSpace, Transition, exploration_config, explore, search,
};
use kvs_search::explore::first_violation;
use kvs_sim::schedule::Schedule;

use crate::helpers::{WITH_INVARIANTS, config, parse};

// Clients are numbered after the servers. These are the IDs in a cluster with one server.
const S1: NodeId = NodeId(0);
const C1: NodeId = NodeId(1);
const C2: NodeId = NodeId(2);

fn put(client: NodeId, value: &str) -> (NodeId, Call) {
    let op = KVSOperation::Put(Key::abridged("k"), Value::abridged(value));
    (client, Call { op, to: Some(S1) })
}

fn get(client: NodeId) -> (NodeId, Call) {
    let op = KVSOperation::Get(Key::abridged("k"));
    (client, Call { op, to: Some(S1) })
}

#[test]
fn every_run_of_a_small_single_server_is_linearizable() {
    let calls = [put(C1, "1"), put(C2, "2"), get(C1), get(C2)];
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
    let calls = [get(C1), get(C2)];
    for clients in [[C1, C2], [C2, C1]] {
        let config = ClusterConfig::new(ForbiddenOrder {
            clients,
            answered: Vec::new(),
        });

        let explored = explore(&config, &calls, Bounds::default(), &mut |_| true);

        let violated = explored.found.map(|found| found.violation.name());
        assert_eq!(violated, Some("order"), "{clients:?}");
    }
}

/// A state that is explored in every order of steps.
#[derive(Clone)]
struct AllOrders {
    state: ClusterState,
}

impl StateSpace for AllOrders {
    type Choice = Transition;

    fn fingerprint(&self) -> u128 {
        self.state.fingerprint()
    }

    fn add_choices(&self, choices: &mut Vec<Transition>) {
        self.state.add_choices(choices);
    }

    fn after(self, step: &Transition) -> Self {
        Self {
            state: self.state.after(step),
        }
    }
}

#[test]
fn leaving_out_redundant_orders_misses_no_state() {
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
        let writer = NodeId(config.servers);
        let reader = NodeId(config.servers + 1);
        let first = ClusterState::new(&config, &[put(writer, "1"), get(reader)], bounds);
        let limits = SearchLimits {
            states: 40_000,
            breadth: 1 << 10,
        };

        let all = search(AllOrders { state: first.clone() }, limits, |_| None::<()>, &mut |_| {
            true
        });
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
    [put(C1, "1"), put(C2, "2"), get(C2), get(C2)]
}

#[test]
fn search_with_one_duplicate_finds_a_replayable_violation_in_a_store_without_dedupe() {
    let calls = two_writes_and_two_reads();
    let without_dedupe = config("local", &[("dedupe", "off")]);
    let one_duplicate = Bounds {
        duplicates: 1,
        ..Bounds::default()
    };

    let explored = explore(&without_dedupe, &calls, one_duplicate, &mut |_| true);

    let found = explored.found.expect("a violation");
    assert_eq!(found.violation.name(), "reference map");

    let text = Schedule::from_recording(&found.recording).to_string();
    let replayed = parse(&text).run(&mut ());
    let found_again = first_violation(&replayed.recording, found.at, WITH_INVARIANTS);
    assert!(found_again.is_some(), "the replay has no violation:\n{text}");
}

#[test]
fn search_without_duplicates_finds_no_violation_in_a_store_without_dedupe() {
    let calls = two_writes_and_two_reads();
    let without_dedupe = config("local", &[("dedupe", "off")]);

    let explored = explore(&without_dedupe, &calls, Bounds::default(), &mut |_| true);

    assert!(explored.is_complete, "{explored:?}");
    assert!(explored.found.is_none(), "{explored:?}");
}
