//! Another model checker finds the same number of states in a small cluster as our search.

use kvs_core::catalog;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_sim::explore::exhaustive::{Bounds, ClusterState, exploration_config, explore};

use crate::models::{Core, Verdict, theirs};

impl Core for ClusterState {
    /// Never reports a violation, so that all states are visited.
    fn broken(&self) -> Option<&'static str> {
        None
    }
}

#[test]
fn stateright_counts_the_same_states() {
    let key = || Key::new("k").expect("short");
    let put = |value: &str| KVSOperation::Put(key(), Value::new(value).expect("short"));
    let calls = [(1, put("1")), (2, put("2")), (1, KVSOperation::Get(key()))].map(|(client, op)| {
        (
            NodeId(client),
            Call {
                op,
                to: Some(NodeId(0)),
            },
        )
    });
    let local = catalog::built_in()
        .find("local")
        .expect("it is in the catalog")
        .config();
    for bounds in [
        Bounds::default(),
        Bounds {
            drops: 1,
            duplicates: 1,
            timers: 1,
            crashes: 1,
            ..Bounds::default()
        },
    ] {
        let ours = explore(&local, &calls, bounds, &mut |_| true);
        // A crash without a journal loses data, but the store guarantees nothing else.
        assert!(ours.is_complete && ours.found.is_none());
        let first = ClusterState::new(&exploration_config(&local), &calls, bounds);
        assert_eq!(theirs(&first), Verdict::Holds { states: ours.states });
    }
}
