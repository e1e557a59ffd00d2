//! A clerk is the client library of the versioned store. The page explains its decisions in the first person. In the
//! schedules, `put x=a @1` writes only if `x` has version 1, and `@0` only if `x` doesn't exist.

use kvs_web::model::clerk_thoughts::thoughts;

use crate::players::player_after;

/// Returns the explanation for the last operation at the end of a schedule.
fn explanation(schedule: &str) -> Option<String> {
    let player = player_after(schedule);
    let operations = player.history().whole().unwrap().operations();
    thoughts(&player, operations.last().unwrap())
}

#[track_caller]
fn assert_explanation_begins(schedule: &str, beginning: &str) {
    let text = explanation(schedule).expect("an explanation");
    assert!(text.starts_with(beginning), "{text}");
}

#[test]
fn a_put_on_its_way_needs_no_explanation() {
    let schedule = "zoo versioned
        put x=a @0";

    assert_eq!(explanation(schedule), None);
}

#[test]
fn a_put_that_succeeds_at_once_needs_no_explanation() {
    let schedule = "zoo versioned
        put x=a @0 expect ok";

    assert_eq!(explanation(schedule), None);
}

#[test]
fn a_retried_put_may_already_have_arrived() {
    let schedule = "zoo versioned
        hold Response S1->C1
        put x=a @0
        run 350ms";

    assert_explanation_begins(schedule, "No reply. I can't tell whether my first request arrived");
}

#[test]
fn a_retried_read_is_harmless() {
    let schedule = "zoo versioned
        hold Response S1->C1
        get x
        run 350ms";

    assert_explanation_begins(schedule, "No reply. A read changes nothing");
}

#[test]
fn the_clerk_knows_that_it_has_dropped_a_request() {
    let schedule = "zoo versioned request-loss=100%
        put x=a @0";

    assert_explanation_begins(schedule, "I dropped this request before sending it");
}

#[test]
fn the_clerk_counts_its_dropped_attempts() {
    let schedule = "zoo versioned request-loss=100%
        put x=a @0
        run 350ms";

    assert_explanation_begins(schedule, "I have tried twice and dropped every copy before sending it.");
}

#[test]
fn a_retried_create_may_conflict_with_its_own_first_attempt() {
    let schedule = "zoo versioned
        drop next Response S1->C1
        put x=a @0 expect unknown-closed";

    assert_explanation_begins(
        schedule,
        "Version conflict: the key exists now. Either my first request or another client did that",
    );
}

#[test]
fn a_conflict_of_a_retried_update_names_the_replaced_version() {
    let schedule = "zoo versioned
        put x=a @0 expect ok
        drop next Response S1->C1
        put x=b @1 expect unknown-closed";

    assert_explanation_begins(schedule, "Version conflict: v1 has been replaced.");
}

#[test]
fn a_first_attempt_to_create_an_existing_key_has_certainly_failed() {
    let schedule = "zoo versioned
        put x=a @0 expect ok
        put x=b @0 expect refused";

    assert_explanation_begins(
        schedule,
        "The request was refused: the key exists now. I sent it only once",
    );
}

#[test]
fn a_first_attempt_to_update_a_missing_key_has_certainly_failed() {
    let schedule = "zoo versioned
        put x=a @3 expect refused";

    assert_explanation_begins(schedule, "The key doesn't exist, and I sent the request only once.");
}

#[test]
fn a_put_that_never_gets_a_reply_is_explained() {
    let schedule = "zoo versioned reply-loss=100%
        put x=a @0 expect unknown";

    assert_explanation_begins(schedule, "I have asked ");
}

#[test]
fn a_conflict_may_come_from_a_duplicate_in_the_network() {
    let schedule = "zoo versioned assume-no-dup=off
        put x=a @0 expect ok
        put x=b @0 expect unknown-closed";

    assert_explanation_begins(
        schedule,
        "Version conflict: the key exists now. The network may have copied",
    );
}

#[test]
fn the_clerk_notices_that_the_server_has_restarted() {
    let schedule = "zoo versioned engine=flat-file
        put x=a @0 expect ok
        hold Request C1->S1
        put x=b @0
        crash S1
        restart S1
        release Request C1->S1
        run 90ms";

    assert_explanation_begins(schedule, "The server has restarted since my first request.");
}

#[test]
fn with_false_recovery_the_clerk_assumes_that_its_own_write_caused_a_conflict() {
    let schedule = "zoo versioned recovery=false-recovery
        drop next Response S1->C1
        put x=a @0 expect ok";

    assert_explanation_begins(
        schedule,
        "This was a retry, and the key exists now. I assume that was my own write",
    );
}

#[test]
fn a_put_that_was_never_sent_has_certainly_failed() {
    let schedule = "zoo versioned request-loss=100%
        put x=a @0
        run 60s";

    let text = explanation(schedule).unwrap();

    assert!(text.starts_with("I have tried "), "{text}");
    assert!(text.ends_with("the write did not happen."), "{text}");
}

/// The put times out. The next session numbers its operations from 1 again, at the same instant.
#[test]
fn an_operation_does_not_inherit_the_explanation_from_an_earlier_session() {
    let schedule = "zoo versioned reply-loss=100%
        put x=a @0 expect unknown
        packet-loss replies=0%
        get y
        run 60s";

    assert_eq!(explanation(schedule), None);
}
