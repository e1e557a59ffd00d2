//! Each fact in an explanation is true of its run.

use std::fs;
use std::path::{Path, PathBuf};

use kvs_sim::explore::Counterexample;
use kvs_sim::schedule::{Schedule, ScheduleOutcome};
use kvs_sim::story::Story;

use super::runs::{self, Found};
use super::{checked_report, evidence, explain, random_runs, small};
use crate::effort::effort;
use crate::support::parse_schedule;

#[test]
fn facts_of_random_runs_have_their_evidence() {
    let count = effort(20, 160);
    let mut unexplained = Vec::new();
    for (seed, found) in random_runs(count) {
        let long = format!(
            "== seed {seed}, not shrunk\n{}{:?}\n",
            Schedule::from_recording(&found.recording),
            found.anomaly
        );
        let Some(found) = small(found) else {
            unexplained.push(long);
            continue;
        };

        let explanation = explain(&found);

        evidence::check(&found, &explanation, &format!("seed {seed}"));
        if Story::if_short(&Counterexample::from_anomaly(&found.recording, &found.anomaly)).is_none() {
            let schedule = Schedule::from_recording(&found.recording);
            unexplained.push(format!("== seed {seed}\n{schedule}{}\n", explanation.outcome()));
        }
    }

    assert!(
        unexplained.len() * 10 <= count,
        "more than a tenth of {count} explanations have no steps:\n{}",
        unexplained.concat()
    );
}

fn files_under(path: PathBuf) -> Vec<PathBuf> {
    if !path.is_dir() {
        return vec![path];
    }
    let entries = path.read_dir().expect("a folder");
    entries
        .flat_map(|entry| files_under(entry.expect("a file").path()))
        .collect()
}

#[test]
fn facts_of_scenes_have_their_evidence() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folders = [root.join("../book/src/scenes"), root.join("tests/schedules")];

    let mut reports = Vec::new();
    for path in folders.into_iter().flat_map(files_under) {
        // Scenes that run the book's own stores don't parse here.
        let Ok(Ok(scene)) = fs::read_to_string(&path).map(|text| parse_schedule(&text)) else {
            continue;
        };
        for schedule in scene.parts() {
            let ScheduleOutcome { recording, end, .. } = schedule.run(&mut ());
            if let Some(anomaly) = runs::first_anomaly(&recording, end) {
                let found = Found { recording, anomaly };
                reports.push(checked_report(&found, &path.to_string_lossy()).to_string());
            }
        }
    }

    assert!(reports.len() >= 20, "too few scenes have an anomaly: {reports:#?}");
}
