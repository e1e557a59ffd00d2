//! Judges a history of any model, and puts the result in words.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use super::call::KeySource;
use super::error::Error;
use super::event::{Datum, Function};
use super::history::{End, ForeignHistory, ForeignOperation};
use super::judge::CheckOptions;
use super::model::ModelName;
use crate::linearizable::NotLinearizable;
use crate::transactions::{CycleStep, Dependency, Findings, IsolationAnomaly, IsolationLevel, Phenomenon, analyze};
use crate::{Budget, CheckProgress, Undecided, Verdict};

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

/// A finding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paragraph {
    /// The finding in one line.
    pub title: String,
    /// Its operations or dependencies, one in each line.
    pub lines: Vec<String>,
}

impl fmt::Display for HistoryReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.headline)?;
        for Paragraph { title, lines } in &self.paragraphs {
            write!(f, "\n  {title}")?;
            lines.iter().try_for_each(|line| write!(f, "\n    {line}"))?;
        }
        Ok(())
    }
}

impl From<String> for Paragraph {
    fn from(title: String) -> Self {
        Self { title, lines: Vec::new() }
    }
}

impl ForeignHistory {
    /// Judges the isolation of transactions, or else linearizability. A long search tells `watch` how far it is.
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
            let findings = analyze(&self.transactions_of(model, initial)?, level, budget, watch);
            self.isolation_report(model, level, initial, &findings)
        } else {
            self.linearizability_report(model, options, budget, watch)?
        };
        if report.verdict == Verdict::Holds {
            if let Some(why) = self.why_untested(model, options) {
                report.verdict = Verdict::Undecided(Undecided::NothingTested);
                report.headline = undecided(Undecided::NothingTested);
                report.paragraphs = vec![why.to_string().into()];
            }
            report.paragraphs.extend(self.caveat(model, options).map(Paragraph::from));
        }
        Ok(report)
    }

    /// Says why the history tests nothing, if that is so.
    fn why_untested(&self, model: ModelName, options: &CheckOptions) -> Option<&'static str> {
        let has_initial = options.initial.as_ref().is_some_and(|initial| *initial != Datum::Nil);
        let has_keys = has_initial && self.has_keys_in_values(model, options);
        let is_checked = |operation: &ForeignOperation| match operation.function {
            Function::GetAll => model.is_atomic(),
            _ => !has_initial || self.value_read(operation, has_keys) != Some(&Datum::Nil),
        };
        let mut succeeded = self.operations().iter().filter(|operation| operation.end == End::Done).peekable();
        if self.operations().is_empty() {
            Some("The history has no operations.")
        } else if succeeded.peek().is_none() {
            Some("No operation succeeded.")
        } else if succeeded.any(is_checked) {
            None
        } else {
            Some("Only reads succeeded, and their results can't be checked.")
        }
    }

    /// Says why "holds" means less than it seems to, if it does.
    fn caveat(&self, model: ModelName, options: &CheckOptions) -> Option<String> {
        let all = self.operations();
        if let Some(changed) = self.transactions.first_changed.and_then(|number| all.get(number as usize)) {
            let lines = changed.lines();
            return Some(format!("The call and the return in {lines} have different writes. Only returns count."));
        }
        options.initial.as_ref().filter(|initial| **initial != Datum::Nil)?;
        let has_keys = self.has_keys_in_values(model, options);
        let mut reads = all.iter().filter(|operation| self.value_read(operation, has_keys) == Some(&Datum::Nil));
        let (first, count) = (reads.next()?.lines(), 1 + reads.count());
        let why = "with an initial value, nil means that the answer is unknown";
        Some(format!("Reads of nil were not checked ({count}, the first in {first}): {why}."))
    }

    fn linearizability_report(
        &self,
        model: ModelName,
        options: &CheckOptions,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<HistoryReport, Error> {
        let mut last = CheckProgress::default();
        let verdict = self.search(model, options, budget, &mut |progress| {
            last = progress;
            watch(progress);
        })?;
        let (headline, paragraphs) = match &verdict {
            Verdict::Holds => ("linearizable".into(), Vec::new()),
            Verdict::Broken(proof) => {
                let mut paragraphs = self.proof_paragraphs(model, proof);
                paragraphs.extend(self.hint_at_initial_value(model, options, proof, budget).map(Paragraph::from));
                ("not linearizable".into(), paragraphs)
            }
            Verdict::Undecided(why) => (undecided(*why), vec![format!("No violation was found: {last}.").into()]),
        };
        Ok(HistoryReport { model, verdict: verdict.map(|proof| proof.operations), headline, paragraphs })
    }

    /// Names the initial value with which the history is linearizable, if the proof is one read of that value.
    fn hint_at_initial_value(
        &self,
        model: ModelName,
        options: &CheckOptions,
        proof: &NotLinearizable,
        budget: Budget,
    ) -> Option<String> {
        let (&[only], None) = (&proof.operations[..], &options.initial) else { return None };
        let value = self.value_read(&self.operations()[only as usize], self.has_keys_in_values(model, options))?;
        let with_value = CheckOptions { initial: Some(value.clone()), ..options.clone() };
        let holds = matches!(self.search(model, &with_value, budget, &mut |_| {}), Ok(Verdict::Holds));
        holds.then(|| format!("If {value} is the initial value, the history is linearizable: add `--initial {value}`."))
    }

    /// Returns the value that an operation has read, without its key. None if it is no read that has succeeded.
    fn value_read(&self, operation: &ForeignOperation, has_keys: bool) -> Option<&Datum> {
        if (operation.function, operation.end) != (Function::Read, End::Done) {
            return None;
        }
        let answer = self.datum(operation.answered?);
        match answer.pair() {
            Some([_, value]) if has_keys => Some(value),
            _ => Some(answer),
        }
    }

    fn has_keys_in_values(&self, model: ModelName, options: &CheckOptions) -> bool {
        options.keys.or_else(|| KeySource::of(self, model).ok()) == Some(KeySource::InValues)
    }

    fn proof_line(&self, number: u32) -> String {
        let operation = &self.operations()[number as usize];
        format!("{}, process {}: {}", operation.lines(), self.process(operation), self.describe(operation))
    }

    fn proof_paragraphs(&self, model: ModelName, proof: &NotLinearizable) -> Vec<Paragraph> {
        let title = match proof.operations[..] {
            [_] => format!("No write explains the result of this operation, in the model {model}."),
            _ => format!("These operations contradict each other: no order of them fits the model {model}."),
        };
        let mut paragraphs =
            vec![Paragraph { title, lines: proof.operations.iter().map(|number| self.proof_line(*number)).collect() }];
        if !proof.is_minimal {
            paragraphs.push(String::from("The check stopped early, so some of them may be irrelevant.").into());
        }
        if proof.operations.len() == 1 {
            return paragraphs;
        }
        let last = &self.operations()[proof.cannot_be_placed as usize];
        let line = last.returned.unwrap_or(last.called);
        let before = line.saturating_sub(1);
        paragraphs
            .push(format!("These operations have an order up to line {before}, but not up to line {line}.").into());
        paragraphs
    }

    /// Tells an anomaly in sentences, and then lists its transactions with their keys and values.
    fn anomaly_lines(&self, anomaly: &IsolationAnomaly, initial: Option<&Datum>) -> Vec<String> {
        let name = |number: u32| {
            let operation = &self.operations()[number as usize];
            format!("process {} (line {})", self.process(operation), operation.called)
        };
        let key_name = |key: u32| format!("key {}", self.datum(key));
        let mut lines = anomaly.sentences(name, key_name);
        if let (Phenomenon::Invented, &[CycleStep { to, why: Dependency::Read(key), .. }]) =
            (anomaly.kind, &anomaly.steps[..])
        {
            let (reader, read) = (name(to), key_name(key));
            if let Some(value) = self.unwritten(to, key, initial) {
                lines =
                    vec![format!("{reader} read the value {value} from {read}, but no transaction wrote it there.")];
            } else if let Some(first) = self.missed_initial(to, key, initial) {
                lines = vec![format!("{reader} read {read} as if it had not begun with {first}.")];
            }
        }
        let mut named = anomaly.clone();
        named.witnesses.truncate(IsolationAnomaly::NAMED_MAX);
        lines.extend(named.transactions().into_iter().map(|number| self.proof_line(number)));
        lines
    }

    fn isolation_report(
        &self,
        model: ModelName,
        level: IsolationLevel,
        initial: Option<&Datum>,
        findings: &Findings,
    ) -> HistoryReport {
        let verdict = findings.verdict().map(IsolationAnomaly::transactions);
        let headline = match verdict {
            Verdict::Holds => format!("{} holds", level.title()),
            Verdict::Broken(_) => format!("{} is broken", level.title()),
            Verdict::Undecided(why) => undecided(why),
        };
        let mut paragraphs = Vec::new();
        for is_forbidden in [true, false] {
            for anomaly in findings.anomalies.iter().filter(|anomaly| level.forbids(anomaly) == is_forbidden) {
                let kind = anomaly.kind.title();
                let title = if is_forbidden {
                    format!("{kind}, which {} forbids", anomaly.level.title())
                } else {
                    format!("{kind}, which {} allows", level.title())
                };
                paragraphs.push(Paragraph { title, lines: self.anomaly_lines(anomaly, initial) });
            }
        }
        if verdict != Verdict::Holds {
            let line = |(level, verdict): &(IsolationLevel, Verdict<()>)| match verdict {
                Verdict::Holds => format!("{}: holds", level.name()),
                Verdict::Broken(()) => format!("{}: broken", level.name()),
                Verdict::Undecided(why) => format!("{}: {}", level.name(), undecided(*why)),
            };
            paragraphs
                .push(Paragraph { title: "levels".to_string(), lines: findings.levels.iter().map(line).collect() });
        }
        HistoryReport { model, verdict, headline, paragraphs }
    }
}

fn undecided(why: Undecided) -> String {
    format!("undecided ({why})")
}
