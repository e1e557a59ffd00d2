//! The interpreter and rustc give the same runs for each listing, which is the code of a store in the book.
//!
//! `build.rs` also compiles mutants of the listings, each with one small change such as `<=` for `<`.

use std::panic::{AssertUnwindSafe, catch_unwind};

use kvs_process::store::ClusterConfig;

use crate::{MUTANT, Outcome, assert_same, editable_stores, edited, panic_of, run, schemata};

/// The runs of each listing with all its safety rules. The runs without a rule take the next seeds.
const SEEDS: u64 = 12;
/// Seed 249 has a long run, whose length depends on the speed of its store.
const MUTANT_SEEDS: u64 = 249;

fn interpret(compiled: &ClusterConfig) -> ClusterConfig {
    edited(compiled.name(), |_| {})
}

#[test]
fn each_listing_runs_as_it_does_compiled() {
    let stores = editable_stores();
    assert_eq!(stores.len(), 12, "the number of stores with a listing");

    for compiled in &stores {
        let interpreted = interpret(compiled);
        for seed in 0..SEEDS {
            let case = format!("{}, seed {seed}", compiled.name());
            assert_same(&run(&interpreted, seed), &run(compiled, seed), &case);
        }
    }
}

fn safety_rules(store: &ClusterConfig) -> Vec<&'static str> {
    let options = store.protocol.specs();
    let rules = options.iter().filter(|option| option.mark.is_some());
    rules.map(|rule| rule.name).collect()
}

fn run_without(rule: &str, store: &ClusterConfig, seed: u64) -> Outcome {
    let mut store = store.clone();
    store.set(rule, "off").unwrap();
    run(&store, seed)
}

#[test]
fn each_listing_with_a_rule_off_runs_as_it_does_compiled() {
    let mut compared = 0;
    for compiled in &editable_stores() {
        let interpreted = interpret(compiled);
        for (rule, seed) in safety_rules(compiled).into_iter().zip(SEEDS..) {
            let actual = run_without(rule, &interpreted, seed);
            let expected = run_without(rule, compiled, seed);

            assert_same(&actual, &expected, &format!("{} without {rule}", compiled.name()));
            compared += 1;
        }
    }

    assert_ne!(compared, 0, "no listing has a rule");
}

struct Mutant {
    description: String,
    interpreted: ClusterConfig,
    /// Runs the original listing, unless [`MUTANT`] is set to the number of a mutant.
    compiled: ClusterConfig,
    number: usize,
    seed: u64,
}

impl Mutant {
    /// Returns `None` if the compiled mutant panics.
    fn run_compiled(&self) -> Option<Outcome> {
        MUTANT.set(Some(self.number));
        let outcome = catch_unwind(AssertUnwindSafe(|| run(&self.compiled, self.seed)));
        MUTANT.set(None);
        outcome.ok()
    }

    fn run_original(&self) -> Outcome {
        run(&self.compiled, self.seed)
    }
}

fn mutants() -> impl Iterator<Item = Mutant> {
    schemata().into_iter().flat_map(|(store, changes)| {
        let numbered = changes.into_iter().enumerate();
        numbered.map(move |(number, (range, new))| Mutant {
            description: format!("{} with `{new}` at {range:?}", store.name),
            interpreted: edited(store.name, |text| text.replace_range(range, new)),
            compiled: store.config(),
            number,
            seed: number as u64 % MUTANT_SEEDS,
        })
    })
}

/// The interpreter stops endless code, but compiled code would hang.
fn is_endless(panic: &str) -> bool {
    panic.contains("doesn't end") || panic.contains("floods")
}

#[test]
fn each_mutant_runs_as_it_does_compiled() {
    let mut compared = 0;
    let mut with_effect = 0;
    for mutant in mutants() {
        let case = &mutant.description;
        assert_eq!(mutant.interpreted.validate(), Ok(()), "{case}");

        let interpreted = run(&mutant.interpreted, mutant.seed);
        let panic = panic_of(interpreted.violation.as_ref());
        if panic.is_some_and(is_endless) {
            continue;
        }

        match mutant.run_compiled() {
            Some(compiled) => assert_same(&interpreted, &compiled, case),
            None => assert!(panic.is_some(), "only the compiled mutant panics: {case}"),
        }
        compared += 1;
        with_effect += usize::from(interpreted.hash != mutant.run_original().hash);
    }

    assert!(compared >= 200, "only {compared} mutants");
    assert!(
        with_effect * 2 >= compared,
        "only {with_effect} of {compared} mutants changed their run"
    );
}
