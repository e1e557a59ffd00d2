//! The five stores that come from the original KVS Zoo, the project that this one builds on, still match its README.
#![allow(dead_code, reason = "the examples' `main` functions aren't called here")]

#[path = "../../examples/linearizable.rs"]
mod linearizable;
#[path = "../../examples/local.rs"]
mod local;
mod measure;
#[path = "../../examples/replicated.rs"]
mod replicated;
#[path = "../../examples/sharded.rs"]
mod sharded;
#[path = "../../examples/sharded_replicated.rs"]
mod sharded_replicated;
mod trade_offs;

use kvs_core::catalog;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_sim::schedule::Schedule;

#[test]
fn each_store_has_the_original_title() {
    for (name, title) in [
        ("local", "Local"),
        ("replicated", "Replicated"),
        ("sharded", "Sharded"),
        ("sharded-replicated", "Sharded + replicated"),
        ("linearizable", "Linearizable"),
    ] {
        assert_eq!(catalog::built_in().get(name).title, title, "{name}");
    }
}

#[test]
fn the_sharded_store_routes_through_a_proxy() {
    let routing = catalog::built_in().get("sharded").config().option("routing").unwrap();

    assert_eq!(routing.to_string(), "proxy");
}

#[test]
fn each_store_has_the_original_size_options() {
    for (name, option, expected) in [
        ("replicated", "replicas", "3"),
        ("sharded", "shards", "3"),
        ("sharded-replicated", "shards", "3"),
        ("sharded-replicated", "replicas", "3"),
        ("linearizable", "proxies", "1"),
        ("linearizable", "proposers", "3"),
        ("linearizable", "replicas", "3"),
    ] {
        let value = catalog::built_in().get(name).config().option(option).unwrap();
        assert_eq!(value.to_string(), expected, "{name}: {option}");
    }
}

#[test]
fn stores_have_the_original_total_of_servers() {
    for (name, servers) in [("local", 1), ("sharded-replicated", 9), ("linearizable", 10)] {
        assert_eq!(catalog::built_in().get(name).config().servers, servers, "{name}");
    }
}

#[test]
fn each_store_claims_the_original_consistency_level() {
    let strongest_first = [
        Guarantee::Linearizability,
        Guarantee::CausalConvergence,
        Guarantee::CausalConsistency,
        Guarantee::Convergence,
    ];
    for (name, expected) in [
        ("local", Guarantee::Linearizability),
        ("replicated", Guarantee::Convergence),
        ("sharded", Guarantee::Linearizability),
        ("sharded-replicated", Guarantee::CausalConvergence),
        ("linearizable", Guarantee::Linearizability),
    ] {
        let store = catalog::built_in().get(name);
        let claims = store.config().claims();
        let strongest = strongest_first
            .into_iter()
            .find(|level| claims.iter().any(|claim| claim.guarantee == *level));

        assert_eq!(strongest, Some(expected), "{name}");
    }
}

#[test]
fn each_opening_schedule_has_the_configuration_of_its_store() {
    let catalog = catalog::built_in().with_plain_names();
    for name in ["local", "replicated", "sharded", "sharded-replicated", "linearizable"] {
        let store = catalog.get(name);

        let opening = Schedule::parse(store.opening, &catalog).unwrap();

        assert_eq!(opening.config, store.config(), "{name}");
    }
}

#[test]
fn each_example_has_the_configuration_of_its_store() {
    let catalog = catalog::built_in().with_plain_names();
    for (name, example) in [
        ("local", ClusterConfig::try_from(local::store())),
        ("replicated", ClusterConfig::try_from(replicated::store())),
        ("sharded", ClusterConfig::try_from(sharded::store())),
        (
            "sharded-replicated",
            ClusterConfig::try_from(sharded_replicated::store()),
        ),
        ("linearizable", ClusterConfig::try_from(linearizable::store())),
    ] {
        let store = catalog.get(name);
        let expected = store.config();
        // An example's store is unnamed, and its cluster chooses the number of clients.
        let example = ClusterConfig {
            store: Some(store.clone()),
            clients: expected.clients,
            custom: expected.custom.clone(),
            ..example.unwrap()
        };

        assert_eq!(example, expected, "{name}");
    }
}
