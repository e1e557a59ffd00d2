//! The headline above the stage narrates a request or a fault step by step, and ends with a conclusion.

use kvs_draw::stage::StagePart;
use kvs_player::Command;
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::Fate;

use super::User;
use crate::page::{ALICE_PUTS, ALICE_READS};

#[test]
fn a_write_is_reported_only_once_its_request_has_arrived() {
    let mut user = User::new("local");
    user.click(StagePart::Button(ALICE_PUTS));
    let before = user.page.run.headline();

    user.press_next();

    let after = user.page.run.headline();
    assert!(!before.contains("now has"), "{before}");
    assert!(after.contains("now has"), "{after}");
}

#[test]
fn a_step_after_a_rewind_gets_a_headline() {
    let mut user = User::new("local");
    // In the run with which the store opens, Alice sends a put to Berlin at 3 s.
    user.page.apply(Command::Seek(Time::ZERO + Span::from_ms(3_001)));

    user.press_next();

    let headline = user.page.run.headline();
    assert!(headline.contains("Berlin"), "{headline}");
    assert!(headline.contains("Alice"), "{headline}");
}

#[test]
fn a_second_request_of_a_waiting_client_is_narrated_after_the_failover() {
    let mut user = User::new("raft");
    let player = &user.page.run.player;
    let leads = |server: &NodeId| player.world().node(*server).status().leads;
    let leader = player.config().server_ids().find(leads).unwrap();
    user.click(StagePart::Button(ALICE_PUTS));
    user.click(StagePart::Power(leader));
    user.click(StagePart::Button(ALICE_READS));

    let mut headlines = Vec::new();
    for _ in 0..20 {
        user.press_next();
        headlines.push(user.page.run.headline());
    }

    let position = |words: &str| headlines.iter().position(|line| line.contains(words)).expect(words);
    assert!(
        position("becomes the leader") < position("is answered"),
        "{headlines:#?}"
    );
    assert!(position("is answered") < position("sends `get"), "{headlines:#?}");
}

#[test]
fn a_duplicated_request_is_narrated_up_to_the_saved_reply() {
    let mut user = User::new("local");
    user.click(StagePart::Button(ALICE_PUTS));
    user.press_next();

    user.set_fate_of_current_message(Fate::Duplicate);

    let step = user.page.run.headline();
    assert!(step.contains("delivers it twice"), "{step}");
    let conclusion = &user.page.run.player.followed().unwrap().path.conclusion;
    assert!(
        conclusion.contains("gets another copy of `put cart=tea`"),
        "{conclusion}"
    );
    assert!(conclusion.contains("saved reply"), "{conclusion}");
}

#[test]
fn the_conclusion_of_a_stall_names_the_slot_that_the_leader_cannot_commit() {
    let mut user = User::new("linearizable");
    for name in ["Acceptor1", "Acceptor2"] {
        let acceptor = user.page.node(name);
        user.click(StagePart::Power(acceptor));
    }

    // Alice's put, with which the store opens, is the first after Bob's in slot 1.
    let conclusion = &user.page.run.fault.as_ref().unwrap().story.conclusion;
    assert!(conclusion.contains("To commit slot 2,"), "{conclusion}");
}
