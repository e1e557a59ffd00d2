//! The page follows a request from hop to hop, and counts its messages.

use std::fmt::Write;

use kvs_draw::command::Command;
use kvs_sim::Input;
use kvs_web::model::start::Start;
use kvs_web::model::zoo::cost::{RequestCost, RequestKind};

use super::ORIGINAL_STORES;
use crate::page::{ALICE_PUTS, Page, library};

#[test]
fn a_put_in_each_store_of_the_seeds_is_told_step_by_step() {
    let mut told = String::new();

    for store in ORIGINAL_STORES {
        let mut page = Page::open(store);
        page.act(Input::HealAll);
        let lines = page.follow(ALICE_PUTS);

        assert_eq!(
            lines.len(),
            page.run.player.followed().unwrap().path.steps.len() + 1,
            "{store}: {lines:?}"
        );
        let reason = &page.run.player.followed().unwrap().path.reason;
        writeln!(told, "{store}\n  {}\n  {reason}", lines.join("\n  ")).unwrap();
    }
    insta::assert_snapshot!(told);
}

#[test]
fn a_put_is_followed_through_a_file_of_an_author() {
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
    // The tail has sent her last reply, so Alice asks it first, and is redirected to the head.
    assert_eq!(receivers, ["Tokyo", "Alice", "Berlin", "Tokyo", "Alice"]);
}

#[test]
fn next_and_back_go_one_hop_and_pause_at_its_end() {
    let mut page = Page::open("linearizable");
    let mut go = |command| {
        page.apply(command);
        page.play_until_pause(100.0);
        let followed = page.run.player.followed().unwrap();
        assert_eq!(page.run.player.now(), followed.step().unwrap().end);
        followed.step_index
    };
    let commands = [
        Command::StepForward,
        Command::StepForward,
        Command::StepBack,
        Command::StepBack,
        Command::StepBack,
    ];

    assert_eq!(commands.map(&mut go), [1, 2, 1, 0, 0]);
}

#[test]
fn a_crash_on_the_way_changes_the_rest_of_the_path() {
    let mut page = Page::open("primary-backup");
    let before = page.run.player.followed().unwrap().path.clone();
    // The zoo would follow the crash from here on. Scenes and the Workshop stay with the request, as the player does.
    let crash = Command::input(Input::Crash(before.steps[0].to));
    let _changes = page.run.player.apply(crash).unwrap();
    let after = page.run.player.followed().unwrap().path;

    assert!(after.steps[0].loss.is_some(), "{:?}", after.steps);
    assert!(after.steps.iter().any(|step| step.has_timer), "{:?}", after.steps);
    let [old, new] = [before.latency(), after.latency()];
    assert!(new > old, "{new:?} with the crash, {old:?} without it");
}

#[test]
fn the_price_of_coordination_is_that_of_the_textbooks() {
    let costs = RequestCost::measure_well_known(RequestKind::Put, library().catalog());
    let of = |title| {
        costs
            .iter()
            .find(|(each, _)| *each == title)
            .map(|(_, cost)| (cost.messages, cost.spreads_later))
    };

    assert_eq!(of("Local"), Some((2, false)));
    assert_eq!(of("Replicated"), Some((2, true)));
    assert_eq!(of("Sharded"), Some((4, false)));
    assert_eq!(of("Primary-backup"), Some((4, false)));
    assert_eq!(of("Linearizable"), Some((7, false)));
}
