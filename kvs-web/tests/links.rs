//! A link and a schedule contain the run that is on the screen.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::player::statements::parse_command;
use kvs_lesson::share;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::start::Start;

use crate::support::parse_schedule;

const FRAME_MS: f64 = 16.0;

const STALE_READ: &str = "\
zoo replicated
names C1=Ann R2=Oslo
figure time
hide R3 Digest
cut R1 | R2 R3
Ann: put x=1 -> R1
run 1s
C2: get x -> R2
run 1s
crash R1
run 1s
";

fn open(attributes: &[(&str, &str)]) -> GuidedPlayer {
    let start = Start::parse(attributes.iter().copied(), crate::library()).unwrap();
    let mut run = GuidedPlayer::from_start(
        &Start {
            scene: None,
            ..start.clone()
        },
        crate::library().catalog(),
    );
    let _changes = run.begin([Command::StepsBack(start.steps_back)]).unwrap();
    run.player.finish_seek();
    run
}

#[test]
fn a_link_keeps_the_names_the_figure_and_what_is_hidden() {
    let run = open(&[("schedule", STALE_READ)]);
    let again = open(&[("run", &run.link())]);

    assert_eq!(again.player.recording(), run.player.recording());
    assert_eq!(again.figure, Some(Figure::Time));
    assert_eq!(again.hidden(), ["R3", "Digest"]);
}

#[test]
fn a_schedule_ends_at_the_step_that_is_shown() {
    let mut run = open(&[("schedule", STALE_READ)]);
    let _changes = run.apply(Command::Seek(Time::from_us(1_500_000))).unwrap();
    // Some of these steps end between the events of an instant.
    for _ in 0..40 {
        let text = run.schedule().to_string();
        assert!(!text.contains("crash"), "{text}");
        assert!(text.contains("figure time\nhide R3 Digest\n"), "{text}");
        let outcome = parse_schedule(&text).unwrap().run(&mut ());
        assert_eq!(outcome.end, run.player.now(), "{text}");
        assert_eq!(outcome.recording.inputs().len(), run.player.inputs_done(), "{text}");
        let _changes = run.apply(Command::StepBack).unwrap();
    }
}

#[test]
fn a_frame_can_show_a_schedule() {
    let start = Start::parse([("run", share::encode_schedule(STALE_READ).as_str())], crate::library()).unwrap();
    assert_eq!(
        start,
        Start::parse([("schedule", STALE_READ)], crate::library()).unwrap()
    );
}

#[test]
fn a_link_may_repeat_replay_any_number_of_times() {
    let link = format!("replicated?seed=3{}", "&replay".repeat(100_000));
    let start = Start::parse([("run", &*link)], crate::library()).expect("a link");
    assert!(start.autoplay);
}

fn fresh_player() -> Player {
    let (recording, _) = share::decode("replicated?seed=3", crate::library().catalog()).expect("a store");
    Player::new(recording)
}

#[test]
fn a_link_opens_the_exact_step() {
    let mut player = fresh_player();
    let moves = parse_command(&player, "cut R1 | R2; put x=1; run 2s").expect("moves");
    for command in [moves, Command::Seek(Time::ZERO), Command::StepBack] {
        let _changes = player.apply(command).expect("it is done");
    }
    let run = GuidedPlayer::new(player, crate::library().catalog());
    let player = &run.player;
    let start = Start::parse([("run", &*run.link())], crate::library()).expect("it is one of ours");

    assert_eq!(start.at, Time::ZERO);
    assert_eq!(start.steps_back, 1);

    let mut again = Player::new(start.recording);
    for command in [Command::Seek(start.at), Command::StepsBack(start.steps_back)] {
        let _changes = again.apply(command).expect("it is done");
    }
    assert_eq!(again.progress(), player.progress());
    assert_eq!(again.now(), player.now());
}

#[test]
fn a_link_to_a_run_that_has_stopped_at_a_violation_stops_there() {
    let mut player = fresh_player();
    player.set_pauses_at_violations(true);
    let moves = "cut R1 | R2 R3; C1: put x=1 -> R1; run 1s; C2: get x -> R3; run 1s";
    let moves = parse_command(&player, moves).expect("moves");
    for command in [moves, Command::Seek(Time::ZERO), Command::Play] {
        let _changes = player.apply(command).expect("it is done");
    }
    while player.is_playing() {
        let _changes = player.advance(FRAME_MS);
    }

    let run = GuidedPlayer::new(player, crate::library().catalog());
    let player = &run.player;
    let link = run.link();
    let (recording, at) = share::decode(&link, crate::library().catalog()).expect("it is one of ours");
    let mut again = Player::new(recording);
    again.set_pauses_at_violations(true);
    for command in [
        Command::Seek(at),
        Command::StepsBack(share::Presentation::decode(&link).expect("valid").steps_back),
    ] {
        let _changes = again.apply(command).expect("it is done");
    }
    assert!(again.pause_at_violation());
    assert_eq!(again.violation_stop(), player.violation_stop());
}
