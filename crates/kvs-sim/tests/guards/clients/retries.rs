//! How a client retries a request that gets no reply, which by default it does after 300 ms.
//!
//! `put x=1 -> N2` names the server for one request. Other requests go to the default server of the client, which for
//! C1 is initially the first one.
//!
//! Servers are named N1 to N3 in the store `smr`, R1 to R3 in `abd`, and S1 to S3 in `primary-backup`.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// S1 is the primary. C1 begins at S1, and C2 at S2.
const PRIMARY: &str = "zoo primary-backup views=external";

#[test]
fn reply_cancels_the_retry_timer() {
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

    assert_eq!(run.sent("Request C1->N1"), 1, "only the first attempt of the first put");
}

#[test]
fn retry_of_a_request_to_a_named_server_keeps_the_default_server() {
    let run = Run::play(
        "zoo smr
         crash N2
         put x=1 -> N2 expect ok
         put x=2 expect ok",
    );

    assert_eq!(run.sent("Request C1->N1"), 1, "the second put");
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
fn giving_up_on_a_named_server_keeps_the_default_server() {
    let run = Run::play(
        "zoo abd retries=1
         crash R2
         put x=1 -> R2 expect unknown
         put x=2 expect ok",
    );

    assert_eq!(run.sent("Request C1->R1"), 1, "the second put");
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

    assert_eq!(run.sent("Request C1->S2"), 1, "only the retry of the first put");
}
