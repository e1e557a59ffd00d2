//! The report of a run that fails.

use std::fmt;
use std::path::PathBuf;

use crate::Seed;

/// A run that fails. `Display` prints why, what happens in it, and how to repeat and to watch it.
///
/// To be watched, the run is written to `target/kvs-zoo/` in the working directory: as Markdown with a sequence
/// diagram, every message and every change of state. If all parts of the store are built in, also as a schedule for the
/// [page](crate#further). In a test, the name of a file begins with that of the test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub(crate) reason: String,
    pub(crate) seed: Seed,
    pub(crate) inputs: usize,
    /// Whether a search has found the run.
    pub(crate) is_shrunk: bool,
    pub(crate) story: Vec<String>,
    /// The data of each server at the end.
    pub(crate) servers: Vec<String>,
    /// The files to watch, or why they can't be written.
    pub(crate) files: Result<Vec<PathBuf>, String>,
}

impl Failure {
    /// Returns why the run fails, in one or a few lines.
    pub fn reason(&self) -> &str {
        &self.reason
    }

    /// Returns the seed with which a hunt or a cluster gets to this run.
    pub fn seed(&self) -> Seed {
        self.seed
    }

    /// Returns how many requests and faults the run has. The end of a fault, such as a restart, counts as one, too.
    pub fn inputs(&self) -> usize {
        self.inputs
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n", self.reason)?;
        writeln!(f, "{}", if self.is_shrunk { "The smallest run that was found:" } else { "The run:" })?;
        self.story.iter().try_for_each(|line| writeln!(f, "{line}"))?;
        writeln!(f, "\nAt the end:")?;
        self.servers.iter().try_for_each(|line| writeln!(f, "  {line}"))?;
        if self.is_shrunk {
            write!(f, "\nTo repeat only this run, add `.seed({:?}).runs(1)` to the hunt.", self.seed)?;
        }
        match &self.files {
            Ok(files) => files.iter().try_for_each(|file| match file.extension() {
                Some(ending) if ending == "kvs" => {
                    write!(f, "\nTo play it, use `kvs run {}`, or open it on the page.", file.display())
                }
                _ => write!(f, "\nTo watch it, open {} in a viewer that draws Mermaid diagrams.", file.display()),
            }),
            Err(why) => write!(f, "\nThere is no diagram: {why}"),
        }
    }
}
