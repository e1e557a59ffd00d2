//! Routing without a cluster: which server a router picks, where a shard map places keys, and which maps are valid.

use std::sync::Arc;

use kvs_process::process::NodeId;
use kvs_process::routing::hash::HashInput;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::ring::{RingOptions, RingRouter};
use kvs_process::routing::view::{Shard, ShardName, ShardView, ViewError};
use kvs_process::routing::{ClientRouter, RetryPolicy, RoutingOptions};

fn shard(name: &str, nodes: &[u32]) -> Shard {
    Shard {
        name: ShardName::new(name).expect("a valid name"),
        nodes: nodes.iter().copied().map(NodeId).collect(),
    }
}

fn view(epoch: u32, shards: &[Shard]) -> Arc<ShardView> {
    Arc::new(ShardView {
        epoch,
        shards: shards.into(),
    })
}

/// Returns a router in epoch 2, for one shard with the servers 0 to 2 and another with 3 to 5.
fn router(options: RoutingOptions, policy: RetryPolicy) -> ClientRouter {
    let view = view(2, &[shard("A", &[0, 1, 2]), shard("B", &[3, 4, 5])]);
    let map = ShardMap::new(Placement::Modulo, view);
    ClientRouter::new(options, HashInput::Bytes, map.into(), 0, policy)
}

/// Returns the server of each shard that gets the next request.
fn targets(router: &ClientRouter) -> [u32; 2] {
    [0, 1].map(|shard| router.server(shard).expect("a server").0)
}

#[test]
fn router_installs_only_newer_views() {
    for (epoch, is_newer, expected) in [(1, false, [0, 3]), (2, false, [0, 3]), (3, true, [6, 7])] {
        let mut router = router(RoutingOptions::Sticky, RetryPolicy::SameServer);

        let is_installed = router.install(&view(epoch, &[shard("A", &[6]), shard("B", &[7])]));

        assert_eq!(is_installed, is_newer, "epoch {epoch}");
        assert_eq!(targets(&router), expected, "epoch {epoch}");
    }
}

#[test]
fn only_a_router_that_seeks_the_leader_follows_a_response() {
    for (options, expected) in [(RoutingOptions::Leader, [2, 3]), (RoutingOptions::Sticky, [0, 3])] {
        let mut router = router(options, RetryPolicy::Anywhere);

        router.on_response(NodeId(2));

        assert_eq!(targets(&router), expected, "{options:?}");
    }
}

#[test]
fn router_leaves_a_server_that_has_declined() {
    let mut router = router(RoutingOptions::Leader, RetryPolicy::Anywhere);

    router.on_declined(NodeId(3));

    assert_eq!(targets(&router), [0, 4]);
}

#[test]
fn router_forgets_a_leader_that_has_left_its_shard() {
    let mut router = router(RoutingOptions::Leader, RetryPolicy::Anywhere);
    router.follow(NodeId(2));

    router.install(&view(3, &[shard("A", &[0, 1]), shard("B", &[3])]));

    assert_eq!(targets(&router), [0, 3]);
}

#[test]
fn round_robin_goes_on_after_a_retry_elsewhere() {
    let mut router = router(RoutingOptions::RoundRobin, RetryPolicy::Anywhere);
    router.prefer(NodeId(2));

    router.rotate();

    assert_eq!(targets(&router), [1, 4]);
}

#[test]
fn retry_changes_the_server_only_if_the_policy_allows_it() {
    // The targets are for a read and a write, and then for both with a server that the user has named.
    // Server 5 has not replied, and the next one in its shard is 3.
    for (options, policy, expected) in [
        (RoutingOptions::Sticky, RetryPolicy::SameServer, [5, 5, 5, 5]),
        (RoutingOptions::Leader, RetryPolicy::SameServer, [3, 3, 5, 5]),
        (RoutingOptions::Sticky, RetryPolicy::ReadsAnywhere, [3, 5, 5, 5]),
        (RoutingOptions::Sticky, RetryPolicy::Anywhere, [3, 3, 3, 3]),
    ] {
        let router = router(options, policy);
        let requests = [(false, false), (false, true), (true, false), (true, true)];

        let targets = requests.map(|(is_named, is_write)| router.retry_target(NodeId(5), is_named, is_write).0);

        assert_eq!(targets, expected, "{options:?}, {policy:?}");
    }
}

#[test]
fn targets_are_fixed_only_if_no_retry_changes_the_server() {
    for (options, policy, is_fixed) in [
        (RoutingOptions::Sticky, RetryPolicy::SameServer, true),
        (RoutingOptions::Leader, RetryPolicy::SameServer, false),
        (RoutingOptions::Sticky, RetryPolicy::ReadsAnywhere, false),
        (RoutingOptions::Sticky, RetryPolicy::Anywhere, false),
    ] {
        let router = router(options, policy);

        assert_eq!(router.has_fixed_targets(), is_fixed, "{options:?}, {policy:?}");
    }
}

#[test]
fn giving_up_changes_the_server_only_if_the_policy_asks_for_it() {
    for (options, policy, expected) in [
        (RoutingOptions::Sticky, RetryPolicy::SameServer, [0, 3]),
        (RoutingOptions::Leader, RetryPolicy::SameServer, [1, 3]),
        (RoutingOptions::Sticky, RetryPolicy::ReadsAnywhere, [1, 3]),
        (RoutingOptions::Sticky, RetryPolicy::Anywhere, [0, 3]),
    ] {
        let mut router = router(options, policy);

        router.on_give_up(NodeId(0));

        assert_eq!(targets(&router), expected, "{options:?}, {policy:?}");
    }
}

#[test]
fn restricted_router_skips_servers_that_are_down_unless_all_of_a_shard_are() {
    let router = router(RoutingOptions::Sticky, RetryPolicy::Anywhere);

    let router = router.restricted_to(NodeId(2), |node| [1, 2].contains(&node.0));

    // Server 2 is the second of those left in shard A, so shard B also begins at its second server.
    assert_eq!(targets(&router), [2, 4]);
}

#[test]
fn virtual_node_owns_its_own_position_and_the_ring_wraps_around() {
    let options = RingOptions {
        virtual_nodes: 1,
        ..RingOptions::default()
    };
    let ring = RingRouter::new(options, ["A", "B"]);
    let [first, last] = ring.points() else {
        panic!("expected two virtual nodes: {:?}", ring.points())
    };

    assert_eq!(ring.owner(last.position), Some(last.member));
    assert_eq!(ring.owner(last.position + 1), Some(first.member));
}

#[test]
fn new_replica_gets_keys_only_from_its_own_shard() {
    let before = ShardMap::new(Placement::Modulo, view(1, &[shard("A", &[0]), shard("B", &[2])]));
    let after = before.with_view(view(2, &[shard("A", &[0, 1]), shard("B", &[2])]));

    let sources = after.handoff_sources(&before, NodeId(1));

    assert_eq!(sources.iter().map(ShardName::as_str).collect::<Vec<_>>(), ["A"]);
}

#[test]
fn one_bad_shard_makes_a_view_invalid() {
    for (third, error) in [
        (shard("A", &[2]), ViewError::SameName),
        (shard("C", &[0]), ViewError::DuplicateNode),
        (shard("C", &[]), ViewError::EmptyShard),
    ] {
        let view = view(1, &[shard("A", &[0]), shard("B", &[1]), third]);

        assert_eq!(view.validate(), Err(error));
    }
}

#[test]
fn view_has_at_most_64_shards() {
    let shards: Vec<Shard> = (0..65).map(|node| shard(&format!("S{node}"), &[node])).collect();

    assert_eq!(view(1, &shards[..64]).validate(), Ok(()));
    assert_eq!(view(1, &shards).validate(), Err(ViewError::TooManyShards));
}

#[test]
fn shard_name_is_one_short_word() {
    assert!(ShardName::new("eu-west_1").is_some());
    for name in ["", "eu west", &"a".repeat(ShardName::CHARS_MAX + 1)] {
        assert_eq!(ShardName::new(name), None, "{name:?}");
    }
}
