//! The player pauses at an anomaly, such as a stale read or a lost write.

use kvs_player::{Changes, Command, Player};
use kvs_process::time::Time;
use kvs_sim::Input;
use kvs_sim::check::AnomalyKind;

use super::{FRAME_MS, cause_stale_read, node, play_to_stale_read, put_x, send_from_c1};
use crate::players::{apply, player, seconds};

fn paused_at_a_stale_read() -> Player {
    let mut player = player("replicated", &[]);
    play_to_stale_read(&mut player);
    player
}

/// Plays up to 200 frames. Returns the changes of the frame that pauses at a violation, if there is one.
fn play_to_next_pause(player: &mut Player) -> Option<Changes> {
    apply(player, Command::Play);
    (0..200)
        .map(|_| player.advance(FRAME_MS))
        .find(|changes| changes.violation)
}

#[test]
fn a_run_pauses_at_the_moment_of_a_stale_read() {
    let mut player = player("replicated", &[]);
    player.set_pauses_at_violations(true);
    cause_stale_read(&mut player);

    let changes = play_to_next_pause(&mut player).expect("a pause");

    let anomaly = &player.violation_stop().unwrap().anomaly;
    assert_eq!(anomaly.kind, AnomalyKind::WrongAnswer);
    assert_eq!(anomaly.at, player.now());
    assert!(!player.is_playing());
    assert!(changes.playback);
}

#[test]
fn a_resumed_run_pauses_again_only_for_a_new_anomaly() {
    let mut player = paused_at_a_stale_read();
    assert_eq!(play_to_next_pause(&mut player), None);

    cause_stale_read(&mut player);

    assert_ne!(play_to_next_pause(&mut player), None);
}

#[test]
fn a_rewound_run_pauses_at_the_same_anomaly_again() {
    let mut player = paused_at_a_stale_read();
    let first_stop = player.violation_stop().unwrap().clone();
    let before_read = player.time_before_violation().unwrap();
    apply(&mut player, Command::Seek(before_read));
    assert_eq!(player.now(), before_read);
    assert_eq!(player.violation_stop(), None);

    let _changes = play_to_next_pause(&mut player);

    assert_eq!(player.violation_stop(), Some(&first_stop));
}

#[test]
fn a_rewound_run_plays_through_the_anomaly_once_pausing_is_turned_off() {
    let mut player = paused_at_a_stale_read();
    let ten_ms_earlier = Time::from_us(player.now().as_us() - 10_000);
    apply(&mut player, Command::Seek(ten_ms_earlier));
    assert_eq!(player.violation_stop(), None);

    player.set_pauses_at_violations(false);

    assert_eq!(play_to_next_pause(&mut player), None);
}

#[test]
fn a_crash_that_destroys_the_only_copy_pauses_the_run() {
    let mut player = player("local", &[("journal", "off")]);
    player.set_pauses_at_violations(true);
    send_from_c1(&mut player, put_x(), None);
    apply(&mut player, Command::Seek(seconds(1)));
    let server = node(&player, "S1");

    let changes = player.apply(Command::input(Input::Crash(server))).unwrap();

    assert!(changes.violation);
    assert_eq!(player.violation_stop().unwrap().anomaly.kind, AnomalyKind::LostWrite);
}
