//! The workbench, in which a reader writes code, and sees the step at which it goes wrong.
//!
//! The code either fills a *hole*, a few lines that a scene cuts out of a store's source (see [`Exercise`]), or is a
//! standalone file from the [Workshop](crate::workshop). It implements a server or a [`lattice`].
//!
//! **The reader's code is never checked or run on the main thread,** so the module has two halves:
//!
//! - On the main thread, a [`Bench`] holds the text and its test results, and hands out [`WorkerTask`]s. For a hole, a
//!   [`Workbench`] wraps the bench, and adds the exercise.
//! - In a worker, `tester` loads the code, and `hole` or `file` tests it. If a run fails, `shrinking` makes it small,
//!   `retelling` gives it the scene's story, `blame` finds the faulty step, and `replay` and `picture` prepare it for
//!   the debugger. The results go back to the main thread as plain data, in [`TaskReply`]s. A worker also runs
//!   the interactive cluster of [`live`].
//!
//! In a [`Chapter`], the reader builds up one program over several scenes, each of which has a hole for one [`Rule`].
//! The rule in the editor is the *open* rule. It is usually the current scene's, but the reader can *revisit* another.
//!
//! # How a hole is tested
//!
//! 1. The editor (`kvs-web/code`) hands its text to the workbench, which sends it to a worker.
//! 2. There, `kvs-interpreter` runs the text in place of the compiled store. In each step that reaches the reader's
//!    lines, it also runs the book's answer from the same state, and compares the two.
//! 3. The `Tester` tries the book's scenes, variations of them, random walks with more keys and clients, and random
//!    runs, also with other numbers of servers. A difference counts as a broken invariant, so it is found and shrunk
//!    like any other failure. After this quick verdict, the search looks for a run that breaks a real guarantee, and
//!    takes "solved" back if it finds one. If the code only differs, the reader decides whether to keep it.
//! 4. The counterexample gets the setup, people, keys and values of the scene, as far as it still fails with them. Its
//!    cause is found by experiment: the book's answer takes over at some step, or supplies only a part of that step.
//! 5. The steps of the counterexample run again with a trace. Their values and the picture go back as plain data.
//!
//! There are four variations on this:
//!
//! - **Chapters that build one program.** In Paxos and Raft, a `Chapter` puts the reader's earlier answers into the
//!   other holes of the file, on both sides of the comparison. To find the answer that causes a failure, it repeats the
//!   run with fewer of them.
//! - **Lattices.** `lattice_store.rs` runs the reader's type on the real gossip protocol, and
//!   `crates/kvs-search/src/explore/crdt.rs` checks it like a compiled type. The laws are in
//!   `crates/kvs-process/src/model/laws.rs`. In a scene, `workbench/lattice` first tries all short runs of updates and
//!   merges, because its figure can show those.
//! - **An author's own file** has no compiled version. `kvs_interpreter::load` also interprets its `server` and its
//!   `status`, and runs its `#[test]` functions. `author` loads the files that a scene names, and adds them to the
//!   catalog. `tests/listings` compares such interpreted files with the code that rustc makes of them.
//! - **The Workshop** (`workshop`) has no answer to compare with, so the usual search or a lab tests the file. Its
//!   running cluster is also in a worker (`workbench/live`): the main thread sends clicks, and paints the pictures that
//!   come back.

mod bench;
mod blame;
mod budget;
mod chapter;
mod draft;
mod error;
mod excerpt;
mod exercise;
mod failure;
mod file;
mod hole;
pub mod lattice;
mod link;
pub mod live;
mod patch;
mod picture;
mod replay;
mod reply;
mod retelling;
mod scaffold;
mod scene_run;
mod shrinking;
mod source;
mod steps;
mod submission;
mod task;
mod tester;
mod traced_run;
mod variations;
mod verdict;
mod walk;

use std::mem;
use std::ops::{Deref, DerefMut};

use kvs_interpreter::Error;
use kvs_process::store::ClusterConfig;
use kvs_sim::schedule::Suggestion;

pub use self::bench::{Bench, TestState};
pub use self::chapter::{Chapter, Rule, schedules_of};
pub use self::draft::{Answer, Draft};
pub use self::error::{ExerciseError, TaskError};
pub use self::exercise::Exercise;
pub use self::file::LabTest;
pub use self::link::{AnswerLink, InvalidAnswerLink, scene_name, slug_of_name};
pub use self::picture::{DebuggedRun, Picture};
pub use self::reply::{TaskReply, TestPhase};
pub(crate) use self::source::{SourceFile, SourceKind};
pub use self::submission::Submission;
pub use self::task::WorkerTask;
pub(crate) use self::tester::Tester;
pub use self::traced_run::{TracedRun, TracedStep};
pub use self::verdict::TestVerdict;
use crate::library::Library;
use crate::scene::Scene;

/// Returns a configuration whose three servers and three clients have the same names as when a standalone file runs.
/// This lets callers look up those names without loading the reader's code.
pub fn naming_config() -> ClusterConfig {
    ClusterConfig {
        servers: 3,
        clients: 3,
        ..kvs_core::stores::replicated::store().with_plain_names().config()
    }
}

/// Where the text in the editor comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextOrigin {
    /// The scene's starting code.
    Start,
    /// The suggestion with this index.
    Suggestion(usize),
    /// The reader has asked for the book's answer.
    Book,
    /// The reader has skipped this rule, so the book's answer is used without being shown.
    Skipped,
    /// A shared link.
    Link,
    /// The reader has typed it.
    Reader,
}

impl TextOrigin {
    /// Whether the text is the book's answer, rather than something that the reader typed or chose.
    pub fn is_books_answer(self) -> bool {
        matches!(self, Self::Book | Self::Skipped)
    }
}

/// A reader's work on a hole. It dereferences to the [`Bench`] that holds the text, and adds what a standalone file
/// doesn't have: the exercise, its suggestions, and the chapter's other rules.
pub struct Workbench {
    library: Library,
    exercise: Exercise,
    origin: TextOrigin,
    bench: Bench,
}

impl Workbench {
    /// Opens the hole of a scene, with its starting code.
    pub fn new(scene: &Scene) -> Result<Self, ExerciseError> {
        Self::in_chapter(scene, Chapter::default())
    }

    /// Opens the exercise for the rule `chapter.open`, with the reader's saved answer if there is one. Tests use the
    /// runs of `scene`, even if another scene teaches that rule.
    pub fn in_chapter(scene: &Scene, chapter: Chapter) -> Result<Self, ExerciseError> {
        let exercise = Exercise::in_chapter(scene, &chapter)?;
        let schedule = scene.text.clone().unwrap_or_default();
        let (draft, origin) = match chapter.open_rule().and_then(|rule| rule.answer.as_ref()) {
            Some(answer) => (exercise.with_answer(answer), origin_of(answer, &exercise)),
            None if chapter.is_revisiting() => (exercise.with_solution(), TextOrigin::Skipped),
            None => (exercise.start.clone(), TextOrigin::Start),
        };

        let is_lattice = scene.header.lattice.is_some();
        let mut bench = Bench::new(Some(schedule), draft, is_lattice);
        if let Some(session) = bench.session_mut()
            && scene
                .header
                .lattice
                .as_ref()
                .is_some_and(|lattice| lattice.opens_on_order)
        {
            session.show_picture(lattice::LatticePicture::Order);
        }
        bench.chapter = chapter;
        Ok(Self {
            library: scene.library.clone(),
            exercise,
            origin,
            bench,
        })
    }

    /// Takes over the test results of `other` if they are for the same program text. Otherwise, clears the results.
    pub fn adopt_test(&mut self, other: Self) {
        let matching = other
            .bench
            .test
            .filter(|test| test.code.draft.text() == self.draft().text());
        self.bench.test = matching.map(|test| TestState {
            code: self.submission(),
            ..test
        });
    }

    /// The stores and files that the scene can refer to.
    pub fn library(&self) -> &Library {
        &self.library
    }

    /// The protocol rules that the reader writes in this file over several scenes, with the saved answers. Empty if the
    /// exercise isn't part of such a series.
    pub fn chapter(&self) -> &Chapter {
        &self.bench.chapter
    }

    /// Returns the reader's changes to the file.
    pub fn answer(&self) -> Answer {
        self.exercise.answer(self.draft())
    }

    /// Returns the answer to save for the rule in the editor, once the code has passed its test. `None` stands for the
    /// book's answer.
    ///
    /// Code that the reader has typed is always saved. A suggestion or the book's answer only replaces typed code if
    /// the reader is revisiting the rule from another scene.
    pub fn answer_to_keep(&self) -> Option<Answer> {
        let saved = &self.chapter().open_rule()?.answer;
        let is_revisiting = self.chapter().is_revisiting();
        let saved_was_typed = saved
            .as_ref()
            .is_some_and(|saved| origin_of(saved, &self.exercise) == TextOrigin::Reader);
        match self.origin {
            TextOrigin::Reader => Some(self.answer()),
            TextOrigin::Suggestion(_) if is_revisiting || !saved_was_typed => Some(self.answer()),
            TextOrigin::Book if is_revisiting => None,
            TextOrigin::Suggestion(_)
            | TextOrigin::Book
            | TextOrigin::Skipped
            | TextOrigin::Start
            | TextOrigin::Link => saved.clone(),
        }
    }

    /// Whether the text in the editor matches the answer that was saved for this rule.
    pub fn is_kept(&self) -> bool {
        self.chapter()
            .open_rule()
            .is_some_and(|rule| rule.answer == Some(self.answer()))
    }

    /// Saves an answer for the rule in the editor, and returns the previous answer.
    pub fn keep(&mut self, answer: Option<Answer>) -> Option<Answer> {
        let Chapter { rules, open, .. } = &mut self.bench.chapter;
        mem::replace(&mut rules.get_mut(*open)?.answer, answer)
    }

    /// If the last test blames a rule that the reader has written, other than the one in the editor, returns that
    /// rule's index.
    pub fn blamed_rule(&self) -> Option<usize> {
        let test = self.test()?;
        let index = match test.verdict.as_ref()? {
            TestVerdict::Fails(run) => run.rule,
            TestVerdict::Error(error) => self.exercise.rule_at(error.line, &test.code.draft)?,
            _ => return None,
        };
        let is_by_reader = self.chapter().rules.get(index)?.answer.is_some();
        (is_by_reader && index != self.chapter().open).then_some(index)
    }

    /// Returns the path and the text of the file. Each rule's heading says whether the reader or the book wrote it.
    pub fn program(&self) -> (&'static str, String) {
        let mut text = self.draft().text();
        for (index, rule) in self.chapter().rules.iter().enumerate() {
            let is_open = index == self.chapter().open;
            let is_by_reader = if is_open {
                !self.origin.is_books_answer()
            } else {
                rule.answer.is_some()
            };
            let author = if is_by_reader { "yours" } else { "the book's" };
            text = text.replacen(&rule.heading(), &format!("{} ({author})", rule.heading()), 1);
        }
        (self.exercise.source.path(), text)
    }

    /// The file with its hole.
    pub fn exercise(&self) -> &Exercise {
        &self.exercise
    }

    /// Where the text in the editor comes from.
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

    /// Returns the [error](Bench::error) of the text. If the reader has only edited the hole, an error that is
    /// misleadingly located in the book's code is moved to the start of the hole.
    pub fn error(&self) -> Option<Error> {
        let mut error = self.bench.error()?;
        let hole = self.draft().hole();

        // If the reader leaves a brace open, the parser may blame an earlier brace in the book's code.
        let is_before_hole =
            error.line < hole.start && self.bench.check_error.is_some() && self.blamed_rule().is_none();
        // A mistake in a lattice's type may only be noticed in the hidden lines that use the type.
        let is_hidden = self.is_lattice() && !hole.contains(&error.line);
        if (is_before_hole || is_hidden) && !self.has_changes_outside() {
            error.line = hole.start;
            error.column = 1;
        }
        Some(error)
    }

    /// Whether the text differs from the book's outside of the hole.
    pub fn has_changes_outside(&self) -> bool {
        self.draft().before != self.exercise.start.before || self.draft().after != self.exercise.start.after
    }

    /// Applies an edit that the reader has typed.
    pub fn edit(&mut self, draft: Draft) {
        self.bench.edit(draft);
        self.origin = TextOrigin::Reader;
    }

    /// Replaces the text in the editor, and discards the test results.
    pub fn replace(&mut self, draft: Draft, origin: TextOrigin) {
        self.bench.edit(draft);
        self.bench.test = None;
        self.origin = origin;
    }
}

/// Works out whether a saved answer is one of the suggestions, or was typed by the reader.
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
