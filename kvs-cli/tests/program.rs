//! Helpers that run `kvs` to its end, and check what it has printed.

use std::fs;
use std::io::{Seek, Write};
use std::process::{Command, Output};

use crate::KVS;

// The exit codes, as `kvs --help` lists them.
pub(crate) const SUCCESS: i32 = 0;
/// A guarantee or an expectation is broken, or a request failed.
pub(crate) const FAILURE: i32 = 1;
/// Wrong arguments, unreadable input, no server, or an undecided check.
pub(crate) const ERROR: i32 = 2;
pub(crate) const KEY_NOT_FOUND: i32 = 3;

pub(crate) struct Printed {
    pub stdout: String,
    pub stderr: String,
}

impl Printed {
    /// Returns the standard output, followed by the standard error.
    pub(crate) fn text(self) -> String {
        self.stdout + &self.stderr
    }
}

/// Prepares `kvs` with these arguments, whatever the user's settings for colors are.
pub(crate) fn kvs(words: &str) -> Command {
    let mut command = Command::new(KVS);
    command.args(words.split_whitespace());
    command.env_remove("NO_COLOR").env_remove("CLICOLOR_FORCE");
    command
}

/// Returns a temporary folder with files, each given by its name and its text.
pub(crate) fn folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        fs::write(folder.path().join(name), text).unwrap();
    }
    folder
}

pub(crate) trait CommandExt {
    /// Sets the text of the standard input.
    fn input(&mut self, text: &str) -> &mut Self;
    /// Runs the command, and ignores its exit code.
    fn printed(&mut self) -> Printed;
    /// Runs the command, and checks its exit code.
    fn exits_with(&mut self, code: i32) -> Printed;
}

impl CommandExt for Command {
    fn input(&mut self, text: &str) -> &mut Self {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(text.as_bytes()).unwrap();
        file.rewind().unwrap();
        self.stdin(file)
    }

    fn printed(&mut self) -> Printed {
        self.output().unwrap().into()
    }

    #[track_caller]
    fn exits_with(&mut self, code: i32) -> Printed {
        let output = self.output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{self:?}: {output:?}");
        output.into()
    }
}

impl From<Output> for Printed {
    fn from(output: Output) -> Self {
        Self {
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }
}

/// Writes a schedule into a file, and returns its path. The file is deleted when the path is dropped.
pub(crate) fn save(schedule: &str) -> tempfile::TempPath {
    let path = tempfile::NamedTempFile::with_suffix(".kvs").unwrap().into_temp_path();
    fs::write(&path, schedule).unwrap();
    path
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "expected `{words}` in:\n{text}");
}

#[track_caller]
pub(crate) fn assert_lacks(text: &str, words: &str) {
    assert!(!text.contains(words), "unexpected `{words}` in:\n{text}");
}
