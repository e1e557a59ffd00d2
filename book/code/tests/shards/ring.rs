//! The book's ring for consistent hashing, on which each server has several places, also known as virtual nodes.

use kvs_book::shards::Ring;
use kvs_process::routing::hash::position_of;
use kvs_process::routing::ring::{RingOptions, RingRouter};
use kvs_zoo::prelude::*;

const SERVERS: [NodeId; 4] = [NodeId(0), NodeId(1), NodeId(2), NodeId(3)];
const KEYS: usize = 10_000;

fn keys() -> impl Iterator<Item = String> {
    (0..KEYS).map(|number| format!("cart-{number}"))
}

#[test]
fn the_ring_places_keys_as_the_built_in_store_does() {
    for places in [1, 3, 10, 100] {
        let options = RingOptions { virtual_nodes: places };
        let own = Ring::new(&SERVERS, places);
        let built_in = RingRouter::new(options, ["S1", "S2", "S3", "S4"]);

        for key in keys().take(500) {
            let position = position_of(&Key::new(&key).unwrap());
            assert_eq!(Some(own.server_of(&key)), built_in.owner(position).map(NodeId), "{key} with {places} places");
        }
    }
}

#[test]
fn keys_move_only_to_the_server_that_joins() {
    let places = 3;
    let [founders @ .., newcomer] = SERVERS;
    let before = Ring::new(&founders, places);
    let after = Ring::new(&SERVERS, places);

    let moved: Vec<String> = keys().filter(|key| before.server_of(key) != after.server_of(key)).collect();

    assert!(!moved.is_empty(), "no key moves");
    for key in moved {
        assert_eq!(after.server_of(&key), newcomer, "{key}");
    }
}

/// Returns how many keys each server gets if it has this many places, in ascending order.
fn shares(places: u32) -> [usize; SERVERS.len()] {
    let ring = Ring::new(&SERVERS, places);
    let mut shares = [0; SERVERS.len()];
    for key in keys() {
        shares[ring.server_of(&key).index()] += 1;
    }
    shares.sort_unstable();
    shares
}

#[test]
fn one_place_for_each_server_gives_uneven_shares() {
    let [least, .., most] = shares(1);

    assert!(most > 2 * least, "{least} to {most}");
}

#[test]
fn a_hundred_places_give_each_server_20_to_30_percent() {
    let [least, .., most] = shares(100);

    assert!(least > KEYS * 20 / 100, "{least} of {KEYS}");
    assert!(most < KEYS * 30 / 100, "{most} of {KEYS}");
}
