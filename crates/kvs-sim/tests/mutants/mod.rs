//! A *mutant* is a store with one safety option switched off. Random runs must detect each mutant, and the same runs
//! must pass with the option on.

mod abd;
mod cases;
mod completeness;
mod leases;
mod linearizable;
mod local;
mod primary_backup;
mod raft;
mod rare_schedules;
mod replicated;
mod rules;
mod schedules;
mod search_list;
mod searches;
mod sharded;
mod sharded_causal;
mod sharded_raft;
mod smr;
mod transactions;
mod versioned;

use self::cases::cases;
use crate::effort::effort;
use crate::known_seed::find_from;
use crate::rig::{Mix, report};

/// The name of an option, and its value.
type Setting = (&'static str, &'static str);

/// A store with a safety option switched off.
struct Mutant {
    /// The mistake, in words.
    id: &'static str,
    /// The name of the store in the catalog.
    kind: &'static str,
    /// The options in runs with and without the safety option; they cause the faults that it protects against.
    under: &'static [Setting],
    /// The mix of random faults.
    mix: Mix,
    /// The option, with the value that switches it off.
    off: Setting,
    /// The invariants and guarantees that may detect it.
    seen_by: &'static [&'static str],
    /// The number of runs within which it must be detected.
    budget: u64,
    /// The seed of a run that detects it, for each of its [cases](Self::cases).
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

#[test]
fn every_disabled_safety_option_is_detected() {
    let mut missed = Vec::new();
    for mut case in cases() {
        let mutant = case.mutant;
        case.options.push(mutant.off);
        let name = format!("{} {:?}", mutant.id, case.options);

        let detected = find_from(&name, case.known_seed, 1..=mutant.budget, |seed| {
            let found = mutant.counterexample(&case.options, seed)?;
            mutant.seen_by.contains(&found.violation.name()).then_some(found)
        });

        if detected.is_none() {
            missed.push(format!("{name}: not detected in {} runs", mutant.budget));
        }
    }

    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
fn enabled_safety_options_prevent_all_violations() {
    let mut failures = Vec::new();
    for case in cases() {
        let mutant = case.mutant;
        // A few runs are enough: `random_runs` has many with all options on.
        let runs = mutant.budget.min(effort(5, 40));

        for seed in (1..=runs).chain([case.known_seed]) {
            if let Some(found) = mutant.counterexample(&case.options, seed) {
                failures.push(format!("{}, switched on, seed {seed}: {}", mutant.id, report(&found)));
            }
        }
    }

    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
