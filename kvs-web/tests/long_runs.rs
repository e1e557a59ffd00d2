//! Long runs: memory is bounded, every moment can be reached, and no single step takes long.

use kvs_draw::command::{Command, Speed};
use kvs_draw::player::Player;
use kvs_process::time::{Span, Time};
use kvs_sim::check::Judge;
use kvs_sim::{History, Replay};
use kvs_web::model::work::check::CheckResults;

use crate::players::{apply, player, seconds, traffic};

/// Checks the present against a fresh replay: same state, same operation numbers.
fn assert_matches_replay(player: &Player) {
    let recording = player.recording();
    let mut history = History::default();
    let mut replay = Replay::new(recording, &mut history);
    while replay.progress() < player.progress() && replay.step(recording, &mut history) {}
    for node in replay.sim().world().node_ids() {
        assert_eq!(
            format!("{:?}", replay.sim().world().node(node)),
            format!("{:?}", player.world().node(node))
        );
    }
    for (number, operation) in player
        .history()
        .numbered()
        .filter(|(_, operation)| operation.called <= player.now())
    {
        assert_eq!(history.operations()[number].id, operation.id);
    }
}

fn play_at_top_speed(player: &mut Player, until: Time) {
    apply(player, Command::SetSpeed(Speed::all().next_back().expect("a speed")));
    apply(player, Command::Play);
    while player.now() < until {
        let _changes = player.advance(200.0);
    }
    apply(player, Command::Pause);
}

#[test]
fn a_long_run_uses_little_memory_and_can_seek_anywhere() {
    const LENGTH: u64 = 900;
    let mut player = player("raft", &[("clients", "8")]);
    traffic(&mut player);
    play_at_top_speed(&mut player, seconds(LENGTH));

    assert!(player.progress() > 150_000, "too few events: {}", player.progress());
    assert!(
        player.dropped_entries() > 0,
        "all {} entries are kept",
        player.trace().len()
    );
    // This is the capacity of the window that the player keeps.
    assert!(player.trace().len() <= 80_000, "{}", player.trace().len());
    assert!(player.checked_run().is_none(), "its beginning is not kept");

    let end = player.now();
    for time in [
        seconds(3),
        seconds(LENGTH / 2),
        seconds(LENGTH - 1),
        end,
        seconds(LENGTH / 3),
    ] {
        apply(&mut player, Command::Seek(time));
        assert_eq!(player.now(), time);
        assert!(!player.is_seeking(), "at {time}");
        assert!(
            player.last_step_entries().iter().all(|entry| entry.time <= time),
            "at {time}"
        );
        assert!(!player.last_step_entries().is_empty(), "at {time}");
        assert_matches_replay(&player);

        let here = player.progress();
        apply(&mut player, Command::StepBack);
        apply(&mut player, Command::StepForward);
        assert_eq!(player.progress(), here, "at {time}");
    }

    // It still works with the least memory.
    while player.free_memory() {}
    apply(&mut player, Command::Seek(seconds(LENGTH / 4)));
    assert_matches_replay(&player);
}

#[test]
fn a_long_seek_is_split_at_the_step_limit() {
    let mut player = player("replicated", &[]);
    traffic(&mut player);
    apply(&mut player, Command::Seek(seconds(60)));
    player.set_step_limit(1_000);
    apply(&mut player, Command::Restart);
    traffic(&mut player);
    apply(&mut player, Command::Seek(seconds(60)));

    assert!(player.is_seeking());
    assert!(player.now() < seconds(60), "already at {}", player.now());

    let mut pieces = 0;
    while player.is_seeking() {
        let mut looks = 0;
        let _changes = player.advance_by(Span::ZERO, || {
            looks += 1;
            looks < 10
        });
        pieces += 1;
    }
    assert!(pieces > 2, "too few pieces: {pieces}");
    assert_eq!(player.now(), seconds(60));
    assert_matches_replay(&player);
}

#[test]
fn a_rewound_run_can_be_judged_wherever_it_is() {
    for store in ["raft", "abd", "replicated"] {
        let mut player = player(store, &[]);
        traffic(&mut player);
        let end = 1_250;
        play_at_top_speed(&mut player, seconds(end));

        for time in [
            seconds(end / 2),
            seconds(end),
            seconds(end / 3),
            seconds(end / 2),
            seconds(1),
        ] {
            apply(&mut player, Command::Seek(time));
            player.finish_seek();
            // What the page asks for after a seek.
            if let Some(run) = player.checked_run() {
                let events = run
                    .operations()
                    .iter()
                    .filter(|operation| operation.called <= time)
                    .count();
                assert_eq!(events, run.operations().len(), "{store} at {time}");
            }
            let judged = CheckResults::check_if_short(&player, &mut Judge::new(player.config()));
            assert!(
                judged.is_none_or(|checked| !checked.guarantees.is_empty()),
                "{store} at {time}"
            );
            assert_matches_replay(&player);
        }
    }
}
