//! The leaderless store keeps concurrent writes side by side, as siblings.
//!
//! Its own invariant trusts the clocks that clients send along. This test tracks what each client has really seen.

use std::collections::BTreeSet;

use kvs_process::model::Outcome;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_sim::{History, Operation};
use kvs_zoo::prelude::*;

use crate::runs::parse_schedule;

/// Three clients read and write one key during changing partitions. A last read follows when those have healed.
fn random_schedule(seed: u64) -> String {
    let mut random = Stream::new(seed, StreamPurpose::Workload);
    let mut lines = vec!["zoo leaderless clients=3".into(), format!("seed {seed}")];
    for number in 0..30 {
        let client = 1 + random.choose(3);
        let server = 1 + random.choose(3);
        match random.choose(6) {
            0 => lines.extend(["heal".into(), format!("isolate S{server}")]),
            1 | 2 => lines.extend([format!("C{client}: get k -> S{server}"), "run 200ms".into()]),
            _ => lines.push(format!("C{client}: put k=v{number} -> S{server} expect ok")),
        }
    }
    lines.extend(["heal", "run 2s", "C1: get k -> S1", "run 1s"].map(String::from));
    lines.join("\n")
}

fn values_read_by(get: &Operation) -> BTreeSet<Value> {
    match &get.ended.as_ref().unwrap().outcome {
        Outcome::Ok(response) => response.values().unwrap().iter().cloned().collect(),
        _ => BTreeSet::new(),
    }
}

/// The model: a write replaces the values that its client has read or written before.
fn expected_siblings(history: &History) -> BTreeSet<Value> {
    let mut siblings = BTreeSet::new();
    let mut seen_by_client = BTreeMap::<NodeId, BTreeSet<Value>>::new();
    for operation in history.operations() {
        let seen = seen_by_client.entry(operation.client()).or_default();
        if let KVSOperation::Put(_, value) = operation.op() {
            siblings.retain(|old| !seen.contains(old));
            siblings.insert(value.clone());
            seen.insert(value.clone());
        } else {
            seen.extend(values_read_by(operation));
        }
    }
    siblings
}

#[test]
fn write_replaces_exactly_the_values_that_its_client_has_seen() {
    for seed in 1..=20 {
        let text = random_schedule(seed);

        let outcome = parse_schedule(&text).run(&mut ());

        assert_eq!(outcome.failure, None, "{text}");
        let last_read = outcome.history.operations().last().unwrap();
        assert_eq!(values_read_by(last_read), expected_siblings(&outcome.history), "{text}");
    }
}
