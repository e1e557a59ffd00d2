//! How settings combine: their order doesn't matter, and none silently undoes an earlier choice.

mod pairs;

use kvs_zoo::prelude::*;

use self::pairs::{Configs, NETWORK_AND_DISK_SETTINGS, configs_of_each_store};
use crate::{assert_contains, assert_inputs_at_most, failure_of, why_invalid};

/// Replies at once, and sends writes on to the others. That is not linearizable.
#[derive(Clone, Debug, Default)]
struct Eager(KeyValue);

impl Process for Eager {
    type Message = KVSOperation;
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        cx.reply(id, self.0.apply_command(&op));
        cx.broadcast(op);
    }

    fn on_message(&mut self, _: NodeId, op: KVSOperation, _: &mut Context<'_, Self>) {
        self.0.apply_command(&op);
    }
}

#[test]
fn both_orders_of_two_settings_give_the_same_store() {
    for configs in configs_of_each_store() {
        let Configs { store, by_pair, .. } = &configs;
        let pairs = configs.pairs_accepted_in_both_orders();

        assert!(!pairs.is_empty(), "{store} accepts no pair in both orders");
        for [a, b] in pairs {
            assert_eq!(by_pair[&[a, b]], by_pair[&[b, a]], "{store}: {a:?}, {b:?}");
        }
    }
}

#[test]
fn settings_keep_the_routing() {
    for Configs { store, plain, by_pair } in configs_of_each_store() {
        assert!(!by_pair.is_empty(), "{store} accepts no pair");
        for (pair, config) in by_pair {
            assert_eq!(config.routing, plain.routing, "{store}: {pair:?}");
        }
    }
}

fn server_count(store: &Servers<Eager>) -> usize {
    Cluster::new(store, Seed(1)).unwrap().servers().len()
}

#[test]
fn network_and_disk_settings_keep_the_number_of_servers() {
    for (name, value) in NETWORK_AND_DISK_SETTINGS {
        let three = Servers::<Eager>::new(3).option(name, value);
        let five = Servers::<Eager>::new(3).replicas(5).option(name, value);

        assert_eq!(server_count(&three), 3, "{name}");
        assert_eq!(server_count(&five), 5, "{name}");
    }
}

#[test]
fn search_keeps_the_replicas_after_the_latency_is_set() {
    let store = Servers::<Eager>::new(3)
        .replicas(3)
        .latency(Duration::from_millis(5), Duration::from_millis(50));

    // The store's stale reads need more than one replica.
    let failure = failure_of(hunt(&store).without(Fault::Crash).check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 6);
}

#[test]
fn setting_that_is_given_twice_is_refused() {
    let store = Servers::<Eager>::new(3).retries(3).retries(5);

    let why = why_invalid(Cluster::new(&store, Seed(1)));

    assert_eq!(why, "`retries` is given twice, as 3 and as 5: leave one out");
}
