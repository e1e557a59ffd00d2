//! The worker's jobs.

use kvs_check::Budget;
use kvs_core::catalog;
use kvs_core::time::Time;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_sim::Recording;
use kvs_sim::check::Judgement;
use kvs_sim::explore::{FaultScenario, first_breach};
use kvs_web::model::share;
use kvs_web::model::work::search::search;
use kvs_web::model::work::survey::{NoField, survey};
use kvs_web::model::work::team::Merger;
use kvs_web::model::work::{FoundRun, Measured, Report, Search};

fn run(name: &str, options: &[(&str, &str)]) -> String {
    let mut architecture = catalog::find(name).expect("it is in the catalog").architecture();
    for (name, value) in options {
        architecture.set(name, value).unwrap_or_else(|error| panic!("{error}"));
    }
    share::encode(&Recording::new(architecture, 1), Time::ZERO)
}

fn reports(order: &Search) -> Vec<Report> {
    let mut reports = Vec::new();
    search(order, &mut |report| reports.push(report));
    reports
}

#[test]
fn a_search_reports_its_progress_and_the_smallest_run_it_found() {
    let run = run("local", &[("dedupe", "off"), ("duplication", "25%"), ("journal", "off")]);
    for watches_inside in [true, false] {
        let mut reports =
            reports(&Search { run: run.clone(), seed: 1, runs: 500, goal: None, watches_inside, story: Vec::new() });
        let Some(Report::Found(found)) = reports.pop() else { panic!("nothing was found") };
        let searching = reports.iter().filter(|report| matches!(report, Report::Searching(_))).count();
        assert_eq!(searching + 1, found.runs as usize);
        let Report::Shrinking { inputs: before, .. } = reports[searching] else { panic!("it isn't shrunk") };
        assert!(found.replay().expect("it is one of ours").0.inputs().len() < before as usize, "{found:?}");

        // The found run breaks the guarantee exactly at its moment.
        let (recording, at) = share::decode(&found.run).expect("it is one of ours");
        let again = first_breach(&recording, at, watches_inside).expect("it breaks");
        assert_eq!((again.breach.name(), again.outcome()), (found.name.as_str(), found.what));
    }
}

#[test]
fn workers_that_share_a_search_report_as_one() {
    let whole =
        Search { run: run("local", &[]), seed: 7, runs: 10, goal: None, watches_inside: false, story: Vec::new() };
    let parts: Vec<_> = whole.parts(3).map(|part| (part.seed, part.runs)).collect();
    assert_eq!(parts, [(7, 4), (11, 4), (15, 4)]);

    let mut merger = Merger::new(3);
    assert_eq!(merger.merge(0, Report::Searching(2)), Some(Report::Searching(2)));
    assert_eq!(merger.merge(1, Report::Searching(3)), Some(Report::Searching(5)));
    assert_eq!(merger.merge(0, Report::Nothing(4)), Some(Report::Searching(7)));
    let mut finds = merger.clone();
    assert_eq!(merger.merge(2, Report::Nothing(4)), Some(Report::Searching(11)));
    assert_eq!(merger.merge(1, Report::Nothing(4)), Some(Report::Nothing(12)));

    // Once a worker has found something, the others no longer matter.
    let shrinking = Report::Shrinking { tried: 1, inputs: 9 };
    assert_eq!(finds.merge(2, shrinking.clone()), Some(shrinking));
    assert_eq!(finds.chosen(), Some(2));
    assert_eq!(finds.merge(1, Report::Nothing(4)), None);
    let (run, name, what) = Default::default();
    let found = FoundRun { run, name, what, runs: 2, steps: Vec::new(), culprit: None, attack: None };
    let Some(Report::Found(merged)) = finds.merge(2, Report::Found(found)) else { panic!("nothing was found") };
    assert_eq!(merged.runs, 4 + 3 + 2);
}

#[test]
fn the_replay_of_a_found_run_pauses_where_it_breaks_the_guarantee() {
    let run = run("replicated", &[("values", "lww-wrapper")]);
    // In the first two, a client gets a stale answer shortly before. In the third, a wiped disk loses a write that the
    // store need not keep.
    for seed in [502_741, 502_781, 502_475] {
        let order = Search { run: run.clone(), seed, runs: 1, goal: None, watches_inside: false, story: Vec::new() };
        let Some(Report::Found(found)) = reports(&order).pop() else { panic!("nothing was found") };
        let (recording, before) = found.replay().expect("it is one of ours");
        let mut player = Player::new(Recording::new(recording.architecture.clone(), 1));
        player.set_stops(true);
        for command in [Command::Load(Box::new(recording), before), Command::Play] {
            let _changes = player.apply(command).expect("it can be done");
        }
        while player.is_playing() {
            let _changes = player.advance(16.0);
        }
        let run = player.run().expect("it is short");
        let judgements = kvs_sim::check::Judge::new(player.architecture()).judge(&run, Budget::LIVE);
        assert!(judgements.iter().any(Judgement::is_breach), "{seed}: {found:?}");
    }
}

#[test]
fn a_search_without_a_result_reports_the_number_of_runs() {
    let order =
        Search { run: run("replicated", &[]), seed: 7, runs: 5, goal: None, watches_inside: true, story: Vec::new() };
    assert_eq!(
        reports(&order),
        [1, 2, 3, 4, 5].map(Report::Searching).into_iter().chain([Report::Nothing(5)]).collect::<Vec<_>>()
    );
}

#[test]
fn a_search_rejects_an_invalid_run() {
    let order = Search { run: "zab?v=1".into(), seed: 1, runs: 5, goal: None, watches_inside: true, story: Vec::new() };
    assert!(matches!(&reports(&order)[..], [Report::Refused(why)] if why.contains("zab")));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_survey_reports_every_store_under_every_scenario_with_a_link() {
    let measured = survey();
    assert_eq!(measured.len(), catalog::stores().len() * kvs_sim::explore::survey::SURVEYED.len());
    for field in &measured {
        let (recording, at) = share::decode(&field.run).expect("it is one of ours");
        assert_eq!(Some(recording.architecture.name()), field.kind());
        assert_eq!(at, Time::from_us(5_000_000));
        assert_eq!(field.served.len(), if field.scenario() == Some(FaultScenario::Cut) { 2 } else { 1 });
    }
    let mut pairs: Vec<_> = measured.iter().map(|field| (&field.store, field.scenario)).collect();
    pairs.sort();
    pairs.dedup();
    assert_eq!(pairs.len(), catalog::stores().len() * kvs_sim::explore::survey::SURVEYED.len());
    is_what_the_page_shows(&measured);
}

/// The survey results that the front page shows at first.
const SURVEYED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/ui/front/surveyed.txt");

/// Compares the survey with the stored results. `KVS_BLESS=1 cargo test -p kvs-web work` regenerates them; look at the
/// front page then.
fn is_what_the_page_shows(measured: &[Measured]) {
    let text: String = measured.iter().map(|field| format!("{field}\n")).collect();
    if std::env::var_os("KVS_BLESS").is_some() {
        std::fs::write(SURVEYED, &text).expect("it is written");
    }
    assert!(std::fs::read_to_string(SURVEYED).is_ok_and(|known| known == text), "the survey has another result");
    for field in measured {
        assert_eq!(field.to_string().parse(), Ok(field.clone()));
    }
}

#[test]
fn an_invalid_survey_line_is_rejected() {
    for line in
        ["", "raft 0", "raft 0 0 true ? 1 ? raft 1", "raft 0 0 true ? 1 ? raft 1/x", "raft 0 0 maybe ? 1 ? raft"]
    {
        assert_eq!(line.parse::<Measured>(), Err(NoField), "{line}");
    }
}
