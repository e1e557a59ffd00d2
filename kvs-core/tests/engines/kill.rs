//! A process that is killed loses no acknowledged write.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};

use kvs_core::storage::engine::{Database, ExpectedVersion};
use kvs_process::model::Key;

use super::{MEDIUM, durable_engines, key, value};

/// Tells the child process where to write.
const DIRECTORY_VARIABLE: &str = "KVS_TO_BE_KILLED_IN";
/// Tells the child process which engine to use, as an index into `durable_engines`.
const ENGINE_VARIABLE: &str = "KVS_TO_BE_KILLED_WITH";
/// The writer cycles through this many keys.
const KEYS: u64 = 50;

fn key_of(write: u64) -> Key {
    key(&format!("key-{}", write % KEYS))
}

/// Puts the numbers 0, 1, 2, …, and reports each one once it is saved.
fn write_until_killed(folder: &str) {
    let engine: usize = std::env::var(ENGINE_VARIABLE).unwrap().parse().unwrap();
    let mut database = Database::open(folder, durable_engines(MEDIUM)[engine]).unwrap();
    let mut out = std::io::stdout().lock();
    for number in 0_u64.. {
        database
            .put(&key_of(number), &value(&format!("{number}")), ExpectedVersion::Any)
            .expect("there is room");
        writeln!(out, "saved {number}")
            .and_then(|()| out.flush())
            .expect("the pipe is open");
    }
}

/// Starts a writer, and kills it once it has acknowledged `writes` writes. Returns the last one that it acknowledged.
fn kill_writer_after(writes: usize, engine: usize, folder: &Path) -> u64 {
    let mut child = Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "engines::kill::killed_process_loses_no_acknowledged_write",
            "--nocapture",
        ])
        .env(DIRECTORY_VARIABLE, folder)
        .env(ENGINE_VARIABLE, engine.to_string())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut acknowledged = BufReader::new(child.stdout.take().unwrap())
        .lines()
        .map_while(Result::ok)
        .filter_map(|line| line.strip_prefix("saved ")?.parse::<u64>().ok());
    let before_kill = acknowledged.nth(writes - 1).unwrap();

    // SIGKILL, at any point of its work. All writes that it reported until then must survive.
    child.kill().unwrap();
    child.wait().unwrap();
    acknowledged.last().unwrap_or(before_kill)
}

/// Returns the number that is stored under the key of a write.
fn stored_number(database: &Database, write: u64) -> Option<u64> {
    let found = database.get(&key_of(write)).unwrap()?;
    Some(found.value.as_str().parse().unwrap())
}

#[test]
fn killed_process_loses_no_acknowledged_write() {
    // The test starts itself as the process that it kills.
    if let Ok(folder) = std::env::var(DIRECTORY_VARIABLE) {
        return write_until_killed(&folder);
    }

    for (engine, options) in durable_engines(MEDIUM).into_iter().enumerate() {
        let folder = tempfile::tempdir().unwrap();
        // The last writer runs long enough to overwrite each key.
        for writes in [1, 40, 173] {
            let last = kill_writer_after(writes, engine, folder.path());

            let database = Database::open(folder.path(), options).unwrap();
            for written in last.saturating_sub(KEYS - 1)..=last {
                let found = stored_number(&database, written);
                // The next write of this key may be saved, but not yet acknowledged.
                assert!(
                    found == Some(written) || found == Some(written + KEYS),
                    "{options:?}: write {written} was acknowledged, but its key has {found:?}"
                );
            }
        }
    }
}
