//! The source code of a mergeable data type, and the items that it must contain.
//!
//! The code is either the reader's edit of a [`LatticeListing`] from the book, or a *standalone* file that isn't based
//! on any listing.

use alloc::vec::Vec;

use super::entry::library_files;
use crate::assist;
use crate::error::{Result, SourcePosition};
use crate::suggestion::Completion;
use crate::syntax::{File, SourceOrigin};

/// The source code of a type with `impl Merge` and `impl Crdt`. The type also has these functions:
///
/// - `updates() -> Vec<(String, Update)>` returns all updates, each with its name, the simplest first.
/// - `label(&self) -> String` returns the value in a few words.
/// - `answer(&self) -> Option<String>` is optional. It returns a replica's final answer to a query, once known.
/// - Any number of *checks* test a replica's state against its history. They have the form
///   `(&self, all: &[Update], latest: &[Update]) -> Result<(), String>`. `all` are the updates that have reached the
///   replica, and `latest` are the updates in `all` that no later update has seen.
#[derive(Clone, Copy)]
pub struct LatticeListing {
    /// The path of the file in its repository.
    pub path: &'static str,
    /// The original contents of the file, before the reader edits it.
    pub text: &'static str,
}

impl LatticeListing {
    /// Whether `text` seems to define a mergeable type rather than a `Process`. Works even if `text` has syntax errors.
    pub fn is_lattice(text: &str) -> bool {
        let implements = |name| text.lines().any(|line| implemented_trait(line) == Some(name));
        !implements("Process") && (implements("Crdt") || implements("Merge"))
    }

    /// Returns the completions for a word that starts at byte `offset` of `text`.
    pub fn complete(text: &str, offset: usize) -> Vec<Completion> {
        library_files()
            .ok()
            .and_then(|files| assist::complete(files, text, offset))
            .unwrap_or_default()
    }
}

/// Parses an edited version of `original`, or a standalone file if there is no original.
pub(super) fn parse(text: &str, original: Option<&File>) -> Result<File> {
    let mut file = File::parse(text, SourceOrigin::Reader)?;
    match original {
        Some(original) => file.expect_fixed_items_unchanged(&original.fixed_items)?,
        None => expect_whole_lattice(&file)?,
    }
    file.is_standalone = original.is_none();
    Ok(file)
}

/// Checks that a standalone file has everything that the interpreter needs, and no item that it would have to skip.
fn expect_whole_lattice(file: &File) -> Result<()> {
    let needed = [
        (
            "updates",
            "`fn updates() -> Vec<(String, Update)>`, which lists the updates to try, each with a name",
        ),
        (
            "label",
            "`fn label(&self) -> String`, which shows a value in a few words",
        ),
    ];
    if !file.implements("Crdt") {
        return Err(SourcePosition::START.error("a value that merges needs an `impl Crdt`, beside its `impl Merge`"));
    }
    for (name, what) in needed {
        if file.functions.iter().all(|function| function.name != name) {
            return Err(
                SourcePosition::START.error(format!("without a compiler, the type of `impl Crdt` also needs {what}"))
            );
        }
    }
    file.skipped_item_error.clone().map_or(Ok(()), Err)
}

/// Returns `Trait` if `line` has the form `impl path::Trait for …`.
fn implemented_trait(line: &str) -> Option<&str> {
    let header = line.trim_start().strip_prefix("impl")?;
    let (trait_path, _) = header.split_once(" for ")?;
    trait_path.rsplit([' ', ':']).next()
}
