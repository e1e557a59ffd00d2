//! To which server a client's router sends the retry of a request that got no reply.

use kvs_process::process::NodeId;
use kvs_process::routing::{ClientRouter, RetryPolicy, RoutingOptions};

use super::router;

/// The server that has not replied, and the next one in its shard.
const SILENT: NodeId = NodeId(5);
const NEXT: NodeId = NodeId(3);

/// Where the retry of each kind of request goes.
struct RetryTargets {
    read: NodeId,
    write: NodeId,
}

#[derive(Clone, Copy, PartialEq)]
enum ChosenBy {
    Router,
    User,
}

fn retry_targets(router: &ClientRouter, chosen_by: ChosenBy) -> RetryTargets {
    let [read, write] =
        [false, true].map(|is_write| router.retry_target(SILENT, chosen_by == ChosenBy::User, is_write));
    RetryTargets { read, write }
}

#[test]
fn sticky_router_retries_at_the_same_server() {
    let router = router(RoutingOptions::Sticky, RetryPolicy::SameServer);

    let retries = retry_targets(&router, ChosenBy::Router);

    assert_eq!(retries.read, SILENT);
    assert_eq!(retries.write, SILENT);
}

#[test]
fn router_that_seeks_the_leader_retries_at_the_next_server() {
    let router = router(RoutingOptions::Leader, RetryPolicy::SameServer);

    let retries = retry_targets(&router, ChosenBy::Router);

    assert_eq!(retries.read, NEXT);
    assert_eq!(retries.write, NEXT);
}

#[test]
fn policy_reads_anywhere_retries_only_reads_at_the_next_server() {
    let router = router(RoutingOptions::Sticky, RetryPolicy::ReadsAnywhere);

    let retries = retry_targets(&router, ChosenBy::Router);

    assert_eq!(retries.read, NEXT);
    assert_eq!(retries.write, SILENT);
}

#[test]
fn policy_anywhere_retries_all_requests_at_the_next_server() {
    let router = router(RoutingOptions::Sticky, RetryPolicy::Anywhere);

    let retries = retry_targets(&router, ChosenBy::Router);

    assert_eq!(retries.read, NEXT);
    assert_eq!(retries.write, NEXT);
}

#[test]
fn only_policy_anywhere_leaves_a_server_that_the_user_has_chosen() {
    for (options, policy, expected) in [
        (RoutingOptions::Sticky, RetryPolicy::SameServer, SILENT),
        (RoutingOptions::Leader, RetryPolicy::SameServer, SILENT),
        (RoutingOptions::Sticky, RetryPolicy::ReadsAnywhere, SILENT),
        (RoutingOptions::Sticky, RetryPolicy::Anywhere, NEXT),
    ] {
        let retries = retry_targets(&router(options, policy), ChosenBy::User);

        assert_eq!(retries.read, expected, "{options:?}, {policy:?}");
        assert_eq!(retries.write, expected, "{options:?}, {policy:?}");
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
