//! The commands for authors who write a book of their own, with their own stores and scenes. A scene is a schedule with
//! texts and exercises, which a book embeds.

mod includes;
mod lattice;
mod mdbook;
mod scene_mistakes;
mod store_file;
mod suggestions;
mod verdicts;

use std::fs;
use std::process::Command;

use tempfile::TempDir;

use crate::program::kvs;

/// Chain replication with two servers.
const STORE: &str = include_str!("../../../tests/mdbook/src/own/chain.rs");
/// A scene in which the reader writes the function `takes` of [`STORE`].
const SCENE: &str = include_str!("../../../tests/mdbook/src/own/late_copy.kvs");
/// The correct body of `takes`. It appears in both files.
const CORRECT_RULE: &str = "version > self.version";

/// A folder that begins with [`STORE`] in `src/chain.rs`, and [`SCENE`] in `src/a.kvs`.
struct Book {
    folder: TempDir,
}

impl Book {
    fn new() -> Self {
        let folder = TempDir::new().unwrap();
        Self { folder }.with("src/chain.rs", STORE).with("src/a.kvs", SCENE)
    }

    /// Adds or replaces a file.
    fn with(self, path: &str, text: &str) -> Self {
        let path = self.folder.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
        self
    }

    /// Prepares `kvs` in this folder.
    fn kvs(&self, words: &str) -> Command {
        let mut command = kvs(words);
        command.current_dir(&self.folder);
        command
    }
}
