//! Each `.kvs` file in `tests/cases` is a schedule for a bug that another system has reported. Our stores must pass
//! them all.

mod refused_statements;
mod verification;

use std::fs;
use std::path::Path;

use kvs_search::explore::verify;

use crate::support::parse_schedule;

/// Runs a schedule with all checks, and returns its error, if any.
fn verification_failure(text: &str) -> Option<String> {
    let schedule = match parse_schedule(text) {
        Ok(schedule) => schedule,
        Err(error) => return Some(error.to_string()),
    };
    verify(&schedule, &mut ()).failure.map(|failure| failure.to_string())
}

#[test]
fn every_case_holds() {
    crate::file_stores::load();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases");
    let mut files: Vec<_> = fs::read_dir(folder)
        .expect("a folder")
        .map(|entry| entry.expect("a file").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "kvs"))
        .collect();
    files.sort_unstable();
    assert!(files.len() > 2, "too few cases: {files:?}");

    let mut failures = Vec::new();
    for file in files {
        let text = fs::read_to_string(&file).expect("a text");
        if let Some(failure) = verification_failure(&text) {
            failures.push(format!("{}: {failure}", file.display()));
        }
    }

    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}
