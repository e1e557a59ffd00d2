//! Shards that an administrator has declared lost, and whose servers may still be running.

use super::run::Run;

const SERVERS: &str = "zoo sharded routing=sticky shards=1 spares=2 journal=on";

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

    assert_ne!(later.sent("HandoffRequest S2->S1"), 0);
    assert_eq!(later.sent("Handoff"), 0);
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

    assert_ne!(later.sent("Handoff S1->S3"), 0);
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
fn lost_shard_takes_no_write_that_could_be_merged() {
    Run::play(
        "zoo sharded-replicated values=mv-register shards=1 spares=1
         lost A
         put x=1 expect unknown",
    );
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

/// The restarted S3 hears of the old loss again.
#[test]
fn shard_that_returns_in_a_later_view_is_waited_for() {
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
         release Handoff
         run 100ms
         expect C1 1"
    ));
}

#[test]
fn merged_values_for_a_lost_shard_go_to_their_next_owner() {
    Run::play(
        "zoo sharded-replicated values=mv-register shards=1 spares=2 replicas=2
         put x=1 expect ok
         crash B1
         view B = B1
         lost B
         view C = CR1
         run 1s
         expect CR1 x = 1",
    );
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
