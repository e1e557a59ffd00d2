//! The worker's search for a run that breaks a guarantee.

use kvs_check::Budget;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_lesson::work::{JobReport, SearchJob};
use kvs_process::store::Guarantee;
use kvs_process::time::{Span, Time};
use kvs_sim::Recording;
use kvs_sim::check::{Judge, Judgment};
use kvs_sim::explore::{first_violation, first_violation_of};

fn run(name: &str, options: &[(&str, &str)]) -> String {
    let mut config = crate::library()
        .catalog()
        .find(name)
        .expect("it is in the catalog")
        .config();
    for (name, value) in options {
        config.set(name, value).unwrap_or_else(|error| panic!("{error}"));
    }
    share::encode(&Recording::new(config, 1), Time::ZERO)
}

fn search(run: &str, runs: u32) -> SearchJob {
    SearchJob {
        run: run.into(),
        seed: 1,
        runs,
        goal: None,
        checks_invariants: true,
        excluded_faults: Vec::new(),
        scene_requests: Vec::new(),
        is_for_stage: true,
        code: None,
        lab: None,
    }
}

fn reports(job: &SearchJob) -> Vec<JobReport> {
    let mut reports = Vec::new();
    job.execute(crate::library(), &mut |report| reports.push(report));
    reports
}

#[test]
fn a_search_reports_its_progress_and_the_smallest_run_it_found() {
    let run = run(
        "local",
        &[("dedupe", "off"), ("duplication", "25%"), ("journal", "off")],
    );
    for checks_invariants in [true, false] {
        let mut reports = reports(&SearchJob {
            checks_invariants,
            ..search(&run, 500)
        });
        let Some(JobReport::Found(found)) = reports.pop() else {
            panic!("nothing was found with checks_invariants={checks_invariants}")
        };
        let searching = reports
            .iter()
            .filter(|report| matches!(report, JobReport::Searching(_)))
            .count();
        assert_eq!(searching, found.runs as usize);
        let JobReport::Shrinking { inputs: before, .. } = reports[searching] else {
            panic!("it isn't shrunk")
        };
        let (shrunk, _) = found.replay(crate::library().catalog()).expect("it is one of ours");
        assert!(shrunk.inputs().len() < before, "{found:?}");

        // The found run breaks the guarantee exactly at its moment.
        let (recording, at) = share::decode(&found.run, crate::library().catalog()).expect("it is one of ours");
        let again = first_violation(&recording, at, checks_invariants).expect("it breaks");
        assert_eq!(again.violation.name(), found.name.as_str());
        assert_eq!(again.at, at);
    }
}

#[test]
fn the_replay_of_a_found_run_pauses_where_it_breaks_the_guarantee() {
    let run = run("replicated", &[("values", "lww-wrapper")]);
    // A client can get a stale answer shortly before, and a wiped disk can lose a write that need not be kept.
    let mut replayed = 0;
    for seed in (0..20).map(|nth| nth * 1_000) {
        let job = SearchJob {
            seed,
            checks_invariants: false,
            ..search(&run, 100)
        };
        let Some(JobReport::Found(found)) = reports(&job).pop() else {
            panic!("seed {seed}: nothing was found")
        };
        let (recording, before) = found.replay(crate::library().catalog()).expect("it is one of ours");
        // The player doesn't look for lost deletes, or for replicas that stay apart.
        if found.headline.contains("a deleted value is back") || found.name == "Eventually consistent" {
            continue;
        }
        replayed += 1;

        let mut player = Player::new(Recording::new(recording.config.clone(), 1));
        player.set_pauses_at_violations(true);
        for command in [Command::Load(Box::new(recording), before), Command::Play] {
            let _changes = player.apply(command).expect("it can be done");
        }
        let (_, end) = share::decode(&found.run, crate::library().catalog()).expect("it is one of ours");
        while player.is_playing() {
            assert!(
                player.world().now() < end + Span::from_secs(5),
                "{seed}: no pause in {found:?}"
            );
            let _changes = player.advance(16.0);
        }

        let run = player.checked_run().expect("it is short");
        let judgments = Judge::new(player.config()).judge(&run, Budget::LIVE);
        assert!(judgments.iter().any(Judgment::is_breach), "{seed}: {found:?}");
    }

    assert!(replayed >= 3, "too few runs were replayed: {replayed}");
}

#[test]
fn a_search_without_a_result_reports_the_number_of_runs() {
    let job = SearchJob {
        seed: 7,
        ..search(&run("replicated", &[]), 5)
    };
    let mut reports = reports(&job);

    let last = reports.pop();
    assert!(matches!(last, Some(JobReport::NoViolation(5, _))), "{last:?}");
    assert_eq!(reports, [1, 2, 3, 4, 5].map(JobReport::Searching));
}

#[test]
fn a_search_rejects_an_invalid_run() {
    let reports = reports(&search("zab?v=1", 5));
    assert!(
        matches!(&reports[..], [JobReport::Refused(why)] if why.contains("zab")),
        "{reports:?}"
    );
}

/// Raft with local reads no longer claims linearizability.
#[test]
fn a_search_names_the_guarantees_that_it_has_not_tested() {
    let job = SearchJob {
        checks_invariants: false,
        ..search(&run("raft", &[("reads", "local")]), 20)
    };

    let Some(JobReport::NoViolation(20, said)) = reports(&job).pop() else {
        panic!("it keeps what it claims")
    };

    assert!(said.contains("Checked: Durable, progress"), "{said}");
    assert!(said.ends_with("Not tested: Linearizable."), "{said}");
}

#[test]
fn a_search_can_break_a_guarantee_that_the_store_does_not_give() {
    let goal = Guarantee::Linearizability;
    let job = SearchJob {
        goal: Some(goal),
        checks_invariants: false,
        ..search(&run("raft", &[("reads", "local")]), 200)
    };

    let Some(JobReport::Found(found)) = reports(&job).pop() else {
        panic!("local reads can be stale")
    };

    assert_eq!(found.name, "Linearizable");
    let (recording, at) = share::decode(&found.run, crate::library().catalog()).expect("it is one of ours");
    assert!(first_violation_of(goal, &recording, at).is_some(), "{found:?}");
}
