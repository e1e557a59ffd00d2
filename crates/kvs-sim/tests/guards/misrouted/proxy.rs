//! How the proxy P1, which routes all requests, deals with outdated shard maps. A server refuses a key that it does not
//! own with `WrongShard`.
//!
//! `view S3 = S3 -> S1 S2` announces a shard map in which S3 owns all keys, but only to S1 and S2.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// S1 owns `a` and `x`, and S2 owns `b`. If S3 joins, it gets `b` and `x`.
const BEHIND_PROXY: &str = "zoo sharded shards=2 retry-after=60s";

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

    assert_eq!(
        run.sent("Response S3->P1"),
        1,
        "the read has reached the new owner of `b`"
    );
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

    assert_eq!(run.sent("WrongShard P1->C1"), 1, "the duplicate is not passed on");
}
