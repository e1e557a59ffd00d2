//! Invariants catch replies and votes that no built-in server sends.

use kvs_core::consensus::Agreement;
use kvs_core::stores::rabia::{self, Rabia};
use kvs_process::message::{Message, PeerMessage};
use kvs_process::model::{BatchResult, KVSResponse, KVStoreError, Version};
use kvs_process::process::NodeId;

use super::tampering::violations_with;

const RABIA_PUT: &str = "zoo smr
    run 1s
    put x=1 expect ok
    run 1s";

const COMPETING_PUTS: &str = "zoo versioned
    run 1s
    C1: put x=a @0 expect ok
    C2: put x=b @0 expect refused";

/// Replaces the result, if the message is a reply.
fn with_result(message: &Message, result: KVSResponse) -> Option<Message> {
    Some(Message::response(message.as_response()?.id, result))
}

/// Returns the opposite vote, if the message is a vote of Rabia.
fn opposite_vote(message: &Message) -> Option<Message> {
    let &rabia::Message::Vote { slot, phase, vote } = message.get()? else {
        return None;
    };
    let vote = vote.map(|value| !value);
    let forged = rabia::Message::Vote { slot, phase, vote };
    Some(Message::Peer(PeerMessage::new(forged, Rabia::describe)))
}

#[test]
fn votes_for_a_state_that_no_majority_has_are_caught() {
    let violated = violations_with(RABIA_PUT, |_, message| opposite_vote(message));

    assert_eq!(violated.first(), Some(&"votes need a majority"));
}

#[test]
fn a_vote_that_contradicts_the_others_is_caught() {
    let violated = violations_with(RABIA_PUT, |from, message| match from {
        NodeId(0) => opposite_vote(message),
        _ => None,
    });

    assert!(violated.contains(&"votes agree"), "{violated:?}");
}

#[test]
fn a_batch_that_is_executed_in_part_is_caught() {
    let text = "zoo smr max-value=3
                run 1s
                C1: batch { put a=1, put b=long } expect refused";

    let violated = violations_with(text, |_, message| {
        let results = [BatchResult::DONE, BatchResult::Error(KVStoreError::ValueTooLarge)];
        with_result(message, KVSResponse::Batch(results.into()))
    });

    assert_eq!(violated.first(), Some(&"atomic batches"));
}

#[test]
fn a_server_that_confirms_two_puts_of_one_version_is_caught() {
    let violated = violations_with(COMPETING_PUTS, |_, message| {
        with_result(message, KVSResponse::PutAt(Version::new(1)))
    });

    assert_eq!(violated.first(), Some(&"one put per version"));
}

#[test]
fn a_reply_of_the_wrong_type_is_caught() {
    let violated = violations_with(COMPETING_PUTS, |_, message| {
        with_result(message, KVSResponse::nothing())
    });

    assert_eq!(violated.first(), Some(&"valid replies"));
}
