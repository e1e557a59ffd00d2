//! Tests each safety option: if it is off, a check fails; with the same faults and the option on, nothing breaks.

mod abd;
mod linearizable;
mod local;
mod primary_backup;
mod raft;
mod replicated;
mod rules;
mod searches;
mod sharded;
mod sharded_causal;
mod sharded_raft;
mod smr;
mod transactions;
mod versioned;

use kvs_process::store::{Fault, Faults};
use kvs_sim::check::play;
use kvs_sim::explore::{Counterexample, RandomRuns, Style, first_violation};
use kvs_sim::schedule::Schedule;

use crate::effort::effort;
use crate::known_seed::find_from;
use crate::rig::{Coverage, Mix, Variety, report, simulate};
use crate::support::parse_schedule;

/// A safety option that is switched off.
struct Mutant {
    id: &'static str,
    kind: &'static str,
    /// The options in runs with and without the safety option; they cause the faults that it protects against.
    under: &'static [(&'static str, &'static str)],
    /// The mix of random faults.
    mix: Mix,
    /// The option, with the value that switches it off.
    off: (&'static str, &'static str),
    /// The invariants and guarantees that may detect it.
    seen_by: &'static [&'static str],
    /// The number of runs within which it must be detected.
    budget: u64,
    /// The seed of a run that detects it, for each of its [`cases`].
    seeds: &'static [u64],
}

/// The mutants, one file per kind of store.
const MUTANTS: [&[Mutant]; 12] = [
    local::MUTANTS,
    replicated::MUTANTS,
    sharded::MUTANTS,
    sharded_causal::MUTANTS,
    primary_backup::MUTANTS,
    abd::MUTANTS,
    linearizable::MUTANTS,
    raft::MUTANTS,
    sharded_raft::MUTANTS,
    smr::MUTANTS,
    versioned::MUTANTS,
    transactions::MUTANTS,
];

/// Returns the mutants with `KVS_MUTANT` in their names, or all.
fn mutants() -> impl Iterator<Item = &'static Mutant> {
    let named = std::env::var("KVS_MUTANT").ok();
    MUTANTS
        .into_iter()
        .flatten()
        .filter(move |mutant| named.as_ref().is_none_or(|name| mutant.id.contains(name)))
}

/// Returns the options of a mutant's runs. Multi-Paxos has two cases: with separate roles, and without.
fn cases(mutant: &Mutant) -> Vec<Vec<(&'static str, &'static str)>> {
    let mut cases = vec![mutant.under.to_vec()];
    if mutant.kind == "linearizable" {
        cases.push([mutant.under, &[("roles", "together")]].concat());
    }
    cases
}

fn run(mutant: &Mutant, options: &[(&str, &str)], seed: u64) -> Option<Box<Counterexample>> {
    simulate(
        mutant.kind,
        seed,
        options,
        (mutant.mix, Variety::Usual),
        |usual| usual,
        &mut Coverage::default(),
    )
    .err()
}

#[test]
fn every_disabled_safety_option_is_detected() {
    let mut missed = Vec::new();
    for mutant in mutants() {
        for (case, mut options) in cases(mutant).into_iter().enumerate() {
            options.push(mutant.off);
            let name = format!("{}, case {case}", mutant.id);
            let detected = find_from(&name, mutant.seeds[case], 1..=mutant.budget, |seed| {
                run(mutant, &options, seed).filter(|found| mutant.seen_by.contains(&found.violation.name()))
            });
            if detected.is_none() {
                missed.push(format!(
                    "{name}: not detected in {} runs with {options:?}",
                    mutant.budget
                ));
            }
        }
    }
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn enabled_safety_options_prevent_all_violations() {
    for mutant in mutants() {
        for (options, known) in cases(mutant).iter().zip(mutant.seeds) {
            // A few runs are enough: `random_runs` has many with all options on.
            for seed in (1..=mutant.budget.min(effort(5, 40))).chain([*known]) {
                if let Some(found) = run(mutant, options, seed) {
                    panic!("{}, switched on, seed {seed}: {}", mutant.id, report(&found));
                }
            }
        }
    }
}

/// A leader that is slow handles replies late. If it counted its lease from then on, its followers could elect another
/// leader meanwhile.
#[test]
fn overload_alone_detects_a_lease_that_lasts_too_long() {
    let is_found = |options: &str, overload| {
        let store = parse_schedule(&format!("zoo raft reads=lease {options}"))
            .expect("a store")
            .config;
        let faults = Faults::new(if overload {
            &[Fault::Roaming, Fault::Overload]
        } else {
            &[Fault::Roaming]
        });
        let hunt = RandomRuns {
            faults,
            style: Some(Style::Steady),
            checks_progress: false,
            ..RandomRuns::new(store)
        };
        (1..=60).any(|seed| hunt.run(seed).is_some())
    };
    let found = [
        is_found("lease-from-request=off", true),
        is_found("lease-from-request=off", false),
        is_found("", true),
    ];
    assert_eq!(
        found,
        [true, false, false],
        "without the rule, without overload, and with the rule"
    );
}

/// These faults are too rare in random runs, or end the guarantee there, so schedules trigger them: a chain's tail
/// that answers alone, and clock drift.
#[test]
fn schedules_detect_what_random_runs_miss() {
    let texts = crate::known::schedules();
    let parse = |text: &str| parse_schedule(text).expect("a valid schedule");
    let scenario = |name: &str| parse(&texts[name]);
    let violation = |schedule: &Schedule| {
        let run = schedule.run(&mut ());
        first_violation(&run.recording, run.end, true).map(|found| found.violation.name())
    };
    let violations: Vec<_> = scenario("chain_tail_reads_alone").parts().map(violation).collect();
    assert_eq!(violations, [Some("Linearizable"), None], "without and with the rule");
    for (name, is_broken) in [("primary_lease_is_kept", false), ("primary_lease_and_clocks", true)] {
        let expected = format!("expect linearizable {}", if is_broken { "broken" } else { "holds" });
        let schedule = scenario(name);
        assert!(schedule.to_string().contains(&expected), "{name}");
        let run = play(&schedule, &mut ());
        assert_eq!(run.failure, None, "{name}");
        // Clock drift ends the guarantee of a store with leases, so this is no violation.
        assert_eq!(
            first_violation(&run.recording, run.end, true).map(|found| found.violation.name()),
            None,
            "{name}"
        );
    }
}

/// Random runs trigger these about once in a thousand, so schedules do: a leader counts replicas of entries from
/// earlier terms, as in figure 8 (`commit-own-term`), or changes the members before it has committed an entry of its
/// own (`change-after-own-entry`).
#[test]
fn schedules_break_leader_completeness_without_the_rule() {
    let texts = crate::known::schedules();
    for name in ["raft_figure_8", "raft_two_majorities"] {
        let schedule = parse_schedule(&texts[name]).expect("a valid schedule");
        let violations = schedule.parts().map(|half| {
            let run = half.run(&mut ());
            first_violation(&run.recording, run.end, true).map(|found| found.violation.name())
        });
        assert_eq!(
            violations.collect::<Vec<_>>(),
            [Some("leader completeness"), None],
            "{name}, without and with the rule"
        );
    }
}
