//! Tests the dependencies of a client's requests, and how long a causal store hides a write.

use kvs_core::server::PARKED;

use super::run::Run;

/// Two sites, of which the second gets no writes of shard A. Shard A owns `a` and `c`, and B owns `b` and `x`. C2 is
/// at the second site, and C1 and C3 are at the first.
const SITES: &str = "zoo sharded-causal replicas=2 journal=on anti-entropy-interval=60s retry-after=60s
                     hold Mail A1->A2";

/// Each key numbers its writes from 1, so the context of `y` would cover the first write of `x`.
#[test]
fn write_does_not_replace_an_unseen_sibling_because_of_another_key() {
    Run::play(
        "zoo replicated delivery=causal
         C1: put y=1 -> R1 expect ok
         C2: put x=1 -> R1 expect ok
         C1: put x=2 -> R1 expect ok
         expect R1 x = {1, 2}",
    );
}

#[test]
fn write_replaces_a_value_that_was_read_at_another_replica() {
    for values in ["mv-register", "dom-pair", "joined-clock"] {
        Run::play(&format!(
            "zoo replicated replicas=2 values={values}
             cut R1 | R2
             C1: put x=1 -> R1 expect ok
             C2: get x -> R1 expect 1
             C2: put x=2 -> R2 expect ok
             heal
             settle
             expect R1 x = 2"
        ));
    }
}

#[test]
fn client_carries_its_latest_timestamp_from_replica_to_replica() {
    Run::play(
        "zoo replicated values=lww
         cut R1 | R2 | R3
         clock R1 +5s
         put x=1 -> R1 expect ok
         get y -> R3 expect none
         put x=2 -> R2 expect ok
         heal
         settle
         expect R1 x = 2",
    );
}

#[test]
fn causal_delivery_does_not_wait_for_updates_of_another_shard() {
    Run::play(
        "zoo sharded-replicated values=mv-register shards=2 spares=0 delivery=causal
         put a=1 expect ok
         put b=1 expect ok",
    );
}

#[test]
fn new_session_does_not_wait_for_what_the_old_one_has_seen() {
    Run::play(
        "zoo replicated delivery=causal retries=0
         isolate R1
         put x=1 -> R1 expect ok
         put y=1 -> R2 expect unknown
         put z=1 -> R2 expect ok",
    );
}

#[test]
fn read_waits_for_a_version_that_an_earlier_request_has_seen() {
    Run::play(&format!(
        "{SITES}
         put a=1 expect ok
         put b=1 expect ok
         get a -> A2
         run 5s
         expect C1 pending
         release Mail A1->A2
         run 50ms
         expect C1 1"
    ));
}

#[test]
fn read_of_several_keys_waits_if_one_is_behind() {
    let run = Run::play(&format!(
        "{SITES}
         put a=1 expect ok
         mget a c -> A2
         run 100ms
         fire AntiEntropyTick A2"
    ));

    assert_eq!(run.marks("A2", PARKED), 1);
    assert_eq!(run.sent("Response A2->C1"), 0);
}

#[test]
fn client_depends_on_what_a_read_of_all_keys_has_returned() {
    Run::play(&format!(
        "{SITES}
         C1: put a=1 expect ok
         C2: getall -> A1 expect a = 1
         C2: get a -> A2
         run 1s
         expect C2 pending"
    ));
}

#[test]
fn writer_reads_the_newer_of_its_two_hidden_versions() {
    Run::play(&format!(
        "{SITES}
         put a=1 expect ok
         put b=1 -> B2 expect ok
         put b=2 -> B2 expect ok
         get b -> B2
         run 50ms
         expect C1 2"
    ));
}

#[test]
fn waiting_read_is_answered_when_a_newer_version_becomes_visible() {
    Run::play(&format!(
        "{SITES}
         drop next Mail B1->B2
         C3: put b=1 expect ok
         C1: put a=1 expect ok
         C1: put b=2 expect ok
         C3: get b -> B2
         run 100ms
         expect C3 pending
         release Mail A1->A2
         run 400ms
         expect C3 2"
    ));
}

#[test]
fn hidden_writes_share_one_check_at_their_own_site() {
    let run = Run::play(&format!(
        "{SITES}
         put a=1
         put b=1
         put b=2
         run 200ms"
    ));

    assert_eq!(run.sent("DepCheck B2->A2"), 1);
    assert_eq!(run.sent("DepCheck B2->*"), 1);
}

#[test]
fn checks_end_when_no_write_is_hidden() {
    let run = Run::play(&format!(
        "{SITES}
         put a=1
         put b=1
         run 200ms
         release Mail A1->A2
         run 400ms"
    ));

    let later = run.then(
        "put x=1
         run 1s",
    );

    assert_eq!(later.sent("DepCheck"), 0);
}

#[test]
fn recovered_write_is_visible_without_a_check() {
    Run::play(&format!(
        "{SITES}
         put a=1 expect ok
         put b=1 expect ok
         run 100ms
         crash A1
         crash B1
         restart B1
         C3: get b expect 1"
    ));
}

/// `b` moves to the new shard, and `x` stays.
#[test]
fn hidden_write_stays_hidden_through_a_view_change() {
    let run = Run::play(&format!(
        "{SITES}
         put a=1
         put b=1
         put x=1
         run 200ms
         join CR1 CR2
         run 200ms
         C2: get x expect none"
    ));

    assert_eq!(run.status("B2").waiting, 1);
}
