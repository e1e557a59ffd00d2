//! How keys and shard maps get from one server to another.

use kvs_core::sharding::{HANDED_OVER, INSTALLED};

use super::run::Run;

/// S1 has all keys. If S2 joins, it gets `b`, but not `a`.
const SERVERS: &str = "zoo sharded routing=sticky shards=1 spares=2 retry-after=60s";
/// A1 and A2 have all keys, and don't gossip by themselves. If shard B joins, it gets `x`, but not `a`.
const REPLICAS: &str =
    "zoo sharded-replicated values=mv-register shards=1 spares=2 replicas=2 rumors=off anti-entropy-interval=60s";

#[test]
fn joining_shard_costs_one_handoff_from_each_old_owner() {
    let run = Run::play(
        "zoo sharded routing=sticky shards=2
         join S3
         run 1s",
    );

    assert_eq!(run.sent("Handoff"), 2);
    assert_eq!(run.sent("HandoffRequest"), 0);
    assert_eq!(run.timers("S1"), 0);
    assert_eq!(run.timers("S3"), 0);
}

#[test]
fn server_asks_only_for_the_handoffs_that_it_lacks() {
    let run = Run::play(
        "zoo sharded routing=sticky shards=2
         hold Handoff S1->S3
         join S3
         run 400ms",
    );

    assert_eq!(run.sent("HandoffRequest S3->S1"), 1);
    assert_eq!(run.sent("HandoffRequest S3->S2"), 0);
}

/// After 300 ms, S2 also asks for the handoff.
#[test]
fn handoff_waits_until_the_view_is_on_disk() {
    let run = Run::play(&format!(
        "{SERVERS} journal=on sync-latency=500ms
         join S2
         run 400ms"
    ));

    assert_eq!(run.sent("Handoff"), 0);
}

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
fn departing_keys_survive_a_crash() {
    let run = Run::play(&format!(
        "{SERVERS} journal=on
         put x=1 expect ok
         cut S1 | S2
         view S2 = S2
         run 100ms
         crash S1
         restart S1
         heal
         get x expect 1
         run 100ms"
    ));

    assert_eq!(run.marks("S1", HANDED_OVER), 1);
}

#[test]
fn finished_handoff_is_not_repeated_after_a_crash() {
    let run = Run::play(&format!(
        "{SERVERS} journal=on
         put x=1 expect ok
         view S2 = S2
         run 5s
         crash S1
         restart S1
         run 1s"
    ));

    assert_eq!(run.sent("Handoff"), 1);
}

#[test]
fn new_owner_with_a_journal_remembers_even_an_empty_handoff() {
    Run::play(&format!(
        "{SERVERS} journal=on
         view S2 = S2
         run 100ms
         crash S1
         crash S2
         restart S2
         view S2 = S2 -> C1 S2
         get x expect none"
    ));
}

#[test]
fn new_owner_without_a_journal_asks_for_the_keys_again() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         hold HandoffAck
         view S2 = S2
         run 100ms
         crash S2
         restart S2
         get x expect 1"
    ));
}

/// Back in the second view, S1 would serve `a` again.
#[test]
fn view_that_is_entered_after_an_acknowledgment_survives_a_crash() {
    Run::play(&format!(
        "{SERVERS} journal=on
         C1: put a=1 expect ok
         hold HandoffAck *->S1
         join S2
         view S3 = S3
         deliver HandoffAck S2->S1
         C2: put a=2 expect ok
         crash S1
         restart S1
         C1: get a expect 2"
    ));
}

/// If S1 went through the views again, it would wait for S2 in the second one, where it owns `a`.
#[test]
fn server_without_a_journal_still_remembers_its_view() {
    Run::play(&format!(
        "{SERVERS}
         put a=1 expect ok
         join S2
         view S3 = S3
         run 1s
         crash S2
         crash S1
         restart S1
         get a expect 1"
    ));
}

#[test]
fn request_is_served_as_soon_as_its_key_arrives() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         hold Handoff
         view S2 = S2
         get x
         run 100ms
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
fn with_merged_values_only_reads_wait_for_the_handoff() {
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
fn one_replica_of_the_new_owner_is_enough_to_move_on() {
    let run = Run::play(&format!(
        "{REPLICAS}
         crash B2
         view B = B1 B2
         view B = B1
         run 100ms"
    ));

    assert_eq!(run.marks("A1", INSTALLED), 2);

    let later = run.then("run 1s");

    assert_eq!(later.sent("Handoff A1->B2"), 0);
}

#[test]
fn server_does_not_move_on_before_a_new_replica_of_its_shard_answers() {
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

    assert_eq!(run.sent("RumorAck"), 0);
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

    assert_eq!(run.sent("RumorAck A1->A2"), 1);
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
