//! The methods of [`ForeignHistory`] that turn the findings of the [isolation checker](crate::transactions) into a
//! [`HistoryReport`].
//!
//! The checker knows transactions, keys and values only by number. The report names them as the history's file does.

use alloc::string::String;
use alloc::vec::Vec;

use super::{HistoryReport, Paragraph, undecided};
use crate::foreign::datum_table::DatumId;
use crate::foreign::initial_values::InitialValues;
use crate::foreign::transactions::decode_value;
use crate::foreign::{ForeignHistory, ModelName};
use crate::transactions::{DependencyKind, IsolationAnomaly, IsolationFindings, IsolationLevel, Phenomenon};
use crate::{Datum, Verdict};

impl ForeignHistory {
    /// Reports whether `level` holds, with a paragraph for each anomaly. `initial` is what the keys held before the
    /// history began, as in [`CheckOptions::initial`](crate::foreign::CheckOptions::initial).
    pub(super) fn isolation_report(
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

        // An anomaly can involve very many transactions. List only those that the sentences mention by name.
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

    /// If the anomaly is a read that no write explains, returns a sentence that names the offending value. The
    /// isolation checker can't name that value itself, because it sees only numeric codes.
    fn describe_invented_read(&self, anomaly: &IsolationAnomaly, initial: Option<&Datum>) -> Option<String> {
        if anomaly.kind != Phenomenon::Invented {
            return None;
        }
        let [read] = anomaly.steps[..] else { return None };
        let DependencyKind::Read(key) = read.why else {
            return None;
        };
        let reader = read.to;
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
