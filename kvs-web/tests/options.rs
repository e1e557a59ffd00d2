//! When a reader changes an option of the store, the page repeats the run's requests and faults with the new option.

use kvs_player::{Command, Player};
use kvs_process::model::Outcome;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::start::Start;

use crate::players::apply;

const READ_BEHIND_A_CUT: &str = "\
zoo replicated
cut R1 | R2 R3
C1: put x=1 -> R1 expect ok
run 5s
C2: get x -> R3 expect none";

const READ_RIGHT_AFTER_A_WRITE: &str = "\
zoo local latency-min=1ms latency-max=1ms
C1: put x=1 expect ok
C2: get x expect 1";

/// Returns the outcomes of the operations, oldest first.
fn outcomes(player: &Player) -> Vec<Outcome> {
    let mut outcomes = Vec::new();
    for operation in player.history().whole().unwrap().operations() {
        let end = operation.ended.as_ref().filter(|end| end.at <= player.now());
        outcomes.push(end.expect("each operation has ended by now").outcome.clone());
    }
    outcomes
}

fn player_at_end_of(schedule: &str) -> Player {
    let start = Start::parse([("schedule", schedule)], crate::library()).unwrap();
    Player::at(start.recording, start.at)
}

fn set_option(name: &'static str, value: &str) -> Command {
    let value = value.into();
    Command::SetOption { name, value }
}

fn outcomes_after(schedule: &str, change: Command) -> Vec<String> {
    let mut player = player_at_end_of(schedule);
    apply(&mut player, change);
    outcomes(&player).iter().map(ToString::to_string).collect()
}

#[test]
fn a_changed_option_repeats_the_requests_and_faults() {
    let outcomes = outcomes_after(READ_BEHIND_A_CUT, set_option("values", "lww"));

    assert_eq!(outcomes, ["ok", "none"]);
}

#[test]
fn added_replicas_carry_a_write_around_the_cut() {
    let outcomes = outcomes_after(READ_BEHIND_A_CUT, set_option("replicas", "5"));

    assert_eq!(outcomes, ["ok", "1"]);
}

#[test]
fn a_repeated_request_waits_for_the_replies_that_came_before_it() {
    let outcomes = outcomes_after(READ_RIGHT_AFTER_A_WRITE, set_option("latency-max", "100ms"));

    assert_eq!(outcomes, ["ok", "1"]);
}

#[test]
fn undo_restores_the_outcomes() {
    for (schedule, name, value) in [
        (READ_BEHIND_A_CUT, "values", "lww"),
        (READ_BEHIND_A_CUT, "replicas", "5"),
        (READ_RIGHT_AFTER_A_WRITE, "latency-max", "100ms"),
    ] {
        let mut player = player_at_end_of(schedule);
        let before = outcomes(&player);
        apply(&mut player, set_option(name, value));

        apply(&mut player, Command::Undo);

        assert_eq!(outcomes(&player), before, "{name}={value}");
    }
}

#[test]
fn renaming_a_server_keeps_the_inputs() {
    let schedule = "zoo raft
        run 2s
        deliver AppendEntries
        fire Election S2
        run 1s";
    let mut start = Start::parse([("schedule", schedule)], crate::library()).unwrap();
    // Without its scene, the run opens as one that the reader may change.
    start.scene = None;
    let mut run = GuidedPlayer::from_start(&start, crate::library().catalog());
    run.player.finish_seek();
    let before = run.player.recording().inputs().to_vec();

    let _changes = run.apply(set_option("names", "S1:Paris")).unwrap();

    assert_eq!(run.player.recording().inputs(), &before[..]);
    assert_eq!(run.player.names().iter().next(), Some("Paris"));
}
