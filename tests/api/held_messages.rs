//! `Cluster::messages` lets a test decide what happens to each message.

use kvs_zoo::prelude::*;

use crate::fixtures::library::{Library, RIGHT, library};
use crate::{assert_starts_with, why_invalid};

/// Executes all requests.
const OWNER: NodeId = NodeId(0);
/// Passes its requests to the owner, as `Forward` messages.
const FORWARDER: NodeId = NodeId(1);

/// Returns a cluster that holds two forwarded writes: first x=1, then x=2.
fn cluster_with_two_held_writes() -> Cluster<KeyValue, Library<RIGHT>> {
    let mut cluster = Cluster::new(&library::<RIGHT>(), Seed(1)).unwrap();
    cluster.messages().to(OWNER).kind("Forward").hold().unwrap();
    assert_eq!(cluster.client("Alice").at(FORWARDER).put("x", "1"), Err(Error::Unknown));
    assert_eq!(cluster.client("Alice").at(FORWARDER).put("x", "2"), Err(Error::Unknown));
    cluster
}

#[test]
fn drop_removes_only_the_oldest_message() {
    let mut cluster = cluster_with_two_held_writes();

    cluster.messages().from(FORWARDER).drop().unwrap();

    assert_eq!(cluster.messages().list().unwrap().len(), 1);
    cluster.messages().from(FORWARDER).deliver().unwrap();
    assert_eq!(cluster.client("Bob").at(OWNER).get("x"), Ok(Some("2".into())));
}

#[test]
fn drop_is_refused_if_there_is_no_message() {
    let mut cluster = Cluster::new(&library::<RIGHT>(), Seed(1)).unwrap();

    let why = why_invalid(cluster.messages().drop());

    assert_starts_with(&why, "no such message is in flight");
}

#[test]
fn repeat_adds_a_copy_that_is_held_too() {
    let mut cluster = cluster_with_two_held_writes();

    cluster.messages().from(FORWARDER).repeat().unwrap();

    assert_eq!(cluster.messages().list().unwrap().len(), 3);
    assert_eq!(cluster.client("Bob").at(OWNER).get("x"), Ok(None));
}
