//! The worker's jobs.

use kvs_check::Budget;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_lesson::work::{JobReport, SearchJob};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::check::Judgment;
use kvs_sim::explore::first_violation;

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

fn reports(order: &SearchJob) -> Vec<JobReport> {
    let mut reports = Vec::new();
    order.execute(crate::library(), &mut |report| reports.push(report));
    reports
}

#[test]
fn a_search_reports_its_progress_and_the_smallest_run_it_found() {
    let run = run(
        "local",
        &[("dedupe", "off"), ("duplication", "25%"), ("journal", "off")],
    );
    for watches_inside in [true, false] {
        let mut reports = reports(&SearchJob {
            run: run.clone(),
            seed: 1,
            runs: 500,
            goal: None,
            checks_invariants: watches_inside,
            excluded_faults: Vec::new(),
            scene_requests: Vec::new(),
            is_for_stage: true,
            code: None,
            lab: None,
        });
        let Some(JobReport::Found(found)) = reports.pop() else {
            panic!("nothing was found")
        };
        let searching = reports
            .iter()
            .filter(|report| matches!(report, JobReport::Searching(_)))
            .count();
        assert_eq!(searching, found.runs as usize);
        let JobReport::Shrinking { inputs: before, .. } = reports[searching] else {
            panic!("it isn't shrunk")
        };
        assert!(
            found
                .replay(crate::library().catalog())
                .expect("it is one of ours")
                .0
                .inputs()
                .len()
                < before,
            "{found:?}"
        );

        // The found run breaks the guarantee exactly at its moment.
        let (recording, at) = share::decode(&found.run, crate::library().catalog()).expect("it is one of ours");
        let again = first_violation(&recording, at, watches_inside).expect("it breaks");
        assert_eq!((again.violation.name(), again.at), (found.name.as_str(), at));
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_replay_of_a_found_run_pauses_where_it_breaks_the_guarantee() {
    let run = run("replicated", &[("values", "lww-wrapper")]);
    // A client can get a stale answer shortly before, and a wiped disk can lose a write that need not be kept.
    let mut replayed = 0;
    for seed in (0..20).map(|nth| nth * 1_000) {
        let order = SearchJob {
            run: run.clone(),
            seed,
            runs: 100,
            goal: None,
            checks_invariants: false,
            excluded_faults: Vec::new(),
            scene_requests: Vec::new(),
            is_for_stage: true,
            code: None,
            lab: None,
        };
        let Some(JobReport::Found(found)) = reports(&order).pop() else {
            panic!("nothing was found")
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
                player.world().now() < end + kvs_process::time::Span::from_secs(5),
                "{seed}: no pause in {found:?}"
            );
            let _changes = player.advance(16.0);
        }
        let run = player.checked_run().expect("it is short");
        let judgments = kvs_sim::check::Judge::new(player.config()).judge(&run, Budget::LIVE);
        assert!(judgments.iter().any(Judgment::is_breach), "{seed}: {found:?}");
    }
    assert!(replayed >= 3);
}

#[test]
fn a_search_without_a_result_reports_the_number_of_runs() {
    let order = SearchJob {
        run: run("replicated", &[]),
        seed: 7,
        runs: 5,
        goal: None,
        checks_invariants: true,
        excluded_faults: Vec::new(),
        scene_requests: Vec::new(),
        is_for_stage: true,
        code: None,
        lab: None,
    };
    let mut reports = reports(&order);
    assert!(matches!(reports.pop(), Some(JobReport::NoViolation(5, _))));
    assert_eq!(reports, [1, 2, 3, 4, 5].map(JobReport::Searching));
}

#[test]
fn a_search_rejects_an_invalid_run() {
    let order = SearchJob {
        run: "zab?v=1".into(),
        seed: 1,
        runs: 5,
        goal: None,
        checks_invariants: true,
        excluded_faults: Vec::new(),
        scene_requests: Vec::new(),
        is_for_stage: true,
        code: None,
        lab: None,
    };
    assert!(matches!(&reports(&order)[..], [JobReport::Refused(why)] if why.contains("zab")));
}
