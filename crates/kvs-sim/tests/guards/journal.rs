//! What a server writes to its journal, and when. The journal is a log of records on disk, which a checkpoint of the
//! whole state replaces from time to time.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use super::run::Run;

/// Two replicas with journals, and without anti-entropy, which would repair a lost write.
const REPLICAS: &str = "zoo replicated replicas=2 journal=on anti-entropy=off";

#[test]
fn checkpoints_keep_the_journal_from_growing() {
    for (store, server) in [
        ("local journal=on", "S1"),
        ("primary-backup journal=on", "S1"),
        ("linearizable checkpoint-frequency=2", "A1"),
        ("smr snapshot-every=2", "N1"),
    ] {
        let early = Run::play(&format!(
            "zoo {store} limits=small
             traffic every 200ms keys 1 reads 0%
             run 1s"
        ));

        let late = early.then("run 5s");

        // The run is now six times as long, so a journal that kept every write would grow about sixfold.
        let before = early.bytes_on_disk(server);
        let after = late.bytes_on_disk(server);
        assert!(after < 3 * before, "{store}: grew from {before} to {after} bytes");
    }
}

#[test]
fn gossiped_value_survives_a_crash() {
    Run::play(&format!(
        "{REPLICAS} rumors=off direct-mail=on
         put x=1 -> R1
         run 5s
         crash R2
         restart R2
         expect R2 x = 1"
    ));
}

#[test]
fn reply_to_a_retry_waits_until_the_write_is_on_disk() {
    Run::play(
        "zoo local journal=on sync-latency=500ms retry-after=300ms
         put x=1
         run 400ms
         expect C1 pending
         run 1s
         expect C1 ok",
    );
}

#[test]
fn gossip_waits_until_the_write_is_on_disk() {
    Run::play(&format!(
        "{REPLICAS} direct-mail=on gossip-interval=50ms sync-latency=500ms
         put x=1 -> R1
         run 400ms
         expect R2 x = none
         run 1s
         expect R2 x = 1"
    ));
}

/// The first restart reads the clock from a record, and the second from a checkpoint.
#[test]
fn write_after_a_crash_wins_although_the_clock_was_set_back() {
    Run::play(&format!(
        "{REPLICAS} values=lww timestamps=wall-clock
         clock R1 +60s
         C1: put x=1 -> R1 expect ok
         clock R1 +0s
         crash R1
         restart R1
         run 5s
         crash R1
         restart R1
         C2: put x=2 -> R1 expect ok
         expect R1 x = 2"
    ));
}

#[test]
fn idle_replica_writes_nothing() {
    let run = Run::play(&format!(
        "{REPLICAS}
         put x=1 -> R1
         run 5s"
    ));

    let later = run.then("run 5s");

    assert_eq!(later.bytes_on_disk("R1"), run.bytes_on_disk("R1"));
}

#[test]
fn server_without_a_journal_writes_nothing() {
    let run = Run::play(
        "zoo local
         put x=1
         run 3s",
    );

    assert_eq!(run.bytes_on_disk("S1"), 0);
}

/// The first restart reads the response from a record, and the second from a checkpoint.
#[test]
fn retry_is_recognized_after_two_crashes() {
    for (store, server) in [("local", "S1"), ("replicated values=lww", "R1")] {
        Run::play(&format!(
            "zoo {store} journal=on retry-after=60s
             drop next Response
             C1: put x=1 -> {server}
             run 100ms
             C2: put x=2 -> {server} expect ok
             crash {server}
             restart {server}
             run 5s
             crash {server}
             restart {server}
             fire Retry C1
             run 100ms
             expect C1 ok
             expect {server} x = 2"
        ));
    }
}
