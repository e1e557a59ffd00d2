//! Tools for the authors of scenes: loading their own files, and checking that their scenes work.
//!
//! A scene refers to an author's files by path. [`link`] loads these files into the [`Library`], and replaces each path
//! with the file's unique name. From then on, a store that is defined in such a file works like a built-in store.
//!
//! A [`Review`] checks a scene, and reports each problem as a [`Mistake`]. There are three levels, cheapest first:
//!
//! 1. [`Review::new`] checks that the whole scene can be displayed (`on_open.rs` and `listing.rs`). The playground runs
//!    the same checks whenever it opens a scene.
//! 2. [`Review::play`] has a [`SimulatedReader`] win the scene's tasks (`play.rs`) or its puzzle (`puzzle.rs`), and
//!    type-checks the code of its exercise (`hole.rs`). Most new checks belong here. [`Review::hidden_notes`] warns of
//!    notes that no picture has (`notes.rs`).
//! 3. [`Review::try_suggestions`] tests the suggested answers to the exercise (`suggestions.rs`), and
//!    [`Review::cheap_wins`] warns of ways to win that the author has overlooked (`cheap_wins.rs`).
//!
//! Problems that are evident from the text, such as a caption that is too long, are left to [`Schedule::parse`].
//!
//! **An author's code runs on the browser's main thread**, so a scene from a shared URL must not load any files. Link
//! such a scene with [`no_files`].

mod cheap_wins;
mod compare;
mod error;
mod files;
mod hole;
mod hole_names;
mod lines;
mod listing;
mod notes;
mod on_open;
mod play;
mod puzzle;
mod reader;
mod solution;
mod suggestions;

use std::fmt::Display;
use std::rc::Rc;

use kvs_sim::schedule::Schedule;

pub use self::compare::{DraftError, first_different_run};
pub use self::error::Mistake;
pub use self::files::{ReadFile, is_rust_file, link, load_store, named_files, no_files};
pub use self::hole_names::HoleNames;
use self::lines::line_number;
pub use self::on_open::{check_on_open, check_size};
pub use self::play::check_verdicts;
pub use self::reader::{FRAME_MS, SimulatedReader};
pub use self::suggestions::SearchEffort;
use crate::library::Library;
use crate::scene::Scene;

/// A scene that is known to open in the playground. Its methods check that a reader can do what the scene asks.
pub struct Review {
    /// The source text of the schedule, which is needed to find the line of a mistake.
    text: String,
    schedule: Schedule,
    scene: Rc<Scene>,
}

impl Review {
    /// Opens a scene. If it refers to an author's files, `text` must be the result of [`link`].
    ///
    /// # Errors
    ///
    /// Fails if a line doesn't parse, an expectation doesn't hold, or a part of the scene can't be displayed.
    pub fn new(text: &str, library: &Library) -> Result<Self, Mistake> {
        check_size(text)?;
        let schedule = Schedule::parse(text, library.catalog())?;
        let scene = Scene::new(&schedule, library)?;
        check_on_open(&schedule, &scene, text)?;
        Ok(Self {
            text: text.into(),
            schedule,
            scene: scene.into(),
        })
    }

    /// Returns the scene.
    pub fn scene(&self) -> &Scene {
        &self.scene
    }

    /// Creates a mistake at the first line that begins with `keyword`.
    fn mistake_at(&self, keyword: &str, message: impl Display) -> Mistake {
        Mistake::new(line_number(keyword, &self.text), message)
    }
}
