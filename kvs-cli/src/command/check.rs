//! `kvs check`: judges histories that other tools have recorded. `kvs_check::foreign` describes the formats.

use std::error::Error;
use std::io::Read;

use kvs_check::foreign::{
    CheckOptions, Coverage, Datum, ForeignHistory, HistoryReport, KeySource, ModelName, Paragraph, Reader,
};
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Verdict};
use serde_json::json;

use super::input;
use super::output::{BAD, GOOD, OutputFormat, Status, UNSURE, paint, progress, say};
use crate::Result;

/// How much of a history is read and parsed at a time.
const CHUNK_BYTES: usize = 64 * 1024;

const AFTER_HELP: &str = "\
Reads the histories of Jepsen, Maelstrom and Porcupine, and those of `kvs load` and `kvs run --export jepsen`.

Examples:
  kvs check history.edn
  kvs check --level snapshot-isolation history.edn
  kvs run replicated --export jepsen | kvs check -

Exits with 1 if a history breaks the guarantee, and with 2 if one is invalid or undecided.";

/// Check a recorded history for linearizability or isolation
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// A history, or - for standard input
    #[arg(required = true, value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    files: Vec<String>,
    /// The model of the data: register, cas-register, kv, map, counter, set, versioned, store, cache, list-append or
    /// rw-register [default: the one that the history names, or the first that supports all its operations]
    #[arg(long, value_name = "NAME")]
    model: Option<ModelName>,
    /// The isolation level that transactions must have: read-uncommitted, read-committed, snapshot-isolation,
    /// serializable, or with real time strong-snapshot-isolation or strict-serializable [default: strict-serializable]
    #[arg(long, value_name = "NAME")]
    level: Option<IsolationLevel>,
    /// Where the keys are: in-values if each value is a key-value pair, as Jepsen's independent generator writes it;
    /// otherwise apart [default: detected from the operations]
    #[arg(long, value_name = "WHERE")]
    keys: Option<KeySource>,
    /// The initial value of each register or list. For transactions, you can give one per key, as in '{1 70, 2 30}'.
    /// Outside of transactions, a read of nil then counts as unknown
    #[arg(long, value_name = "VALUE", value_parser = CheckOptions::parse_initial)]
    initial: Option<Datum>,
    /// The number of search steps after which the result is "undecided"
    #[arg(long, value_name = "STEPS", default_value_t = Budget::PATIENT.steps)]
    budget: u64,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat) -> Result<Status> {
        let mut worst = Status::Success;
        for file in &self.files {
            let status = match self.judge(file) {
                Ok((report, coverage)) => print_report(&report, &coverage, file, format)?,
                Err(why) => format.fail(Some(file), format_args!("{file}: {why}")),
            };
            worst = worst.max(status);
        }
        Ok(worst)
    }

    fn judge(&self, file: &str) -> Result<(HistoryReport, Coverage), Box<dyn Error>> {
        let history = read_history(file)?;
        let spinner = progress(0, "{spinner} checking, {elapsed}{msg}");
        let Self { model, level, keys, .. } = *self;
        let options = CheckOptions {
            model,
            level,
            keys,
            initial: self.initial.clone(),
        };
        let budget = Budget {
            steps: self.budget,
            ..Budget::PATIENT
        };
        let report = history.report(&options, budget, &mut |progress| {
            spinner.set_message(format!(": {progress}"));
        })?;
        Ok((report, history.coverage(&options)))
    }
}

/// Prints the report about one file, and returns the exit status for its verdict.
fn print_report(report: &HistoryReport, coverage: &Coverage, file: &str, format: OutputFormat) -> Result<Status> {
    let (status, verdict, style) = match report.verdict {
        Verdict::Holds => (Status::Success, "holds", GOOD),
        Verdict::Broken(_) => (Status::Failure, "broken", BAD),
        Verdict::Undecided(_) => (Status::Error, "undecided", UNSURE),
    };

    if format == OutputFormat::Json {
        let results: Vec<_> = report
            .paragraphs
            .iter()
            .map(|Paragraph { title, lines }| json!({ "result": title, "proof": lines }))
            .collect();
        let object = json!({
            "file": file,
            "model": report.model.name(),
            "verdict": verdict,
            "headline": report.headline,
            "results": results,
            "coverage": coverage.to_string(),
        });
        say!("{object}")?;
    } else {
        let painted = HistoryReport {
            headline: paint(style, &report.headline),
            ..report.clone()
        };
        say!("{file}: {painted}\n  {coverage}")?;
    }
    Ok(status)
}

fn read_history(file: &str) -> Result<ForeignHistory, Box<dyn Error>> {
    let mut source = input::open(file)?;
    let mut reader = Reader::default();
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        match source.read(&mut chunk)? {
            0 => return Ok(reader.finish()?),
            length => reader.read(&chunk[..length])?,
        }
    }
}
