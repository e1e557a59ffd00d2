//! Moving through a run: stepping, seeking and playing.

use kvs_player::{Command, Speed};
use kvs_process::process::NodeId;
use kvs_process::time::Span;

use super::{apply, observe, player, put, put_by, seek_ms};
use crate::support::catalog;

#[test]
fn stepping_back_and_forth_revisits_the_same_states() {
    for store in catalog().stores() {
        let mut player = player(store.name);
        let first_client = NodeId(store.config().servers);
        apply(&mut player, put_by(first_client, "x"));
        let mut seen = vec![observe(&player)];
        for _ in 0..60 {
            apply(&mut player, Command::StepForward);
            seen.push(observe(&player));
        }
        seen.dedup();

        for before in seen.iter().rev().skip(1) {
            apply(&mut player, Command::StepBack);
            assert_eq!(&observe(&player), before, "{store:?}");
        }

        for after in seen.iter().skip(1) {
            apply(&mut player, Command::StepForward);
            assert_eq!(&observe(&player), after, "{store:?}");
        }
    }
}

#[test]
fn paused_player_does_not_advance() {
    let mut player = player("replicated");

    let changes = player.advance(1_000.0);

    assert!(!changes.any());
}

#[test]
fn time_passes_at_the_chosen_speed() {
    const FRAME_MS: f64 = 20.0;
    /// The simulated time of one frame, from the slowest speed to the fastest.
    const SPANS_US: [u64; 11] = [
        400, 1_000, 2_000, 4_000, 10_000, 20_000, 40_000, 100_000, 200_000, 400_000, 1_000_000,
    ];
    let mut player = player("replicated");
    apply(&mut player, Command::Play);

    for (speed, us) in Speed::all().zip(SPANS_US) {
        apply(&mut player, Command::SetSpeed(speed));
        let before = player.now();

        let _changes = player.advance(FRAME_MS);

        assert_eq!(player.now().since(before), Span::from_us(us), "{}", speed.label());
    }
}

#[test]
fn an_input_cancels_the_steps_back_that_wait_for_a_seek() {
    let mut player = player("local");
    put(&mut player, "C1", "a");
    // With one step per command, the seek stays unfinished.
    player.set_work_limit(1);
    apply(&mut player, seek_ms(1_000));
    apply(&mut player, Command::StepsBack(2));
    assert!(player.is_seeking());

    put(&mut player, "C2", "b");

    let start = player.now();
    apply(&mut player, Command::Play);
    let _changes = player.advance_by(Span::from_ms(10), || true);
    assert_eq!(player.now(), start + Span::from_ms(10));
}
