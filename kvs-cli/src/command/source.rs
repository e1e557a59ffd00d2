//! Keeps track of where a schedule's text came from, in order to resolve the relative paths in it and to report its
//! mistakes as `FILE:LINE:COLUMN`.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

use kvs_lesson::author::{self, Mistake};
use kvs_lesson::library::Library;
use kvs_process::store::Store;
use serde::Serialize;

use super::input;
use crate::{Result, error, find_store};

/// The text of a schedule, which is either a whole file or a code block in a Markdown file.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct ScheduleSource {
    pub(super) text: String,
    pub(super) file: PathBuf,
    /// The number of lines in `file` before the text begins.
    pub(super) lines_above: u32,
    /// The folders in which relative paths are looked up, in order.
    pub(super) folders: Vec<PathBuf>,
    /// The texts of files that come with the schedule, by path. They take the place of files in `folders`.
    pub(super) given_files: BTreeMap<String, String>,
}

/// A mistake with its position in a file. Lines and columns count from 1.
#[derive(PartialEq, Eq, Serialize)]
pub(super) struct LocatedMistake {
    file: String,
    line: u32,
    column: u32,
    message: String,
}

impl fmt::Display for LocatedMistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: {}", self.file, self.line, self.column, self.message)
    }
}

impl ScheduleSource {
    pub(super) fn new(file: &Path, text: String) -> Self {
        Self {
            text,
            file: file.into(),
            lines_above: 0,
            folders: vec![file.with_file_name("")],
            given_files: BTreeMap::new(),
        }
    }

    pub(super) fn read(file: &Path) -> Result<Self> {
        Ok(Self::new(file, input::read(&file.to_string_lossy())?))
    }

    /// Resolves a path against the first folder that has such a file. If none does, uses the first folder.
    pub(super) fn resolve(&self, path: &str) -> PathBuf {
        let containing = self.folders.iter().find(|folder| folder.join(path).exists());
        match containing.or(self.folders.first()) {
            Some(folder) => folder.join(path),
            None => path.into(),
        }
    }

    /// Reads a file that the text refers to.
    pub(super) fn read_referenced(&self, path: &str) -> Result<String> {
        match self.given_files.get(path) {
            Some(text) => Ok(text.clone()),
            None => Ok(Self::read(&self.resolve(path))?.text),
        }
    }

    /// Loads the files that the text refers to, and returns a version of the text that is ready to be parsed.
    pub(super) fn link(&self, library: &Library) -> Result<String, Mistake> {
        author::link(
            &self.text,
            &|path| self.read_referenced(path).map_err(|why| why.to_string().into()),
            library,
        )
    }

    /// Finds the file and line of a mistake, which may be in the text itself or in a file that it refers to.
    pub(super) fn locate(&self, mistake: Mistake) -> LocatedMistake {
        let (file, line) = match &mistake.file {
            Some(path) => (self.resolve(path), mistake.line),
            None => (self.file.clone(), self.lines_above + mistake.line),
        };
        LocatedMistake {
            file: file.display().to_string(),
            line,
            column: mistake.column,
            message: mistake.message,
        }
    }
}

/// Looks up a store by name, or loads it with the interpreter if `name` is the path of a Rust file.
pub(super) fn store(name: &str, library: &Library) -> Result<Store> {
    if !author::is_rust_file(name) {
        return find_store(name, library.catalog());
    }
    author::load_store(name, &input::read(name)?, library).map_err(|mistake| error(mistake.to_string()))
}
