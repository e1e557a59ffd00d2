//! To which server a client's router sends the next request.
//!
//! Shard A has the servers 0 to 2, and shard B has 3 to 5. So the targets of a new router are `[0, 3]`.

use kvs_process::process::NodeId;
use kvs_process::routing::{ClientRouter, RetryPolicy, RoutingOptions};

use super::{EPOCH, router, shard, view};

/// Returns the server of each shard that gets the next request.
fn targets(router: &ClientRouter) -> [usize; 2] {
    [0, 1].map(|shard| router.server(shard).expect("a server").index())
}

#[test]
fn router_installs_a_newer_view() {
    let mut router = router(RoutingOptions::Sticky, RetryPolicy::SameServer);

    let is_installed = router.install(&view(EPOCH + 1, &[shard("A", &[6]), shard("B", &[7])]));

    assert!(is_installed);
    assert_eq!(targets(&router), [6, 7]);
}

#[test]
fn router_ignores_a_view_that_is_not_newer() {
    for epoch in [EPOCH - 1, EPOCH] {
        let mut router = router(RoutingOptions::Sticky, RetryPolicy::SameServer);

        let is_installed = router.install(&view(epoch, &[shard("A", &[6]), shard("B", &[7])]));

        assert!(!is_installed, "epoch {epoch}");
        assert_eq!(targets(&router), [0, 3], "epoch {epoch}");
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

    router.install(&view(EPOCH + 1, &[shard("A", &[0, 1]), shard("B", &[3])]));

    assert_eq!(targets(&router), [0, 3]);
}

#[test]
fn round_robin_keeps_its_order_after_a_retry_at_another_server() {
    let mut router = router(RoutingOptions::RoundRobin, RetryPolicy::Anywhere);
    router.prefer(NodeId(2));

    router.rotate();

    assert_eq!(targets(&router), [1, 4]);
}

#[test]
fn giving_up_changes_the_server_only_if_the_policy_asks_for_it() {
    for (options, policy, expected) in [
        (RoutingOptions::Sticky, RetryPolicy::SameServer, [0, 3]),
        (RoutingOptions::Leader, RetryPolicy::SameServer, [1, 3]),
        (RoutingOptions::Sticky, RetryPolicy::ReadsAnywhere, [1, 3]),
        // Each retry has already moved on to the next server.
        (RoutingOptions::Sticky, RetryPolicy::Anywhere, [0, 3]),
    ] {
        let mut router = router(options, policy);

        router.on_give_up([NodeId(0)]);

        assert_eq!(targets(&router), expected, "{options:?}, {policy:?}");
    }
}

#[test]
fn restricted_router_skips_servers_that_are_down_unless_all_of_a_shard_are() {
    let router = router(RoutingOptions::Sticky, RetryPolicy::Anywhere);
    let up = [NodeId(1), NodeId(2)];

    let router = router.restricted_to(NodeId(2), |node| up.contains(&node));

    // Server 2 is the second of those left in shard A, so shard B also begins at its second server.
    assert_eq!(targets(&router), [2, 4]);
}
