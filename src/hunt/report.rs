//! Turns a failing run into an [`Error::Failed`], and writes the files that go with it.
//!
//! The [`Failure`] inside has a story: the steps of the run, in words. Writing the story replays the run, which calls
//! the user's code again. If that code panics or isn't deterministic, the failure is reported without its steps.

use std::path::{Path, PathBuf};
use std::{fmt, fs, io, thread};

use kvs_explain::story::Story;
use kvs_process::store::guard::catch;
use kvs_search::Report;
use kvs_search::explore::Counterexample;
use kvs_search::moves::{Attack, ReportedRun};
use kvs_search::search::Search;
use kvs_sim::{Fate, Input};

use super::saved_run;
use crate::erased_store::{ErasedStore, UNNAMED};
use crate::{Error, Failure, Seed, notes};

/// Where the files are written, relative to the working directory.
const FOLDER: &str = "target/kvs-zoo";

const EARLY_TIMERS_REMARK: &str = "These moves fire timers early. If your store relies on a lease, search with \
                                   `.without(Fault::EarlyTimer)`, and save that run instead.";

/// Reports a run that a search has found with this seed and then shrunk, and saves it for replay.
pub(super) fn shrunk_run(run: &ReportedRun, seed: Seed, search: &Search, store: &ErasedStore) -> Error {
    let saved = saved_run::to_text(run, &search.settings.config).ok();
    let mut failure = failure_with_steps(run, seed, store, saved);
    failure.is_shrunk = true;
    failure.remark = search.settings.describe_varied_options(run.config());
    Error::Failed(Box::new(failure))
}

/// Reports a run that was replayed from a file, or driven by hand.
pub(crate) fn failed_run(run: &ReportedRun, store: &ErasedStore) -> Error {
    let mut failure = failure_with_steps(run, Seed(run.counterexample.recording.seed), store, None);
    if run.attack().is_some_and(Attack::fires_timers) && !run.config().testability().tolerates_early_timers {
        failure.remark = Some(EARLY_TIMERS_REMARK.into());
    }
    Error::Failed(Box::new(failure))
}

/// Reports a run whose replays differ from each other. `why` describes the nondeterminism.
pub(crate) fn unrepeatable_run(found: &Counterexample, seed: Seed, why: &str) -> Error {
    Error::Failed(Box::new(failure_without_steps(found, seed, why)))
}

/// Describes a run, and writes its files. `saved` is the content of the `.run` file, if there should be one.
fn failure_with_steps(run: &ReportedRun, seed: Seed, store: &ErasedStore, saved: Option<String>) -> Failure {
    let found = &run.counterexample;
    let report = match build_report(run) {
        Ok(report) => report,
        Err(panic) => return failure_without_steps(found, seed, &format!("the code that describes them {panic}")),
    };

    // Only write a schedule (`.kvs`) if the store is in the catalog, because a schedule refers to its store by name.
    let schedule = is_in_catalog(found).then(|| run.schedule().to_string());
    let contents = [("html", html_page(&report)), ("run", saved.clone()), ("kvs", schedule)];
    let files =
        write_files(&file_stem(store, seed), &contents).map_err(|error| format!("can't write to {FOLDER}: {error}"));

    let paragraphs: Vec<String> = report
        .story
        .iter()
        .map(Story::to_string)
        .chain(report.conclusion)
        .collect();
    Failure {
        name: found.violation.name(),
        reason: report.verdict,
        seed,
        inputs: count_requests_and_faults(run),
        is_shrunk: false,
        story: paragraphs.join("\n"),
        remark: None,
        saved,
        notes: notes::collect(&report.counterexample),
        files,
    }
}

/// Replays a run to write its story. Fails if the user's code panics during the replay.
fn build_report(run: &ReportedRun) -> Result<Report, impl fmt::Display> {
    let found = &run.counterexample;
    // Only explain the failure if a store from the catalog has broken a guarantee. The explanation needs the catalog to
    // recommend options or related stores that keep that guarantee.
    let is_explained = is_in_catalog(found) && found.violation.property.guarantee().is_some();
    catch(|| {
        if is_explained {
            return Report::explained(run);
        }
        let mut report = Report::unexplained(run);
        report.verdict = reason_with_names(&report);
        report
    })
}

fn count_requests_and_faults(run: &ReportedRun) -> usize {
    let inputs = run.counterexample.recording.inputs();
    if run.attack().is_none() {
        return inputs.len();
    }
    // In a run of moves, it also takes an input to deliver a message or to fire a timer.
    let is_routine = |input: &Input| match input {
        Input::Message { fate, .. } => *fate == Fate::Deliver,
        Input::Hold(_) | Input::Fire { .. } => true,
        _ => false,
    };
    inputs.iter().filter(|(_, input)| !is_routine(input)).count()
}

/// Whether the run's store is one of the named stores that the playground and `kvs` know.
fn is_in_catalog(found: &Counterexample) -> bool {
    found.recording.config.name() != UNNAMED
}

fn failure_without_steps(found: &Counterexample, seed: Seed, why: &str) -> Failure {
    Failure {
        name: found.violation.name(),
        reason: reason(found),
        seed,
        inputs: found.recording.inputs().len(),
        is_shrunk: false,
        story: format!("  It comes from {seed:?}. Its steps can't be told, because {why}."),
        remark: None,
        saved: None,
        notes: Vec::new(),
        files: Ok(Vec::new()),
    }
}

/// Returns the run as an HTML page. None if the run is too long for one, or if drawing makes a user's code panic.
#[cfg(feature = "html")]
fn html_page(report: &Report) -> Option<String> {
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
fn html_page(_report: &Report) -> Option<String> {
    None
}

/// Describes the violation in general terms, for a failure that has no detailed explanation.
fn reason(counterexample: &Counterexample) -> String {
    if counterexample.violation.property.guarantee().is_some() {
        counterexample.describe()
    } else {
        counterexample.summary()
    }
}

/// Returns the [`reason`], with the IDs of nodes replaced by their names.
fn reason_with_names(report: &Report) -> String {
    let reason = reason(&report.counterexample);
    // Leave a message from the user's code unchanged, because a word in it that looks like a node ID may really be
    // data.
    let is_from_user = report.counterexample.violation.is_user_written();
    match &report.story {
        Some(story) if !is_from_user => story.with_names(&reason),
        _ => reason,
    }
}

/// Returns the name of a run's files without the extension. In a test, it starts with the name of the test, so that
/// tests don't overwrite each other's files.
fn file_stem(store: &ErasedStore, Seed(seed): Seed) -> String {
    match test_name() {
        Some(test) => format!("{test}-{}-{seed}", store.name),
        None => format!("{}-{seed}", store.name),
    }
}

/// Returns the name of the running test, in a form that suits file names.
fn test_name() -> Option<String> {
    // The test harness names each thread after its test.
    let thread = thread::current();
    let test = thread.name().filter(|name| *name != "main")?;
    Some(
        test.replace("::", "-")
            .replace(|c: char| !c.is_alphanumeric() && c != '-', "_"),
    )
}

/// Writes `{stem}.{extension}` for each pair of extension and text in `contents`, skipping those whose text is `None`.
/// Returns the paths of the files.
fn write_files(stem: &str, contents: &[(&str, Option<String>)]) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for (extension, text) in contents {
        let Some(text) = text else { continue };
        let path = Path::new(FOLDER).join(format!("{stem}.{extension}"));
        fs::create_dir_all(FOLDER)?;
        fs::write(&path, text)?;
        paths.push(path);
    }
    Ok(paths)
}
