//! Checks that tests can reach each limit and each mark of the protocols.

use std::fs;
use std::path::{Path, PathBuf};

/// Returns every source file of a crate, with its path relative to `src` and its text.
fn sources(name: &str) -> Vec<(PathBuf, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(name).join("src");
    let mut folders = vec![root.clone()];
    let mut files = Vec::new();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|ending| ending == "rs") {
                let text = fs::read_to_string(&path).expect("text");
                files.push((path.strip_prefix(&root).expect("below src").to_owned(), text));
            }
        }
    }
    assert!(files.len() > 10, "too few sources in {name}: {}", files.len());
    files
}

/// Returns the lines of a file without tests and comments.
fn code(text: &str) -> impl Iterator<Item = &str> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    code.lines().filter(|line| !line.trim_start().starts_with("//"))
}

/// Parses a line such as `const BATCH: usize = 64;`.
fn unsigned_constant(line: &str) -> Option<(&str, u32)> {
    let (_, rest) = line.split_once("const ")?;
    let (name, rest) = rest.split_once(": u")?;
    let (_, number) = rest.split_once(" = ")?;
    Some((name, number.trim_end_matches(';').parse().ok()?))
}

/// Simulations are too short to fill a journal or a message with dozens of records. So each such limit goes through
/// `Limits`, with which tests make it small.
#[test]
fn limits_of_protocols_can_be_made_small() {
    /// These don't limit anything that fills up during a run.
    const OTHERS: [&str; 2] = ["JITTER_STEPS", "FANOUT_MAX"];
    const LARGE_LIMIT: u32 = 16;
    let folders = ["consensus", "gossip", "sharding", "server/direct", "stores"];

    let mut limits = 0;
    let files = sources("kvs-core");
    for (path, text) in files
        .iter()
        .filter(|(path, _)| folders.iter().any(|folder| path.starts_with(folder)))
    {
        for line in code(text) {
            if let Some((name, LARGE_LIMIT..)) = unsigned_constant(line)
                && !OTHERS.contains(&name)
            {
                // A use in a sibling file counts, unless that file has its own constant of this name.
                let mut users = files.iter().filter(|(other, text)| {
                    other == path || (other.parent() == path.parent() && !text.contains(&format!("const {name}:")))
                });
                assert!(
                    users.any(|(_, text)| text.contains(&format!("records({name})"))),
                    "{}: {name} is out of reach of tests",
                    path.display()
                );
                limits += 1;
            }
        }
    }
    assert!(limits >= 7, "only {limits} limits are found");
}

/// Returns the text of all files directly in a folder.
fn read_all(folder: &Path) -> String {
    let files = fs::read_dir(folder)
        .expect("a folder")
        .map(|entry| entry.expect("an entry").path());
    files
        .filter(|path| path.is_file())
        .map(|path| fs::read_to_string(path).expect("text"))
        .collect::<String>()
}

#[test]
fn every_mark_occurs_in_a_test_or_scene() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let tests_and_scenes = [
        "tests",
        "tests/commands",
        "tests/primary_backup",
        "tests/random_runs",
        "tests/cases",
        "tests/schedules",
        "../book/src/scenes",
    ]
    .map(|folder| read_all(&root.join(folder)))
    .concat();

    let mut marks = 0;
    for (path, text) in [sources("kvs-process"), sources("kvs-core")].concat() {
        for line in text.lines().filter(|line| line.contains(": Mark = Mark(")) {
            let name = line
                .split(':')
                .next()
                .and_then(|start| start.rsplit(' ').next())
                .expect("a name");
            let words = line.split('"').nth(1).expect("its words");
            assert!(
                // The tests of explanations reach the marks of rules.
                text.contains(&format!(".marked({name})"))
                    || tests_and_scenes.contains(name)
                    || tests_and_scenes.contains(words),
                "{}: no test or scene mentions {name}",
                path.display()
            );
            marks += 1;
        }
    }
    assert!(marks >= 7, "too few marks: {marks}");
}
