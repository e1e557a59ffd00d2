//! Which servers of a sharded store serve a request for a key.
//!
//! In the store `sharded`, each of S1 to S3 is a shard, and S3 owns `x`. In the others, B1 to B3 are the replicas of
//! shard B, which owns `x` and `acl`. C1 and C2 are clients.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use crate::helpers::run;

#[test]
fn misrouted_request_is_forwarded_to_the_owner_of_its_key() {
    run("zoo sharded routing=sticky misrouted=forwarded
         C1: put x=1 -> S1 expect ok
         expect mark \"sees that another shard owns the key\" S1
         expect S3 x = 1
         C2: get x -> S2 expect 1");
}

#[test]
fn forwarded_request_survives_a_lost_response() {
    run("zoo sharded routing=sticky misrouted=forwarded
         C1: put x=1 -> S1 expect ok
         drop next Response S3->S1
         C1: put x=2 -> S1 expect ok
         C2: get x expect 2");
}

/// A write that anti-entropy has spread survives the loss of any two of three replicas.
#[test]
fn last_of_three_replicas_still_serves_its_keys() {
    for (one, other, survivor) in [("B1", "B2", "B3"), ("B1", "B3", "B2"), ("B2", "B3", "B1")] {
        run(&format!(
            "zoo sharded-replicated values=mv-register shards=2
             put x=1 expect ok
             put acl=2 expect ok
             settle
             wipe {one}
             wipe {other}
             get x -> {survivor} expect 1
             get acl -> {survivor} expect 2
             expect durable holds"
        ));
    }
}

/// CR1 belongs to no shard. The put succeeds because the client then tries another server.
#[test]
fn server_without_a_shard_refuses_requests() {
    run("zoo sharded-causal replicas=2 misrouted=refused
         put x=1 -> CR1 expect ok
         expect mark \"refuses the request, because its shard can't serve it\" CR1
         expect CR1 x = none
         expect B1 x = 1");
}

#[test]
fn server_that_has_left_its_shard_refuses_requests() {
    run("zoo sharded-causal replicas=2 misrouted=refused
         put x=1 expect ok
         leave B2
         settle
         get x -> B2 expect 1
         expect mark \"refuses the request, because its shard can't serve it\" B2
         expect B2 x = none");
}
