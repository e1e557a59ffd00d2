//! With `misrouted=forwarded`, a server passes a request for a key of another shard on to its owner, in a `Proxy`
//! message. A server that no longer owns the key refuses that with `WrongShard`.
//!
//! `view S1 = S1 | S3 = S3 -> S2 S3` announces a shard map with the shards S1 and S3, but only to S2 and S3.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::server::OUTDATED;
use kvs_core::sharding::INSTALLED;

use crate::guards::run::Run;

/// S1 owns `a` and `x`, and S2 owns `b` and `c`. If S3 joins, it gets `b` and `x`.
const SHARDS: &str = "zoo sharded routing=sticky shards=2 retry-after=60s";

#[test]
fn refused_forward_goes_to_the_new_owner_at_once() {
    let run = Run::play(&format!(
        "{SHARDS} misrouted=forwarded
         hold HandoffRequest
         view S1 = S1 | S3 = S3 -> S2 S3
         put b=1 -> S1
         run 200ms
         expect C1 ok"
    ));

    assert_eq!(run.sent("Proxy S1->S3"), 1);
    assert_eq!(run.sent("Proxy S2->*"), 0);
}

#[test]
fn server_fetches_the_shard_maps_that_it_has_missed_after_a_refusal() {
    let run = Run::play(&format!(
        "{SHARDS} misrouted=forwarded
         hold HandoffRequest
         hold Handoff *->S1
         view S1 = S1 | S2 = S2 -> S2 S3
         view S1 = S1 | S3 = S3 -> S2 S3
         put b=1 -> S1
         run 200ms
         expect C1 ok"
    ));

    assert_eq!(run.marks("S1", INSTALLED), 2, "S1 installs both maps");
}

#[test]
fn late_refusal_of_an_earlier_owner_does_not_move_a_forwarded_request() {
    let run = Run::play(&format!(
        "{SHARDS} misrouted=forwarded
         hold Proxy
         put b=1 -> S1
         run 50ms
         duplicate Proxy S1->S2
         join S3
         deliver Proxy S1->S2
         run 100ms"
    ));

    let later = run.then(
        "deliver Proxy S1->S2
         run 100ms",
    );

    assert_eq!(later.sent("WrongShard S2->S1"), 1);
    assert_eq!(later.sent("Proxy"), 0);
}

/// Forwarding the copy would replace the record of where the newer request went.
#[test]
fn late_copy_of_an_earlier_request_is_not_forwarded() {
    let run = Run::play(&format!(
        "{SHARDS} misrouted=forwarded
         put b=1 -> S1
         duplicate Request
         hold Request #2
         put b=2 -> S1 expect ok
         deliver Request C1->S1"
    ));

    assert_eq!(run.marks("S1", OUTDATED), 1);
    assert_eq!(run.sent("Proxy"), 2, "one for each put");
}

#[test]
fn forwarded_request_is_not_forwarded_again_after_waiting_for_a_handoff() {
    let run = Run::play(&format!(
        "{SHARDS} misrouted=forwarded
         hold Handoff *->S3
         join S3
         put b=1 -> S1
         run 100ms
         leave S3
         release Handoff *->S3
         run 1s
         expect C1 ok"
    ));

    assert_eq!(run.sent("Proxy S3->*"), 0);
}

#[test]
fn direct_request_is_forwarded_after_waiting_for_a_handoff() {
    let run = Run::play(&format!(
        "{SHARDS} misrouted=forwarded
         hold Handoff *->S3
         join S3
         put b=1 -> S3
         run 100ms
         leave S3
         release Handoff *->S3
         run 1s"
    ));

    assert_eq!(run.sent("Proxy S3->S2"), 1);
}

/// S1 knows that `x` will come back, but can't enter that view yet.
#[test]
fn server_does_not_forward_to_itself() {
    let run = Run::play(&format!(
        "{SHARDS} misrouted=forwarded
         hold HandoffAck
         join S3
         leave S3
         put x=1 -> S1
         run 100ms"
    ));

    assert_eq!(run.sent("Proxy"), 0);
}

/// The new owner, S3, would execute the write again. Depending on the order of the restart and the join, S1 recovers
/// the write's destination from a journal record or from a checkpoint.
#[test]
fn retry_is_forwarded_to_the_old_owner_even_after_a_crash() {
    let restart = "crash S1
                   restart S1";
    for (first, second) in [(restart, "join S3"), ("join S3", restart)] {
        Run::play(&format!(
            "{SHARDS} misrouted=forwarded journal=on
             drop next Response S2->S1
             C1: put b=1 -> S1
             run 200ms
             {first}
             run 1s
             {second}
             C2: get b expect 1
             C2: put b=2 expect ok
             fire Retry C1
             run 200ms
             expect C1 ok
             C2: get b expect 2"
        ));
    }
}
