//! Measures us and each peer on the same input, and prints a table in Markdown. `scripts/bench` runs it.
//!
//! Each comparison also checks the results of both sides, and panics if one is wrong.

mod bugs;
mod cluster;
mod consensus;
mod engines;
mod exhaustive;
mod isolation;
mod lattices;
mod linearizability;
mod rings;
mod table;
mod timing;

use std::process::ExitCode;

use mimalloc::MiMalloc;

use crate::table::{HEADER, Row};

/// The allocator of the command `kvs`. The peers get it, too.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// The name that selects some rows, and the function that measures them.
type Group = (&'static str, fn() -> Vec<Row>);

const GROUPS: [Group; 9] = [
    ("hunt", bugs::rows),
    ("exhaustive", exhaustive::rows),
    ("linearizability", linearizability::rows),
    ("isolation", isolation::rows),
    ("consensus", consensus::rows),
    ("cluster", cluster::rows),
    ("engines", engines::rows),
    ("lattices", lattices::rows),
    ("rings", rings::rows),
];

fn main() -> ExitCode {
    // Cargo adds `--bench`.
    let arguments: Vec<String> = std::env::args()
        .skip(1)
        .filter(|argument| argument != "--bench")
        .collect();
    let printed = match arguments.split_first() {
        // The group `cluster` starts this program as its servers.
        Some((first, _)) if first == "serve" => return kvs_cli::main(kvs_core::catalog::built_in()),
        Some((first, names)) if first == "--bugs" => select(bugs::all(), |bug| bug.name, names).map(bugs::print),
        _ => select(GROUPS.into(), |(name, _)| name, &arguments).map(print),
    };
    if let Err(error) = printed {
        eprintln!("{error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// Returns the items with these names, or all if there are no names.
fn select<T>(mut items: Vec<T>, name_of: fn(&T) -> &str, names: &[String]) -> Result<Vec<T>, String> {
    let known: Vec<&str> = items.iter().map(name_of).collect();
    if let Some(name) = names.iter().find(|name| !known.contains(&name.as_str())) {
        return Err(format!("unknown name '{name}': use any of {}", known.join(", ")));
    }
    items.retain(|item| names.is_empty() || names.iter().any(|name| name == name_of(item)));
    Ok(items)
}

fn print(groups: Vec<Group>) {
    println!("{HEADER}");
    for (name, measure) in groups {
        for row in measure() {
            println!("| **{name}:** {row} |");
        }
    }
}
