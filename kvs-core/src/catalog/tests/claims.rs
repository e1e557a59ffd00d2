//! Tests that the description and the promise of a store stay true when its options change.

use crate::catalog;
use kvs_process::store::Introduction;

/// A lease is safe only if clocks run at nearly the same speed, so each store that offers leases must say so.
#[test]
fn promise_of_a_store_with_leases_is_about_clocks() {
    let mut with_leases = 0;
    for store in catalog::built_in().stores() {
        for option in ["reads", "primary-reads"] {
            let mut config = store.config();
            if config.set(option, "lease").is_err() || config.validate().is_err() {
                continue;
            }
            let promise = config.promise();
            assert!(promise.contains("as long as"), "{}: {promise}", store.name);
            assert!(
                promise.contains("clocks run at the same speed"),
                "{}: {promise}",
                store.name
            );
            with_leases += 1;
        }
    }

    assert_eq!(
        with_leases, 5,
        "Raft, its sharded stores, Multi-Paxos and primary-backup have leases"
    );
}

#[test]
fn shards_with_another_protocol_are_not_described_as_raft() {
    let mut config = catalog::built_in().find("sharded-raft").expect("a store").config();
    config.set("ordering", "multi-paxos").expect("an option");
    let Introduction { summary, experiment } = config.introduction();

    assert!(
        summary.ends_with("the shards use “Multi-Paxos” instead of Raft."),
        "{summary}"
    );
    assert_eq!(experiment, None);
    assert_eq!(
        config.promise(),
        "With these options: Linearizable, Durable, as long as no disk is lost."
    );
}

#[test]
fn promise_is_the_catalogs_only_if_options_change_no_guarantee() {
    for store in catalog::built_in().stores() {
        assert_eq!(store.config().promise(), store.promise);
    }

    let promise_with = |name, option, value| {
        let mut config = catalog::built_in().find(name).expect("a store").config();
        config.set(option, value).expect("an option");
        config.promise()
    };
    let with_journal = "With these options: Linearizable, as long as no disk is lost. Durable, as long as no disk \
        is lost and no disk is damaged.";
    assert_eq!(promise_with("local", "journal", "on"), with_journal);
    assert_eq!(
        promise_with("raft", "heartbeat", "50ms"),
        catalog::built_in().find("raft").expect("a store").promise
    );
    assert_eq!(
        promise_with("raft", "reads", "local"),
        "With these options: Durable, as long as no disk is lost."
    );
}
