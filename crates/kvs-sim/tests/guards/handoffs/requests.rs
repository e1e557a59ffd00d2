//! Which requests wait for a handoff, in which keys move to their new owner.
//!
//! A view is a version of the shard map: `view S2 = S2` announces one in which S2 owns all keys.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// S1 has all keys. If S2 joins, it gets `b`, but not `a`.
const SERVERS: &str = "zoo sharded routing=sticky shards=1 spares=2 retry-after=60s";
/// A1 and A2 have all keys, and don't gossip by themselves. B1 is a server of the spare shard B.
const REPLICAS: &str =
    "zoo sharded-replicated values=mv-register shards=1 spares=2 replicas=2 rumors=off anti-entropy-interval=60s";

#[test]
fn request_is_served_as_soon_as_its_key_arrives() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         hold Handoff
         view S2 = S2
         get x
         run 100ms
         expect C1 pending
         release Handoff
         run 50ms
         expect C1 1"
    ));
}

#[test]
fn read_of_all_keys_waits_for_the_handoff() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         drop next Handoff
         view S2 = S2
         getall -> S2 expect x = 1"
    ));
}

/// S1 owns `a`, and waits for the keys of S2.
#[test]
fn key_that_stays_is_served_during_a_handoff() {
    Run::play(
        "zoo sharded routing=sticky shards=2
         hold Handoff
         leave S2
         put a=1 expect ok",
    );
}

#[test]
fn only_reads_wait_for_the_handoff_if_values_can_be_merged() {
    Run::play(&format!(
        "{REPLICAS}
         hold Handoff
         view B = B1
         put x=1 expect ok
         get x
         run 1s
         expect C1 pending"
    ));
}

#[test]
fn server_that_changes_its_shard_serves_the_keys_that_it_brings_along() {
    Run::play(&format!(
        "{REPLICAS}
         put x=1 -> A1 expect ok
         hold Handoff
         view B = A1
         get x -> A1 expect 1"
    ));
}
