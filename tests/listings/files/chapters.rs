//! The finished program of each chapter of the book is a complete store in one file.

use kvs_interpreter::load;
use kvs_process::store::ClusterConfig;

use super::first_failure;
use crate::{assert_same, compiled_programs, run};

struct Program {
    name: &'static str,
    text: String,
    compiled: ClusterConfig,
}

fn programs() -> Vec<Program> {
    let mut programs = Vec::new();
    for ((name, _title, text), store) in kvs_book::programs().into_iter().zip(compiled_programs()) {
        let compiled = store.config();
        programs.push(Program { name, text, compiled });
    }
    assert!(!programs.is_empty(), "the book has no program");
    programs
}

#[test]
fn each_program_runs_in_the_interpreter_as_it_does_compiled() {
    for Program { name, text, compiled } in programs() {
        let store = load(name, &text).unwrap_or_else(|error| panic!("{name}: {error}"));
        let interpreted = store.config();

        for seed in 0..4 {
            let case = format!("{name}, seed {seed}");
            assert_same(&run(&interpreted, seed), &run(&compiled, seed), &case);
        }
    }
}

#[test]
fn each_program_passes_a_short_search() {
    let runs = 10;
    for Program { name, compiled, .. } in programs() {
        assert_eq!(first_failure(compiled, runs), None, "{name}");
    }
}

#[test]
fn no_program_keeps_the_scaffolding_of_the_book() {
    for Program { name, text, .. } in programs() {
        assert!(!text.contains("Rule"), "{name} can switch off a safety rule:\n{text}");
        assert!(!text.contains("ANCHOR"), "{name} has an mdBook anchor:\n{text}");
    }
}
