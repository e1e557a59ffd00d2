//! The LSM tree is right with all its rules and wrong without any one of them, and its pictures say what happens.

use kvs_book::lsm::{Rule, server};
use kvs_lesson::scene::{Moments, Scene, Still};
use kvs_process::options::SafetyRule;
use kvs_sim::explore::{self, verify};
use kvs_sim::schedule::Schedule;
use kvs_zoo::prelude::*;

fn parse(text: &str) -> Schedule {
    Schedule::parse(text, crate::library().catalog()).unwrap()
}

fn scene(name: &str) -> String {
    std::fs::read_to_string(format!("{}/../src/scenes/{name}.kvs", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// Returns the description of a scene's last picture.
fn picture(text: &str) -> String {
    let scene = Scene::new(&parse(text), crate::library()).unwrap();
    let svg = Still::new(&[scene.main_picture()]).draw_scene(&scene, &scene.parts[0], Moments::End);
    svg.split("aria-label=\"").nth(1).unwrap().split('"').next().unwrap().into()
}

#[test]
fn it_is_linearizable_whatever_a_crash_does_to_unsynced_writes() {
    for fate in ["dropped", "kept", "torn", "reordered"] {
        let store = server().option("crash-fate", fate).option("sync-latency", "200ms");
        hunt(&store).runs(40).check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn the_search_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        let text = format!("zoo small-lsm crash-fate=reordered sync-latency=200ms {}=off", rule.name);
        let search = explore::RandomRuns::new(parse(&text).config);
        assert!((1..=1_000).any(|seed| search.run_with_observer(seed, &mut ()).is_some()), "{}", rule.name);
    }
}

#[test]
fn only_a_crash_between_an_early_delete_and_the_manifest_loses_data() {
    let start = "put tea=4 expect ok\nfire Flush S1\nrun 5s\nput jam=6 expect ok\nfire Flush S1";
    for job in ["", "run 5s\nfire Compact S1"] {
        for (rule, expected) in [("on", &[][..]), ("off", &[2])] {
            let loses_data = |steps: &u32| {
                let text = format!(
                    "zoo small-lsm step-time=1s delete-last={rule}\n{start}\n{job}\ndelete tea expect ok\n\
                     run {steps}.5s\ncrash S1\nrestart S1\nrun 5s\nget jam expect 6\nget tea expect none"
                );
                verify(&parse(&text), &mut ()).failure.is_some()
            };
            assert_eq!((0..=3).filter(loses_data).collect::<Vec<_>>(), expected, "{job}, with the rule {rule}");
        }
    }
}

#[test]
fn a_full_log_is_flushed_and_the_last_compaction_drops_tombstones() {
    let text = "zoo small-lsm\nfigure disk\nput d=4 expect ok\nput c=3 expect ok\nput b=2 expect ok\n\
                put a=1 expect ok\nrun 1s\ndelete b expect ok\nfire Flush S1\nrun 1s\nfire Compact S1\nrun 1s";
    let picture = picture(text);
    assert!(picture.ends_with("log: empty. manifest: table-3. table-3: a=1, c=3, d=4."), "{picture}");
}

#[test]
fn the_log_stays_short_with_a_single_key_also_across_a_crash() {
    let text = "zoo small-lsm\nfigure disk\nput tea=1 expect ok\nput tea=2 expect ok\ncrash S1\nrestart S1\n\
                put tea=3 expect ok\nput tea=4 expect ok\nput tea=5 expect ok\nrun 1s";
    let picture = picture(text);
    assert!(picture.ends_with("log: tea=5. manifest: table-1. table-1: tea=4."), "{picture}");
}

#[test]
fn each_picture_shows_the_point_of_its_scene() {
    for (name, words) in [
        ("disk/first_flush", "table-2: tea=5; found. table-1: jam=6, tea=4."),
        ("disk/mid_flush", "log: empty. table-1: jam=6, tea=4; not in use."),
        ("disk/torn_table", "log: empty. manifest: table-1. table-1: jam=6, torn; wasted read."),
        ("disk/comes_back", "table-4: oil=7; wasted read. table-1: jam=6, tea=3; found."),
        ("disk/filters", "skipped. table-2: jam=6, oil=7; wasted read. table-1: egg=2, rum=9; found."),
        ("disk/skipped_tombstone", "table-2: oil=7, tea (deleted); skipped."),
        ("disk/embedded", " B, table-1: "),
        ("one_server/power_cut", "lost: city=Rome"),
        ("one_server/forgotten_ids", "log: city=Rome (Alice #1), city=Oslo (Bob #2), city=Rome (Alice #1)."),
        ("one_server/torn_record", "torn, city=Oslo (Alice #2, unreachable)."),
    ] {
        let picture = picture(&scene(name));
        assert!(picture.contains(words), "{name}: {picture}");
    }
}

#[test]
fn filters_spare_all_reads_wasted_but_one() {
    let text = scene("disk/filters");
    let (set_up, _) = text.split_once("puzzle ").unwrap();
    for (key, price, without, with) in
        [("soy", "none", 4, 0), ("egg", "2", 3, 0), ("rum", "9", 3, 1), ("jam", "6", 2, 0)]
    {
        for (filters, wasted) in [("off", without), ("on", with)] {
            let set_up = set_up.replace("small-lsm", &format!("small-lsm filters={filters}"));
            let picture = picture(&format!("{set_up}puzzle \"Read.\"\ngoal Bob {price}\nBob: get {key}"));
            assert_eq!(picture.matches("wasted read").count(), wasted, "{picture}");
        }
    }
}
