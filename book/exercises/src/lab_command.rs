//! Runs the tests of a lab, and prints their results.

use std::process::ExitCode;

use clap::Args;
use kvs_exercises::labs::{Lab, Submission, Test};
use serde_json::json;

/// Where `scripts/serve` serves the book.
const BOOK: &str = "http://127.0.0.1:8080/book";

#[derive(Args)]
pub(crate) struct LabArguments {
    /// The number of a stage, or the name of a test. Without one, runs all stages
    only: Option<String>,
    /// Chooses the random runs, latencies and timeouts
    #[arg(long, default_value_t = 1)]
    seed: u32,
    /// Prints all results as one line of JSON
    #[arg(long)]
    json: bool,
}

impl LabArguments {
    pub(crate) fn judge(&self, lab: &Lab, store: &dyn Submission) -> ExitCode {
        let mut tests: Vec<_> = lab.tests().collect();
        if let Some(only) = &self.only {
            tests.retain(|(stage, test)| *only == stage.to_string() || only == test.name);
        }
        if tests.is_empty() {
            let names: Vec<_> = lab.tests().map(|(_, test)| test.name).collect();
            eprintln!("Name a stage from 1 to {}, or one of these tests: {}.", lab.stages.len(), names.join(", "));
            return ExitCode::from(2);
        }
        if self.json { self.print_json(lab, &tests, store) } else { self.print_text(lab, &tests, store) }
    }

    /// Runs a test, and returns its report if it fails. The advice on saved runs is for users with tests of their own.
    fn report(&self, test: &Test, store: &dyn Submission) -> Option<String> {
        let report = test.judge(store, self.seed).err()?.to_string();
        let lines: Vec<_> = report.lines().filter(|line| !line.contains("`Hunt::replay`")).collect();
        Some(lines.join("\n"))
    }

    /// Prints a line for each test. Only the first failure follows in full, because later tests build on earlier ones.
    fn print_text(&self, lab: &Lab, tests: &[(usize, &Test)], store: &dyn Submission) -> ExitCode {
        let width = tests.iter().map(|(_, test)| test.name.len()).max().unwrap_or_default();
        let (mut passed, mut first_failure) = (0, None);
        for (stage, test) in tests {
            if let Some(report) = self.report(test, store) {
                println!("FAIL  {stage}  {:width$}  {}", test.name, report.lines().next().unwrap_or_default());
                first_failure.get_or_insert((test, report));
            } else {
                println!("pass  {stage}  {}", test.name);
                passed += 1;
            }
        }
        println!("{passed} of {} pass, with seed {}", tests.len(), self.seed);
        let Some((test @ Test { name, demands, .. }, report)) = first_failure else { return ExitCode::SUCCESS };
        println!("\nThe first failure, in {name}:\n{report}\n");
        println!("{name} fails. {demands}\nSee {}", link(lab, test));
        println!("Edit book/exercises/tasks/{}.rs. To repeat only this test:", lab.name);
        println!("  cargo run -p kvs-exercises {} {name} --seed {}", lab.name, self.seed);
        ExitCode::FAILURE
    }

    fn print_json(&self, lab: &Lab, tests: &[(usize, &Test)], store: &dyn Submission) -> ExitCode {
        let (mut results, mut failed) = (Vec::new(), 0);
        for (stage, test) in tests {
            let report = self.report(test, store);
            failed += usize::from(report.is_some());
            results.push(json!({
                "stage": stage,
                "name": test.name,
                "link": link(lab, test),
                "passed": report.is_none(),
                "report": report,
            }));
        }
        let passed = tests.len() - failed;
        let all = json!({ "lab": lab.name, "seed": self.seed, "passed": passed, "failed": failed, "tests": results });
        println!("{all}");
        if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}

fn link(lab: &Lab, test: &Test) -> String {
    format!("{BOOK}/{}.html#{}", lab.name, test.section)
}
