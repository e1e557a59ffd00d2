//! The workbench, in which a reader writes a rule, and sees the step at which it goes wrong.
//!
//! **The reader's text is neither checked nor run on the main thread.** [`Bench`] is the page's state. It hands out
//! [`Task`]s, a [`Tester`] executes them in a worker, and all that comes back is plain data.

mod bench;
mod exercise;
mod file;
pub mod lattice;
mod link;
pub mod live;
mod picture;
mod replay;
mod task;
mod tester;

use std::ops::{Deref, DerefMut};

use kvs_core::catalog;
use kvs_core::zoo::Architecture;
use kvs_draw::scene::Script;
use kvs_interpreter::Error;
use kvs_sim::schedule::Idea;

pub use self::bench::{Bench, Test};
pub(super) use self::exercise::Source;
pub use self::exercise::{Answer, Draft, Exercise};
pub use self::file::LabTest;
pub use self::link::{Shared, name_of};
pub use self::picture::{Picture, Run};
pub use self::replay::{Replay, Step};
pub use self::task::{Reply, Stage, Submission, Task, Verdict};
pub use self::tester::Tester;

/// Returns a store whose three servers and people have the same names as those of a whole file.
pub fn cast() -> Architecture {
    Architecture { servers: 3, clients: 3, ..catalog::default_store().with_plain_names().architecture() }
}

/// Where the text in the editor comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The scene begins with it.
    Start,
    /// The idea with this index.
    Idea(usize),
    /// A link has brought it.
    Link,
    /// The reader has typed it.
    Reader,
}

/// A reader's work on a hole: a [`Bench`] with its exercise.
pub struct Workbench {
    exercise: Exercise,
    origin: Origin,
    bench: Bench,
}

impl Workbench {
    /// Opens the hole of a scene. The error tells the author what is missing.
    pub fn new(script: &Script) -> Result<Self, String> {
        let (exercise, scene) = (Exercise::new(script)?, script.text.clone().unwrap_or_default());
        let bench = Bench::new(Some(scene), exercise.start.clone(), script.front.lattice.is_some());
        Ok(Self { exercise, origin: Origin::Start, bench })
    }

    /// The file with its hole.
    pub fn exercise(&self) -> &Exercise {
        &self.exercise
    }

    /// Where that text comes from.
    pub fn origin(&self) -> Origin {
        self.origin
    }

    /// Returns the idea that is in the editor.
    pub fn idea(&self) -> Option<&Idea> {
        if let Origin::Idea(index) = self.origin { self.exercise.hole.ideas.get(index) } else { None }
    }

    /// Returns the [error](Bench::error) of the text, at a line that the reader can see.
    pub fn error(&self) -> Option<Error> {
        let (error, first) = (self.bench.error()?, self.draft().hole().start);
        // The parser can blame the book's brace for one that the reader has left open.
        let is_early = error.line < first && self.bench.error.is_some();
        // A type of the reader that doesn't fit is found where the hidden lines use it.
        let is_hidden = self.session().is_some() && !self.draft().hole().contains(&error.line);
        let is_misplaced = (is_early || is_hidden) && !self.has_changes_outside();
        Some(if is_misplaced { Error { line: first, column: 1, ..error } } else { error })
    }

    /// Whether the text differs from the book's outside of the hole.
    pub fn has_changes_outside(&self) -> bool {
        self.draft().before != self.exercise.start.before || self.draft().after != self.exercise.start.after
    }

    /// Takes an edit of the reader.
    pub fn edit(&mut self, draft: Draft) {
        self.bench.edit(draft);
        self.origin = Origin::Reader;
    }

    /// Puts another text into the editor.
    pub fn replace(&mut self, draft: Draft, origin: Origin) {
        self.bench.edit(draft);
        (self.origin, self.bench.test) = (origin, None);
    }
}

impl Deref for Workbench {
    type Target = Bench;

    fn deref(&self) -> &Bench {
        &self.bench
    }
}

impl DerefMut for Workbench {
    fn deref_mut(&mut self) -> &mut Bench {
        &mut self.bench
    }
}
