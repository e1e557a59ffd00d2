//! A write replaces exactly the values that its client has seen, at whichever replica. Other values stay as siblings.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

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
    for values in ["mv-register", "dom-pair"] {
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

/// Only the client can tell R2 about the timestamp from R1's fast clock.
#[test]
fn write_in_a_new_session_wins_over_what_the_client_has_seen() {
    for earlier_request in ["C1: get x -> R1 expect 1", "C1: put x=2 -> R1 expect ok"] {
        Run::play(&format!(
            "zoo replicated replicas=2 values=lww timestamps=hybrid retries=0
             cut R1 | R2
             clock R1 +60s
             C2: put x=1 -> R1 expect ok
             {earlier_request}
             # An unknown outcome makes C1 start a new session.
             drop next Request
             C1: put y=1 -> R1 expect unknown
             C1: put x=3 -> R2 expect ok
             heal
             run 5s
             expect R1 x = 3"
        ));
    }
}
