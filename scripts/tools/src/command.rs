//! Runs other programs.

use std::path::Path;
use std::process::Command;

use crate::Result;

/// Runs a command to its end. The command prints its own errors.
pub(crate) fn run(command: &mut Command) -> Result {
    let program = command.get_program().display().to_string();
    match command.status() {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => Err(format!("{program} has failed, and the lines above say why").into()),
        Err(error) => Err(format!("{program} doesn't start: {error}").into()),
    }
}

/// Returns the version of a program, or None if the program doesn't run.
pub(crate) fn version_of(mut program: Command) -> Option<Vec<u32>> {
    let output = program.arg("--version").output().ok()?;
    if !output.status.success() {
        return None;
    }
    parse_version(&String::from_utf8_lossy(&output.stdout))
}

/// Whether a program runs, and has at least this version.
pub(crate) fn is_at_least(program: Command, oldest: &str) -> bool {
    version_of(program) >= parse_version(oldest)
}

/// Returns the numbers of the first version in a text such as `mdbook v0.5.2`.
pub(crate) fn parse_version(text: &str) -> Option<Vec<u32>> {
    let version = text
        .split(|letter: char| !letter.is_ascii_digit() && letter != '.')
        .find(|word| word.contains('.'))?;
    version.split('.').map(|number| number.parse().ok()).collect()
}

/// Returns a command that compiles a program into `root`/bin, in place of an older version that we have put there.
pub(crate) fn cargo_install(root: &Path) -> Command {
    let mut cargo = Command::new("cargo");
    cargo.args(["install", "--quiet", "--force", "--root"]).arg(root);
    // These are meant for the page.
    cargo.env_remove("CARGO_BUILD_TARGET").env_remove("RUSTFLAGS");
    cargo
}
