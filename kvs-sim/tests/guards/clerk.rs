//! Which version the clerk of the versioned store sends with a put, and how it handles a refusal.

use super::run::Run;

/// `x` has version 1, and `y` doesn't exist. So a put of either with version 5 is refused, but could succeed later.
const STORE: &str = "zoo versioned engine=embedded\nC2: put x=1 expect ok";

#[test]
fn put_replaces_the_version_that_was_read() {
    Run::play(&format!(
        "{STORE}
         get x expect 1
         put x=2 expect ok"
    ));
}

#[test]
fn refusal_of_the_only_copy_is_final() {
    for key in ["x", "y"] {
        Run::play(&format!(
            "{STORE}
             put {key}=2 @5 expect refused"
        ));
    }
}

#[test]
fn refusal_of_a_retry_leaves_the_first_copy_open() {
    for key in ["x", "y"] {
        Run::play(&format!(
            "{STORE}
             drop next Request
             put {key}=2 @5 expect unknown"
        ));
    }
}

#[test]
fn refusal_is_not_final_if_the_network_may_have_made_a_copy() {
    Run::play(
        "zoo versioned assume-no-dup=off
         put y=2 @5 expect unknown",
    );
}

#[test]
fn only_the_first_refusal_after_a_restart_is_in_doubt() {
    for key in ["x", "y"] {
        Run::play(&format!(
            "{STORE}
             crash S1
             restart S1
             put {key}=2 @5 expect unknown-closed
             put {key}=3 @5 expect refused"
        ));
    }
}

#[test]
fn only_a_put_that_may_still_succeed_ends_its_session() {
    let run = Run::play(&format!(
        "{STORE}
         put x=2 @5 expect refused
         drop next Request
         put x=3 @5 expect unknown"
    ));

    let later = run.then("get x");

    let request = later.messages("Request")[0].as_request().expect("a request");
    assert_eq!(request.id.client.session, 1, "exactly one session has ended");
}
