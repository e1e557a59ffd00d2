//! How a clerk explains its reasoning.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_web::model::clerk_thoughts::thoughts;

use crate::support::parse_schedule;

/// Runs a schedule, and returns a player at its end.
fn player(text: &str) -> Player {
    let outcome = parse_schedule(text)
        .unwrap_or_else(|error| panic!("{error}"))
        .run(&mut ());
    assert_eq!(outcome.failure, None);
    let mut player = Player::new(outcome.recording.clone());
    let _changes = player.apply(Command::Seek(outcome.end)).expect("a seek");
    player
}

/// The explanation for the last operation at the end of a schedule.
fn thought(text: &str) -> Option<String> {
    let player = player(text);
    let operation = player
        .history()
        .whole()
        .expect("a short run")
        .operations()
        .last()
        .expect("an operation")
        .clone();
    thoughts(&player, &operation)
}

fn assert_thinks(text: &str, beginning: &str) {
    let thought = thought(text).unwrap_or_else(|| panic!("it thinks nothing: {text}"));
    assert!(thought.starts_with(beginning), "{thought}");
}

#[test]
fn a_client_explains_nothing_while_all_goes_well() {
    assert_eq!(thought("zoo versioned\nput x=a @0"), None);
    assert_eq!(thought("zoo versioned\nput x=a @0 expect ok"), None);
}

#[test]
fn a_client_explains_a_retry() {
    let lost = "zoo versioned\nhold Response S1->C1\nput x=a @0\nrun 350ms";
    assert_thinks(lost, "No reply. I can't tell whether my first request arrived");
    assert_thinks(
        "zoo versioned\nhold Response S1->C1\nget x\nrun 350ms",
        "No reply. A read changes nothing",
    );
}

#[test]
fn an_unsent_request_cannot_have_been_executed() {
    let begun = "zoo versioned request-loss=100%\nput x=a @0\n";

    assert_thinks(begun, "I dropped this request before sending it");
    assert_thinks(
        &format!("{begun}run 350ms"),
        "I have tried twice and dropped every copy before sending it.",
    );

    let last = thought(&format!("{begun}run 60s")).expect("an explanation");
    assert!(last.starts_with("I have tried "), "{last}");
    assert!(last.ends_with("the write did not happen."), "{last}");
}

#[test]
fn a_conflict_after_a_retry_leaves_the_outcome_unknown() {
    let maybe = "zoo versioned\ndrop next Response S1->C1\nput x=a @0 expect unknown-closed";
    assert_thinks(
        maybe,
        "Version conflict: the key exists now. Either my first request or another client did that",
    );

    let second = "zoo versioned\nput x=a @0 expect ok\ndrop next Response S1->C1\nput x=b @1 expect unknown-closed";
    assert_thinks(second, "Version conflict: v1 has been replaced.");
}

#[test]
fn a_refusal_of_a_request_that_was_sent_once_is_certain() {
    let refused = "zoo versioned\nput x=a @0 expect ok\nput x=b @0 expect refused";

    assert_thinks(
        refused,
        "The request was refused: the key exists now. I sent it only once",
    );
    assert_thinks(
        "zoo versioned\nput x=a @3 expect refused",
        "The key doesn't exist, and I sent the request only once.",
    );
}

#[test]
fn a_put_that_never_gets_a_reply_is_explained() {
    let silence = "zoo versioned reply-loss=100%\nput x=a @0 expect unknown";
    assert_thinks(silence, "I have asked ");
}

#[test]
fn a_conflict_may_come_from_a_duplicate_in_the_network() {
    let copies = "zoo versioned assume-no-dup=off\nput x=a @0 expect ok\nput x=b @0 expect unknown-closed";
    assert_thinks(
        copies,
        "Version conflict: the key exists now. The network may have copied",
    );
}

#[test]
fn a_client_notices_that_the_server_has_restarted() {
    let restart = "zoo versioned engine=flat-file\nput x=a @0 expect ok\nhold Request C1->S1\nput x=b @0\n\
                crash S1\nrestart S1\nrelease Request C1->S1\nrun 90ms";
    assert_thinks(restart, "The server has restarted since my first request.");
}

#[test]
fn false_recovery_takes_a_conflict_for_its_own_write() {
    let liar = "zoo versioned recovery=false-recovery\ndrop next Response S1->C1\nput x=a @0 expect ok";
    assert_thinks(
        liar,
        "This was a retry, and the key exists now. I assume that was my own write",
    );
}

#[test]
fn marks_of_another_session_with_the_same_number_are_ignored() {
    // The first operation times out. The next session numbers its operations from 1 again, at the same instant.
    let text = "zoo versioned reply-loss=100%\nput x=a @0 expect unknown\npacket-loss replies=0%\nget y\nrun 60s";
    assert_eq!(thought(text), None);
}
