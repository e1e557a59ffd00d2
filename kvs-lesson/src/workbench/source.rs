//! Finds the source file that a scene shows, and prepares its text for the editor.
//!
//! The book's files contain things that a reader shouldn't see: mdBook anchors, and the switches that turn safety rules
//! off. Removing them shifts the lines, so each hole is first replaced with a [marker](hole_marker) that can be found
//! again afterward.

use kvs_interpreter::{LatticeListing, Listing, without_switches};
use kvs_sim::schedule::{Excerpt, Hole};

use super::ExerciseError;
use super::excerpt::{find_excerpt, indent_of};
use crate::scene::Scene;

/// A file that the interpreter can run, and that can therefore have a hole.
#[derive(Clone, Copy)]
pub(crate) struct SourceFile {
    pub(crate) kind: SourceKind,
    /// Whether an author has supplied the file at run time. The book's files are compiled in.
    is_author_file: bool,
}

/// The kind of code in a [`SourceFile`]: a process or a lattice.
#[derive(Clone, Copy)]
pub(crate) enum SourceKind {
    Process(&'static Listing),
    Lattice(LatticeListing),
}

impl SourceFile {
    /// Returns the file of a scene's listing, or `None` if it is not the source of the scene's store or lattice.
    pub(crate) fn from_scene(scene: &Scene) -> Option<Self> {
        Self::find(&scene.header.listing.as_ref()?.file, scene).ok()
    }

    /// Looks up the file called `name`, which must be the source of the scene's store or lattice.
    pub(super) fn find(name: &str, scene: &Scene) -> Result<Self, ExerciseError> {
        let library = &scene.library;
        if scene.header.lattice.is_some() {
            let listing = library
                .lattice(name)
                .or_else(|| {
                    library.file(name).map(|file| LatticeListing {
                        path: &file.path,
                        text: &file.text,
                    })
                })
                .ok_or(ExerciseError::MissingLatticeFile)?;
            return Ok(Self {
                kind: SourceKind::Lattice(listing),
                is_author_file: library.file(listing.path).is_some(),
            });
        }

        let listing = kvs_interpreter::listing(scene.config()).ok_or_else(|| not_editable(scene))?;
        let name_matches = listing.path == name || listing.path.ends_with(&format!("/{name}"));
        if !name_matches {
            return Err(ExerciseError::WrongFile {
                store: scene.config().name().into(),
                path: listing.path,
            });
        }
        Ok(Self {
            kind: SourceKind::Process(listing),
            is_author_file: library.file(listing.path).is_some(),
        })
    }

    pub(crate) fn path(self) -> &'static str {
        match self.kind {
            SourceKind::Process(listing) => listing.path,
            SourceKind::Lattice(listing) => listing.path,
        }
    }

    /// The original text, including mdBook anchors and the code that switches safety rules off.
    pub(crate) fn text(self) -> &'static str {
        match self.kind {
            SourceKind::Process(listing) => listing.text,
            SourceKind::Lattice(listing) => listing.text,
        }
    }

    /// Returns the text of an excerpt as it appears in the editor.
    pub(crate) fn excerpt(self, excerpt: &Excerpt) -> Result<String, ExerciseError> {
        let text = self.clean(self.text());
        let range = find_excerpt(excerpt, &text)?;
        Ok(text[range].trim().into())
    }

    /// Returns the indentation of a hole's first line.
    pub(super) fn hole_indent(self, hole: &Hole) -> Result<&'static str, ExerciseError> {
        let range = find_excerpt(&hole.lines, self.text())?;
        Ok(indent_of(&self.text()[range.start..]))
    }

    /// Returns the text for the editor, with an unindented [`hole_marker`] in place of each hole.
    pub(super) fn with_markers(self, holes: &[Hole]) -> Result<String, ExerciseError> {
        let original = self.text();
        let mut ranges = Vec::new();
        for (index, hole) in holes.iter().enumerate() {
            ranges.push((index, find_excerpt(&hole.lines, original)?));
        }
        ranges.sort_by_key(|(index, range)| (range.start, range.end, *index));

        let mut marked = String::new();
        let mut copied_until = 0;
        for (index, range) in ranges {
            marked += original
                .get(copied_until..range.start)
                .ok_or(ExerciseError::OverlappingHoles)?;
            // Keep the marker indented for now. It may be inside the block of a safety rule's switch, and `clean` finds
            // the end of such a block by its indentation.
            marked += indent_of(&original[range.start..]);
            marked += &hole_marker(index);
            copied_until = range.end;
        }
        marked += &original[copied_until..];

        Ok(self.clean(&marked).split_inclusive('\n').map(unindent_marker).collect())
    }

    /// Removes the mdBook anchors from `text`, which is a version of this file. For one of the book's files, also
    /// removes the code that switches safety rules off.
    fn clean(self, text: &str) -> String {
        if self.is_author_file {
            // Keep the code that switches safety rules off. Removing it relies on conventions that only the book's
            // files follow.
            text.split_inclusive('\n')
                .filter(|line| !line.trim_start().starts_with("// ANCHOR"))
                .collect()
        } else {
            without_switches(text)
        }
    }
}

/// Returns the line that stands in for the hole at `index`. Its NUL character sets it apart from real code.
pub(super) fn hole_marker(index: usize) -> String {
    format!("// \0{index}\n")
}

fn unindent_marker(line: &str) -> &str {
    if line.contains('\0') { line.trim_start() } else { line }
}

/// Builds the error for a scene whose store the interpreter can't run.
fn not_editable(scene: &Scene) -> ExerciseError {
    let editable = scene
        .library
        .catalog()
        .stores()
        .iter()
        .filter(|store| kvs_interpreter::listing(&store.config()).is_some())
        .map(|store| store.name)
        .collect();
    ExerciseError::StoreNotEditable {
        store: scene.config().name().into(),
        editable,
    }
}
