//! The workbench, in which a reader writes a rule, and sees the step at which it goes wrong.
//!
//! **The reader's text is neither checked nor run on the main thread.** [`Bench`] is the page's state. It hands out
//! [`WorkerTask`]s, a [`Tester`] executes them in a worker, and all that comes back is plain data.

mod bench;
mod chapter;
mod exercise;
mod file;
pub mod lattice;
mod link;
pub mod live;
mod picture;
mod replay;
mod task;
mod tester;
mod variations;

use std::mem;
use std::ops::{Deref, DerefMut};

use kvs_interpreter::Error;
use kvs_process::store::ClusterConfig;
use kvs_sim::schedule::Suggestion;

pub use self::bench::{Bench, TestState};
pub use self::chapter::{Chapter, Rule, schedules_of};
pub use self::exercise::{Answer, Draft, Exercise};
pub(crate) use self::exercise::{Source, SourceKind};
pub use self::file::LabTest;
pub use self::link::{AnswerLink, name_of};
pub use self::picture::{DebuggedRun, Picture};
pub use self::replay::{TracedRun, TracedStep};
pub use self::task::{Submission, TaskReply, TestPhase, TestVerdict, WorkerTask};
pub use self::tester::Tester;
use crate::library::Library;
use crate::scene::Scene;

/// Returns a store whose three servers and people have the same names as those of a whole file.
pub fn cast() -> ClusterConfig {
    ClusterConfig { servers: 3, clients: 3, ..kvs_core::stores::replicated::store().with_plain_names().config() }
}

/// Where the text in the editor comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextOrigin {
    /// The scene begins with it.
    Start,
    /// The suggestion with this index.
    Suggestion(usize),
    /// The reader has asked for the book's answer.
    Book,
    /// The book's answer stands in for a rule that the reader has skipped. It isn't shown.
    Skipped,
    /// A link has brought it.
    Link,
    /// The reader has typed it.
    Reader,
}

impl TextOrigin {
    /// Whether the text is the book's answer, and no choice of the reader.
    pub fn is_books_answer(self) -> bool {
        matches!(self, Self::Book | Self::Skipped)
    }
}

/// A reader's work on a hole: a [`Bench`] with its exercise.
pub struct Workbench {
    library: Library,
    exercise: Exercise,
    origin: TextOrigin,
    bench: Bench,
}

impl Workbench {
    /// Opens the hole of a scene. The error tells the author what is missing.
    pub fn new(scene: &Scene) -> Result<Self, String> {
        Self::in_chapter(scene, Chapter::default())
    }

    /// Opens a rule of a chapter, with its answer. The runs are those of the scene, whichever rule that is.
    pub fn in_chapter(scene: &Scene, chapter: Chapter) -> Result<Self, String> {
        let exercise = Exercise::in_chapter(scene, &chapter)?;
        let text = scene.text.clone().unwrap_or_default();
        let (draft, origin) = match chapter.open_rule().and_then(|rule| rule.answer.as_ref()) {
            Some(answer) => (exercise.with_answer(answer), origin_of(answer, &exercise)),
            None if chapter.is_revisiting() => (exercise.with_solution(), TextOrigin::Skipped),
            None => (exercise.start.clone(), TextOrigin::Start),
        };
        let mut bench = Bench::new(Some(text), draft, scene.header.lattice.is_some());
        bench.chapter = chapter;
        Ok(Self { library: scene.library.clone(), exercise, origin, bench })
    }

    /// Takes over the test of another bench, if that has tested the same program.
    pub fn adopt_test(&mut self, other: Self) {
        let same = other.bench.test.filter(|test| test.code.draft.text() == self.draft().text());
        self.bench.test = same.map(|test| TestState { code: self.submission(), ..test });
    }

    /// The stores and files that its scene can name.
    pub fn library(&self) -> &Library {
        &self.library
    }

    /// The rules of the program.
    pub fn chapter(&self) -> &Chapter {
        &self.bench.chapter
    }

    /// Returns the reader's changes to the file.
    pub fn answer(&self) -> Answer {
        self.exercise.answer(self.draft())
    }

    /// Returns the answer that the open rule is to have if the text in the editor passes.
    ///
    /// In the rule's own scene, a reader who looks at suggestions, or at the book's answer, keeps what she has typed.
    pub fn answer_to_keep(&self) -> Option<Answer> {
        let (kept, is_revisiting) = (&self.chapter().open_rule()?.answer, self.chapter().is_revisiting());
        let is_typed = kept.as_ref().is_some_and(|kept| origin_of(kept, &self.exercise) == TextOrigin::Reader);
        match self.origin {
            TextOrigin::Reader => Some(self.answer()),
            TextOrigin::Suggestion(_) if is_revisiting || !is_typed => Some(self.answer()),
            TextOrigin::Book if is_revisiting => None,
            TextOrigin::Suggestion(_)
            | TextOrigin::Book
            | TextOrigin::Skipped
            | TextOrigin::Start
            | TextOrigin::Link => kept.clone(),
        }
    }

    /// Whether the text in the editor is the answer that the open rule has.
    pub fn is_kept(&self) -> bool {
        self.chapter().open_rule().is_some_and(|rule| rule.answer == Some(self.answer()))
    }

    /// Gives the open rule an answer, and returns the one that it had.
    pub fn keep(&mut self, answer: Option<Answer>) -> Option<Answer> {
        let Chapter { rules, open, .. } = &mut self.bench.chapter;
        mem::replace(&mut rules.get_mut(*open)?.answer, answer)
    }

    /// Returns the index of the rule that has the mistake, if that is one of the reader's, and isn't open.
    pub fn culprit(&self) -> Option<usize> {
        let test = self.test()?;
        let index = match test.verdict.as_ref()? {
            TestVerdict::Fails(replay) => replay.rule,
            TestVerdict::Error(error) => self.exercise.rule_at(error.line, &test.code.draft)?,
            _ => return None,
        };
        (index != self.chapter().open && self.chapter().rules.get(index)?.answer.is_some()).then_some(index)
    }

    /// Returns the path of the file, and its text, in which the headings say which rules are the reader's.
    pub fn program(&self) -> (&'static str, String) {
        let mut text = self.draft().text();
        for (index, rule) in self.chapter().rules.iter().enumerate() {
            let is_open = index == self.chapter().open;
            let is_readers = if is_open { !self.origin.is_books_answer() } else { rule.answer.is_some() };
            let author = if is_readers { "yours" } else { "the book's" };
            text = text.replacen(&rule.heading(), &format!("{} ({author})", rule.heading()), 1);
        }
        (self.exercise.source.path_and_text().0, text)
    }

    /// The file with its hole.
    pub fn exercise(&self) -> &Exercise {
        &self.exercise
    }

    /// Where that text comes from.
    pub fn origin(&self) -> TextOrigin {
        self.origin
    }

    /// Returns the suggestion that is in the editor.
    pub fn suggestion(&self) -> Option<&Suggestion> {
        match self.origin {
            TextOrigin::Suggestion(index) => self.exercise.hole.suggestions.get(index),
            TextOrigin::Book => self.exercise.hole.suggestions.get(self.exercise.solution),
            TextOrigin::Start | TextOrigin::Skipped | TextOrigin::Link | TextOrigin::Reader => None,
        }
    }

    /// Returns the [error](Bench::error) of the text, at a line that the reader can see.
    pub fn error(&self) -> Option<Error> {
        let (error, first) = (self.bench.error()?, self.draft().hole().start);
        // The parser can blame the book's brace for one that the reader has left open.
        let is_early = error.line < first && self.bench.error.is_some() && self.culprit().is_none();
        // A type of the reader that doesn't fit is found where the hidden lines use it.
        let is_hidden = self.is_lattice() && !self.draft().hole().contains(&error.line);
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
        self.origin = TextOrigin::Reader;
    }

    /// Puts another text into the editor.
    pub fn replace(&mut self, draft: Draft, origin: TextOrigin) {
        self.bench.edit(draft);
        (self.origin, self.bench.test) = (origin, None);
    }
}

fn origin_of(answer: &Answer, exercise: &Exercise) -> TextOrigin {
    let draft = exercise.with_answer(answer);
    exercise
        .hole
        .suggestions
        .iter()
        .position(|suggestion| exercise.with_suggestion(suggestion) == draft)
        .map_or(TextOrigin::Reader, TextOrigin::Suggestion)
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
