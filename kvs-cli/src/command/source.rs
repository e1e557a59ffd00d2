//! A schedule or a store with the place that it comes from, for the files that it names and for its mistakes.

use std::fmt;
use std::path::{Path, PathBuf};

use kvs_lesson::author::{self, Mistake};
use kvs_lesson::library::Library;
use kvs_process::store::Store;
use serde::Serialize;

use super::output;
use crate::{Result, error, find_store};

/// The text of a schedule in a file, or in a chapter.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Source {
    pub(super) text: String,
    pub(super) file: PathBuf,
    /// The number of lines above it in that file.
    pub(super) lines_above: u32,
    /// The folders at which the paths in it may begin. The first one that has the file counts.
    pub(super) folders: Vec<PathBuf>,
}

/// A mistake, with a place that an editor can open.
#[derive(PartialEq, Eq, Serialize)]
pub(super) struct Located {
    file: String,
    line: u32,
    column: u32,
    message: String,
}

impl fmt::Display for Located {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: {}", self.file, self.line, self.column, self.message)
    }
}

impl Source {
    pub(super) fn new(file: &Path, text: String) -> Self {
        Self { text, file: file.into(), lines_above: 0, folders: vec![file.with_file_name("")] }
    }

    pub(super) fn read(file: &Path) -> Result<Self> {
        Ok(Self::new(file, output::read(&file.to_string_lossy())?))
    }

    /// Returns the file that a path in the text stands for.
    pub(super) fn resolve(&self, path: &str) -> PathBuf {
        let mut files = self.folders.iter().map(|folder| folder.join(path));
        files.clone().find(|file| file.exists()).or_else(|| files.next()).unwrap_or_else(|| path.into())
    }

    /// Reads a file that the text names.
    pub(super) fn read_named(&self, path: &str) -> std::result::Result<String, String> {
        Self::read(&self.resolve(path)).map(|file| file.text).map_err(|why| why.to_string())
    }

    /// Loads the files that the text names, and returns it ready to be parsed.
    pub(super) fn link(&self, library: &Library) -> std::result::Result<String, Mistake> {
        author::link(&self.text, &|path| self.read_named(path), library)
    }

    pub(super) fn locate(&self, Mistake { file, line, column, message }: Mistake) -> Located {
        let (file, line) = match file {
            Some(path) => (self.resolve(&path), line),
            None => (self.file.clone(), self.lines_above + line),
        };
        Located { file: file.display().to_string(), line, column, message }
    }
}

/// Returns the store with this name, or that of this file of Rust.
pub(super) fn store(name: &str, library: &Library) -> Result<Store> {
    if !author::is_rust(name) {
        return find_store(name, library.catalog());
    }
    author::load_store(name, &output::read(name)?, library).map_err(|mistake| error(mistake.to_string()))
}
