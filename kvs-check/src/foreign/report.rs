//! Judges a history of any model, and explains the verdict in words.
//!
//! The checkers prove a violation with a list of operation indices. A [`HistoryReport`] presents these operations with
//! the line numbers, processes and values of the original file. If a history passes, the report points out what could
//! not be checked.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use super::datum_table::DatumId;
use super::error::Error;
use super::event::Function;
use super::history::{ForeignHistory, ForeignOperation, OperationEnd};
use super::initial_values::InitialValues;
use super::judge::CheckOptions;
use super::keys::KeySource;
use super::model::ModelName;
use super::transactions::decode_value;
use crate::linearizable::NotLinearizable;
use crate::transactions::{
    CycleStep, Dependency, IsolationAnomaly, IsolationFindings, IsolationLevel, Phenomenon, analyze,
};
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
    /// The reasons. If the verdict is "broken", the first paragraph is about its proof.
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
    /// A history in which nothing has succeeded is [undecided](Undecided::NothingTested).
    ///
    /// # Errors
    ///
    /// Fails if the history is of an unknown workload, or if the options or the model don't fit its operations.
    pub fn report(
        &self,
        options: &CheckOptions,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<HistoryReport, Error> {
        let model = self.checked_model(options)?;
        let mut report = if model.has_transactions() {
            let level = options.level.unwrap_or_default();
            let initial = options.initial.as_ref();
            let findings = analyze(&self.checked_transactions(model, initial)?, level, budget, watch);
            self.isolation_report(model, level, initial, &findings)
        } else {
            self.linearizability_report(model, options, budget, watch)?
        };

        if report.verdict == Verdict::Holds {
            if let Some(why) = self.why_untested(model, options) {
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

    /// If the history passes only because it has no results to check, returns the explanation.
    fn why_untested(&self, model: ModelName, options: &CheckOptions) -> Option<&'static str> {
        if self.operations().is_empty() {
            return Some("The history has no operations.");
        }
        let mut succeeded = self
            .operations()
            .iter()
            .filter(|operation| operation.end == OperationEnd::Done)
            .peekable();
        if succeeded.peek().is_none() {
            return Some("No operation succeeded.");
        }

        let ignores_nil_reads = options.has_initial_value();
        let has_keys = ignores_nil_reads && self.has_keys_in_values(model, options);
        let are_all_ignored = succeeded.all(|operation| match operation.function {
            Function::GetAll => !model.is_atomic(),
            _ => ignores_nil_reads && self.value_read(operation, has_keys) == Some(&Datum::Nil),
        });
        are_all_ignored.then_some("Only reads succeeded, and their results can't be checked.")
    }

    /// Returns a warning if the check has ignored a part of the history.
    fn caveat(&self, model: ModelName, options: &CheckOptions) -> Option<String> {
        if let Some(index) = self.transactions.first_mismatch
            && let Some(transaction) = self.operations().get(index as usize)
        {
            let lines = transaction.location();
            return Some(format!(
                "The call and the return in {lines} have different writes. Only returns count."
            ));
        }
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

    fn linearizability_report(
        &self,
        model: ModelName,
        options: &CheckOptions,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<HistoryReport, Error> {
        let mut last_progress = CheckProgress::default();
        let verdict = self.search(model, options, budget, &mut |progress| {
            last_progress = progress;
            watch(progress);
        })?;

        let mut paragraphs = Vec::new();
        let headline = match &verdict {
            Verdict::Holds => "linearizable".into(),
            Verdict::Broken(proof) => {
                paragraphs = self.proof_paragraphs(model, proof);
                if let Some(hint) = self.hint_at_initial_value(model, options, proof, budget) {
                    paragraphs.push(Paragraph::note(hint));
                }
                "not linearizable".into()
            }
            Verdict::Undecided(why) => {
                paragraphs.push(Paragraph::note(format!("No violation was found: {last_progress}.")));
                undecided(*why)
            }
        };
        Ok(HistoryReport {
            model,
            verdict: verdict.map(|proof| proof.operations),
            headline,
            paragraphs,
        })
    }

    /// Suggests the option `initial` if the proof is a single read, and the history would be linearizable had it
    /// started with the value of that read.
    fn hint_at_initial_value(
        &self,
        model: ModelName,
        options: &CheckOptions,
        proof: &NotLinearizable,
        budget: Budget,
    ) -> Option<String> {
        if options.initial.is_some() {
            return None;
        }
        let [read] = proof.operations[..] else { return None };
        let value = self.value_read(
            &self.operations()[read as usize],
            self.has_keys_in_values(model, options),
        )?;

        let with_value = CheckOptions {
            initial: Some(value.clone()),
            ..options.clone()
        };
        let holds = matches!(self.search(model, &with_value, budget, &mut |_| {}), Ok(Verdict::Holds));
        holds.then(|| format!("If {value} is the initial value, the history is linearizable: add `--initial {value}`."))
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

    fn operation_line(&self, index: u32) -> String {
        let operation = &self.operations()[index as usize];
        format!(
            "{}, process {}: {}",
            operation.location(),
            self.process(operation),
            self.describe(operation)
        )
    }

    fn proof_paragraphs(&self, model: ModelName, proof: &NotLinearizable) -> Vec<Paragraph> {
        let is_single = proof.operations.len() == 1;
        let title = if is_single {
            format!("No write explains the result of this operation, in the model {model}.")
        } else {
            format!("These operations contradict each other: no order of them fits the model {model}.")
        };
        let lines = proof
            .operations
            .iter()
            .map(|index| self.operation_line(*index))
            .collect();
        let mut paragraphs = vec![Paragraph { title, lines }];

        if !proof.is_minimal {
            paragraphs.push(Paragraph::note(
                "The check stopped early, so some of them may be irrelevant.",
            ));
        }
        if !is_single {
            let line = self.operations()[proof.cannot_be_placed as usize].last_line();
            let before = line.saturating_sub(1);
            let note = format!("These operations have an order up to line {before}, but not up to line {line}.");
            paragraphs.push(Paragraph::note(note));
        }
        paragraphs
    }

    fn isolation_report(
        &self,
        model: ModelName,
        level: IsolationLevel,
        initial: Option<&Datum>,
        findings: &IsolationFindings,
    ) -> HistoryReport {
        let verdict = findings.verdict().map(IsolationAnomaly::transactions);
        let headline = match verdict {
            Verdict::Holds => format!("{} holds", level.title()),
            Verdict::Broken(_) => format!("{} is broken", level.title()),
            Verdict::Undecided(why) => undecided(why),
        };

        // The forbidden anomalies come first, because they are the reason for the verdict.
        let mut paragraphs = Vec::new();
        for anomaly in findings.anomalies.iter().filter(|anomaly| level.forbids(anomaly)) {
            let title = format!("{}, which {} forbids", anomaly.kind.title(), anomaly.level.title());
            paragraphs.push(Paragraph {
                title,
                lines: self.anomaly_lines(anomaly, initial),
            });
        }
        for anomaly in findings.anomalies.iter().filter(|anomaly| !level.forbids(anomaly)) {
            let title = format!("{}, which {} allows", anomaly.kind.title(), level.title());
            paragraphs.push(Paragraph {
                title,
                lines: self.anomaly_lines(anomaly, initial),
            });
        }
        if verdict != Verdict::Holds {
            paragraphs.push(levels_paragraph(findings));
        }
        HistoryReport {
            model,
            verdict,
            headline,
            paragraphs,
        }
    }

    /// Describes an anomaly in sentences, and then lists its transactions with their keys and values.
    fn anomaly_lines(&self, anomaly: &IsolationAnomaly, initial: Option<&Datum>) -> Vec<String> {
        let mut lines = match self.describe_invented_read(anomaly, initial) {
            Some(sentence) => vec![sentence],
            None => anomaly.sentences(|index| self.transaction_name(index), |key| self.key_name(key)),
        };

        let mut shortened = anomaly.clone();
        shortened.witnesses.truncate(IsolationAnomaly::NAMED_WITNESSES_MAX);
        lines.extend(
            shortened
                .transactions()
                .into_iter()
                .map(|index| self.operation_line(index)),
        );
        lines
    }

    /// If the anomaly is a read that no write explains, describes it with the value at fault. The isolation checker
    /// can't name that value, because it sees only numeric codes.
    fn describe_invented_read(&self, anomaly: &IsolationAnomaly, initial: Option<&Datum>) -> Option<String> {
        if anomaly.kind != Phenomenon::Invented {
            return None;
        }
        let [
            CycleStep {
                to: reader,
                why: Dependency::Read(key),
                ..
            },
        ] = anomaly.steps[..]
        else {
            return None;
        };
        let name = self.transaction_name(reader);
        let key_name = self.key_name(key);
        let initial = InitialValues::new(initial.unwrap_or(&Datum::Nil), &self.datums);

        let invented = self
            .transactions
            .unwritten_reads(reader, key)
            .map(|code| decode_value(code, &self.datums))
            .find(|value| !initial.contains(key, value));
        if let Some(value) = invented {
            return Some(format!(
                "{name} read the value {value} from {key_name}, but no transaction wrote it there."
            ));
        }

        let requests = self.transactions.requests_of(reader);
        let misses_initial = requests
            .iter()
            .any(|request| request.key() == key && initial.is_missed_by(request));
        misses_initial.then(|| {
            format!(
                "{name} read {key_name} as if it had not begun with {}.",
                initial.get(key)
            )
        })
    }

    fn transaction_name(&self, index: u32) -> String {
        let operation = &self.operations()[index as usize];
        format!("process {} (line {})", self.process(operation), operation.called)
    }

    fn key_name(&self, key: DatumId) -> String {
        format!("key {}", self.datums.get(key))
    }
}

/// Lists the verdict for each isolation level.
fn levels_paragraph(findings: &IsolationFindings) -> Paragraph {
    let lines = findings.levels.iter().map(|(level, verdict)| match verdict {
        Verdict::Holds => format!("{}: holds", level.name()),
        Verdict::Broken(()) => format!("{}: broken", level.name()),
        Verdict::Undecided(why) => format!("{}: {}", level.name(), undecided(*why)),
    });
    Paragraph {
        title: "levels".into(),
        lines: lines.collect(),
    }
}

fn undecided(why: Undecided) -> String {
    format!("undecided ({why})")
}
