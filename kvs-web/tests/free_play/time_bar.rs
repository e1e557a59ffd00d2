//! The time bar, which pauses a run and marks its milestones.

use kvs_draw::milestones::milestones;
use kvs_draw::stage::StagePart;
use kvs_player::Command;
use kvs_process::time::{Span, Time};
use kvs_sim::Input;

use super::User;
use crate::page::{ALICE_PUTS, Page};
use crate::picture::center;

fn count_milestones(page: &Page, ending: &str) -> usize {
    let marks = milestones(&page.run.player);
    marks.iter().filter(|mark| mark.words.ends_with(ending)).count()
}

#[test]
fn clicks_on_the_stage_do_not_change_whether_the_run_is_paused() {
    let mut user = User::new("raft");
    let berlin = user.page.node("Berlin");
    let tokyo = user.page.node("Tokyo");

    for part in [
        StagePart::Power(berlin),
        StagePart::Button(ALICE_PUTS),
        StagePart::Power(tokyo),
    ] {
        user.click(part);
        assert!(!user.page.run.player.is_playing(), "{part:?}");
    }

    user.page.apply(Command::TogglePlay);
    user.click(StagePart::Power(berlin));
    assert!(user.page.run.player.is_playing());
}

#[test]
fn the_time_bar_marks_a_new_leader_only_once_it_leads() {
    let mut page = Page::open("linearizable");
    let leader = page.node("Proposer1");

    page.apply(Command::input(Input::Crash(leader)));
    assert_eq!(count_milestones(&page, "Proposer1 crashes"), 1);
    assert_eq!(count_milestones(&page, "leads"), 1);

    page.wait(Span::from_secs(5));
    assert_eq!(count_milestones(&page, "leads"), 2);
}

#[test]
fn the_time_bar_marks_a_request_that_follows_a_move_during_a_pause() {
    let mut user = User::new("replicated");
    user.page.apply(Command::Seek(Time::ZERO + Span::from_secs(10)));
    let picture = user.picture();
    let alice = user.page.node("Alice");

    user.drag(
        StagePart::Node(alice),
        &["Alice", "Tokyo"].map(|name| center(&picture, name)),
    );
    user.click(StagePart::Button(ALICE_PUTS));

    let marks = milestones(&user.page.run.player);
    let newest: Vec<&str> = marks.iter().take(3).map(|mark| mark.words.as_str()).collect();
    assert_eq!(newest, ["Alice writes", "Alice moves", "Bob writes"]);
}
