//! The errors of the workbench. Their messages are shown to the reader, or to the author of a scene.

use std::fmt::Display;

use kvs_sim::schedule::{LineError, ParseError};

use crate::share::ShareError;

const OWN_FILE_HINT: &str = "for a file of your own, write `zoo \"mine.rs\"`";

/// Why the hole of a scene can't be opened. Only the scene's author can fix these errors.
#[derive(Debug, thiserror::Error)]
pub enum ExerciseError {
    /// The scene's schedule is longer than this many bytes.
    #[error("a scene with a hole may have at most {0} bytes")]
    SceneTooLong(usize),
    /// The scene has no `hole` line.
    #[error("this scene has no hole")]
    NoHole,
    /// Another scene of the chapter declares a rule, but has no `hole` line.
    #[error("a rule of this chapter has no hole")]
    RuleWithoutHole,
    /// Two rules of the chapter would replace the same line of the file.
    #[error("two holes of this chapter overlap")]
    OverlappingHoles,
    /// The hole is in a branch that only runs while a safety rule is off. The reader's file omits such branches.
    #[error("the hole never runs")]
    UnreachableHole,
    /// No suggestion is marked as right, so there is nothing to compare the reader's code with.
    #[error("a hole needs a `suggestion right`")]
    NoSolution,
    /// The library doesn't have the file that a lattice scene names.
    #[error("the file of this lattice is missing")]
    MissingLatticeFile,
    /// The scene names a file other than the source of its store.
    #[error("a hole of `{store}` must be in \"{path}\"; {OWN_FILE_HINT}")]
    WrongFile {
        /// The name of the scene's store.
        store: String,
        /// The path of the store's source file.
        path: &'static str,
    },
    /// The interpreter doesn't have the source of the scene's store.
    #[error("the store `{store}` can't have a hole; {OWN_FILE_HINT}, or choose one of these: {}", .editable.join(", "))]
    StoreNotEditable {
        /// The name of the scene's store.
        store: String,
        /// The names of the stores that can have a hole.
        editable: Vec<&'static str>,
    },
    /// The file has neither a function nor an `// ANCHOR` with this name.
    #[error("the file has no `fn {0}`")]
    UnknownFunction(String),
    /// The body of the named function can't be located, because it isn't laid out and indented as rustfmt would do it.
    #[error("the body of `{0}` must be on lines of its own, and indented, as rustfmt writes it")]
    UnformattedFunction(String),
    /// The line at which an excerpt should start or end doesn't exist.
    #[error("no line of `{function}` begins with `{prefix}`")]
    UnknownLine {
        /// The name of the function that was searched.
        function: String,
        /// The text that the line should start with.
        prefix: String,
    },
}

/// Why a worker can't execute a task or run a search.
#[derive(Debug, thiserror::Error)]
pub enum TaskError {
    /// The interpreter rejects the reader's code.
    #[error(transparent)]
    Code(#[from] kvs_interpreter::Error),
    /// The interpreter rejects the suggestion that the author has marked as right.
    #[error("the book's answer has an error in {0}")]
    InvalidSolution(kvs_interpreter::Error),
    /// The scene's hole can't be opened.
    #[error(transparent)]
    Exercise(#[from] ExerciseError),
    /// The scene's schedule doesn't parse.
    #[error(transparent)]
    Parse(#[from] ParseError),
    /// A statement of the scene's schedule fails when it runs.
    #[error(transparent)]
    Scene(#[from] LineError),
    /// The configuration to search can't be decoded.
    #[error(transparent)]
    Decode(#[from] ShareError),
    /// The task needs a hole in a scene, but got a standalone file.
    #[error("this file has no scene")]
    NoScene,
    /// The task needs the code of a server, but got a lattice.
    #[error("this scene has no servers")]
    NoServers,
    /// The task needs a lattice, but got the code of a server.
    #[error("this scene has no lattice")]
    NoLattice,
    /// The lattice's list of updates is empty.
    #[error("`updates` must return an update")]
    NoUpdates,
    /// The scene has a button for an update that the lattice doesn't list.
    #[error("the file has no update `{0}`")]
    UnknownUpdate(String),
    /// The lattice scene lacks one of its required lines.
    #[error("a `lattice` needs two lines with `replica`, an update, and a `check`")]
    IncompleteLattice,
    /// The run to draw uses a store that this worker doesn't have.
    #[error("the store of this run is unknown")]
    UnknownStore,
    /// The named store can't be edited, because the interpreter doesn't have its source code.
    #[error("the file of the store {0} can't be edited")]
    StoreNotEditable(String),
    /// A search was requested for a lab test that only plays a script.
    #[error("this test has no random runs")]
    NoRandomRuns,
    /// The search or the lab has rejected the store, for example because it claims nothing that can be checked.
    #[error("{0}")]
    Untestable(String),
}

impl TaskError {
    pub(crate) fn untestable(reason: impl Display) -> Self {
        Self::Untestable(reason.to_string())
    }
}
