//! Feeds the operations of a run to the linearizability checker, as the run grows.

use kvs_check::linearizable::NotLinearizable;
use kvs_check::model::StoreOp;
use kvs_check::store::{Semantics, StoreHistory};
use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSOperation, Outcome};

use super::run::CheckedRun;
use super::translation::{translate_call, translate_reply};
use crate::{HistoryEvent, Operation};

/// The history of a run that may still grow.
#[derive(Clone)]
pub(super) struct RunHistory {
    history: StoreHistory,
    /// The number of operations that [`follow`](Self::follow) has grouped by their keys.
    operations_grouped: usize,
    /// The number of the run's calls and returns that are in `history`.
    events_added: usize,
}

impl RunHistory {
    pub(super) fn new(semantics: Semantics) -> Self {
        Self {
            history: StoreHistory::new(semantics),
            operations_grouped: 0,
            events_added: 0,
        }
    }

    /// Checks whether one order of all operations explains all answers.
    pub(super) fn judge(&mut self, budget: Budget) -> Verdict<NotLinearizable> {
        self.history.judge(budget)
    }

    /// Adds the events of `run` that are new since the last call. An operation for which `is_relevant` returns false
    /// is added as a no-op, so that the checker's indices match those of the run.
    pub(super) fn follow(&mut self, run: &CheckedRun<'_>, is_relevant: impl Fn(&KVSOperation) -> bool) {
        let translate = |op: &KVSOperation| {
            if is_relevant(op) {
                translate_call(op)
            } else {
                StoreOp::nothing()
            }
        };

        // The checker judges independent groups of keys separately. When an operation spans two groups, the checker
        // merges them and clears its history, so all events have to be added again.
        for operation in run.operations().iter().skip(self.operations_grouped) {
            let has_merged_groups = self.history.group_keys(&translate(operation.op()));
            if has_merged_groups {
                self.events_added = 0;
            }
            self.operations_grouped += 1;
        }

        let operations = run.history.operations();
        for event in run.events_so_far().iter().skip(self.events_added) {
            match *event {
                HistoryEvent::Called(index) => self.history.call(translate(operations[index].op())),
                HistoryEvent::Returned(index) => self.add_return(index, &operations[index]),
            }
        }
        self.events_added = run.events;
    }

    fn add_return(&mut self, index: usize, operation: &Operation) {
        let Some(ended) = &operation.ended else { return };
        match &ended.outcome {
            Outcome::Ok(response) => self.history.returned(index, translate_reply(operation.op(), response)),
            Outcome::Unavailable => self.history.returned(index, StoreOp::nothing()),
            Outcome::MaybeClosed => self.history.returned_unknown(index),
            // The operation may still take effect, so it stays open.
            Outcome::Maybe => {}
        }
    }
}
