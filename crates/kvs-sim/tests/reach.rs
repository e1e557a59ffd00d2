//! Scans the source code of the protocols for behavior that no test can reach.

use std::fs;
use std::path::{Path, PathBuf};

struct Source {
    /// Relative to `src`.
    path: PathBuf,
    text: String,
}

/// Returns every source file of a crate.
fn sources(name: &str) -> Vec<Source> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../..")
        .join(name)
        .join("src");
    let mut folders = vec![root.clone()];
    let mut files = Vec::new();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|ending| ending == "rs") {
                let text = fs::read_to_string(&path).expect("text");
                let path = path.strip_prefix(&root).expect("below src").to_owned();
                files.push(Source { path, text });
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

/// Returns the names of the constants in a file that are too large for a simulation to reach.
fn large_limits(source: &Source) -> Vec<&str> {
    const LARGE: u32 = 16;
    /// These don't limit anything that fills up during a run.
    const EXEMPT: [&str; 2] = ["JITTER_STEPS", "FANOUT_MAX"];
    code(&source.text)
        .filter_map(unsigned_constant)
        .filter(|(name, value)| *value >= LARGE && !EXEMPT.contains(name))
        .map(|(name, _)| name)
        .collect()
}

/// Whether `user` passes a constant of `owner` to `Limits::records`. A file in or below the same folder counts, unless
/// it has its own constant of this name.
fn passes_to_limits(user: &Source, owner: &Source, name: &str) -> bool {
    let is_nearby = user.path.starts_with(owner.path.parent().expect("a folder"));
    let has_its_own = || user.text.contains(&format!("const {name}:"));
    let sees_constant = user.path == owner.path || (is_nearby && !has_its_own());
    sees_constant && user.text.contains(&format!("records({name})"))
}

fn is_protocol(source: &Source) -> bool {
    let folders = ["consensus", "gossip", "sharding", "server/direct", "stores"];
    folders.iter().any(|folder| source.path.starts_with(folder))
}

/// Simulations are too short to fill a journal or a message with dozens of records. So each such limit goes through
/// `Limits`, with which tests make it small.
#[test]
fn limits_of_protocols_can_be_made_small() {
    let files = sources("kvs-core");

    let mut limits = 0;
    for owner in files.iter().filter(|source| is_protocol(source)) {
        for name in large_limits(owner) {
            let is_adjustable = files.iter().any(|user| passes_to_limits(user, owner, name));

            assert!(is_adjustable, "{}: tests can't lower {name}", owner.path.display());
            limits += 1;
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

/// Returns the text of the tests, and of the schedules that the book plays.
fn tests_and_scenes() -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    [
        "tests",
        "tests/commands",
        "tests/primary_backup",
        "tests/paxos",
        "tests/rabia",
        "tests/gossip",
        "tests/random_runs",
        "tests/cases",
        "tests/schedules",
        "../../book/src/scenes",
    ]
    .map(|folder| read_all(&root.join(folder)))
    .concat()
}

/// Parses a line such as `const EXAMPLE: Mark = Mark("does something");` into its name and its words.
fn mark_constant(line: &str) -> Option<(&str, &str)> {
    let (declaration, value) = line.split_once(": Mark = Mark(")?;
    let name = declaration.rsplit(' ').next().expect("a name");
    let words = value.split('"').nth(1).expect("a string literal");
    Some((name, words))
}

/// A mark is a note with which a node explains what it does.
#[test]
fn every_mark_occurs_in_a_test_or_scene() {
    let tests = tests_and_scenes();

    let mut marks = 0;
    for Source { path, text } in ["crates/kvs-process", "kvs-core"].into_iter().flat_map(sources) {
        for (name, words) in text.lines().filter_map(mark_constant) {
            // The tests of explanations reach the marks of safety rules.
            let belongs_to_a_rule = text.contains(&format!(".marked({name})"));
            let is_tested = belongs_to_a_rule || tests.contains(name) || tests.contains(words);

            assert!(is_tested, "{}: no test or scene mentions {name}", path.display());
            marks += 1;
        }
    }
    assert!(marks >= 7, "too few marks: {marks}");
}
