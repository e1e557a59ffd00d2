//! A handoff, in which keys move to their new owner, survives the crash of either server.
//!
//! A view is a version of the shard map: `view S2 = S2` announces one in which S2 owns all keys.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::sharding::HANDED_OVER;

use crate::guards::run::Run;

/// S1 has all keys, and S2 and S3 are spares. If S2 joins, it gets `b`, but not `a`.
const SERVERS: &str = "zoo sharded routing=sticky shards=1 spares=2 retry-after=60s";

/// After 300 ms, S2 also asks for the handoff.
#[test]
fn handoff_waits_until_the_view_is_on_disk() {
    let run = Run::play(&format!(
        "{SERVERS} journal=on sync-latency=500ms
         join S2
         run 400ms"
    ));

    assert_eq!(run.sent("Handoff"), 0, "the view is not on disk yet");

    let later = run.then("run 150ms");

    assert_ne!(later.sent("Handoff"), 0, "the handoff must follow the sync at 500 ms");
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

    assert_eq!(run.marks("S1", HANDED_OVER), 1, "S1 must finish its handoff");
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

    assert_eq!(run.sent("Handoff"), 1, "only the one before the crash");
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

/// If S1 fell back to the view in which S2 has joined, it would serve its old value of `a`.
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

/// If S1 went through the views again, it would wait for S2 in the one after the join, where it still owns `a`.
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
