//! Judges the files in `tasks`.

use std::panic::catch_unwind;
use std::process::ExitCode;

use clap::Parser;
use kvs_exercises::{Exercise, Verdict, exercises};
use kvs_zoo::watch;

#[path = "../tasks"]
#[allow(unreachable_pub, unused, clippy::needless_pass_by_value, reason = "a starter doesn't use all that it gets")]
mod tasks {
    pub mod lock;
    pub mod overload;
    pub mod ring;
    pub mod write_skew;
}

/// Judges your code in book/exercises/tasks.
#[derive(Parser)]
struct Arguments {
    /// The exercise to judge. Without one, lists which exercises pass
    exercise: Option<String>,
}

fn main() -> ExitCode {
    let all = exercises!(tasks);
    let Some(name) = Arguments::parse().exercise else { return list(&all) };
    match all.iter().find(|(known, _)| *known == name) {
        Some(exercise) => report(exercise),
        None => {
            eprintln!("There is no exercise `{name}`, only {}.", all.map(|(name, _)| name).join(", "));
            ExitCode::from(2)
        }
    }
}

fn report(&(name, judge): &Exercise) -> ExitCode {
    match verdict(name, judge) {
        Ok(()) => {
            println!("{name} passes. Compare your code with book/exercises/solutions/{name}.rs.");
            ExitCode::SUCCESS
        }
        Err(report) => {
            println!("{report}\n\n{name} fails. Edit book/exercises/tasks/{name}.rs.");
            ExitCode::FAILURE
        }
    }
}

fn list(all: &[Exercise]) -> ExitCode {
    let mut passed = 0;
    for &(name, judge) in all {
        match verdict(name, judge) {
            Ok(()) => {
                println!("pass  {name}");
                passed += 1;
            }
            Err(report) => println!("FAIL  {name:12}  {}", report.lines().next().unwrap_or_default()),
        }
    }
    println!("{passed} of {} pass", all.len());
    if passed == all.len() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The simulator catches the panics of servers, but some judges also call the code directly.
fn verdict(name: &str, judge: fn() -> Verdict) -> Result<(), String> {
    let verdict = watch(format!("the exercise `{name}`"), || catch_unwind(judge));
    let verdict = verdict.map_err(|_| "your code has panicked")?;
    verdict.map_err(|report| without_judges_line(report.to_string()))
}

/// The judges' servers object with `assert!`. Its place would make the reader look for the mistake there.
fn without_judges_line(report: String) -> String {
    let Some((server, rest)) = report.split_once("panicked at book/exercises/src/") else { return report };
    match rest.split_once(": ") {
        Some((place, reason)) if !place.contains("tasks") => format!("{server}{reason}"),
        _ => report,
    }
}
