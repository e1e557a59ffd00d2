//! `kvs hunt` for a value that merges: the search of the page's workbench.

use kvs_lesson::author::Mistake;
use kvs_lesson::workbench::lattice::{FILE_CHECKS, FILE_SEARCHED, Judgment, judge_file};
use kvs_sim::schedule::Check;
use serde_json::json;

use super::output::{BAD, Format, Status, paint, say};
use crate::{Result, error, log};

pub(super) fn hunt(path: &str, text: &str, format: Format) -> Result<Status> {
    let judged = judge_file(text).map_err(|why| error(Mistake::in_file(path, why).to_string()));
    let (Judgment { passed, counterexample, is_exhaustive, random_runs, .. }, moves) = judged?;
    let Some(found) = counterexample else {
        let checked = FILE_CHECKS.iter().map(Check::name).collect::<Vec<_>>().join(", ");
        let short = if is_exhaustive { "all" } else { "some" };
        log(format_args!(
            "no violation in {short} runs of up to {FILE_SEARCHED} of the first updates, and in {random_runs} random \
             runs; checked: {checked}"
        ));
        if format == Format::Json {
            say!("{}", json!({ "runs": random_runs, "checked": checked, "violation": null }))?;
        }
        return Ok(Status::Success);
    };
    let checks = FILE_CHECKS;
    let (name, headline) = match found.panic {
        Some(panic) => ("panic", Mistake::in_file(path, panic).to_string()),
        None => (checks[passed].name(), found.headline.replace("**", "")),
    };
    if format == Format::Json {
        say!("{}", json!({ "violation": { "name": name, "explanation": headline, "moves": moves } }))?;
    } else {
        say!("{}", paint(BAD, headline))?;
        (1..).zip(moves).try_for_each(|(number, words)| say!("{number:>3}. {words}."))?;
    }
    Ok(Status::Failure)
}
