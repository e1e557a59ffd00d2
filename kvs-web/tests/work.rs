//! The page's web worker searches random runs for one that breaks a guarantee, and reports back.

use kvs_check::Budget;
use kvs_lesson::share;
use kvs_lesson::work::{FoundRun, JobReport, SearchJob};
use kvs_player::{Command, Player};
use kvs_process::store::Guarantee;
use kvs_process::time::{Span, Time};
use kvs_search::explore::{first_violation, first_violation_of};
use kvs_sim::Recording;
use kvs_sim::check::{Judge, Judgment};
use kvs_web::model::embed::with_options;

use crate::library;
use crate::players::apply;

const FRAME_MS: f64 = 16.0;

fn search_job(store: &str, options: &str, runs: u32) -> SearchJob {
    let config = with_options(library().catalog().get(store).config(), options).unwrap();
    SearchJob {
        run: share::encode(&Recording::new(config, 1), Time::ZERO),
        seed: 1,
        runs,
        checks_invariants: true,
        is_for_stage: true,
        ..SearchJob::default()
    }
}

/// Returns a job for a store that executes a duplicated request twice.
fn job_for_a_buggy_store(checks_invariants: bool) -> SearchJob {
    SearchJob {
        checks_invariants,
        ..search_job("local", "dedupe=off duplication=25% journal=off", 500)
    }
}

#[derive(Debug)]
struct Reports {
    progress: Vec<JobReport>,
    result: JobReport,
}

impl Reports {
    #[track_caller]
    fn found(&self) -> &FoundRun {
        match &self.result {
            JobReport::Found(found) => found,
            other => panic!("nothing was found: {other:?}"),
        }
    }
}

fn execute(job: &SearchJob) -> Reports {
    let mut progress = Vec::new();
    job.execute(library(), &mut |report| progress.push(report));
    let result = progress.pop().unwrap();
    Reports { progress, result }
}

fn assert_each_run_is_reported(reports: &Reports) {
    let runs = reports
        .progress
        .iter()
        .filter(|report| matches!(report, JobReport::Searching(_)));
    assert_eq!(runs.count(), reports.found().runs as usize, "{reports:?}");
}

fn assert_found_run_is_shrunk(reports: &Reports) {
    let found = reports.found();
    let JobReport::Shrinking { inputs, .. } = reports.progress[found.runs as usize] else {
        panic!("no shrinking follows the last run: {reports:?}")
    };
    let (shrunk, _) = found.replay(library().catalog()).unwrap();
    assert!(shrunk.inputs().len() < inputs, "{reports:?}");
}

fn assert_link_points_at_the_violation(found: &FoundRun, checks_invariants: bool) {
    let (recording, at) = share::decode(&found.run, library().catalog()).unwrap();
    let replayed = first_violation(&recording, at, checks_invariants).expect(&found.run);
    assert_eq!(replayed.violation.name(), found.name.as_str());
    assert_eq!(replayed.at, at, "{found:?}");
}

#[test]
fn a_successful_search_reports_each_phase_up_to_the_shrunk_run() {
    for checks_invariants in [true, false] {
        let reports = execute(&job_for_a_buggy_store(checks_invariants));

        assert_each_run_is_reported(&reports);
        assert_found_run_is_shrunk(&reports);
        assert_link_points_at_the_violation(reports.found(), checks_invariants);
    }
}

/// The player doesn't look for lost deletes, or for replicas that stay apart.
fn player_can_detect(found: &FoundRun) -> bool {
    !found.headline.contains("a deleted value is back") && found.name != "Eventually consistent"
}

fn replay_until_pause(found: &FoundRun) -> Player {
    let (recording, start) = found.replay(library().catalog()).unwrap();
    let (_, end) = share::decode(&found.run, library().catalog()).unwrap();
    let mut player = Player::new(Recording::new(recording.config.clone(), 1));
    player.set_pauses_at_violations(true);
    apply(&mut player, Command::Load(Box::new(recording), start));
    apply(&mut player, Command::Play);

    let deadline = end + Span::from_secs(5);
    while player.is_playing() {
        assert!(player.world().now() < deadline, "no pause in {found:?}");
        let _changes = player.advance(FRAME_MS);
    }
    player
}

/// It must not pause earlier, at a stale read or a lost write that the store's guarantees allow.
#[test]
fn the_replay_of_a_found_run_pauses_where_it_breaks_the_guarantee() {
    let mut found_runs = Vec::new();
    for seed in (0..20_000).step_by(1_000) {
        let job = SearchJob {
            seed,
            checks_invariants: false,
            ..search_job("replicated", "values=lww-wrapper", 100)
        };
        found_runs.push(execute(&job).found().clone());
    }
    found_runs.retain(player_can_detect);
    assert!(found_runs.len() >= 3, "too few runs to replay: {found_runs:?}");

    for found in found_runs {
        let player = replay_until_pause(&found);

        let run = player.checked_run().unwrap();
        let judgments = Judge::new(player.config()).judge(&run, Budget::LIVE);
        assert!(judgments.iter().any(Judgment::is_breach), "paused too early: {found:?}");
    }
}

#[test]
fn a_search_counts_its_runs_from_one_whatever_its_first_seed_is() {
    let job = SearchJob {
        seed: 7,
        ..search_job("replicated", "", 5)
    };

    let Reports { progress, result } = execute(&job);

    assert_eq!(progress, [1, 2, 3, 4, 5].map(JobReport::Searching));
    assert!(matches!(result, JobReport::NoViolation(5, _)), "{result:?}");
}

#[test]
fn a_search_refuses_a_link_to_an_unknown_store() {
    let job = SearchJob {
        run: "zab?v=1".into(),
        ..search_job("local", "", 5)
    };

    let Reports { progress, result } = execute(&job);

    assert_eq!(progress, []);
    assert!(
        matches!(&result, JobReport::Refused(reason) if reason.contains("zab")),
        "{result:?}"
    );
}

/// Raft with local reads no longer claims linearizability.
#[test]
fn a_search_names_the_guarantees_that_it_has_not_tested() {
    let job = SearchJob {
        checks_invariants: false,
        ..search_job("raft", "reads=local", 20)
    };

    let result = execute(&job).result;

    let JobReport::NoViolation(20, summary) = &result else {
        panic!("{result:?}")
    };
    assert!(summary.contains("Checked: Durable, progress"), "{summary}");
    assert!(summary.ends_with("Not tested: Linearizable."), "{summary}");
}

#[test]
fn a_search_can_break_a_guarantee_that_the_store_does_not_claim() {
    let goal = Guarantee::Linearizability;
    let job = SearchJob {
        goal: Some(goal),
        checks_invariants: false,
        ..search_job("raft", "reads=local", 200)
    };

    let reports = execute(&job);

    let found = reports.found();
    assert_eq!(found.name, "Linearizable");
    let (recording, at) = share::decode(&found.run, library().catalog()).unwrap();
    assert!(first_violation_of(goal, &recording, at).is_some(), "{found:?}");
}
