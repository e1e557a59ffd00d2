//! Which requests a client sends, when it sends them again, and to which server.

use kvs_process::client::{REDIRECTED, REROUTED, SECOND_ROUND};

use super::run::Run;

/// S1 is the primary. C1 begins at S1, and C2 at S2.
const PRIMARY: &str = "zoo primary-backup views=external";
/// S1 owns `a`, `d` and `x`, and S2 owns `b`. If S3 joins, it gets `b` and `x`.
const SHARDS: &str = "zoo sharded routing=sticky shards=2";

#[test]
fn client_chases_a_moving_key_ten_times_in_one_attempt() {
    const REROUTES_MAX: usize = 10;
    let mut text = format!("{SHARDS} retry-after=60s\nhold Request\nput x=1\n");
    for owner in ["S2", "S1"].iter().cycle().take(REROUTES_MAX + 1) {
        text += &format!("view {owner} = {owner}\ndeliver Request\nrun 100ms\n");
    }

    let run = Run::play(&text);

    assert_eq!(run.marks("C1", REROUTED), REROUTES_MAX);
}

#[test]
fn answered_client_has_no_timer() {
    let run = Run::play(
        "zoo local
         put x=1 expect ok",
    );

    assert_eq!(run.timers("C1"), 0);
}

#[test]
fn sticky_client_stays_with_the_server_of_its_retry() {
    let run = Run::play(
        "zoo smr
         crash N1
         put x=1 expect ok
         put x=2 expect ok",
    );

    assert_eq!(run.sent("Request C1->N1"), 1);
}

#[test]
fn retry_of_a_request_to_a_named_server_does_not_move_the_client() {
    let run = Run::play(
        "zoo smr
         crash N2
         put x=1 -> N2 expect ok
         put x=2 expect ok",
    );

    assert_eq!(run.sent("Request C1->N1"), 1);
}

#[test]
fn client_leaves_a_server_on_which_it_has_given_up() {
    Run::play(
        "zoo abd retries=1
         crash R1
         put x=1 expect unknown
         put x=2 expect ok",
    );
}

#[test]
fn giving_up_on_a_named_server_does_not_move_the_client() {
    let run = Run::play(
        "zoo abd retries=1
         crash R2
         put x=1 -> R2 expect unknown
         put x=2 expect ok",
    );

    assert_eq!(run.sent("Request C1->R1"), 1);
}

#[test]
fn client_returns_to_the_server_whose_reply_was_only_late() {
    let run = Run::play(&format!(
        "{PRIMARY}
         hold Response
         hold Request C1->S2
         put x=1
         run 350ms
         release Response
         put x=2 expect ok"
    ));

    assert_eq!(run.sent("Request C1->S2"), 1);
}

#[test]
fn client_of_a_chain_stays_with_the_head_although_the_tail_replies() {
    let run = Run::play(&format!(
        "{PRIMARY} form=chain
         C2: put x=1 expect ok
         C2: put x=2 expect ok"
    ));

    assert_eq!(run.sent("Redirect"), 1);
}

#[test]
fn request_to_a_named_server_does_not_move_the_client() {
    let run = Run::play(&format!(
        "{PRIMARY}
         C2: put x=1 -> S3 expect ok
         C2: put x=2 expect ok"
    ));

    assert_eq!(run.sent("Request C2->S2"), 1);
}

#[test]
fn duplicate_of_a_redirect_is_ignored() {
    let run = Run::play(&format!(
        "{PRIMARY}
         links S2 -> C2 duplication=100%
         C2: put x=1 expect ok"
    ));

    assert_eq!(run.marks("C2", REDIRECTED), 1);
}

#[test]
fn redirect_of_an_earlier_request_is_ignored() {
    let run = Run::play(&format!(
        "{PRIMARY}
         hold Redirect S2->C1
         put x=1 -> S2 expect ok
         put x=2 -> S2"
    ));

    let later = run.then("deliver Redirect S2->C1");

    assert_eq!(later.marks("C1", REDIRECTED), 0);
}

/// S1 and S2 each take the other for the primary.
#[test]
fn client_follows_four_redirects_in_each_attempt() {
    let run = Run::play(&format!(
        "{PRIMARY}
         view all = S2 -> S1
         put x=1
         run 290ms"
    ));

    assert_eq!(run.marks("C1", REDIRECTED), 4);

    let retry = run.then("run 300ms");

    assert_eq!(retry.marks("C1", REDIRECTED), 4);
}

#[test]
fn client_uses_an_announced_shard_map() {
    let run = Run::play(&format!(
        "{SHARDS}
         view S3 = S3 -> S1 S2 S3 C1
         put x=1 expect ok"
    ));

    assert_eq!(run.sent("WrongShard"), 0);
}

#[test]
fn refused_client_goes_to_the_owner_at_once_and_only_once() {
    let run = Run::play(&format!(
        "{SHARDS}
         links S1 -> C1 duplication=100%
         join S3
         put x=1
         run 100ms
         expect C1 ok"
    ));

    assert_eq!(run.sent("Request C1->S3"), 1);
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

    assert_eq!(run.sent("WrongShard S3->C1"), 1);
    assert_eq!(run.sent("Request"), 1);
}

/// This client hashes keys in another way than the servers.
#[test]
fn client_does_not_repeat_at_once_what_the_same_server_has_refused() {
    let run = Run::play(&format!(
        "{SHARDS} client-hash=text
         mget a b c d x
         run 290ms
         expect invariant \"shard map agreement\" broken"
    ));

    assert_ne!(run.sent("WrongShard"), 0);
    assert_eq!(run.sent("Request"), 2, "one for each shard");
}

#[test]
fn read_of_several_keys_is_retried_only_at_the_shard_that_has_not_answered() {
    let run = Run::play(&format!(
        "{SHARDS}
         drop next Response S2->C1
         mget a d b
         run 400ms"
    ));

    assert_eq!(run.sent("Request C1->S1"), 1);
    assert_eq!(run.sent("Request C1->S2"), 2);
}

#[test]
fn reply_to_one_part_of_a_read_does_not_stand_for_another_part_at_that_server() {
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

    assert_eq!(later.sent("Request C1->S1"), 1);
}

#[test]
fn consistent_values_need_no_second_round() {
    let run = Run::play(
        "zoo sharded-causal
         put a=1
         put b=1
         mget a b
         run 200ms",
    );

    assert_eq!(run.marks("C1", SECOND_ROUND), 0);
}

#[test]
fn traffic_skips_its_turns_while_a_request_is_pending() {
    let run = Run::play(
        "zoo local clients=1 retry-after=60s
         hold Request
         traffic every 100ms keys 1 reads 0%
         run 1s
         traffic off
         release Request
         run 1s",
    );

    assert_eq!(run.sent("Response"), 1);
}

/// The third write of C1 has the value `1.3`.
#[test]
fn traffic_writes_a_new_value_each_time() {
    Run::play(
        "zoo local clients=1
         traffic every 100ms keys 1 reads 0%
         run 300ms
         traffic off
         get k1 expect \"1.3\"",
    );
}

#[test]
fn traffic_of_reads_writes_nothing() {
    Run::play(
        "zoo local clients=1
         traffic every 100ms keys 1 reads 100%
         run 300ms
         expect S1 k1 = none",
    );
}

/// Only the client can tell R2 about the timestamp from R1's fast clock.
#[test]
fn write_in_a_new_session_wins_over_what_the_client_has_seen() {
    for sees in ["C1: get x -> R1 expect 1", "C1: put x=2 -> R1 expect ok"] {
        Run::play(&format!(
            "zoo replicated replicas=2 values=lww timestamps=hybrid retries=0
             cut R1 | R2
             clock R1 +60s
             C2: put x=1 -> R1 expect ok
             {sees}
             drop next Request
             C1: put y=1 -> R1 expect unknown
             C1: put x=3 -> R2 expect ok
             heal
             run 5s
             expect R1 x = 3"
        ));
    }
}
