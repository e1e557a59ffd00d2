//! The model checker `stateright` finds the same number of states in a small cluster as our search.

use kvs_core::catalog;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_search::explore::exhaustive::{Bounds, ClusterState, exploration_config, explore};

use crate::models::{Core, Verdict, stateright_verdict};

impl Core for ClusterState {
    /// Never reports a violation, so that all states are visited.
    fn broken(&self) -> Option<&'static str> {
        None
    }
}

/// Returns the calls of two clients to one server: both write the same key, and the first one then reads it.
fn calls() -> [(NodeId, Call); 3] {
    let [server, first_client, second_client] = [0, 1, 2].map(NodeId);
    let key = Key::new("k").unwrap();
    let put = |value: &str| KVSOperation::Put(key.clone(), Value::new(value).unwrap());
    let call = |op| Call { op, to: Some(server) };
    [
        (first_client, call(put("1"))),
        (second_client, call(put("2"))),
        (first_client, call(KVSOperation::Get(key))),
    ]
}

#[test]
fn stateright_counts_the_same_states() {
    let config = catalog::built_in().find("local").unwrap().config();
    let calls = calls();
    let one_fault_of_each_kind = Bounds {
        drops: 1,
        duplicates: 1,
        timers: 1,
        crashes: 1,
        ..Bounds::default()
    };

    for bounds in [Bounds::default(), one_fault_of_each_kind] {
        let ours = explore(&config, &calls, bounds, &mut |_| true);
        let theirs = stateright_verdict(&ClusterState::new(&exploration_config(&config), &calls, bounds));

        assert_eq!(ours.found, None, "{bounds:?}");
        assert!(ours.is_complete, "our search stopped early with {bounds:?}");
        assert_eq!(theirs, Verdict::Holds { states: ours.states }, "{bounds:?}");
    }
}
