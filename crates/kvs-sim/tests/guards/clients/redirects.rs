//! How a client follows a `Redirect` from a backup to the primary.
//!
//! `put x=1 -> S2` names the server for one request. Other requests go to the default server of the client.

use kvs_process::client::REDIRECTED;

use crate::guards::run::Run;

/// S1 is the primary. C1 begins at S1, and C2 at S2.
const PRIMARY: &str = "zoo primary-backup views=external";

#[test]
fn client_of_a_chain_stays_with_the_head_although_the_tail_replies() {
    let run = Run::play(&format!(
        "{PRIMARY} form=chain
         C2: put x=1 expect ok
         C2: put x=2 expect ok"
    ));

    assert_eq!(run.sent("Redirect"), 1, "only the first put is redirected");
}

#[test]
fn redirect_from_a_named_server_keeps_the_default_server() {
    let run = Run::play(&format!(
        "{PRIMARY}
         C2: put x=1 -> S3 expect ok
         C2: put x=2 expect ok"
    ));

    assert_eq!(run.sent("Request C2->S2"), 1, "the second put");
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

/// S1 and S2 redirect to each other, because only S1 is told that S2 is the primary.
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
