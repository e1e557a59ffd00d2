//! Which outcome the clerk, the client library of the versioned store, reports for a put. A put names the version that
//! it replaces: `put x=2 @5` succeeds only if `x` has version 5.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use super::run::Run;

/// `x` has version 1, and `y` doesn't exist. So a put of either with `@5` is refused, but could succeed later.
const STORE: &str = "zoo versioned engine=embedded
                     C2: put x=1 expect ok";

#[test]
fn put_succeeds_with_the_version_from_an_earlier_get() {
    Run::play(&format!(
        "{STORE}
         get x expect 1
         put x=2 expect ok"
    ));
}

#[test]
fn refusal_is_final_if_the_put_was_sent_only_once() {
    for key in ["x", "y"] {
        Run::play(&format!(
            "{STORE}
             put {key}=2 @5 expect refused"
        ));
    }
}

/// The first attempt could still arrive, after the key has reached version 5.
#[test]
fn outcome_is_unknown_if_a_retry_is_refused() {
    for key in ["x", "y"] {
        Run::play(&format!(
            "{STORE}
             drop next Request
             put {key}=2 @5 expect unknown"
        ));
    }
}

#[test]
fn outcome_of_a_refused_put_is_unknown_if_the_network_may_duplicate_it() {
    Run::play(
        "zoo versioned assume-no-dup=off
         put y=2 @5 expect unknown",
    );
}

/// A restarted server no longer recognizes duplicates. `unknown-closed` means that the put may have taken effect
/// already, but can't do so later.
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

    let requests = later.messages("Request");
    let request = requests
        .first()
        .and_then(|message| message.as_request())
        .expect("a request");
    assert_eq!(request.id.client.session, 1, "exactly one session has ended");
}
