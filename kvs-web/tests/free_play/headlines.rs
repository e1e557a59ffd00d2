//! The headline above the stage narrates a request or a fault step by step, and ends with a conclusion.

use kvs_draw::stage::StagePart;
use kvs_player::Command;
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::Fate;

use super::User;
use crate::page::{ALICE_PUTS, ALICE_READS, ending_of};

#[test]
fn next_plays_a_round_to_its_end_and_then_the_one_after_it() {
    let mut user = User::new("local");
    user.page.wait(Span::from_secs(1));
    user.click(StagePart::Button(ALICE_PUTS));

    let headlines = [(); 2].map(|()| {
        user.press_next();
        user.page.run.caption().headline
    });

    assert_eq!(
        headlines,
        ["Alice sends cart = tea to Berlin.", "Berlin confirms Alice's write."]
    );
}

#[test]
fn a_step_after_a_rewind_gets_a_headline() {
    let mut user = User::new("local");
    // In the run with which the store opens, Alice sends a put to Berlin at 3 s.
    user.page.apply(Command::Seek(Time::ZERO + Span::from_ms(3_001)));

    user.press_next();

    let headline = user.page.run.caption().headline;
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
    for _ in 0..40 {
        user.press_next();
        headlines.push(user.page.run.caption().headline);
    }

    let position = |words: &str| {
        let found = headlines.iter().position(|line| line.contains(words));
        found.unwrap_or_else(|| panic!("`{words}` is missing from {headlines:#?}"))
    };
    assert!(
        position("leads term 3") < position("confirms Alice's write"),
        "{headlines:#?}"
    );
    assert!(
        position("confirms Alice's write") < position("sends a read"),
        "{headlines:#?}"
    );
}

#[test]
fn a_duplicated_request_is_narrated_up_to_the_saved_reply() {
    let mut user = User::new("local");
    user.click(StagePart::Button(ALICE_PUTS));
    user.press_next();

    user.set_fate_of_current_message(Fate::Duplicate);

    let headline = user.page.run.caption().headline;
    assert!(headline.starts_with("The network duplicates"), "{headline}");
    let followed = user.page.run.player.followed().unwrap();
    let mut captions = followed.episode.rounds.iter().map(|round| &round.caption);
    let second_copy = captions.find(|caption| caption.headline == "Berlin gets “put tea” a second time.");
    assert!(second_copy.unwrap().reason.contains("saved reply"), "{second_copy:?}");
}

#[test]
fn the_conclusion_of_a_stall_names_the_slot_that_the_leader_cannot_commit() {
    let mut user = User::new("linearizable");
    for name in ["Acceptor1", "Acceptor2"] {
        let acceptor = user.page.node(name);
        user.click(StagePart::Power(acceptor));
    }

    // Alice's put, with which the store opens, is the first after Bob's in slot 1.
    let conclusion = ending_of(&user.page.run.player).to_string();
    assert!(conclusion.contains("To commit slot 2,"), "{conclusion}");
}
