//! In a causal store, a request waits until the replica has the writes that its client has seen.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::server::PARKED;

use crate::guards::run::Run;

/// Two sites: A1, B1 and the clients C1 and C3 are at the first, and A2, B2 and C2 at the second. Shard A owns `a` and
/// `c`, and B owns `b` and `x`. The writes of shard A don't reach the second site.
const SITES: &str = "zoo sharded-causal replicas=2 journal=on anti-entropy-interval=60s retry-after=60s
                     hold Mail A1->A2";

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

    assert_eq!(run.marks("A2", PARKED), 1, "A2 holds the request");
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
fn causal_delivery_does_not_wait_for_updates_of_another_shard() {
    Run::play(
        "zoo sharded-replicated values=mv-register shards=2 spares=0 delivery=causal
         put a=1 expect ok
         put b=1 expect ok",
    );
}

/// An unknown outcome makes the client start a new session. Only a client that fails over takes its clock along.
#[test]
fn new_session_does_not_wait_for_what_the_old_one_has_seen() {
    Run::play(
        "zoo replicated delivery=causal retries=0 routing=sticky
         isolate R1
         put x=1 -> R1 expect ok
         put y=1 -> R2 expect unknown
         put z=1 -> R2 expect ok",
    );
}
