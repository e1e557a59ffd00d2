//! The Workshop, in which a reader writes whole files: templates, saved files, links, downloads, and the way through a
//! lab. The [workbench](super::workbench) checks, runs and tests them.

mod download;
mod exam;
mod shelf;

use serde::{Deserialize, Serialize};

pub use self::exam::LabProgress;
pub use self::shelf::{BrowserStorage, FileOrigin, OpenFile, SavedFile, SavedFiles};
use crate::lab::Lab;
use crate::library::Library;
use crate::share::encode_data;
use crate::workbench::Workbench;

/// The most UTF-16 code units and lines of a file, as in the editor.
const LENGTH_MAX: usize = 60_000;
const LINES_MAX: usize = 2_000;
/// The most characters of a name, without `.rs`.
const NAME_MAX: usize = 40;

const STARTERS: [(&str, &str, &str); 6] = [
    ("store.rs", "Three copies, and a bug", include_str!("../../templates/store.rs")),
    ("primary.rs", "A primary with backups", include_str!("../../templates/primary.rs")),
    ("gossip.rs", "Gossip, with a bug", include_str!("../../templates/gossip.rs")),
    ("lattice.rs", "A value that merges", include_str!("../../templates/lattice.rs")),
    ("followers.rs", "A leader and followers, as in PostgreSQL", include_str!("../../templates/followers.rs")),
    ("dynamo.rs", "N, R and W, as in Cassandra", include_str!("../../../book/src/scenes/quorums/dynamo.rs")),
];

/// A store or a value that merges.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkshopFile {
    name: String,
    /// Its Rust.
    pub text: String,
    /// The name of the lab whose tests judge it. None if a search tests its own claims.
    pub lab: Option<String>,
}

impl WorkshopFile {
    /// Takes a text from outside. The error is a sentence for the reader.
    pub fn new(name: &str, text: &str) -> Result<Self, &'static str> {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
        if text.encode_utf16().count() > LENGTH_MAX || text.lines().count() > LINES_MAX {
            return Err("That file is too long for this editor.");
        }
        Ok(Self { name: String::new(), text, lab: None }.named(name))
    }

    /// Returns the whole program that is on a workbench.
    pub fn of_bench(bench: &Workbench) -> Self {
        let (path, listing) = bench.program();
        let text =
            bench.library().programs().and_then(|programs| (programs.with_listing)(path, &listing)).unwrap_or(listing);
        Self { name: String::new(), text, lab: None }.named(path.rsplit('/').next().unwrap_or(path))
    }

    /// Returns it with the most similar name that fits a crate.
    #[must_use]
    pub fn named(self, name: &str) -> Self {
        let plain = |sign: char| if sign.is_ascii_alphanumeric() { sign.to_ascii_lowercase() } else { '_' };
        let stem: String = name.trim().trim_end_matches(".rs").chars().take(NAME_MAX).map(plain).collect();
        Self { name: format!("{}.rs", if stem.is_empty() { "store" } else { &stem }), ..self }
    }

    /// Returns it with another text.
    #[must_use]
    pub fn with_text(self, text: String) -> Self {
        Self { text, ..self }
    }

    /// Its name, which ends with `.rs`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the lab whose tests judge it.
    pub fn lab(&self) -> Option<&'static Lab> {
        crate::lab::find(self.lab.as_ref()?)
    }

    /// Returns an address for [`SavedFiles::open`] that contains the file.
    pub fn address(&self) -> String {
        format!("link/{}", encode_data(self))
    }
}

/// A file with which a reader can begin.
pub struct Template {
    /// The heading under which it is listed.
    pub group: &'static str,
    /// A few words about it.
    pub title: &'static str,
    /// The file.
    pub file: WorkshopFile,
}

impl Template {
    /// Returns its address for [`SavedFiles::open`], such as `raft-lab`.
    pub fn address(&self) -> String {
        self.file.name.trim_end_matches(".rs").replace('_', "-")
    }
}

/// Returns all templates, by group. The Workshop opens on the first.
pub fn templates(library: &Library) -> Vec<Template> {
    let mut all = Vec::new();
    let mut add = |group, name: &str, title, text: &str, lab: Option<&str>| {
        let file = WorkshopFile { name: name.into(), text: text.into(), lab: lab.map(String::from) };
        all.push(Template { group, title, file });
    };
    for (name, title, text) in STARTERS {
        add("Templates", name, title, text, None);
    }
    for lab in crate::lab::LABS {
        add("Labs", &format!("{}_lab.rs", lab.name), lab.title, lab.skeleton, Some(lab.name));
    }
    for (name, title, text) in library.programs().map(|programs| (programs.all)()).unwrap_or_default() {
        add("The book's finished programs", name, title, &text, None);
    }
    all
}
