//! Requests that reach the wrong shard, or go through the proxy.

use kvs_core::server::OUTDATED;
use kvs_core::sharding::INSTALLED;

use super::run::Run;

/// S1 owns `a` and `x`, and S2 owns `b` and `c`. If S3 joins, it gets `b` and `x`.
const SHARDS: &str = "zoo sharded routing=sticky shards=2 retry-after=60s";
const BEHIND_PROXY: &str = "zoo sharded shards=2 retry-after=60s";

#[test]
fn old_shard_map_is_good_enough_for_a_key_that_has_not_moved_since() {
    let run = Run::play(&format!(
        "{SHARDS}
         join S3
         get b expect none
         leave S2
         run 100ms"
    ));

    let later = run.then("get b expect none");

    assert_eq!(later.sent("WrongShard"), 0);
}

#[test]
fn old_read_is_refused_if_one_of_its_keys_was_away() {
    let run = Run::play(&format!(
        "{SHARDS}
         join S3
         leave S3
         run 1s
         mget a x
         run 100ms"
    ));

    assert_eq!(run.sent("WrongShard S1->C1"), 1);
    assert_eq!(run.sent("Response S1->C1"), 1);
}

#[test]
fn server_without_a_shard_refuses_a_read_of_all_keys() {
    let run = Run::play(&format!(
        "{SHARDS}
         getall -> S3
         run 100ms"
    ));

    assert_eq!(run.sent("WrongShard S3->C1"), 1);
}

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
fn server_asks_for_the_views_that_a_refusal_skips() {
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

    assert_eq!(run.marks("S1", INSTALLED), 2);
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

/// It would replace the record of where the newer request went.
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
fn forwarded_request_that_has_waited_is_not_forwarded_again() {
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
fn request_of_a_client_that_has_waited_is_forwarded() {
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

#[test]
fn proxy_fetches_a_shard_map_that_it_has_missed() {
    let run = Run::play(
        "zoo sharded shards=2 routing=proxy
         view S3 = S3 -> S1 S2 S3 C1
         put x=1 expect ok",
    );

    assert_eq!(run.sent("WrongShard"), 0);
}

#[test]
fn proxy_learns_the_shard_map_from_a_refusal() {
    Run::play(&format!(
        "{BEHIND_PROXY}
         view S3 = S3 -> S1 S2 S3
         put x=1
         run 200ms
         expect C1 ok"
    ));
}

#[test]
fn proxy_passes_on_the_refusal_of_one_part_of_a_read() {
    let run = Run::play(&format!(
        "{BEHIND_PROXY}
         join S3
         mget a b
         run 200ms"
    ));

    assert_eq!(run.sent("Response S3->P1"), 1);
}

/// S3 may still become the owner, and execute a late copy.
#[test]
fn proxy_drops_the_refusal_of_a_server_with_an_older_shard_map() {
    let run = Run::play(&format!(
        "{BEHIND_PROXY}
         view S3 = S3 -> P1 C1
         put x=1
         run 100ms"
    ));

    assert_eq!(run.sent("WrongShard S3->P1"), 1);
    assert_eq!(run.sent("WrongShard P1->C1"), 0);
}

#[test]
fn proxy_drops_the_refusal_of_an_earlier_request() {
    let run = Run::play(&format!(
        "{BEHIND_PROXY}
         join S3
         hold WrongShard S1->P1
         put x=1
         run 50ms
         duplicate WrongShard S1->P1
         deliver WrongShard S1->P1
         put a=1 expect ok
         deliver WrongShard S1->P1"
    ));

    assert_eq!(run.sent("WrongShard P1->C1"), 1);
}

/// S3 would execute the write again. S1 recovers its destination from a record, or from the new view's checkpoint.
#[test]
fn retry_is_forwarded_to_the_old_owner_even_after_a_crash() {
    let restart = "crash S1\nrestart S1";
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
