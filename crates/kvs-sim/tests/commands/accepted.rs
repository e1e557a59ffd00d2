//! Which stores accept commands beyond put, get and delete. `smr` has a state machine with such commands, and `local`
//! doesn't.

use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_sim::{Input, Sim};

use super::{batch, key, set};
use crate::helpers::{failure_of, run};
use crate::support::catalog;

#[test]
fn simple_stores_refuse_state_machine_operations() {
    const SEED: u64 = 1;
    const CLIENT: NodeId = NodeId(1);
    let config = catalog().find("local").expect("a store").config();
    let sim = Sim::new(&config, SEED, &mut ());
    for op in [
        KVSOperation::Size,
        KVSOperation::Clear,
        batch(&[set("a", "1")]),
        KVSOperation::Exists(key("a")),
    ] {
        let call = Call { op, to: None };
        let input = Input::Call {
            client: CLIENT,
            call: call.into(),
        };

        let error = sim.check(&input).expect_err("an unsupported operation").to_string();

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
    for text in [
        "zoo local\nsubscribe k -> S1",
        "zoo smr notifications=off\nsubscribe k -> N1",
    ] {
        let failure = failure_of(text);

        assert!(failure.contains("can't subscribe to changes"), "{text}: {failure}");
    }
}

#[test]
fn store_with_notifications_accepts_subscriptions() {
    run("zoo smr\nsubscribe k -> N1");
}
