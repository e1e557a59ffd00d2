//! A solved puzzle blames the step in which the missing rule mattered.

use kvs_lesson::playthrough::SceneAction;
use kvs_lesson::puzzle::Turn;
use kvs_zoo::NodeId;

use super::{open, text_of};

#[test]
fn the_vote_that_elects_the_old_log_is_blamed_and_no_vote_of_the_set_up() {
    let mut reader = open(&text_of("raft/long_log"));

    reader.perform(SceneAction::Turn(Turn::ShowMe)).unwrap();

    let attempt = reader.attempt().unwrap();
    let culprit = attempt.culprit().unwrap();
    // Berlin times out, and then Lima gets its request.
    assert_eq!(culprit.step, attempt.setup_len() + 1);
    assert_eq!(culprit.node, NodeId(1));
}

#[test]
fn the_write_that_drops_the_milk_is_blamed_and_not_the_one_that_adds_it() {
    let mut reader = open(&text_of("time/who_has_seen"));

    reader.perform(SceneAction::Turn(Turn::ShowMe)).unwrap();

    let attempt = reader.attempt().unwrap();
    let culprit = attempt.culprit().unwrap();
    // Alice adds the milk, it reaches Tokyo, and then Bob writes there.
    assert_eq!(culprit.step, attempt.setup_len() + 2);
    assert_eq!(culprit.node, NodeId(1));
}
