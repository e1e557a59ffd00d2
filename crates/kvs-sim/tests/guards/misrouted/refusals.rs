//! When a server refuses a request with `WrongShard`. `join` and `leave` announce a new shard map only to the servers,
//! so the client still uses an old one.

use crate::guards::run::Run;

/// S1 owns `a` and `x`, and S2 owns `b` and `c`. If S3 joins, it gets `b` and `x`.
const SHARDS: &str = "zoo sharded routing=sticky shards=2 retry-after=60s";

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
fn read_with_an_old_shard_map_is_refused_if_one_key_has_moved_away_and_back() {
    let run = Run::play(&format!(
        "{SHARDS}
         join S3
         leave S3
         run 1s
         mget a x
         run 100ms"
    ));

    assert_eq!(run.sent("WrongShard S1->C1"), 1);
    assert_eq!(run.sent("Response S1->C1"), 1, "the second attempt succeeds");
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
