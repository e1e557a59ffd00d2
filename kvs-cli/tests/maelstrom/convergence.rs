//! In Maelstrom's eventually consistent workloads, all nodes agree after a partition has healed.

use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{Client, Maelstrom, NODES, Result, text};

const NUMBERS: [i64; 12] = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];

fn start_cluster(workload: &str) -> Result<Client> {
    Ok(Maelstrom::start(&["replicated", "--maelstrom", workload])?.client("c1"))
}

/// Sends the updates to the nodes in turn. The first node is isolated during the middle third of them.
fn send_across_a_partition(client: &Client, updates: [Value; 12]) -> Result<()> {
    for (index, update) in updates.into_iter().enumerate() {
        let is_isolated = (4..8).contains(&index);
        client.network.is_n1_isolated.store(is_isolated, Ordering::Relaxed);
        let reply = client.ask(NODES[index % NODES.len()], update)?;
        assert!(text(&reply["type"]).ends_with("_ok"), "{reply}");
    }
    Ok(())
}

/// Returns a field of a node's reply to a read. A list is sorted, because its order means nothing.
fn read(client: &Client, node: &str, field: &str) -> Value {
    let reply = client.ask(node, json!({ "type": "read" })).unwrap();
    let mut value = reply[field].clone();
    if let Some(list) = value.as_array_mut() {
        list.sort_by_key(Value::as_i64);
    }
    value
}

#[track_caller]
fn assert_all_nodes_eventually_read(client: &Client, field: &str, expected: &Value) {
    let deadline = Instant::now() + Duration::from_secs(20);
    for node in NODES {
        let mut value = read(client, node, field);
        while value != *expected && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(50));
            value = read(client, node, field);
        }
        assert_eq!(value, *expected, "{node}");
    }
}

#[test]
fn broadcasts_reach_all_nodes() -> Result<()> {
    let client = start_cluster("broadcast")?;
    let updates = NUMBERS.map(|number| json!({ "type": "broadcast", "message": number }));

    send_across_a_partition(&client, updates)?;

    assert_all_nodes_eventually_read(&client, "messages", &json!(NUMBERS));
    Ok(())
}

#[test]
fn a_set_converges_to_all_added_elements() -> Result<()> {
    let client = start_cluster("g-set")?;
    let updates = NUMBERS.map(|number| json!({ "type": "add", "element": number }));

    send_across_a_partition(&client, updates)?;

    assert_all_nodes_eventually_read(&client, "value", &json!(NUMBERS));
    Ok(())
}

#[test]
fn a_counter_converges_to_the_sum_of_its_deltas() -> Result<()> {
    let client = start_cluster("pn-counter")?;
    let deltas = [0, -1, 2, -1, 4, -1, 6, -1, 8, -1, 10, -1];
    let updates = deltas.map(|delta| json!({ "type": "add", "delta": delta }));

    send_across_a_partition(&client, updates)?;

    assert_all_nodes_eventually_read(&client, "value", &json!(24));
    Ok(())
}
