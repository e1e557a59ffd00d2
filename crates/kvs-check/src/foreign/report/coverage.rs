//! Says how much of a history a verdict rests on.
//!
//! A write can't be wrong by itself: only the result of a read, or of a conditional write, can contradict other
//! operations. A history without such a result has tested nothing.

use alloc::string::String;
use core::fmt;

use crate::Datum;
use crate::foreign::history::CallArgument;
use crate::foreign::{CheckOptions, ForeignHistory, ForeignOperation, Function, ModelName, OperationEnd};

/// Counts the operations that a check has covered. It is displayed as a sentence or two.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Coverage {
    /// The model by which the history was judged.
    pub model: ModelName,
    /// The number of operations of clients.
    pub operations: usize,
    /// The number of operations that succeeded.
    pub succeeded: usize,
    /// The number of operations that succeeded with a result that was checked.
    pub checked: usize,
    /// The number of reads that succeeded, but whose results can't be checked.
    pub unchecked_reads: usize,
    /// The names of the fields that the checker doesn't know, as a list in a sentence.
    pub unread_fields: Option<String>,
}

impl Coverage {
    /// If a history can pass only because it has no results to check, returns the explanation.
    pub(super) fn why_untested(&self) -> Option<&'static str> {
        if self.operations == 0 {
            Some("The history has no operations.")
        } else if self.succeeded == 0 {
            Some("No operation succeeded.")
        } else if self.checked > 0 {
            None
        } else if self.unchecked_reads == 0 {
            Some("Only writes succeeded, so there is no result to check.")
        } else if self.unchecked_reads == self.succeeded {
            Some("Only reads succeeded, and their results can't be checked.")
        } else {
            Some("The results of the reads that succeeded can't be checked.")
        }
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Model: {}. Operations: {}, of which {} succeeded. Results checked: {}.",
            self.model, self.operations, self.succeeded, self.checked
        )?;
        if self.unchecked_reads > 0 {
            write!(f, " Reads that can't be checked: {}.", self.unchecked_reads)?;
        }
        if let Some(names) = &self.unread_fields {
            write!(f, " Fields not read: {names}.")?;
        }
        Ok(())
    }
}

/// Whether a successful operation has a result, and whether the checker can judge that.
enum Evidence {
    /// The operation only writes.
    None,
    CheckedResult,
    UncheckedRead,
}

impl ForeignHistory {
    /// Counts what a check with these options covers.
    pub fn coverage(&self, options: &CheckOptions) -> Coverage {
        let model = self.model(options);
        // Next to an initial value, and in a counter, a read of nil means that the result is unknown.
        let ignores_nil = options.has_initial_value() || model == ModelName::Counter;
        let has_keys = ignores_nil && self.has_keys_in_values(model, options);

        let mut coverage = Coverage {
            model,
            operations: self.operations().len(),
            succeeded: 0,
            checked: 0,
            unchecked_reads: 0,
            unread_fields: self.unread_fields.describe(),
        };
        for operation in self.operations() {
            if operation.end != OperationEnd::Done {
                continue;
            }
            coverage.succeeded += 1;
            if ignores_nil && self.value_read(operation, has_keys) == Some(&Datum::Nil) {
                coverage.unchecked_reads += 1;
                continue;
            }
            match self.evidence(operation, model) {
                Evidence::None => {}
                Evidence::CheckedResult => coverage.checked += 1,
                Evidence::UncheckedRead => coverage.unchecked_reads += 1,
            }
        }
        coverage
    }

    fn evidence(&self, operation: &ForeignOperation, model: ModelName) -> Evidence {
        let answer = operation.answer.map(|id| self.datums.get(id));
        let has_result = match (operation.function, operation.argument) {
            (_, CallArgument::Transaction(index)) => self.transactions.has_read(index),
            // It returns the data of one server, which may be stale.
            (Function::GetAll, _) if !model.is_atomic() => return Evidence::UncheckedRead,
            (Function::Cas, _) => true,
            (Function::Put, _) => model == ModelName::Versioned,
            (Function::Delete, _) => model.is_atomic() && matches!(answer, Some(Datum::Bool(_))),
            (Function::Clear, _) => false,
            (function, _) => !function.writes_argument(),
        };
        if has_result {
            Evidence::CheckedResult
        } else {
            Evidence::None
        }
    }
}
