//! Tests the judges of the exercises.

#![allow(clippy::panic, clippy::unwrap_used, reason = "a failed test panics")]

mod judges;

use std::process::Command;

/// Runs the command. Returns its exit code, its output, and what it has written to stderr.
fn exercise(arguments: &[&str]) -> (i32, String, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_exercise"));
    let output = command.args(arguments).current_dir(env!("CARGO_TARGET_TMPDIR")).output().unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8(output.stdout).unwrap(),
        String::from_utf8(output.stderr).unwrap(),
    )
}
