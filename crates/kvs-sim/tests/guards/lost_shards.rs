//! Shards that an administrator has declared `lost`, so that the others stop waiting for them. Their servers may still
//! be running.
//!
//! `view S2 = S2` announces a shard map in which S2 owns all keys. The old owner then sends those in a `Handoff`.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use super::run::Run;

/// S1 has all keys, and S2 and S3 are spares. C1 is the client.
const SERVERS: &str = "zoo sharded routing=sticky shards=1 spares=2 journal=on";
/// Shard A, with the replicas A1 and A2, has all keys. B1 and CR1 are servers of the spare shards B and C. Values are
/// mergeable, so a write usually doesn't wait for a handoff.
const REPLICAS: &str = "zoo sharded-replicated values=mv-register shards=1 spares=2 replicas=2";

#[test]
fn lost_shard_gets_no_handoff_even_if_it_asks() {
    let run = Run::play(&format!(
        "{SERVERS}
         hold Handoff
         join S2
         run 100ms"
    ));

    let later = run.then(
        "lost S2
         run 1s",
    );

    assert_ne!(later.sent("HandoffRequest S2->S1"), 0, "S2 must ask for its keys");
    assert_eq!(later.sent("Handoff"), 0, "S1 must not send keys to the lost S2");
}

#[test]
fn late_acknowledgment_of_a_lost_shard_deletes_no_keys() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         hold HandoffAck S2->S1
         view S2 = S2
         run 100ms
         lost S2
         deliver HandoffAck S2->S1
         crash S2
         view S1 = S1
         run 1s
         expect S1 x = 1"
    ));
}

#[test]
fn handoff_to_another_shard_is_still_resent() {
    let run = Run::play(&format!(
        "{SERVERS}
         crash S2
         hold HandoffAck
         view S2 = S2 | S3 = S3
         lost S2
         run 1s"
    ));

    let later = run.then("run 1s");

    assert_ne!(later.sent("Handoff S1->S3"), 0, "S1 must keep resending to S3");
}

#[test]
fn lost_shard_serves_no_key() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         lost S1
         get x expect unavailable"
    ));
}

#[test]
fn lost_shard_serves_no_read_of_all_keys() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         lost S1
         getall -> S1 expect unavailable"
    ));
}

#[test]
fn lost_shard_accepts_no_write_even_if_values_can_be_merged() {
    Run::play(&format!(
        "{REPLICAS}
         lost A
         put x=1 expect unknown
         expect A1 x = none
         expect A2 x = none"
    ));
}

#[test]
fn server_remembers_after_a_crash_that_its_shard_is_lost() {
    Run::play(&format!(
        "{SERVERS}
         lost S1
         run 5s
         crash S1
         restart S1
         get x expect unavailable"
    ));
}

/// After its restart, S3 hears again that S1 was once lost. It must still wait for the keys of S1.
#[test]
fn new_owner_waits_for_the_handoff_of_a_lost_shard_that_has_returned() {
    Run::play(&format!(
        "{SERVERS}
         lost S1
         view S2 = S2
         view S1 = S1
         run 1s

         put x=1 expect ok
         hold Handoff
         view S3 = S3
         run 100ms
         crash S3
         restart S3

         get x
         run 100ms
         expect C1 pending
         release Handoff
         run 100ms
         expect C1 1"
    ));
}

#[test]
fn key_on_its_way_to_a_lost_shard_goes_to_the_next_owner() {
    Run::play(&format!(
        "{REPLICAS}
         put x=1 expect ok
         crash B1
         view B = B1
         lost B
         view C = CR1
         run 1s
         expect CR1 x = 1"
    ));
}

#[test]
fn server_that_was_down_stops_waiting_when_it_hears_of_the_loss() {
    Run::play(&format!(
        "{SERVERS}
         crash S1
         crash S2
         lost S1
         view S2 = S2
         restart S2
         put x=1 -> S2 expect ok"
    ));
}

/// S1 still has `x`, and S3 takes over from S2 alone.
#[test]
fn value_that_cannot_be_merged_reaches_a_third_server() {
    for order in ["lost S2\nview S3 = S3", "view S3 = S3\nrun 1s\nlost S2"] {
        Run::play(&format!(
            "{SERVERS}
             put x=1 expect ok
             crash S2
             view S2 = S2
             run 100ms
             {order}
             get x -> S3 expect 1
             run 1s
             expect S1 x = none"
        ));
    }
}

#[test]
fn next_owner_serves_no_key_of_a_lost_shard_while_an_old_owner_is_silent() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         crash S2
         view S2 = S2
         run 5s
         crash S1
         lost S2
         view S3 = S3
         get x -> S3 expect unavailable
         crash S3
         restart S3
         restart S1
         get x -> S3 expect 1"
    ));
}

#[test]
fn next_owner_stops_waiting_once_the_silent_server_is_lost_too() {
    Run::play(&format!(
        "{SERVERS}
         view S2 = S2
         run 1s
         crash S1
         crash S2
         lost S2
         view S3 = S3
         lost S1
         put x=1 -> S3 expect ok"
    ));
}

#[test]
fn repeated_handoff_for_a_lost_shard_brings_no_deleted_key_back() {
    Run::play(&format!(
        "{SERVERS}
         put x=1 expect ok
         crash S2
         view S2 = S2
         run 100ms
         hold HandoffAck
         lost S2
         view S3 = S3
         delete x -> S3 expect ok
         run 1s
         get x -> S3 expect none"
    ));
}
