//! No text in any figure overlaps another or crosses the edge.

use std::fs;
use std::path::PathBuf;

use kvs_player::Command;
use kvs_process::time::Time;

use super::misfits;
use crate::runs::{as_on_page, played, run_on_page};
use crate::support::{catalog, parse_schedule};

const SCENES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../book/src/scenes");
const SCHEDULES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../kvs-sim/tests/schedules");

fn schedule_files(folder: &str) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "kvs"));
    assert!(!paths.is_empty(), "no schedules in {folder}");
    paths
}

/// The scenes in subfolders can use the book's own stores. The step `layout` measures all scenes in a browser.
#[test]
fn texts_fit_in_the_top_level_scenes_and_the_schedules_of_the_simulator() {
    let mut found = Vec::new();
    for path in [SCENES, SCHEDULES].into_iter().flat_map(schedule_files) {
        let name = path.file_stem().unwrap().to_str().unwrap();
        let schedule = parse_schedule(&fs::read_to_string(&path).unwrap()).unwrap();
        for part in schedule.parts() {
            let player = played(&as_on_page(part));
            found.extend(misfits(name, &player, &schedule.header.hidden));
        }
    }

    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn texts_fit_for_each_store_at_the_start_the_end_and_the_middle_of_a_run() {
    let mut found = Vec::new();
    for store in catalog().stores() {
        let fresh = run_on_page(&format!("zoo {}", store.name));
        found.extend(misfits(&format!("{} at the start", store.name), &fresh, &[]));

        let mut player = run_on_page(&format!(
            "
            zoo {}
            traffic every 100ms
            run 2s
            ",
            store.name
        ));
        found.extend(misfits(&format!("{} at the end", store.name), &player, &[]));

        let _changes = player.apply(Command::Seek(Time::from_us(700_000))).unwrap();
        found.extend(misfits(&format!("{} in the middle", store.name), &player, &[]));
    }

    assert!(found.is_empty(), "{}", found.join("\n"));
}
