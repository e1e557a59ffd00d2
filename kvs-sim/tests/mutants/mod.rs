//! Tests each safety option: if it is off, a check fails; with the same faults and the option on, nothing breaks.

mod abd;
mod linearizable;
mod local;
mod primary_backup;
mod raft;
mod rare_faults;
mod replicated;
mod rules;
mod searches;
mod sharded;
mod sharded_causal;
mod sharded_raft;
mod smr;
mod transactions;
mod versioned;

use kvs_sim::explore::Counterexample;

use crate::effort::effort;
use crate::known_seed::find_from;
use crate::rig::{Coverage, Mix, Variety, report, simulate};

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

fn run(mutant: &Mutant, options: &[(&'static str, &str)], seed: u64) -> Option<Box<Counterexample>> {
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
