//! An input in the past starts a new branch of the run, which replaces the old future.

use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::Input;

use super::{apply, observe, player, put, seek_ms};

const END_MS: u64 = 3_000;

fn finished_run() -> Player {
    let mut player = player("replicated");
    put(&mut player, "C1", "x");
    apply(&mut player, seek_ms(END_MS));
    player
}

fn crash_a_server_at_40_ms(player: &mut Player) {
    apply(player, seek_ms(40));
    apply(player, Command::input(Input::Crash(NodeId(0))));
}

#[test]
fn input_in_the_past_discards_the_future() {
    let mut player = finished_run();

    crash_a_server_at_40_ms(&mut player);

    assert_eq!(player.horizon(), Time::from_us(40_000));
}

#[test]
fn undo_and_redo_switch_between_the_branches() {
    let mut player = finished_run();
    let old = observe(&player);
    crash_a_server_at_40_ms(&mut player);
    apply(&mut player, seek_ms(END_MS));
    let new = observe(&player);
    assert_ne!(new, old);

    apply(&mut player, Command::Undo);
    assert_eq!(observe(&player), old);

    apply(&mut player, Command::Redo);
    assert_eq!(observe(&player), new);
}

#[test]
fn undo_restores_the_end_of_the_old_branch() {
    let mut player = finished_run();
    let end = player.horizon();
    crash_a_server_at_40_ms(&mut player);

    apply(&mut player, Command::Undo);

    assert_eq!(player.horizon(), end);
}

#[test]
fn undo_after_a_rewind_goes_to_the_moment_that_it_changes() {
    let mut player = finished_run();
    crash_a_server_at_40_ms(&mut player);
    apply(&mut player, seek_ms(10));

    apply(&mut player, Command::Undo);

    assert_eq!(player.now(), Time::from_us(40_000));
}
