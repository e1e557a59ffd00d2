//! An author's own files, and the checks of her scenes.
//!
//! A scene names files by their paths. [`link`] loads them, and puts a name in place of each path that stands for that
//! text in the whole program. From there on, the store of a file is one like any other.
//!
//! A [`Review`] checks a scene. A check is a function that returns a [`Mistake`]: `opening.rs` has those that only read
//! the scene, which a page makes, too. `play.rs` plays it as a [`SimulatedReader`], and `suggestions.rs` tests the answers of its
//! hole. A new check that only `kvs scenes` makes is called in [`Review::play`]. What the text alone shows, such as a
//! caption that is too long, is the business of the parser in `kvs-sim/src/schedule`.
//!
//! **An author's code runs on the main thread.** So a scene that comes from a link gets [no files](no_files).

mod files;
mod listing;
mod opening;
mod play;
mod reader;
mod suggestions;

use std::fmt::{self, Display};
use std::rc::Rc;

use kvs_sim::schedule::{LineError, ParseError, Schedule};

pub use self::files::{ReadFile, is_rust, link, load_store, named_files, no_files};
pub use self::opening::check_opening;
pub use self::reader::{FRAME_MS, SimulatedReader};
pub use self::suggestions::{SearchEffort, first_different_run};
use crate::library::Library;
use crate::scene::Scene;

/// A mistake of an author, with its place.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct Mistake {
    /// The path of the file, as the scene names it. None for the scene itself.
    pub file: Option<String>,
    /// The line, from 1.
    pub line: u32,
    /// The character in that line, from 1.
    pub column: u32,
    /// One sentence, without a capital and a full stop.
    pub message: String,
}

impl Mistake {
    /// Returns a mistake in a line of the scene.
    pub fn new(line: u32, message: impl Display) -> Self {
        Self { file: None, line, column: 1, message: message.to_string() }
    }

    /// Returns the mistake that the interpreter has found in a file. Each further one adds a line to the message.
    pub fn in_file(path: &str, error: kvs_interpreter::Error) -> Self {
        let mut first =
            Self { file: Some(path.into()), line: error.line, column: error.column, message: error.message };
        for further in error.further {
            first.message = format!("{}\n{}", first.message, Self::in_file(path, further));
        }
        first
    }
}

impl Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, line, column, message } = self;
        match file {
            Some(file) => write!(f, "{file}:{line}:{column}: {message}"),
            None => write!(f, "line {line} of the schedule: {message}"),
        }
    }
}

impl From<ParseError> for Mistake {
    fn from(ParseError { line, column, problem }: ParseError) -> Self {
        Self { column, ..Self::new(line, problem) }
    }
}

impl From<LineError> for Mistake {
    fn from(LineError { line, problem }: LineError) -> Self {
        Self::new(line, problem)
    }
}

/// A scene that a page can open. Its methods check what a reader can do in it.
pub struct Review {
    text: String,
    schedule: Schedule,
    scene: Rc<Scene>,
}

impl Review {
    /// Opens a scene that is [linked](link).
    ///
    /// # Errors
    ///
    /// Returns the first line that doesn't parse or hold, or that names code which isn't there.
    pub fn new(text: &str, library: &Library) -> Result<Self, Mistake> {
        let schedule = Schedule::parse(text, library.catalog())?;
        let scene = Scene::new(&schedule, library)?;
        check_opening(&schedule, &scene, text)?;
        Ok(Self { text: text.into(), schedule, scene: scene.into() })
    }

    /// Returns a mistake at the first line that begins with this word.
    fn mistake_at(&self, word: &str, message: impl Display) -> Mistake {
        Mistake::new(line_of(word, &self.text), message)
    }
}

/// Returns the number and the rest of each line of a scene that begins with this word.
fn lines_of<'a>(word: &'a str, scene: &'a str) -> impl Iterator<Item = (u32, &'a str)> {
    (1..).zip(scene.lines()).filter_map(move |(number, line)| {
        let rest = line.trim_start_matches('\u{feff}').trim_start().strip_prefix(word)?;
        (word == "|" || rest.starts_with([' ', '\t', '"'])).then_some((number, rest.trim_start()))
    })
}

/// Returns the number of the first line that begins with this word, or else 1.
fn line_of(word: &str, scene: &str) -> u32 {
    lines_of(word, scene).next().map_or(1, |(number, _)| number)
}
