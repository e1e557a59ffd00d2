//! Which stores accept the state machine's commands.

use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_sim::{Input, Sim};

use super::{batch, key, set};
use crate::helpers::{failure_of, run};
use crate::support::catalog;

#[test]
fn simple_stores_refuse_state_machine_operations() {
    let config = catalog().find("local").expect("a store").config();
    let sim = Sim::new(&config, 1, &mut ());
    for op in [
        KVSOperation::Size,
        KVSOperation::Clear,
        batch(&[set("a", "1")]),
        KVSOperation::Exists(key("a")),
    ] {
        let call = Call { op, to: None };
        let input = Input::Call {
            client: NodeId(1),
            call: call.into(),
        };

        let error = sim
            .check(&input)
            .err()
            .map(|error| error.to_string())
            .unwrap_or_default();
        assert!(error.contains("only put, get and delete"), "{input:?}: {error}");
    }
}

#[test]
fn simple_stores_refuse_a_ttl() {
    let failure = failure_of("zoo local\nput a=1 ttl=2s expect ok");

    assert!(failure.contains("only put, get and delete"), "{failure}");
}

#[test]
fn stores_without_notifications_refuse_subscriptions() {
    for head in [
        "zoo local\nsubscribe k -> S1",
        "zoo smr notifications=off\nsubscribe k -> N1",
    ] {
        let failure = failure_of(head);
        assert!(failure.contains("can't subscribe to changes"), "{head}: {failure}");
    }
}

#[test]
fn store_with_notifications_accepts_subscriptions() {
    run("zoo smr\nsubscribe k -> N1");
}
