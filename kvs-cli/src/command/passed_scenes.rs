//! Remembers which scenes have passed their checks, so that the next build of a book checks only those that changed.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use super::output::warn;

/// The folder beside `book.toml`. It can be deleted at any time.
const FOLDER: &str = ".kvs-cache";
const FILE: &str = "passed";

/// The fingerprints of scenes that have passed. The default remembers nothing from earlier builds.
#[derive(Default)]
pub(super) struct PassedScenes {
    /// Where they are kept, and the fingerprint of this program.
    cache: Option<(PathBuf, u64)>,
    earlier: BTreeSet<u64>,
    current: BTreeSet<u64>,
}

impl PassedScenes {
    /// Reads the passes of the last build of the book in `root`.
    pub(super) fn of_book(root: &Path) -> Self {
        let Ok(program) = program_fingerprint() else {
            return Self::default();
        };
        let folder = root.join(FOLDER);
        let text = fs::read_to_string(folder.join(FILE)).unwrap_or_default();
        Self {
            cache: Some((folder, program)),
            earlier: text.lines().filter_map(|line| line.parse().ok()).collect(),
            current: BTreeSet::new(),
        }
    }

    /// Returns the fingerprint of a scene's checks. `inputs` must have all that their result depends on.
    pub(super) fn fingerprint(&self, inputs: &impl Hash) -> u64 {
        let program = self.cache.as_ref().map(|(_, program)| program);
        hash(&(program, inputs))
    }

    /// Whether the last build has made these checks, and they have passed.
    pub(super) fn has_passed(&self, fingerprint: u64) -> bool {
        self.earlier.contains(&fingerprint)
    }

    pub(super) fn add(&mut self, fingerprint: u64) {
        self.current.insert(fingerprint);
    }

    /// Also keeps the passes of the last build, for an author who takes her mistake back.
    pub(super) fn keep_earlier(&mut self) {
        self.current.extend(&self.earlier);
    }

    /// Replaces the passes of the last build with those of this one. Only warns if it can't.
    pub(super) fn save(&self) {
        // `mdbook serve` may watch the folder, and would build again after each write.
        let Some((folder, _)) = self.cache.as_ref().filter(|_| self.current != self.earlier) else {
            return;
        };
        if let Err(why) = self.write_into(folder) {
            let folder = folder.display();
            warn(format_args!(
                "can't write into {folder}, so the next build will check all scenes again: {why}"
            ));
        }
    }

    fn write_into(&self, folder: &Path) -> io::Result<()> {
        let lines = self.current.iter().map(|fingerprint| format!("{fingerprint}\n"));
        fs::create_dir_all(folder)?;
        fs::write(folder.join(".gitignore"), "*\n")?;
        fs::write(folder.join(FILE), lines.collect::<String>())
    }
}

/// Tells this program from any other build of it, which may have other stores or other checks.
fn program_fingerprint() -> io::Result<u64> {
    let program = fs::metadata(env::current_exe()?)?;
    Ok(hash(&(program.len(), program.modified()?)))
}

fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
