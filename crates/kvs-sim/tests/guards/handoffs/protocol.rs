//! The steps of a handoff: the old owner sends its keys in a `Handoff`, and waits for a `HandoffAck` before it enters a
//! later view.
//!
//! A view is a version of the shard map: `view S2 = S2` announces one in which S2 owns all keys.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::sharding::INSTALLED;

use crate::guards::run::Run;

/// S1 has all keys, and S2 and S3 are spares.
const SERVERS: &str = "zoo sharded routing=sticky shards=1 spares=2 retry-after=60s";
/// A1 and A2 have all keys, and don't gossip by themselves. B1 and B2 are the servers of the spare shard B.
const REPLICAS: &str =
    "zoo sharded-replicated values=mv-register shards=1 spares=2 replicas=2 rumors=off anti-entropy-interval=60s";

#[test]
fn joining_shard_costs_one_handoff_from_each_old_owner() {
    let run = Run::play(
        "zoo sharded routing=sticky shards=2
         join S3
         run 1s",
    );

    assert_eq!(run.sent("Handoff"), 2, "one each from S1 and S2");
    assert_eq!(run.sent("HandoffRequest"), 0, "S3 need not ask");
    assert_eq!(run.timers("S1"), 0, "no resend is pending");
    assert_eq!(run.timers("S3"), 0, "no request is pending");
}

/// A server asks for a missing handoff after 300 ms.
#[test]
fn server_asks_only_for_the_handoffs_that_it_lacks() {
    let run = Run::play(
        "zoo sharded routing=sticky shards=2
         hold Handoff S1->S3
         join S3
         run 400ms",
    );

    assert_eq!(run.sent("HandoffRequest S3->S1"), 1, "the handoff of S1 is missing");
    assert_eq!(run.sent("HandoffRequest S3->S2"), 0, "the handoff of S2 has arrived");
}

/// The view is announced only to S1.
#[test]
fn receiver_of_a_handoff_asks_for_the_view() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         view S2 = S2 -> S1
         run 400ms
         expect S2 x = 1"
    ));
}

#[test]
fn server_enters_the_next_view_once_one_replica_of_the_new_owner_has_the_keys() {
    let run = Run::play(&format!(
        "{REPLICAS}
         crash B2
         view B = B1 B2
         view B = B1
         run 100ms"
    ));

    assert_eq!(run.marks("A1", INSTALLED), 2, "A1 enters both views");
}

#[test]
fn handoff_is_not_resent_to_a_replica_that_has_left() {
    let run = Run::play(&format!(
        "{REPLICAS}
         crash B2
         view B = B1 B2
         view B = B1
         run 100ms"
    ));

    let later = run.then("run 1s");

    assert_eq!(later.sent("Handoff A1->B2"), 0, "B2 has left its shard");
}

#[test]
fn server_stays_in_its_view_until_a_new_replica_of_its_shard_acknowledges_the_handoff() {
    let run = Run::play(&format!(
        "{REPLICAS}
         leave A2
         hold HandoffAck
         join A2
         leave A1
         run 100ms"
    ));

    assert_eq!(
        run.marks("A1", INSTALLED),
        2,
        "A1 must not enter the last of the three new views"
    );
}

#[test]
fn only_server_of_a_shard_does_not_wait_for_its_own_handoff() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         view S2 = S1
         view S3 = S3
         run 1s
         expect S3 x = 1"
    ));
}
