//! A request to a sharded store reaches a server that has its key.

use crate::helpers::run;

#[test]
fn misrouted_requests_are_forwarded_and_answered() {
    run("zoo sharded routing=sticky misrouted=forwarded
         C1: put x=1 -> S1 expect ok
         expect mark \"sees that another shard owns the key\" S1
         expect S3 x = 1
         C2: get x -> S2 expect 1
         drop next Response S3->S1
         C1: put x=2 -> S1 expect ok
         C2: get x expect 2");
}

/// A write that anti-entropy has spread survives the loss of any two of three replicas.
#[test]
fn last_of_three_replicas_still_serves_its_keys() {
    for (one, other, left) in [("B1", "B2", "B3"), ("B1", "B3", "B2"), ("B2", "B3", "B1")] {
        run(&format!(
            "zoo sharded-replicated values=mv-register shards=2
             put x=1 expect ok
             put acl=2 expect ok
             settle
             wipe {one}
             wipe {other}
             get x -> {left} expect 1
             get acl -> {left} expect 2
             expect durable holds"
        ));
    }
}

/// A server outside the view stores nothing and refuses requests.
#[test]
fn server_outside_the_view_refuses_requests() {
    run("zoo sharded-causal replicas=2 misrouted=refused
         put x=1 -> CR1 expect ok
         expect mark \"refuses the request, because its shard can't serve it\" CR1
         expect CR1 x = none
         expect B1 x = 1
         leave B2
         settle
         get x -> B2 expect 1
         expect mark \"refuses the request, because its shard can't serve it\" B2
         expect B2 x = none");
}
