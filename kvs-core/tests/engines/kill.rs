//! A process that is killed loses no acknowledged write.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};

use kvs_core::storage::engine::{Database, ExpectedVersion};

use super::{MEDIUM, durable_engines, key, value};

const DIRECTORY_VARIABLE: &str = "KVS_TO_BE_KILLED_IN";
const ENGINE_VARIABLE: &str = "KVS_TO_BE_KILLED_WITH";
/// The writer cycles through this many keys.
const KEYS: u64 = 50;

/// Puts one key after another, and reports each one once it is saved.
fn write_until_killed(place: &str) {
    let number: usize = std::env::var(ENGINE_VARIABLE)
        .expect("it is set, too")
        .parse()
        .expect("a number");
    let mut database = Database::open(place, durable_engines(MEDIUM)[number]).expect("it is not locked");
    let mut out = std::io::stdout().lock();
    for number in 0_u64.. {
        let name = key(&format!("key-{}", number % KEYS));
        database
            .put(&name, &value(&format!("{number}")), ExpectedVersion::Any)
            .expect("there is room");
        writeln!(out, "kept {number}")
            .and_then(|()| out.flush())
            .expect("the pipe is open");
    }
}

/// Starts a writer, and kills it once it has acknowledged `writes` writes. Returns the last one that it acknowledged.
fn kill_writer_after(writes: usize, engine: usize, place: &Path) -> u64 {
    let mut child = Command::new(std::env::current_exe().expect("this test"))
        .args([
            "--exact",
            "engines::kill::killed_process_loses_no_acknowledged_write",
            "--nocapture",
        ])
        .env(DIRECTORY_VARIABLE, place)
        .env(ENGINE_VARIABLE, engine.to_string())
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts");
    let mut acknowledged = BufReader::new(child.stdout.take().expect("it is piped"))
        .lines()
        .map_while(Result::ok)
        .filter_map(|line| line.strip_prefix("kept ")?.parse::<u64>().ok());
    let before_kill = acknowledged.nth(writes - 1).expect("it reports its writes");

    // SIGKILL, at any point of its work. All writes that it reported until then must survive.
    child.kill().expect("it runs");
    child.wait().expect("it was ours");
    acknowledged.last().unwrap_or(before_kill)
}

#[test]
fn killed_process_loses_no_acknowledged_write() {
    // The test starts itself as the process that it kills.
    if let Ok(place) = std::env::var(DIRECTORY_VARIABLE) {
        return write_until_killed(&place);
    }

    for (engine, options) in durable_engines(MEDIUM).into_iter().enumerate() {
        let place = tempfile::tempdir().expect("a directory");
        for writes in [1, 40, 173] {
            let last = kill_writer_after(writes, engine, place.path());

            let database = Database::open(place.path(), options).expect("it recovers");
            for written in last.saturating_sub(KEYS - 1)..=last {
                let name = key(&format!("key-{}", written % KEYS));
                let found = database.get(&name).expect("it works");
                let found = found.unwrap_or_else(|| panic!("{options:?}: write {written} is lost"));
                let found: u64 = found.value.as_str().parse().expect("a number");
                // The next write of this key may be saved, but not yet acknowledged.
                assert!(
                    found == written || found == written + KEYS,
                    "{options:?}: {written} was kept, and there is {found}"
                );
            }
        }
    }
}
