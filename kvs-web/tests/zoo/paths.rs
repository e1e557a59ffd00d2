//! The page follows a request along its path: the messages that lead from the client to the reply.

use std::fmt::Write;

use kvs_player::Command;
use kvs_sim::Input;
use kvs_web::model::start::Start;

use super::ORIGINAL_STORES;
use crate::page::{ALICE_PUTS, Page, library};
use crate::players::apply;

#[test]
fn each_step_of_a_put_gets_a_headline() {
    let mut transcript = String::new();
    for store in ORIGINAL_STORES {
        let mut page = Page::open(store);
        page.act(Input::HealAll);

        let headlines = page.follow(ALICE_PUTS);

        // A conclusion follows the last step.
        let path = page.run.player.followed().unwrap().path;
        assert_eq!(headlines.len(), path.steps.len() + 1, "{store}: {headlines:?}");
        writeln!(transcript, "{store}\n  {}\n  {}", headlines.join("\n  "), path.reason).unwrap();
    }

    insta::assert_snapshot!(transcript);
}

#[test]
fn a_put_is_followed_through_a_store_from_an_authors_file() {
    let read = |_: &str| Ok(include_str!("../../../tests/mdbook/src/own/chain.rs").to_owned());
    let start = Start::with_files(&[("store", "chain.rs")], &read, &library().with_plain_names()).unwrap();
    let mut page = Page::visit(&start);

    page.follow(ALICE_PUTS);

    let path = page.run.player.followed().unwrap().path;
    let receivers: Vec<&str> = path
        .steps
        .iter()
        .map(|step| page.run.player.names().name(step.to))
        .collect();
    // Alice first asks the chain's tail, Tokyo, which has sent her last reply. It redirects her to the head.
    assert_eq!(receivers, ["Tokyo", "Alice", "Berlin", "Tokyo", "Alice"]);
}

#[test]
fn stepping_pauses_at_the_end_of_the_neighboring_hop() {
    let mut page = Page::open("linearizable");
    let frame_ms = 100.0;

    for (command, expected_hop) in [
        (Command::StepForward, 1),
        (Command::StepForward, 2),
        (Command::StepBack, 1),
        (Command::StepBack, 0),
        (Command::StepBack, 0),
    ] {
        let case = format!("{command:?} to hop {expected_hop}");

        page.apply(command);
        page.play_until_pause(frame_ms);

        let followed = page.run.player.followed().unwrap();
        assert_eq!(followed.step_index, expected_hop, "{case}");
        assert_eq!(page.run.player.now(), followed.step().unwrap().end, "{case}");
    }
}

#[test]
fn a_crash_on_the_way_changes_the_rest_of_the_path() {
    let mut page = Page::open("primary-backup");
    let before = page.run.player.followed().unwrap().path.clone();
    let first_receiver = before.steps[0].to;

    // This bypasses the page, which would stop following the request and narrate the crash.
    apply(&mut page.run.player, Command::input(Input::Crash(first_receiver)));

    let after = page.run.player.followed().unwrap().path;
    let steps = &after.steps;
    assert!(steps[0].loss.is_some(), "the request isn't lost: {steps:?}");
    assert!(steps.iter().any(|step| step.has_timer), "no timeout: {steps:?}");
    assert!(after.latency() > before.latency(), "no delay: {steps:?}");
}
