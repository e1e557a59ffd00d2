//! How much attention messages get on the stage, the animated picture of the cluster.

use kvs_draw::stage::StageOptions;
use kvs_player::{Command, Player};
use kvs_process::time::Span;

use super::{drawn, drawn_on_phone};
use crate::drawing::attribute;
use crate::picture::{Placed, find, texts};
use crate::runs::run;

/// Plays 150 ms of a run, and returns how long that takes on the screen.
fn play_150_ms(player: &mut Player) -> u32 {
    const FRAME_MS: u32 = 10;
    let until = player.now() + Span::from_ms(150);
    let mut watched = 0;
    while player.now() < until {
        let span = player.simulated_time(FRAME_MS.into());
        let _changes = player.advance_by(span, || true);
        watched += FRAME_MS;
    }
    watched
}

/// Returns a playing run of Raft in which only heartbeats are left.
fn idle_raft() -> Player {
    let mut player = run("
        zoo raft
        run 3s
        put x=1 expect ok
        run 1s
    ");
    let _changes = player.apply(Command::Play).unwrap();
    player
}

/// Presses the first client's button for a write.
fn start_a_write(player: &mut Player) {
    let options = StageOptions::for_free_play(player);
    let write = options.buttons.first().unwrap().input(player);
    let _changes = player.apply(Command::input(write)).unwrap();
}

#[test]
fn playback_is_fast_until_a_client_writes() {
    let mut player = idle_raft();
    assert!(player.is_quiet());
    let quiet_ms = play_150_ms(&mut player);
    assert!(quiet_ms < 1_000, "heartbeats play too slowly: {quiet_ms} ms");

    start_a_write(&mut player);

    assert!(!player.is_quiet());
    let busy_ms = play_150_ms(&mut player);
    assert!(busy_ms > 2_000, "the write plays too fast: {busy_ms} ms");
}

#[test]
fn write_has_a_label_but_heartbeats_have_none() {
    let mut player = idle_raft();
    play_150_ms(&mut player);
    let idle = drawn(&player, &StageOptions::default());

    start_a_write(&mut player);
    let writing = drawn(&player, &StageOptions::default());

    assert_eq!(texts(&idle, "message"), [""; 0]);
    // Hue 0 is the color of the first client.
    assert_eq!(texts(&writing, "message f-hue0"), ["2"]);
}

#[test]
fn messages_shrink_to_specks_if_there_are_many() {
    let player = run("
        zoo replicated replicas=300 gossip-interval=50ms
        traffic every 50ms
        run 1500ms
    ");

    let stage = drawn(&player, &StageOptions::default());

    // Each speck begins with the path command `M`.
    let specks: usize = find(&stage, "path", "specks")
        .iter()
        .map(|path| attribute(path.element, "d").matches('M').count())
        .sum();

    // Up to 60 messages are drawn in detail.
    assert!(specks > 60, "too few specks: {specks}");
    assert!(specks <= player.world().in_flight().len(), "too many specks: {specks}");
    assert!(find(&stage, "g", "message").is_empty());
}

#[test]
fn waiting_messages_cover_no_other_on_a_phone() {
    // Each replica of Rabia sends two messages to each of the others.
    let mut player = run("
        zoo rabia
        run 1s
        by-hand
        put x=1
        deliver Request
    ");
    player.set_stops_by_hand(true);
    let _changes = player.apply(Command::StepForward).unwrap();

    let picture = drawn_on_phone(&player);

    let pills: Vec<_> = find(&picture, "rect", "pill").iter().map(Placed::extent).collect();
    assert!(pills.len() >= 6, "only {} messages have a pill", pills.len());
    for pill in &pills {
        for corner in pill.outline(-1.0) {
            assert_eq!(
                pills.iter().filter(|other| other.contains(corner)).count(),
                1,
                "at {corner:?}"
            );
        }
    }
}
