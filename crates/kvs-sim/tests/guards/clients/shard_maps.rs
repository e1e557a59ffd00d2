//! How a client finds the owner of a key after the shard map has changed.
//!
//! `view S3 = S3 -> C1` announces a map in which S3 owns all keys, but only to C1. A server refuses a key that it
//! doesn't own with `WrongShard`.

use kvs_process::client::REROUTED;

use crate::guards::run::Run;

/// S1 owns `a`, `d` and `x`, and S2 owns `b`. If S3 joins, it gets `b` and `x`.
const SHARDS: &str = "zoo sharded routing=sticky shards=2";

#[test]
fn client_uses_an_announced_shard_map() {
    let run = Run::play(&format!(
        "{SHARDS}
         view S3 = S3 -> S1 S2 S3 C1
         put x=1 expect ok"
    ));

    assert_eq!(run.sent("WrongShard"), 0, "C1 must go straight to S3");
}

#[test]
fn refused_client_sends_one_request_to_the_owner_even_if_the_refusal_is_duplicated() {
    let run = Run::play(&format!(
        "{SHARDS}
         links S1 -> C1 duplication=100%
         join S3
         put x=1
         run 100ms
         expect C1 ok"
    ));

    assert_eq!(run.sent("Request C1->S3"), 1, "the duplicate must cause no request");
}

/// S3 may still become the owner, and execute a late copy.
#[test]
fn client_ignores_the_refusal_of_a_server_with_an_older_shard_map() {
    let run = Run::play(&format!(
        "{SHARDS}
         view S3 = S3 -> C1
         put x=1
         view S2 = S2 -> C1
         run 100ms"
    ));

    assert_eq!(run.sent("WrongShard S3->C1"), 1, "S3 must refuse the put");
    assert_eq!(run.sent("Request"), 1, "C1 must not resend the put");
}

/// B owns the key, but refuses it until the value has arrived. The run ends before the client's retry timer fires.
#[test]
fn client_does_not_resend_at_once_to_the_server_that_has_refused() {
    let run = Run::play(
        "zoo sharded-raft shards=1 spares=1 retry-after=1s
         run 3s
         cut A1 A2 A3 | B1 B2 B3
         view B = B1 B2 B3
         run 1s
         put x=1
         run 900ms",
    );

    assert_eq!(run.sent("WrongShard *->C1"), 2, "each shard must refuse the put once");
    assert_eq!(run.marks("C1", REROUTED), 1, "C1 must only follow the refusal of A");
}

#[test]
fn client_follows_a_moving_key_at_most_ten_times_in_one_attempt() {
    const REROUTES_MAX: usize = 10;
    let mut schedule = format!(
        "{SHARDS} retry-after=60s
         hold Request
         put x=1"
    );
    // Just before each request arrives, all keys move to the other server.
    for owner in ["S2", "S1"].iter().cycle().take(REROUTES_MAX + 1) {
        schedule += &format!(
            "
             view {owner} = {owner}
             deliver Request
             run 100ms"
        );
    }

    let run = Run::play(&schedule);

    assert_eq!(run.marks("C1", REROUTED), REROUTES_MAX);
}
