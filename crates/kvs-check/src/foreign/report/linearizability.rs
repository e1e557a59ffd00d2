//! The methods of [`ForeignHistory`] that check linearizability and put the result into a [`HistoryReport`].
//!
//! The *proof* of a violation is a small set of operations that contradict each other. The report lists them with their
//! line numbers in the history's file.

use alloc::string::String;
use alloc::vec::Vec;

use super::{HistoryReport, Paragraph, undecided};
use crate::foreign::{CheckOptions, Error, ForeignHistory, ModelName};
use crate::linearizable::NotLinearizable;
use crate::{Budget, CheckProgress, Verdict};

impl ForeignHistory {
    pub(super) fn linearizability_report(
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

    /// Returns a hint to set the option `initial`, if the violation consists of a single read and the history becomes
    /// linearizable with that read's result as the initial value.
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
}
