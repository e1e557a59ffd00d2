//! What a replica does with keys that arrive after the shard map has changed, in a handoff or by gossip.
//!
//! Shard A begins with all keys, on the replicas A1 and A2. B1, B2 and CR1 are servers of the spare shards B and C.
//! `view C = CR1` announces a map (a view) whose only shard, C, consists of the server CR1.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// A1 and A2 have all keys, and don't gossip by themselves. If shard B joins, it gets `x`, but not `a`.
const REPLICAS: &str =
    "zoo sharded-replicated values=mv-register shards=1 spares=2 replicas=2 rumors=off anti-entropy-interval=60s";

/// B1 has finished its own handoff, and has no timer left, when the key arrives.
#[test]
fn late_keys_for_another_shard_are_passed_on() {
    Run::play(&format!(
        "{REPLICAS}
         put x=1 -> A2 expect ok
         hold from A2
         view B = B1
         view C = CR1
         run 1s
         expect CR1 x = none
         deliver Handoff A2->B1
         run 50ms
         expect CR1 x = 1"
    ));
}

#[test]
fn late_keys_for_another_shard_are_on_disk_before_they_are_acknowledged() {
    Run::play(&format!(
        "{REPLICAS} journal=on
         put x=1 -> A2 expect ok
         hold Handoff A2->B1
         view B = B1
         view C = CR1
         run 100ms
         cut B1 | CR1
         release Handoff A2->B1
         run 100ms
         crash B1
         restart B1
         heal
         run 1s
         expect CR1 x = 1"
    ));
}

#[test]
fn late_gossip_is_forwarded_to_the_new_owner() {
    for gossip in ["Mail", "Rumor"] {
        Run::play(&format!(
            "zoo sharded-replicated values=mv-register shards=1 spares=1 replicas=2 direct-mail=on anti-entropy=off
             hold from A2
             put x=1 -> A2
             run 600ms
             join B1
             run 1s
             deliver {gossip} A2->A1
             run 50ms
             expect B1 x = 1"
        ));
    }
}

#[test]
fn late_mail_is_forwarded_even_while_a_view_is_pending() {
    Run::play(&format!(
        "{REPLICAS} direct-mail=on
         hold from A2
         put x=1 -> A2
         run 50ms
         hold HandoffAck
         join B1
         join B2
         deliver Mail A2->A1
         run 50ms
         expect B1 x = 1"
    ));
}

#[test]
fn rumor_from_a_former_replica_is_merged_but_not_answered() {
    let run = Run::play(
        "zoo sharded-replicated values=mv-register shards=1 spares=1 replicas=2 anti-entropy=off
         put x=1 -> A2 expect ok
         view A = A1 -> A1
         run 1s
         expect A1 x = 1",
    );

    assert_eq!(run.sent("RumorAck"), 0, "A1 must not answer A2, which has left");
}

#[test]
fn rumor_with_a_departed_key_is_still_answered() {
    let run = Run::play(
        "zoo sharded-replicated values=mv-register shards=1 spares=1 replicas=2 anti-entropy=off
         hold Rumor
         put x=1 -> A2
         run 600ms
         join B1
         deliver Rumor A2->A1",
    );

    assert_eq!(run.sent("RumorAck A1->A2"), 1, "A1 must answer although `x` has moved");
}
