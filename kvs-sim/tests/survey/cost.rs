//! What the survey of stores reports as the cost of an operation.

use kvs_process::time::Span;
use kvs_sim::explore::FaultScenario;
use kvs_sim::explore::survey::measure_cost;

use super::{REPLICATED, SEED};
use crate::support::catalog;

#[derive(Debug)]
struct Cost {
    messages_per_ten_operations: u64,
    median_latency: Span,
}

/// Measures a store without faults.
fn cost_of(name: &str) -> Cost {
    let figures = measure_cost(
        &catalog().find(name).expect("a store").config(),
        FaultScenario::Calm,
        SEED,
    );
    Cost {
        messages_per_ten_operations: figures.messages_per_ten_operations().expect("requests"),
        median_latency: figures.latency.expect("replies").p50,
    }
}

#[test]
fn single_server_needs_two_messages_per_operation() {
    assert_eq!(cost_of("local").messages_per_ten_operations, 20);
}

#[test]
fn replication_costs_messages_and_latency() {
    let single_server = cost_of("local");
    for name in REPLICATED {
        let cost = cost_of(name);

        assert!(
            cost.messages_per_ten_operations > 3 * single_server.messages_per_ten_operations,
            "{name}: {cost:?}"
        );
        assert!(cost.median_latency > single_server.median_latency, "{name}: {cost:?}");
    }
}

#[test]
fn a_transaction_costs_a_second_round_trip() {
    // It asks for a timestamp, and then a shard.
    let single_server = cost_of("local");
    let cost = cost_of("transactions");

    assert!(
        cost.messages_per_ten_operations >= 2 * single_server.messages_per_ten_operations,
        "{cost:?}"
    );
    assert!(
        cost.median_latency.as_us() > single_server.median_latency.as_us() * 3 / 2,
        "{cost:?}"
    );
}
