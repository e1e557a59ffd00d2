//! All that a scene, a link or a command can name: stores, listings, programs, and an author's files.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kvs_core::catalog::parts::add_missing_compositions;
use kvs_interpreter::{Error, LatticeListing, Program};
use kvs_process::store::{Catalog, ClusterConfig, Store, StoreInfo};
use serde::{Deserialize, Serialize};

use crate::lattice_store::LatticeType;

/// The stores and texts of a program. Copies are cheap, and share the files that are [loaded](Self::load) later.
#[derive(Clone)]
pub struct Library {
    catalog: Catalog,
    lattices: &'static [LatticeListing],
    programs: Option<Programs>,
    /// Stores name their texts for as long as the program runs, so a file is never freed.
    files: Arc<Mutex<Vec<&'static AuthorFile>>>,
}

/// The finished programs of a book, which the Workshop offers.
#[derive(Clone, Copy)]
pub struct Programs {
    /// Returns each with the name of its file, its title and its text.
    pub all: fn() -> Vec<(&'static str, &'static str, String)>,
    /// Takes the path of a listing and another text for it. Returns its program, if it needs more than that text.
    pub with_listing: fn(&str, &str) -> Option<String>,
}

/// A text of an author. Each worker gets a copy before its next job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorFile {
    /// The path, and a number if another text has had that path before: `mine.rs~2`.
    pub(crate) name: String,
    /// The path, as the author has written it.
    pub path: String,
    /// The text, whose lines end with a line feed.
    pub text: String,
    pub(crate) kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Kind {
    /// A lattice or a scene.
    Text,
    Store,
    /// A store whose servers run a text with the starting code of a hole. It shares the listing of the `original`, so
    /// that a reader's code fits both.
    Variant {
        original: String,
        text: String,
    },
}

impl From<Catalog> for Library {
    /// Creates a library of these stores, and of all others that can be composed of built-in parts.
    fn from(catalog: Catalog) -> Self {
        add_missing_compositions(&catalog);
        Self { catalog, lattices: &[], programs: None, files: Arc::default() }
    }
}

impl Library {
    /// Returns it with the files that scenes with a `lattice` can name.
    #[must_use]
    pub fn with_lattices(self, lattices: &'static [LatticeListing]) -> Self {
        Self { lattices, ..self }
    }

    /// Returns it with a book's programs.
    #[must_use]
    pub fn with_programs(self, programs: Programs) -> Self {
        Self { programs: Some(programs), ..self }
    }

    /// Returns it as the page has it: with names such as Alice and Berlin. Files that are loaded from now on aren't
    /// shared with the original.
    #[must_use]
    pub fn with_plain_names(&self) -> Self {
        let files = Mutex::new(self.files().clone()).into();
        Self { catalog: self.catalog.with_plain_names(), files, ..*self }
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

    /// Returns the file that has this name in a linked scene. None for all that is compiled into the program.
    pub fn file(&self, name: &str) -> Option<&'static AuthorFile> {
        self.files().iter().copied().find(|file| file.name == name)
    }

    /// Returns the name of a store as its author writes it. That doesn't depend on which other files are loaded.
    pub fn written_name(&self, config: &ClusterConfig) -> &'static str {
        self.file(config.name()).map_or(config.name(), |file| &file.path)
    }

    /// Returns the files in the order in which they were loaded, from this index on.
    pub fn files_from(&self, first: usize) -> Vec<&'static AuthorFile> {
        self.files().iter().copied().skip(first).collect()
    }

    /// Adds a file, unless the library has it already. If it is a store, the catalog gets that under the file's name.
    ///
    /// # Errors
    ///
    /// Returns the first mistake in the text of a store.
    pub fn load(&self, mut file: AuthorFile) -> Result<&'static AuthorFile, Error> {
        let mut files = self.files();
        let is_same =
            |known: &&&AuthorFile| known.path == file.path && known.text == file.text && known.kind == file.kind;
        if let Some(known) = files.iter().find(is_same) {
            return Ok(known);
        }
        // The catalog ignores case.
        let namesakes = files.iter().filter(|known| known.path.eq_ignore_ascii_case(&file.path)).count();
        if namesakes > 0 {
            file.name = format!("{}~{}", file.path, namesakes + 1);
        }
        let file: &AuthorFile = Box::leak(file.into());
        if file.kind != Kind::Text {
            self.catalog.add(self.store_of(file)?);
        }
        files.push(file);
        Ok(file)
    }

    fn store_of(&self, file: &'static AuthorFile) -> Result<Store, Error> {
        let store = match &file.kind {
            Kind::Variant { original, .. } => self.catalog.get(original),
            _ if LatticeListing::is_lattice(&file.text) => {
                LatticeType::of_file(&file.text)?.store(StoreInfo::named(&file.path))?
            }
            _ => kvs_interpreter::load(&file.path, &file.text)?,
        };
        let mut defaults = store.config();
        if let (Kind::Variant { text, .. }, Some(listing)) = (&file.kind, kvs_interpreter::listing(&defaults)) {
            defaults = Program::new(listing, text, &[])?.install(&defaults);
        }
        let has_plain_names = self.catalog.default_store().has_plain_names;
        Ok(Store::new(StoreInfo { name: &file.name, has_plain_names, ..*store }, defaults))
    }

    fn files(&self) -> MutexGuard<'_, Vec<&'static AuthorFile>> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Only copies of one library are equal.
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
    pub(crate) fn new(path: &str, text: &str, kind: Kind) -> Self {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        Self { name: path.into(), path: path.into(), text, kind }
    }

    /// Returns the text that its servers run.
    pub fn running_text(&self) -> &str {
        if let Kind::Variant { text, .. } = &self.kind { text } else { &self.text }
    }
}
