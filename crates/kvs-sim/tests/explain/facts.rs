//! The explanation of an anomaly (a broken guarantee) matches its run: the messages that it names were delivered or
//! missing as it says, and its fix works in a replay.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kvs_search::explore::Counterexample;
use kvs_sim::schedule::{Schedule, ScheduleOutcome};

use super::evidence::assert_matches_run;
use super::runs::{Found, first_anomaly};
use super::{explain, random_runs, shrunk, verified_report};
use crate::effort::effort;
use crate::support::parse_schedule;

fn can_be_described_step_by_step(found: &Found) -> bool {
    Counterexample::from_anomaly(&found.recording, &found.anomaly)
        .short_story()
        .is_some()
}

fn describe(seed: u64, found: &Found) -> String {
    let schedule = Schedule::from_recording(&found.recording);
    format!("== seed {seed}\n{schedule}{:?}\n", found.anomaly)
}

#[test]
fn nine_in_ten_random_anomalies_get_a_true_step_by_step_explanation() {
    let count = effort(20, 160);
    // The long run holds us to a tenth. A sample of 20 exceeds that by chance, whenever a new option reshuffles it.
    let too_long_max = effort(4, 16);
    let mut too_long = Vec::new();
    for (seed, original) in random_runs(count) {
        let Some(found) = shrunk(&original) else {
            too_long.push(describe(seed, &original));
            continue;
        };

        let explanation = explain(&found);

        assert_matches_run(&explanation, &found, &format!("seed {seed}"));
        if !can_be_described_step_by_step(&found) {
            too_long.push(describe(seed, &found));
        }
    }

    assert!(
        too_long.len() <= too_long_max,
        "more than {too_long_max} of {count} runs stay too long:\n{}",
        too_long.concat()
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

/// Plays the scenes of the book and the files in `tests/schedules`. Returns the runs with an anomaly, by name.
fn anomalies_in_scenes() -> BTreeMap<String, Found> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folders = [root.join("../../book/src/scenes"), root.join("tests/schedules")];

    let mut anomalies = BTreeMap::new();
    for path in folders.into_iter().flat_map(files_under) {
        let Ok(text) = fs::read_to_string(&path) else { continue };
        // Scenes that run the book's own stores don't parse here.
        let Ok(scene) = parse_schedule(&text) else { continue };
        for (part, schedule) in scene.parts().enumerate() {
            let ScheduleOutcome { recording, end, .. } = schedule.run(&mut ());
            if let Some(anomaly) = first_anomaly(&recording, end) {
                anomalies.insert(format!("{}, part {part}", path.display()), Found { recording, anomaly });
            }
        }
    }
    anomalies
}

#[test]
fn each_anomaly_in_a_scene_gets_a_true_explanation() {
    let anomalies = anomalies_in_scenes();
    assert!(anomalies.len() >= 20, "too few anomalies: {:#?}", anomalies.keys());

    for (name, found) in &anomalies {
        assert_ne!(verified_report(found, name), "", "{name}");
    }
}
