//! The Workshop, the part of the playground in which a reader writes complete stores and lattices.
//!
//! This module manages the files, and the [workbench](super::workbench) checks, runs and tests them. A [`WorkshopFile`]
//! usually starts as a [`Template`]. [`SavedFiles`] keeps it in the browser's storage, and it can be shared as a link
//! or downloaded as a crate. If the file belongs to a lab, [`LabProgress`] tracks which of the lab's tests it has
//! passed.
//!
//! A new template is a file in `kvs-lesson/templates`, and a line in this module.

mod download;
mod lab_progress;
mod saved_files;

use serde::{Deserialize, Serialize};

pub use self::lab_progress::LabProgress;
pub use self::saved_files::{BrowserStorage, FileOrigin, OpenFile, SavedFile, SavedFiles};
use crate::lab::Lab;
use crate::library::Library;
use crate::share::{Unreadable, encode_data};
use crate::workbench::Workbench;

/// The editor's limit on the length of a file, in UTF-16 code units, which is how JavaScript counts.
const LENGTH_MAX: usize = 60_000;
/// The editor's limit on the number of lines.
const LINES_MAX: usize = 2_000;
/// The maximum number of characters in a file name, not counting `.rs`.
const NAME_MAX: usize = 40;
const BYTE_ORDER_MARK: char = '\u{feff}';

/// A template that is compiled into this crate.
struct Starter {
    name: &'static str,
    title: &'static str,
    text: &'static str,
}

const STARTERS: [Starter; 6] = [
    Starter {
        name: "store.rs",
        title: "Three copies, and a bug",
        text: include_str!("../../templates/store.rs"),
    },
    Starter {
        name: "primary.rs",
        title: "A primary with backups",
        text: include_str!("../../templates/primary.rs"),
    },
    Starter {
        name: "gossip.rs",
        title: "Gossip, with a bug",
        text: include_str!("../../templates/gossip.rs"),
    },
    Starter {
        name: "lattice.rs",
        title: "A value that merges",
        text: include_str!("../../templates/lattice.rs"),
    },
    Starter {
        name: "followers.rs",
        title: "A leader and followers, as in PostgreSQL",
        text: include_str!("../../templates/followers.rs"),
    },
    Starter {
        name: "dynamo.rs",
        title: "N, R and W, as in Cassandra",
        text: include_str!("../../../book/src/scenes/quorums/dynamo.rs"),
    },
];

/// Why a file can't be opened. The messages are shown to the reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OpenFileError {
    /// The text exceeds the editor's limits.
    #[error("That file is too long for this editor.")]
    TooLong,
    /// The address refers to a file that was deleted, or saved in another browser.
    #[error("This browser doesn't have that file. To share one, use “Copy a link”.")]
    NotFound,
    /// The data in a link can't be decoded.
    #[error("The file in this link {0}.")]
    Link(Unreadable),
    /// A file in the browser's storage can't be decoded.
    #[error("One of your saved files {0}. It can't be opened here, and stays as it is.")]
    Saved(Unreadable),
    /// The address doesn't match any template.
    #[error("The Workshop has no such template.")]
    UnknownTemplate,
}

/// A Rust file that implements a store or a lattice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkshopFile {
    name: String,
    /// The source code.
    pub text: String,
    /// The name of the lab that the file belongs to. Without a lab, a random search tests the file's own claims.
    pub lab: Option<String>,
}

impl WorkshopFile {
    /// Creates a file from text that was read from disk or from a link. Normalizes the name and the line endings, and
    /// fails if the text is too long.
    pub fn new(name: &str, text: &str) -> Result<Self, OpenFileError> {
        let text = text
            .trim_start_matches(BYTE_ORDER_MARK)
            .replace("\r\n", "\n")
            .replace('\r', "\n");
        if text.encode_utf16().count() > LENGTH_MAX || text.lines().count() > LINES_MAX {
            return Err(OpenFileError::TooLong);
        }
        Ok(Self {
            name: sanitize_name(name),
            text,
            lab: None,
        })
    }

    /// Exports the program on a scene's workbench, including the reader's answers, as a standalone file.
    pub fn from_workbench(workbench: &Workbench) -> Self {
        let (path, listing) = workbench.program();
        let text = workbench
            .library()
            .programs()
            .and_then(|programs| (programs.with_listing)(path, &listing))
            .unwrap_or(listing);
        let name = path.rsplit('/').next().unwrap_or(path);
        Self {
            name: sanitize_name(name),
            text,
            lab: None,
        }
    }

    /// Renames the file. Characters that can't be part of a crate name become underscores.
    #[must_use]
    pub fn with_name(self, name: &str) -> Self {
        Self {
            name: sanitize_name(name),
            ..self
        }
    }

    /// Replaces the source code.
    #[must_use]
    pub fn with_text(self, text: String) -> Self {
        Self { text, ..self }
    }

    /// The file name, which ends with `.rs`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Looks up the lab that the file belongs to.
    pub fn lab(&self) -> Option<&'static Lab> {
        crate::lab::find(self.lab.as_ref()?)
    }

    /// Encodes the whole file as an address for [`SavedFiles::open`], so that it can be shared.
    pub fn address(&self) -> String {
        format!("link/{}", encode_data(self))
    }
}

/// Turns any text into a file name whose stem can be part of a crate name: `My Store` becomes `my_store.rs`.
fn sanitize_name(name: &str) -> String {
    let stem: String = name
        .trim()
        .trim_end_matches(".rs")
        .chars()
        .take(NAME_MAX)
        .map(|character| {
            if character.is_ascii_alphanumeric() {
                character.to_ascii_lowercase()
            } else {
                '_'
            }
        })
        .collect();
    if stem.is_empty() {
        "store.rs".into()
    } else {
        format!("{stem}.rs")
    }
}

/// A file that a reader can start from.
pub struct Template {
    /// The heading under which the template is listed.
    pub group: &'static str,
    /// A short description for the list of templates.
    pub title: &'static str,
    /// The file that the template opens.
    pub file: WorkshopFile,
}

impl Template {
    /// Returns the template's address for [`SavedFiles::open`], such as `raft-lab`.
    pub fn address(&self) -> String {
        self.file.name.trim_end_matches(".rs").replace('_', "-")
    }
}

/// Returns all templates, ordered by group. A reader who has no saved files starts with the first one.
pub fn templates(library: &Library) -> Vec<Template> {
    let mut all = Vec::new();
    let mut add = |group, name: &str, title, text: &str, lab: Option<&str>| {
        let file = WorkshopFile {
            name: name.into(),
            text: text.into(),
            lab: lab.map(String::from),
        };
        all.push(Template { group, title, file });
    };

    for Starter { name, title, text } in STARTERS {
        add("Templates", name, title, text, None);
    }
    for lab in crate::lab::LABS {
        add(
            "Labs",
            &format!("{}_lab.rs", lab.name),
            lab.title,
            lab.skeleton,
            Some(lab.name),
        );
    }
    if let Some(programs) = library.programs() {
        for program in (programs.all)() {
            add(
                "The book's finished programs",
                program.file_name,
                program.title,
                &program.text,
                None,
            );
        }
    }
    all
}
