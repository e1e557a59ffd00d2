//! The guarantees that the zoo lists beside the book's stores.

use kvs_process::store::{Claim, Fault, Guarantee};
use kvs_web::model::zoo::guarantees::{given, lacking};

#[test]
fn store_that_stays_linearizable_through_crashes_is_listed_as_durable() {
    for store in ["small-paxos", "small-raft", "small-quorums"] {
        let config = crate::library().catalog().get(store).config();

        assert!(given(&config).contains(&Claim::new(Guarantee::Durability, &[Fault::Wipe])), "{store}");
        assert_eq!(lacking(&config), [], "{store}");
    }
}

#[test]
fn weaker_store_is_not_listed_as_durable() {
    let config = crate::library().catalog().get("leaderless").config();

    assert!(given(&config).iter().all(|claim| claim.guarantee != Guarantee::Durability));
}
