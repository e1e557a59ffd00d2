//! The book's LSM tree keeps its data only with all its rules. A rule is a safety check in the store's code that an
//! option can switch off.

mod disk;

use kvs_book::lsm::{Rule, server};
use kvs_process::options::SafetyRule;
use kvs_search::explore::{self, verify};
use kvs_zoo::prelude::*;

use crate::runs::parse_schedule;

#[test]
fn lsm_tree_is_linearizable_whatever_a_crash_does_to_unsynced_writes() {
    for fate in ["dropped", "kept", "torn", "reordered"] {
        let store = server().option("crash-fate", fate).option("sync-latency", "200ms");

        hunt(&store).runs(40).check(Guarantee::Linearizability).expect(fate);
    }
}

#[test]
fn the_search_finds_each_missing_rule() {
    for rule in Rule::OPTIONS {
        let text = format!("zoo small-lsm crash-fate=reordered sync-latency=200ms {}=off", rule.name);
        let search = explore::RandomRuns::new(parse_schedule(&text).config);

        let failure = (1..=1_000).find_map(|seed| search.run_with_observer(seed, &mut ()));

        assert_ne!(failure, None, "no run fails without {}", rule.name);
    }
}

/// Statements that start a background job. Both jobs have three steps: they write a table, save the manifest, and
/// delete the old files.
const FLUSH: &str = "fire Flush S1";
const COMPACTION: &str = "fire Flush S1
    run 5s
    fire Compact S1";

/// Crashes the server after 0 to 3 steps of a job. Returns the numbers of steps after which that loses data.
fn unsafe_crash_points(job: &str, options: &str) -> Vec<u32> {
    let loses_data = |steps: &u32| {
        let text = format!(
            "zoo small-lsm step-time=1s {options}
            put tea=4 expect ok
            fire Flush S1
            run 5s
            put jam=6 expect ok
            {job}
            delete tea expect ok
            run {steps}.5s
            crash S1
            restart S1
            run 5s
            get jam expect 6
            get tea expect none"
        );
        verify(&parse_schedule(&text), &mut ()).failure.is_some()
    };
    (0..=3).filter(loses_data).collect()
}

#[test]
fn job_that_deletes_old_files_last_survives_a_crash_after_any_step() {
    for job in [FLUSH, COMPACTION] {
        assert_eq!(unsafe_crash_points(job, "delete-last=on"), Vec::<u32>::new(), "{job}");
    }
}

#[test]
fn job_that_deletes_old_files_in_step_2_loses_data_in_a_crash_right_after_it() {
    for job in [FLUSH, COMPACTION] {
        assert_eq!(unsafe_crash_points(job, "delete-last=off"), [2], "{job}");
    }
}
