//! On a page, a scene's seek can take many frames, during which the reader may stop it or act.

use kvs_lesson::playthrough::{PassageState, SceneAction};
use kvs_lesson::scene_words::SceneWords;
use kvs_player::Command;
use kvs_web::model::compare::{Runs, Side};
use kvs_web::model::guide::{GuideEvent, GuidedPlayer};
use kvs_web::model::start::Start;

use super::PUT;
use crate::library;
use crate::players::seconds;

const BUSY: &str = r#"zoo local
button C1: put x=2
open-traffic 100/s
run 10s
task "Write 2."
goal S1 x = 2
done "Written."
C1: put x=2 expect ok
"#;

/// Opens a scene, which is then on the way to its task.
fn seeking_scene() -> Runs {
    let start = Start::parse([("schedule", BUSY)], library()).unwrap();
    let mut run = GuidedPlayer::for_page(&start, library().catalog());
    run.player.set_work_limit(1);
    let mut runs = Runs::new(run);
    let _changes = runs.open(&start).unwrap();
    assert!(runs.is_seeking());
    runs
}

fn long_frame(runs: &mut Runs) {
    let _changes = runs.advance(16.0, || true).unwrap();
}

#[test]
fn stopped_scene_waits_until_the_reader_goes_on_or_acts() {
    for event in [
        GuideEvent::ResumeSeek,
        GuideEvent::Scene(PUT),
        GuideEvent::Scene(SceneAction::Again),
    ] {
        let mut runs = seeking_scene();

        let _changes = runs.stop().unwrap();
        long_frame(&mut runs);
        assert!(!runs.is_moving());
        assert!(runs.side(Side::First).player.now() < seconds(1));

        let _changes = runs.handle_event(Side::First, event).unwrap();
        assert!(runs.is_moving());
        long_frame(&mut runs);
        assert_eq!(runs.side(Side::First).player.now(), seconds(10));
    }
}

#[test]
fn solution_is_announced_only_when_the_picture_shows_it() {
    let mut runs = seeking_scene();
    let headline = |runs: &Runs| {
        let run = runs.side(Side::First);
        SceneWords::of_story(run.playthrough().unwrap(), &run.player).headline
    };

    let show_me = GuideEvent::Scene(SceneAction::ShowMe);
    let _changes = runs.handle_event(Side::First, show_me).unwrap();
    assert_eq!(headline(&runs), "Write 2.");

    long_frame(&mut runs);
    assert_eq!(headline(&runs), "Written.");
}

#[test]
fn request_during_a_seek_keeps_the_readers_pause() {
    let mut runs = seeking_scene();
    let _changes = runs.apply(Side::First, Command::Pause).unwrap();
    let _changes = runs.handle_event(Side::First, GuideEvent::Scene(PUT)).unwrap();

    long_frame(&mut runs);

    let player = &runs.side(Side::First).player;
    assert_eq!(player.past_inputs().len(), 2);
    assert!(!player.is_playing());
}

#[test]
fn scene_whose_opening_is_finished_at_once_goes_on_from_there() {
    let mut runs = seeking_scene();
    let _changes = runs.handle_event(Side::First, GuideEvent::Scene(PUT)).unwrap();

    let _changes = runs.finish_opening().unwrap();

    let run = runs.side(Side::First);
    assert_eq!(run.playthrough().unwrap().state(), PassageState::ReadersTurn);
    assert_eq!(run.player.past_inputs().len(), 2);
    assert_eq!(run.player.now(), seconds(10));
}
