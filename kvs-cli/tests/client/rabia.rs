//! The requests that only the Rabia store supports.

use std::process::Stdio;
use std::time::{Duration, Instant};

use super::{Cluster, not_found, success};
use crate::program::KEY_NOT_FOUND;
use crate::servers::Server;

/// The steps share one cluster, because it takes long to start. Each one continues with the keys of the one before.
#[test]
fn rabia_answers_each_of_its_special_requests() {
    let cluster = Cluster::start("smr");

    assert_batch_replies_to_each_step(&cluster);
    assert_queries_see_the_stored_keys(&cluster);
    assert_subscriber_hears_only_of_its_prefix(&cluster);
    assert_clear_removes_all_keys(&cluster);
    assert_value_expires_after_its_ttl(&cluster);
}

fn assert_batch_replies_to_each_step(cluster: &Cluster) {
    assert_eq!(cluster.request("batch put a=1, put b=2, get a"), success("ok, ok, 1"));
    assert_eq!(
        cluster.request("--json batch { get a, exists c }"),
        success(r#"{"outcome":"ok","results":[{"values":["1"]},{"exists":false}]}"#)
    );
}

fn assert_queries_see_the_stored_keys(cluster: &Cluster) {
    assert_eq!(cluster.request("exists a"), success("yes"));
    assert_eq!(cluster.request("exists c"), not_found("no"));
    assert_eq!(cluster.request("mget a b c"), success("a = 1, b = 2, c = none"));
    assert_eq!(cluster.request("keys"), success("a, b"));
    assert_eq!(cluster.request("--json size"), success(r#"{"outcome":"ok","size":2}"#));
}

fn assert_subscriber_hears_only_of_its_prefix(cluster: &Cluster) {
    let mut subscriber = Server::spawn(cluster.command("subscribe s").stdout(Stdio::piped())).unwrap();
    let mut lines = subscriber.stdout_lines();
    assert_eq!(lines.next().unwrap().unwrap(), "subscribed");

    assert_eq!(cluster.request("put other=1"), success("ok"));
    assert_eq!(cluster.request("put short=1 --ttl 300ms"), success("ok"));

    assert_eq!(lines.next().unwrap().unwrap(), "short = 1");
}

fn assert_clear_removes_all_keys(cluster: &Cluster) {
    assert_eq!(cluster.request("clear"), success("ok"));
    assert_eq!(cluster.request("all"), success("nothing"));
}

fn assert_value_expires_after_its_ttl(cluster: &Cluster) {
    assert_eq!(cluster.request("put short=1 --ttl 300ms"), success("ok"));

    let began = Instant::now();
    while cluster.request("get short").code != KEY_NOT_FOUND {
        assert!(began.elapsed() < Duration::from_secs(30), "the value never expires");
    }
}
