//! When the client C1 repeats a read of several keys (`mget`), which it splits into one part for each shard.

use kvs_process::client::SECOND_ROUND;

use crate::guards::run::Run;

/// S1 owns `a`, `d` and `x`, and S2 owns `b`.
const SHARDS: &str = "zoo sharded routing=sticky shards=2";

#[test]
fn read_of_several_keys_is_retried_only_at_the_shard_that_has_not_answered() {
    let run = Run::play(&format!(
        "{SHARDS}
         drop next Response S2->C1
         mget a d b
         run 400ms"
    ));

    assert_eq!(run.sent("Request C1->S1"), 1, "S1 has answered at once");
    assert_eq!(run.sent("Request C1->S2"), 2, "the first attempt and a retry");
}

/// The client splits the read by its old shard map, and both parts end up at S1.
#[test]
fn read_is_retried_if_a_server_answers_only_one_of_its_two_parts() {
    let run = Run::play(&format!(
        "{SHARDS}
         leave S2
         run 100ms
         hold Response
         mget a b
         run 100ms
         drop Response S1->C1 #2"
    ));

    let later = run.then(
        "release Response
         run 300ms",
    );

    assert_eq!(later.sent("Request C1->S1"), 1, "the retry of the unanswered part");
}

#[test]
fn causal_read_of_consistent_values_needs_no_second_round() {
    let run = Run::play(
        "zoo sharded-causal
         put a=1
         put b=1
         mget a b
         run 200ms
         expect C1 a = 1, b = 1",
    );

    assert_eq!(run.marks("C1", SECOND_ROUND), 0, "the first round must suffice");
}
