//! The report of a run that fails.

use std::ffi::OsStr;
use std::fmt;
use std::path::PathBuf;

use crate::Seed;

/// A failing run. Its `Display` output explains why the run fails, lists its steps, and says how to watch it and how to
/// keep it as a test.
///
/// Files of the run are written to `target/kvs-zoo/` in the working directory. In a test, their names begin with the
/// name of the test.
///
/// | extension | content |
/// |---|---|
/// | `.html` | a page with each step and its diagram; with the feature `html`, unless the run is very long |
/// | `.run` | a run that a hunt has found, for [`Hunt::replay`](crate::Hunt::replay) |
/// | `.kvs` | a schedule for the [playground](crate#further), if all parts of the store are built in |
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub(crate) name: &'static str,
    pub(crate) reason: String,
    pub(crate) seed: Seed,
    pub(crate) inputs: usize,
    /// Whether a search found and shrank the run, as opposed to a run that was replayed or driven by hand.
    pub(crate) is_shrunk: bool,
    /// The steps of the run in words, followed by any advice on how to prevent the failure.
    pub(crate) story: String,
    /// Remarks on the run, such as the options that the search has varied.
    pub(crate) remark: Option<String>,
    /// The content of the `.run` file.
    pub(crate) saved: Option<String>,
    /// The lines that the user's code wrote with [`note!`](crate::note!).
    pub(crate) notes: Vec<String>,
    /// The paths of the run's files, or why writing them failed. The error is kept as text, because `io::Error` is
    /// neither `Clone` nor `Eq`.
    pub(crate) files: Result<Vec<PathBuf>, String>,
}

impl Failure {
    /// Returns the name of the violated property: one of your [invariants](crate::Servers::invariant), a guarantee such
    /// as `Linearizable`, or `Progress`.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Returns what is wrong, in one or a few lines.
    pub fn reason(&self) -> &str {
        &self.reason
    }

    /// Returns the seed with which a hunt or a cluster reproduces this run.
    pub fn seed(&self) -> Seed {
        self.seed
    }

    /// Returns the number of requests and faults in the run. The end of a fault, such as a restart, counts too. Moves
    /// that deliver a message or fire a timer don't count.
    pub fn inputs(&self) -> usize {
        self.inputs
    }

    /// Returns the text for [`Hunt::replay`](crate::Hunt::replay), if a search has found the run.
    pub fn saved_run(&self) -> Option<&str> {
        self.saved.as_deref()
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n", self.reason)?;
        if self.is_shrunk {
            writeln!(f, "The smallest run that was found, from {:?}:", self.seed)?;
        } else {
            writeln!(f, "The run:")?;
        }
        writeln!(f, "{}", self.story)?;

        if let Some(remark) = &self.remark {
            writeln!(f, "{remark}")?;
        }
        if !self.notes.is_empty() {
            writeln!(f, "Your notes in this run:\n  {}", self.notes.join("\n  "))?;
        }

        let files = match &self.files {
            Ok(files) => files,
            Err(why) => return write!(f, "\nThe run has no files: {why}"),
        };
        for file in files {
            let path = file.display();
            match file.extension().and_then(OsStr::to_str) {
                Some("run") => write!(f, "\nTo keep it as a test, give the text of {path} to `Hunt::replay`.")?,
                Some("kvs") => write!(f, "\nTo play it, use `kvs run {path}`, or open it on the page.")?,
                _ => write!(f, "\nTo watch it, open {path} in a browser.")?,
            }
        }
        Ok(())
    }
}
