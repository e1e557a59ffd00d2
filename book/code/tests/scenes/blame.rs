//! In a puzzle, the reader breaks a store that lacks a safety rule. The solved puzzle then points to its culprit: the
//! step in which that rule would have mattered.

use kvs_lesson::playthrough::SceneAction;
use kvs_lesson::puzzle::Turn;
use kvs_zoo::NodeId;

use super::{open, text_of};

#[test]
fn culprit_is_the_vote_for_the_outdated_log_rather_than_a_vote_in_the_setup() {
    let lima = NodeId(1);
    let mut reader = open(&text_of("raft/long_log"));

    reader.perform(SceneAction::Turn(Turn::ShowMe)).unwrap();

    let attempt = reader.attempt().unwrap();
    let culprit = attempt.culprit().unwrap();
    // Berlin times out, and then Lima gets its request.
    assert_eq!(culprit.step, attempt.setup_len() + 1);
    assert_eq!(culprit.node, lima);
}

#[test]
fn culprit_is_the_write_that_drops_a_value_rather_than_the_write_that_adds_it() {
    let tokyo = NodeId(1);
    let mut reader = open(&text_of("time/who_has_seen"));

    reader.perform(SceneAction::Turn(Turn::ShowMe)).unwrap();

    let attempt = reader.attempt().unwrap();
    let culprit = attempt.culprit().unwrap();
    // Alice adds the milk, it reaches Tokyo, and then Bob writes there.
    assert_eq!(culprit.step, attempt.setup_len() + 2);
    assert_eq!(culprit.node, tokyo);
}
