//! Changing an option repeats the run.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::model::Outcome;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::start::Start;

/// Returns the outcomes of the operations up to the present, oldest first.
fn outcomes(player: &Player) -> Vec<Option<Outcome>> {
    let operations = player.history().whole().expect("a short run").operations().iter();
    let ended = operations.map(|operation| operation.ended.clone().filter(|ended| ended.at <= player.now()));
    ended.map(|ended| Some(ended?.outcome)).collect()
}

/// Returns the outcomes of a schedule after an option is changed, and checks that Undo restores the earlier ones.
fn changed(schedule: &str, name: &'static str, value: &str) -> Vec<String> {
    let start = Start::parse([("schedule", schedule)], crate::library()).expect("it runs");
    let mut player = Player::at(start.recording, start.at);
    let before = outcomes(&player);
    let _changes = player
        .apply(Command::SetOption {
            name,
            value: value.into(),
        })
        .expect("it is valid");
    let after = outcomes(&player)
        .into_iter()
        .map(|outcome| outcome.expect("it has ended").to_string())
        .collect();
    let _changes = player.apply(Command::Undo).expect("it can be undone");
    assert_eq!(outcomes(&player), before);
    after
}

#[test]
fn a_changed_option_repeats_the_requests_and_faults() {
    let cut = "zoo replicated\ncut R1 | R2 R3\nC1: put x=1 -> R1 expect ok\nrun 5s\nC2: get x -> R3 expect none";

    assert_eq!(changed(cut, "values", "lww"), ["ok", "none"]);
    assert_eq!(
        changed(cut, "replicas", "5"),
        ["ok", "1"],
        "the write gets around the cut"
    );
}

#[test]
fn a_repeated_request_waits_for_the_replies_that_came_before_it() {
    let schedule = "zoo local latency-min=1ms latency-max=1ms\nC1: put x=1 expect ok\nC2: get x expect 1";
    assert_eq!(changed(schedule, "latency-max", "100ms"), ["ok", "1"]);
}

#[test]
fn a_new_name_changes_nothing_else() {
    let schedule = "zoo raft\nrun 2s\ndeliver AppendEntries\nfire Election S2\nrun 1s";
    let mut start = Start::parse([("schedule", schedule)], crate::library()).expect("it runs");
    start.scene = None;
    let mut run = GuidedPlayer::from_start(&start, crate::library().catalog());
    run.player.finish_seek();
    let before = run.player.recording().inputs().to_vec();
    let _changes = run
        .apply(Command::SetOption {
            name: "names",
            value: "S1:Paris".into(),
        })
        .unwrap();

    assert_eq!(run.player.recording().inputs(), &before[..]);
    assert_eq!(run.player.names().iter().next(), Some("Paris"));
}
