//! The registry of everything that a scene, a link or a command can refer to by name.
//!
//! A [`Library`] starts out with what is compiled into the binary: a catalog of stores and, optionally, the book's
//! lattices and finished programs. An author's own files are loaded at run time. If such a file defines a store, the
//! store runs in the interpreter and joins the catalog.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kvs_core::catalog::parts::add_missing_compositions;
use kvs_interpreter::{Error, LatticeListing, Program};
use kvs_process::store::{Catalog, ClusterConfig, Store, StoreInfo};
use serde::{Deserialize, Serialize};

use crate::lattice_store::LatticeType;

pub(crate) const BYTE_ORDER_MARK: char = '\u{feff}';

/// The available stores and source files. Clones are cheap, and share the files that are [loaded](Self::load) later.
#[derive(Clone)]
pub struct Library {
    catalog: Catalog,
    lattices: &'static [LatticeListing],
    programs: Option<Programs>,
    /// The files that have been loaded at run time. They are leaked, because stores hold `'static` references to their
    /// names and texts.
    files: Arc<Mutex<Vec<&'static AuthorFile>>>,
}

/// Callbacks that provide a book's finished programs, such as its complete Raft, for the reader to open in the
/// Workshop.
#[derive(Clone, Copy)]
pub struct Programs {
    /// Returns all programs.
    pub all: fn() -> Vec<BookProgram>,
    /// Builds the complete program around an edited listing. Returns `None` if no program has a listing at `path`.
    pub with_listing: fn(path: &str, listing: &str) -> Option<String>,
}

/// The finished program of a chapter, as a single file.
#[derive(Clone, Debug)]
pub struct BookProgram {
    /// The name of the file, such as `raft.rs`.
    pub file_name: &'static str,
    /// The title under which the Workshop lists the program.
    pub title: &'static str,
    /// The source code.
    pub text: String,
}

/// A file that an author has loaded at run time. Each worker gets a copy before its next job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorFile {
    /// A unique name: the path, plus a number if another file was loaded from that path before, as in `mine.rs~2`.
    pub(crate) name: String,
    /// The path, as the author has written it.
    pub path: String,
    /// The contents, with Unix line endings.
    pub text: String,
    pub(crate) kind: AuthorFileKind,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AuthorFileKind {
    /// A lattice's listing or a scene. It adds nothing to the catalog.
    Text,
    /// The source code of a store.
    Store,
    /// A buggy copy of the store named `original`, for an exercise in which the reader fixes the bug. Its servers run
    /// `text`, which is the original source with the exercise's starting code in place of the solution. The editor
    /// still works on the original source file.
    Variant { original: String, text: String },
}

impl From<Catalog> for Library {
    /// Creates a library with the stores in `catalog`, plus every other store that can be composed of built-in parts.
    fn from(catalog: Catalog) -> Self {
        add_missing_compositions(&catalog);
        Self {
            catalog,
            lattices: &[],
            programs: None,
            files: Arc::default(),
        }
    }
}

impl Library {
    /// Sets the listings that a scene with a `lattice` line can refer to.
    #[must_use]
    pub fn with_lattices(self, lattices: &'static [LatticeListing]) -> Self {
        Self { lattices, ..self }
    }

    /// Sets the book's finished programs.
    #[must_use]
    pub fn with_programs(self, programs: Programs) -> Self {
        Self {
            programs: Some(programs),
            ..self
        }
    }

    /// Returns a copy whose nodes have names such as Alice and Berlin, as in the playground. Files that are loaded from
    /// now on aren't shared with the original.
    #[must_use]
    pub fn with_plain_names(&self) -> Self {
        let files = Mutex::new(self.files().clone()).into();
        Self {
            catalog: self.catalog.with_plain_names(),
            files,
            ..*self
        }
    }

    /// Returns the stores.
    pub fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    pub(crate) fn lattice(&self, path: &str) -> Option<LatticeListing> {
        self.lattices.iter().find(|listing| listing.path == path).copied()
    }

    /// Returns the programs of the book, if it has any.
    pub fn programs(&self) -> Option<Programs> {
        self.programs
    }

    /// Looks up a loaded file by its unique name. Returns `None` for anything that is compiled into the binary.
    pub fn file(&self, name: &str) -> Option<&'static AuthorFile> {
        self.files().iter().copied().find(|file| file.name == name)
    }

    /// Returns the name of a store as its author writes it, without a suffix such as `~2`.
    pub fn written_name(&self, config: &ClusterConfig) -> &'static str {
        self.file(config.name()).map_or(config.name(), |file| &file.path)
    }

    /// Returns the files in the order in which they were loaded, from this index on.
    pub fn files_from(&self, first: usize) -> Vec<&'static AuthorFile> {
        self.files().iter().copied().skip(first).collect()
    }

    /// Adds a file, unless the library already has it. If the file defines a store, also adds that store to the
    /// catalog, under the file's name.
    ///
    /// # Errors
    ///
    /// Fails if the file defines a store and its source code has an error.
    pub fn load(&self, mut file: AuthorFile) -> Result<&'static AuthorFile, Error> {
        let mut files = self.files();
        if let Some(known) = files.iter().find(|known| known.is_same_as(&file)) {
            return Ok(known);
        }

        // The catalog ignores case, so paths that differ only in case need distinct names, too.
        let namesakes = files
            .iter()
            .filter(|known| known.path.eq_ignore_ascii_case(&file.path))
            .count();
        if namesakes > 0 {
            file.name = format!("{}~{}", file.path, namesakes + 1);
        }

        let file: &AuthorFile = Box::leak(file.into());
        if file.kind != AuthorFileKind::Text {
            self.catalog.add(self.build_store(file)?);
        }
        files.push(file);
        Ok(file)
    }

    fn build_store(&self, file: &'static AuthorFile) -> Result<Store, Error> {
        let store = if let AuthorFileKind::Variant { original, .. } = &file.kind {
            self.catalog.get(original)
        } else if LatticeListing::is_lattice(&file.text) {
            LatticeType::from_file(&file.text)?.store(StoreInfo::named(&file.path))?
        } else {
            kvs_interpreter::load(&file.path, &file.text)?
        };

        let mut defaults = store.config();
        if let AuthorFileKind::Variant { text, .. } = &file.kind
            && let Some(listing) = kvs_interpreter::listing(&defaults)
        {
            defaults = Program::new(listing, text, &[])?.install(&defaults);
        }

        let has_plain_names = self.catalog.default_store().has_plain_names;
        Ok(Store::new(
            StoreInfo {
                name: &file.name,
                has_plain_names,
                ..*store
            },
            defaults,
        ))
    }

    fn files(&self) -> MutexGuard<'_, Vec<&'static AuthorFile>> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Two libraries are equal only if one is a clone of the other.
impl PartialEq for Library {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.files, &other.files)
    }
}

impl fmt::Debug for Library {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Library").finish_non_exhaustive()
    }
}

impl AuthorFile {
    pub(crate) fn new(path: &str, text: &str, kind: AuthorFileKind) -> Self {
        let text = text.trim_start_matches(BYTE_ORDER_MARK).replace("\r\n", "\n");
        Self {
            name: path.into(),
            path: path.into(),
            text,
            kind,
        }
    }

    /// Returns the source code that the servers of this file's store run.
    pub fn running_text(&self) -> &str {
        if let AuthorFileKind::Variant { text, .. } = &self.kind {
            text
        } else {
            &self.text
        }
    }

    /// Compares everything but the unique name, which the library assigns.
    fn is_same_as(&self, other: &Self) -> bool {
        self.path == other.path && self.text == other.text && self.kind == other.kind
    }
}
