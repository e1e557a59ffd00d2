//! A `Judge` that follows a run event by event reaches the same verdicts as one that only sees its end.

use kvs_check::{Budget, Verdict};
use kvs_process::store::{ClusterConfig, Fault};
use kvs_process::time::Time;
use kvs_search::explore::{RandomRun, RandomRuns};
use kvs_sim::check::{CheckedRun, Judge, Judgment};
use kvs_sim::{Recording, Runner};

use crate::helpers::config;

const SEEDS: u64 = 30;

/// Makes a random run with faults. Returns its recording and its end.
fn random_run(config: &ClusterConfig, seed: u64) -> (Recording, Time) {
    let mut search = RandomRuns::new(config.clone());
    // With hundreds of requests, judging after each event takes minutes.
    search.faults = search.faults.without(&[Fault::Overload]);
    let mut observer = ();
    let mut run = RandomRun::new(&search, seed, &mut observer);
    let _violation = run.play_fault_phase();
    (run.runner().recording().clone(), run.runner().now())
}

fn judge_after_each_event(judge: &mut Judge, runner: &mut Runner, until: Time) {
    let mut seen = 0;
    while runner.has_step_by(until) {
        runner.step(&mut ());
        let events = runner.history().events().len();
        if events > seen {
            seen = events;
            let _so_far = judge.judge(&CheckedRun::so_far(runner), Budget::LIVE);
        }
    }
}

/// Describes verdicts without their proofs.
fn summary(judgments: &[Judgment]) -> Vec<String> {
    let describe = |Judgment { guarantee, verdict, .. }: &Judgment| match verdict {
        Verdict::Holds => format!("{guarantee:?} holds"),
        Verdict::Broken(_) => format!("{guarantee:?} is broken"),
        Verdict::Undecided(_) => format!("{guarantee:?} is undecided"),
    };
    judgments.iter().map(describe).collect()
}

#[test]
fn incremental_and_final_verdicts_agree() {
    for (store, options) in [
        ("local", &[("dedupe", "off"), ("duplication", "25%")][..]),
        ("replicated", &[]),
        ("local", &[]),
    ] {
        let config = config(store, options);
        for seed in 0..SEEDS {
            let (recording, end) = random_run(&config, seed);
            let mut runner = Runner::new(recording, &mut ());
            let mut follower = Judge::new(&config);
            judge_after_each_event(&mut follower, &mut runner, end);

            let whole_run = CheckedRun::so_far(&runner);
            let incremental = follower.judge(&whole_run, Budget::LIVE);
            let at_the_end = Judge::new(&config).judge(&whole_run, Budget::PATIENT);

            assert_eq!(
                summary(&incremental),
                summary(&at_the_end),
                "{store} {options:?}, seed {seed}"
            );
        }
    }
}
