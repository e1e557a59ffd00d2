//! The requests that clients generate by themselves after a `traffic` statement.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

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

/// Values consist of the numbers of the client and of its write, so the third write of C1 is `1.3`.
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
