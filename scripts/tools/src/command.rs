//! Runs other programs.

use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use std::{env, io, thread};

use crate::Result;

/// The variable with which a user allows a slow connection more time.
const LIMIT_VARIABLE: &str = "KVS_ZOO_DOWNLOAD_SECONDS";
const DEFAULT_LIMIT: Duration = Duration::from_mins(5);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Runs a command to its end. The command prints its own errors.
pub(crate) fn run(command: &mut Command) -> Result {
    let status = start(command)?.wait()?;
    expect_success(command, status)
}

/// Like [`run`], for a command that downloads: stops it at the time limit. The timeouts of such programs miss a server
/// that sends very slowly, and those of npm also a proxy that never answers.
pub(crate) fn run_download(command: &mut Command) -> Result {
    let limit = download_limit()?;
    let started = Instant::now();
    // Our own output may be the name of a folder, and nothing else.
    let mut child = start(command.stdin(Stdio::null()).stdout(io::stderr()))?;
    while started.elapsed() < limit {
        if let Some(status) = child.try_wait()? {
            return expect_success(command, status);
        }
        thread::sleep(POLL_INTERVAL);
    }

    child.kill()?;
    child.wait()?;
    let program = command.get_program().display();
    let seconds = limit.as_secs();
    let advice = format!("check your network and proxy, or allow more with {LIMIT_VARIABLE}");
    Err(format!("{program} hasn't finished in {seconds} s ({advice})").into())
}

fn download_limit() -> Result<Duration> {
    let Ok(text) = env::var(LIMIT_VARIABLE) else {
        return Ok(DEFAULT_LIMIT);
    };
    let seconds = text
        .parse()
        .map_err(|_| format!("{LIMIT_VARIABLE} must be a number of seconds, and not '{text}'"))?;
    Ok(Duration::from_secs(seconds))
}

fn start(command: &mut Command) -> Result<Child> {
    let child = command.spawn();
    child.map_err(|error| format!("{} doesn't start: {error}", command.get_program().display()).into())
}

fn expect_success(command: &Command, status: ExitStatus) -> Result {
    if status.success() {
        return Ok(());
    }
    let program = command.get_program().display();
    Err(format!("{program} has failed, and the lines above say why").into())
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
