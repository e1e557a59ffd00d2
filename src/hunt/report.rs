//! Makes a [`Failure`] of a run that fails, and writes its files.

use std::path::{Path, PathBuf};
use std::{fs, io, thread};

use kvs_sim::explore::Counterexample;
use kvs_sim::search::Search;
use kvs_sim::story::{Report, Story};

use super::replay;
use crate::blueprint::{ErasedStore, UNNAMED};
use crate::guard::catch;
use crate::{Error, Failure, Seed, notes};

const FOLDER: &str = "target/kvs-zoo";

impl Failure {
    /// Reports a run that a search has found with this seed. Its files keep it in real time, even if the report tells
    /// moves: faults at their moments still mean something when the code has changed, and single deliveries don't.
    pub(super) fn found(found: &Counterexample, seed: Seed, search: &Search, store: &ErasedStore) -> Error {
        let saved = replay::to_text(found, &search.hunt.config).ok();
        let told = Self::new(found, search.allows_moves(), seed, store, saved);
        Error::Failed(Box::new(Self { is_shrunk: true, varied: search.hunt.varied_in(found), ..told }))
    }

    /// Reports a run that no search has just found.
    pub(super) fn told(found: &Counterexample, as_moves: bool, store: &ErasedStore) -> Error {
        Error::Failed(Box::new(Self::new(found, as_moves, Seed(found.recording.seed), store, None)))
    }

    /// Reports a run that was made by hand, as it is.
    pub(crate) fn happened(found: &Counterexample, store: &ErasedStore) -> Error {
        Self::told(found, false, store)
    }

    /// Reports what was seen of a run that no replay can tell.
    pub(crate) fn unrepeatable(found: &Counterexample, seed: Seed, why: &str) -> Error {
        Error::Failed(Box::new(Self::without_steps(found, seed, why)))
    }

    fn without_steps(found: &Counterexample, seed: Seed, why: &str) -> Self {
        Self {
            name: found.violation.name(),
            reason: reason(found),
            seed,
            inputs: found.recording.inputs().len(),
            is_shrunk: false,
            story: format!("  It comes from {seed:?}. Its steps can't be told, because {why}."),
            varied: None,
            saved: None,
            notes: Vec::new(),
            files: Ok(Vec::new()),
        }
    }

    fn new(
        counterexample: &Counterexample,
        as_moves: bool,
        seed: Seed,
        store: &ErasedStore,
        saved: Option<String>,
    ) -> Self {
        // Only a store of the catalog has a schedule, and options or relatives that the explanation can recommend.
        let is_listed = counterexample.recording.config.name() != UNNAMED;
        let is_explained = is_listed && counterexample.violation.property.guarantee().is_some();
        let tell = |as_moves| {
            catch(|| match (is_explained, as_moves) {
                (true, true) => Report::reduced(counterexample),
                (true, false) => Report::in_full(counterexample),
                (false, _) => Report::unexplained(counterexample, as_moves),
            })
        };
        // Moves lead to new states, in which a user's code may panic outside of a step.
        let mut report = match tell(as_moves).or_else(|_| tell(false)) {
            Ok(report) => report,
            Err(why) => {
                return Self::without_steps(counterexample, seed, &format!("the code that describes them {why}"));
            }
        };
        if !is_explained {
            let reason = reason(&report.counterexample);
            let story = report.story.as_ref().filter(|_| !report.counterexample.violation.has_users_words);
            report.verdict = story.map(|story| story.with_names(&reason)).unwrap_or(reason);
        }
        let schedule = is_listed.then(|| counterexample.schedule().to_string());
        let name = format!("{}{}-{}", test_name().unwrap_or_default(), store.name, seed.0);
        let files = [("html", page(&report)), ("run", saved.clone()), ("kvs", schedule)].into_iter();
        let files = files.filter_map(|(ending, text)| Some(write(&name, ending, &text?)));
        Self {
            files: files.collect::<Result<_, _>>().map_err(|why| format!("can't write to {FOLDER}: {why}")),
            name: counterexample.violation.name(),
            reason: report.verdict,
            seed,
            inputs: counterexample.recording.inputs().len(),
            is_shrunk: false,
            varied: None,
            story: report.story.iter().map(Story::to_string).chain(report.conclusion).collect::<Vec<_>>().join("\n"),
            saved,
            notes: notes::of(&report.counterexample),
        }
    }
}

/// Returns the run as an HTML page. None if the run is too long for one, or if drawing makes a user's code panic.
#[cfg(feature = "html")]
fn page(report: &Report) -> Option<String> {
    const STEPS_MAX: usize = 100;
    const EVENTS_MAX: u64 = 50_000;
    let story = report.story.as_ref()?;
    let is_short = story.steps.len() <= STEPS_MAX && story.steps.last()?.progress < EVENTS_MAX;
    if !is_short {
        return None;
    }
    catch(|| kvs_draw::report::to_html(report)).ok()?
}

#[cfg(not(feature = "html"))]
fn page(_report: &Report) -> Option<String> {
    None
}

/// Says what is wrong, without knowing what the store's requests mean.
fn reason(counterexample: &Counterexample) -> String {
    if counterexample.violation.property.guarantee().is_some() {
        counterexample.describe()
    } else {
        counterexample.what()
    }
}

/// Returns the beginning of a file name with the name of the running test, so that tests don't share a file.
fn test_name() -> Option<String> {
    let thread = thread::current();
    let test = thread.name().filter(|name| *name != "main")?.replace("::", "-");
    Some(test.replace(|sign: char| !sign.is_alphanumeric() && sign != '-', "_") + "-")
}

fn write(name: &str, ending: &str, text: &str) -> io::Result<PathBuf> {
    let path = Path::new(FOLDER).join(format!("{name}.{ending}"));
    fs::create_dir_all(FOLDER)?;
    fs::write(&path, text)?;
    Ok(path)
}
