//! Judges a history of any model, and explains the verdict in words.
//!
//! The checkers prove a violation with a list of operation indices. A [`HistoryReport`] presents these operations with
//! the line numbers, processes and values of the original file. If a history passes, the report points out what could
//! not be checked.
//!
//! This file adds [`report`](ForeignHistory::report) to [`ForeignHistory`]. The text about each kind of check comes
//! from [`linearizability`] and [`isolation`].

mod coverage;
mod isolation;
mod linearizability;

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

pub use self::coverage::Coverage;
use super::error::Error;
use super::history::{ForeignHistory, ForeignOperation};
use super::judge::CheckOptions;
use super::keys::KeySource;
use super::model::ModelName;
use crate::transactions::analyze;
use crate::{Budget, CheckProgress, Datum, Undecided, Verdict};

/// The verdict on a history, with its reasons. It is displayed as the headline, followed by indented paragraphs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryReport {
    /// The model by which the history was judged.
    pub model: ModelName,
    /// Whether the history is linearizable, or has the requested isolation level. The proof is a list of indices into
    /// [`ForeignHistory::operations`].
    pub verdict: Verdict<Vec<u32>>,
    /// The verdict in a few words, such as `not linearizable`.
    pub headline: String,
    /// The explanation of the verdict. If a violation was found, the first paragraph describes it.
    pub paragraphs: Vec<Paragraph>,
}

/// One finding of a report, such as an anomaly or a warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paragraph {
    /// The finding in one line.
    pub title: String,
    /// The operations or dependencies that support the finding, one per line.
    pub lines: Vec<String>,
}

impl fmt::Display for HistoryReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.headline)?;
        for Paragraph { title, lines } in &self.paragraphs {
            write!(f, "\n  {title}")?;
            for line in lines {
                write!(f, "\n    {line}")?;
            }
        }
        Ok(())
    }
}

impl Paragraph {
    /// Creates a paragraph that consists only of its title.
    fn note(title: impl Into<String>) -> Self {
        Self {
            title: title.into(),
            lines: Vec::new(),
        }
    }
}

impl ForeignHistory {
    /// Checks the isolation level if the history consists of transactions, and linearizability otherwise. A long search
    /// reports its progress to `watch`.
    ///
    /// A history without a result to check is [undecided](Undecided::NothingTested).
    ///
    /// # Errors
    ///
    /// Fails if the history comes from a kind of test that the checker doesn't support, if the options or the model
    /// don't fit its operations, or if its times contradict the order of its lines in a way that changes the verdict.
    pub fn report(
        &self,
        options: &CheckOptions,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<HistoryReport, Error> {
        let model = self.checked_model(options)?;
        let mut report = self.report_by_lines(model, options, budget, watch)?;
        self.confirm_by_time(&report.verdict, |by_time| {
            Ok(by_time.report_by_lines(model, options, budget, watch)?.verdict)
        })?;

        if report.verdict == Verdict::Holds {
            if let Some(why) = self.coverage(options).why_untested() {
                report.verdict = Verdict::Undecided(Undecided::NothingTested);
                report.headline = undecided(Undecided::NothingTested);
                report.paragraphs = vec![Paragraph::note(why)];
            }
            if let Some(caveat) = self.caveat(model, options) {
                report.paragraphs.push(Paragraph::note(caveat));
            }
        }
        Ok(report)
    }

    /// Judges the events in the order in which they are listed.
    fn report_by_lines(
        &self,
        model: ModelName,
        options: &CheckOptions,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<HistoryReport, Error> {
        if !model.has_transactions() {
            return self.linearizability_report(model, options, budget, watch);
        }
        let level = options.level.unwrap_or_default();
        let initial = options.initial.as_ref();
        let findings = analyze(&self.checked_transactions(model, initial)?, level, budget, watch);
        Ok(self.isolation_report(model, level, initial, &findings))
    }

    /// Returns a warning if the check has ignored a part of the history.
    fn caveat(&self, model: ModelName, options: &CheckOptions) -> Option<String> {
        if !options.has_initial_value() {
            return None;
        }

        let has_keys = self.has_keys_in_values(model, options);
        let mut nil_reads = self
            .operations()
            .iter()
            .filter(|operation| self.value_read(operation, has_keys) == Some(&Datum::Nil));
        let first = nil_reads.next()?.location();
        let count = 1 + nil_reads.count();
        let why = "with an initial value, nil means that the answer is unknown";
        Some(format!(
            "Reads of nil were not checked ({count}, the first in {first}): {why}."
        ))
    }

    /// Returns the result of a successful `read`, or None for any other operation. If `has_keys` is set, results are
    /// `[key value]`, and only the value is returned.
    fn value_read(&self, operation: &ForeignOperation, has_keys: bool) -> Option<&Datum> {
        if !operation.is_successful_read() {
            return None;
        }
        let answer = self.datums.get(operation.answer?);
        match answer.as_pair() {
            Some([_, value]) if has_keys => Some(value),
            _ => Some(answer),
        }
    }

    fn has_keys_in_values(&self, model: ModelName, options: &CheckOptions) -> bool {
        self.key_source(model, options) == Ok(KeySource::InValues)
    }

    /// Describes an operation for a report: `lines 3 to 5, process 0: read → 3`.
    fn operation_line(&self, index: u32) -> String {
        let operation = &self.operations()[index as usize];
        format!(
            "{}, process {}: {}",
            operation.location(),
            self.process(operation),
            self.describe(operation)
        )
    }
}

fn undecided(why: Undecided) -> String {
    format!("undecided ({why})")
}
