//! Changing an option repeats the run, and the controls at the ends of lessons work.

use kvs_core::op::Outcome;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_sim::schedule::Schedule;
use kvs_web::model::embed::Start;
use kvs_web::model::experiment::{Action, Experiment, with_options};
use kvs_web::model::guide::{Guide, GuideStep, GuidedPlayer};
use kvs_web::model::lessons::lessons;
use kvs_web::model::open_lesson::LessonStep;

/// Returns the outcomes of the operations up to the present, oldest first.
fn outcomes(player: &Player) -> Vec<Option<Outcome>> {
    let operations = player.history().whole().expect("a short run").operations().iter();
    let ended = operations.map(|operation| operation.ended.clone().filter(|ended| ended.at <= player.now()));
    ended.map(|ended| Some(ended?.outcome)).collect()
}

fn changed(schedule: &str, name: &'static str, value: &str) -> Vec<String> {
    let start = Start::parse([("schedule", schedule)]).expect("it runs");
    let mut player = Player::at(start.recording, start.at);
    let before = outcomes(&player);
    let _changes = player.apply(Command::SetOption { name, value: value.into() }).expect("it is valid");
    let after = outcomes(&player).into_iter().map(|outcome| outcome.expect("it has ended").to_string()).collect();
    let _changes = player.apply(Command::Undo).expect("it can be undone");
    assert_eq!(outcomes(&player), before);
    after
}

#[test]
fn a_changed_option_repeats_the_requests_and_faults() {
    let cut = "zoo replicated\ncut R1 | R2 R3\nC1: put x=1 -> R1 expect ok\nrun 5s\nC2: get x -> R3 expect none";
    assert_eq!(changed(cut, "values", "lww"), ["ok", "none"]);
    assert_eq!(changed(cut, "replicas", "5"), ["ok", "1"], "the write gets around the cut");
}

#[test]
fn a_repeated_request_waits_for_the_replies_that_came_before_it() {
    let schedule = "zoo local latency-min=1ms latency-max=1ms\nC1: put x=1 expect ok\nC2: get x expect 1";
    assert_eq!(changed(schedule, "latency-max", "100ms"), ["ok", "1"]);
}

fn tried(file: &str) -> GuidedPlayer {
    let start = Start::parse([("lesson", file)]).expect(file).at_stop(usize::MAX);
    let mut run = GuidedPlayer::new(Player::at(start.recording, start.at), Guide::new(start.lesson, None));
    let before = run.player.recording().clone();
    let _changes = run.step(GuideStep::Lesson(LessonStep::Try)).unwrap_or_else(|error| panic!("{file}: {error}"));
    assert!(run.guide.is_trying() && *run.player.recording() != before, "{file}: nothing has changed");
    run
}

/// The expectations among a control's statements check what the lesson promises: the control fails if one doesn't hold.
#[test]
fn every_lesson_ends_with_a_control_that_works() {
    for lesson in lessons() {
        let (file, schedule) = (lesson.file, Schedule::parse(lesson.text).expect("a lesson"));
        let text = schedule.front.try_next.as_deref().unwrap_or_default();
        let experiment = Experiment::parse(text).unwrap_or_else(|| panic!("{file}: its `try` has no control"));
        assert_eq!(Experiment::parse(experiment.after), None, "{file} has a second control");
        match experiment.action {
            Action::LoadCurve(options) => drop(with_options(&schedule.architecture, options).expect(file)),
            Action::Options(_) | Action::Statements(_) => drop(tried(file)),
        }
    }
}

/// A control that changes options can't have expectations, so they are here: the last outcomes of the repeated run.
#[test]
fn changed_options_have_the_results_that_lessons_ask_about() {
    let promises: [(&str, &[&str]); 12] = [
        ("ack_before_sync", &["ok", "none"]),
        ("three_disks", &["b @2", "none"]),
        ("follower_lags", &["ok", "Oslo"]),
        ("deleted_key_returns", &["old", "ok"]),
        ("whole_shard_lost", &["1", "beach"]),
        ("quorums_overlap", &["unknown", "1111"]),
        ("abd_new_then_old", &["2", "1"]),
        ("raft_lease_and_clocks", &["ok", "2"]),
        ("acceptor_amnesia", &["ok", "none"]),
        ("two_raises", &["refused: another transaction came first, so nothing was committed", "110 @5"]),
        ("half_a_transfer", &["50 @2", "ok"]),
        ("clock_set_back", &["ok @2", "1 @2"]),
    ];
    let wrong = promises.into_iter().filter_map(|(file, promised)| {
        let outcomes = outcomes(&tried(file).player);
        let last = outcomes.iter().skip(outcomes.len().saturating_sub(promised.len()));
        let found: Vec<_> = last.map(|outcome| outcome.as_ref().map_or("pending".into(), Outcome::to_string)).collect();
        (found != promised).then(|| format!("{file}: {found:?}"))
    });
    assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn with_a_queue_limit_the_store_recovers_although_clients_retry() {
    let run = tried("stays_down");
    let operations = run.player.history().whole().expect("a short run").operations();
    let read = operations.iter().rfind(|operation| operation.op().to_string() == "get x").expect("Alice's read");
    assert_eq!(read.ended.as_ref().map(|ended| ended.outcome.to_string()).as_deref(), Some("1"));
}

#[test]
fn with_serializable_transactions_a_doctor_is_refused() {
    let is_refused = |outcome: &Outcome| matches!(outcome, Outcome::Ok(response) if response.refusal().is_some());
    let outcomes = outcomes(&tried("nobody_on_call").player);
    assert!(outcomes.iter().flatten().any(is_refused), "{outcomes:?}");
}
