//! Seeking in long runs, of which the player keeps only a part in memory.

use kvs_player::{Command, Player, Speed};
use kvs_process::time::{Span, Time};
use kvs_sim::check::Judge;
use kvs_sim::{History, Replay};
use kvs_web::model::work::check::CheckResults;

use crate::players::{apply, player, seconds, start_traffic};

/// Checks the present against a fresh replay: same state, same operation numbers.
fn assert_matches_replay(player: &Player) {
    let recording = player.recording();
    let mut history = History::default();
    let mut replay = Replay::new(recording, &mut history);
    while replay.progress() < player.progress() && replay.step(recording, &mut history) {}

    let world = replay.sim().world();
    let now = player.now();
    for node in world.node_ids() {
        let expected = format!("{:?}", world.node(node));
        assert_eq!(format!("{:?}", player.world().node(node)), expected, "at {now}");
    }
    let operations = player.history().numbered();
    for (number, operation) in operations.filter(|(_, operation)| operation.called <= now) {
        assert_eq!(operation.id, history.operations()[number].id, "at {now}");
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

fn assert_has_dropped_its_beginning(player: &Player) {
    const TRACE_CAPACITY: usize = 80_000;
    let kept = player.trace().len();
    assert!(player.progress() > 150_000, "too few events: {}", player.progress());
    assert_ne!(player.dropped_entries(), 0);
    assert!(kept <= TRACE_CAPACITY, "{kept} entries are kept");
    assert!(player.checked_run().is_none(), "the whole history is kept");
}

fn assert_has_arrived_at(player: &Player, time: Time) {
    assert_eq!(player.now(), time);
    assert!(!player.is_seeking(), "still seeking {time}");
    let latest = player.last_step_entries().iter().map(|entry| entry.time).max();
    assert!(
        latest.is_some_and(|latest| latest <= time),
        "the last step before {time} is at {latest:?}"
    );
}

fn assert_step_back_is_reversible(player: &mut Player) {
    let before = player.progress();
    apply(player, Command::StepBack);
    apply(player, Command::StepForward);
    assert_eq!(player.progress(), before, "at {}", player.now());
}

#[test]
fn a_seek_reaches_moments_that_were_dropped_from_memory() {
    let mut player = player("raft", &[("clients", "8")]);
    start_traffic(&mut player);
    play_at_top_speed(&mut player, seconds(900));
    assert_has_dropped_its_beginning(&player);
    let end = player.now();

    for time in [seconds(3), seconds(450), seconds(899), end, seconds(300)] {
        apply(&mut player, Command::Seek(time));

        assert_has_arrived_at(&player, time);
        assert_matches_replay(&player);
        assert_step_back_is_reversible(&mut player);
    }

    // The same holds after the player has dropped all that it can.
    while player.free_memory() {}
    apply(&mut player, Command::Seek(seconds(225)));
    assert_matches_replay(&player);
}

/// Continues a seek for one frame, whose time is up when the player checks it for the tenth time.
fn seek_for_one_frame(player: &mut Player) {
    let mut checks = 0;
    let has_time = || {
        checks += 1;
        checks < 10
    };
    let _changes = player.advance_by(Span::ZERO, has_time);
}

#[test]
fn a_seek_beyond_the_work_limit_is_spread_over_several_frames() {
    let target = seconds(60);
    let mut player = player("replicated", &[]);
    start_traffic(&mut player);
    apply(&mut player, Command::Seek(target));
    // The limit also applies to a restarted run.
    player.set_work_limit(1_000);
    apply(&mut player, Command::Restart);
    start_traffic(&mut player);

    apply(&mut player, Command::Seek(target));
    assert!(player.now() < target, "already at {}", player.now());
    let mut frames = 0;
    while player.is_seeking() {
        seek_for_one_frame(&mut player);
        frames += 1;
    }

    assert!(frames > 2, "only {frames} frames");
    assert_eq!(player.now(), target);
    assert_matches_replay(&player);
}

/// The checker gets no run at all if the beginning of the history was dropped.
fn assert_checker_gets_no_future_operations(player: &Player, case: &str) {
    let Some(run) = player.checked_run() else { return };
    let future = run
        .operations()
        .iter()
        .filter(|operation| operation.called > player.now());
    assert_eq!(future.count(), 0, "{case}");
}

/// The page leaves longer runs to a worker.
fn assert_short_run_gets_verdicts(player: &Player, case: &str) {
    if let Some(results) = CheckResults::check_if_short(player, &mut Judge::new(player.config())) {
        assert!(!results.guarantees.is_empty(), "{case}");
    }
}

#[test]
fn after_a_seek_only_the_past_is_checked() {
    for store in ["raft", "abd", "replicated"] {
        let mut player = player(store, &[]);
        start_traffic(&mut player);
        let end = 1_250;
        play_at_top_speed(&mut player, seconds(end));

        for time in [end / 2, end, end / 3, end / 2, 1].map(seconds) {
            apply(&mut player, Command::Seek(time));
            player.finish_seek();

            let case = format!("{store} at {time}");
            assert_checker_gets_no_future_operations(&player, &case);
            assert_short_run_gets_verdicts(&player, &case);
            assert_matches_replay(&player);
        }
    }
}
