//! The page follows a request round by round, from its call to its conclusion.

use std::fmt::Write;

use kvs_explain::Topic;
use kvs_player::Command;
use kvs_sim::Input;
use kvs_web::model::route::PageRoute;
use kvs_web::model::start::Start;

use super::ORIGINAL_STORES;
use crate::page::{ALICE_PUTS, Page, library};

#[test]
fn each_step_of_a_put_gets_a_headline() {
    let mut transcript = String::new();
    for store in ORIGINAL_STORES {
        let mut page = Page::open(store);
        page.act(Input::HealAll);

        let headlines = page.follow(ALICE_PUTS);

        // A conclusion follows the last round.
        let followed = page.run.player.followed().unwrap();
        assert_eq!(
            headlines.len(),
            followed.episode.rounds.len() + 1,
            "{store}: {headlines:?}"
        );
        writeln!(
            transcript,
            "{store}\n  {} {}\n  {}",
            headlines.join("\n  "),
            page.run.caption().reason,
            page.run.player.narration().unwrap().about(&[Topic::Principle])
        )
        .unwrap();
    }

    insta::assert_snapshot!(transcript);
}

#[test]
fn a_put_is_followed_through_a_store_from_an_authors_file() {
    let read = |_: &str| Ok(include_str!("../../../tests/mdbook/src/own/chain.rs").to_owned());
    let start = Start::with_files(&[("store", "chain.rs")], &read, &library().with_plain_names()).unwrap();
    let mut page = Page::visit(&start);

    page.follow(ALICE_PUTS);

    let player = &page.run.player;
    let flights = player.episode().unwrap().rounds.iter().flat_map(|round| &round.flights);
    let receivers: Vec<&str> = flights.map(|flight| player.names().name(flight.to)).collect();
    // Alice first asks the chain's tail, Tokyo, which has sent her last reply. It redirects her to the head.
    assert_eq!(receivers, ["Tokyo", "Alice", "Berlin", "Tokyo", "Alice"]);
}

#[test]
fn an_opening_plays_from_its_first_round_also_after_a_visit_to_another_store() {
    for earlier_store in ["local", "replicated", "raft"] {
        let mut page = Page::open(earlier_store);
        let Ok(PageRoute::Run(start)) = PageRoute::parse("linearizable", library()) else {
            panic!("the link leads to no run")
        };

        let _changes = page.run.open(&start).unwrap();

        let round = page.run.player.followed().map(|followed| followed.round_index);
        assert_eq!(round, Some(0), "after {earlier_store}");
    }
}

#[test]
fn stepping_pauses_at_the_end_of_the_neighboring_round() {
    let mut page = Page::open("linearizable");
    let frame_ms = 100.0;

    for (command, expected_round) in [
        (Command::StepForward, 1),
        (Command::StepForward, 2),
        (Command::StepBack, 1),
        (Command::StepBack, 0),
        (Command::StepBack, 0),
    ] {
        let case = format!("{command:?} to round {expected_round}");

        page.apply(command);
        page.play_until_pause(frame_ms);

        let followed = page.run.player.followed().unwrap();
        assert_eq!(followed.round_index, expected_round, "{case}");
        assert_eq!(followed.rounds_done(), expected_round + 1, "{case}");
    }
}

#[test]
fn a_crash_on_the_way_changes_the_remaining_rounds() {
    let mut page = Page::open("primary-backup");
    let before = page.run.player.episode().unwrap().rounds.clone();
    let first_receiver = before[0].flights[0].to;

    page.apply(Command::input(Input::Crash(first_receiver)));

    let after = &page.run.player.episode().unwrap().rounds;
    let names: Vec<&str> = after.iter().map(|round| &*round.name).collect();
    assert!(after[0].flights[0].loss.is_some(), "the request isn't lost: {names:?}");
    assert!(names.contains(&"timeout"), "{names:?}");
    assert!(names.contains(&"ok"), "{names:?}");
}
