//! A listing gives the same runs as text and compiled, and so does each mutant of it that `build.rs` has made.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::{MUTANT, assert_same, editable_stores, edited, panic_of, run, schemata};

/// The runs of each listing with all its rules. The runs without a rule take the next seeds.
const SEEDS: u64 = 12;

#[test]
fn each_listing_runs_as_it_does_compiled_also_with_each_rule_off() {
    let editable = editable_stores();
    assert_eq!(editable.len(), 12, "the number of stores with a listing");

    for store in &editable {
        let text = edited(store.name(), |_| {});
        for seed in 0..SEEDS {
            assert_same(
                &run(&text, seed),
                &run(store, seed),
                &format!("{}, seed {seed}", store.name()),
            );
        }

        let options = store.protocol.specs();
        let rules = options.iter().filter(|option| option.mark.is_some());
        for (rule, seed) in rules.zip(SEEDS..) {
            let [one, other] = [text.clone(), store.clone()].map(|mut store| {
                store.set(rule.name, "off").unwrap();
                run(&store, seed)
            });
            assert_same(&one, &other, &format!("{} without {}", store.name(), rule.name));
        }
    }
}

#[test]
fn each_mutant_runs_as_it_does_compiled() {
    let mut compared = 0;
    let mut with_effect = 0;
    for (schema, changes) in schemata() {
        let compiled = schema.config();
        // Seed 249 has a long run, whose length depends on the speed of its store.
        for ((number, (range, new)), seed) in changes.into_iter().enumerate().zip((0..249).cycle()) {
            let case = format!("{} with `{new}` at {range:?}", schema.name);
            let text = edited(schema.name, |text| text.replace_range(range, new));
            assert_eq!(text.validate(), Ok(()), "{case}");

            let interpreted = run(&text, seed);
            let panic = panic_of(interpreted.violation.as_ref());
            if panic.is_some_and(|why| why.contains("doesn't end") || why.contains("floods")) {
                continue; // The compiled mutant would hang.
            }

            MUTANT.set(Some(number));
            match catch_unwind(AssertUnwindSafe(|| run(&compiled, seed))) {
                Ok(expected) => assert_same(&interpreted, &expected, &case),
                Err(_) => assert!(panic.is_some(), "only rustc's code panics: {case}"),
            }
            MUTANT.set(None);
            compared += 1;
            with_effect += usize::from(interpreted.hash != run(&compiled, seed).hash);
        }
    }

    assert!(compared >= 200, "only {compared} mutants");
    assert!(
        with_effect * 2 >= compared,
        "only {with_effect} of {compared} mutants changed their run"
    );
}
