//! Feeds the operations of a run to the search for a linearization.

use kvs_check::linearizable::NotLinearizable;
use kvs_check::model::StoreOp;
use kvs_check::store::{Semantics, StoreHistory};
use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSOperation, Outcome};

use super::run::CheckedRun;
use super::translation::{answered, called};
use crate::HistoryEvent;

/// The history of a run that may still grow.
#[derive(Clone)]
pub(super) struct RunHistory {
    history: StoreHistory,
    /// The number of operations that [`follow`](Self::follow) has grouped by their keys.
    grouped: usize,
    /// The number of events that it has added to the history.
    fed: usize,
}

impl RunHistory {
    pub(super) fn new(semantics: Semantics) -> Self {
        Self { history: StoreHistory::new(semantics), grouped: 0, fed: 0 }
    }

    /// Checks whether one order of all operations explains all answers.
    pub(super) fn judge(&mut self, budget: Budget) -> Verdict<NotLinearizable> {
        self.history.judge(budget)
    }

    /// Reads the events of a run since the last call. Operations for which `counts` returns false are left out.
    pub(super) fn follow(&mut self, run: &CheckedRun<'_>, counts: impl Fn(&KVSOperation) -> bool) {
        let called = |op: &KVSOperation| if counts(op) { called(op) } else { StoreOp::nothing() };
        for operation in run.operations().iter().skip(self.grouped) {
            if self.history.group(&called(operation.op())) {
                self.fed = 0;
            }
            self.grouped += 1;
        }
        for event in run.events_so_far().iter().skip(self.fed) {
            let (HistoryEvent::Called(index) | HistoryEvent::Returned(index)) = *event;
            let operation = &run.history.operations()[index];
            match (event, operation.ended.as_ref().map(|ended| &ended.outcome)) {
                (HistoryEvent::Called(_), _) => self.history.call(called(operation.op())),
                (_, Some(Outcome::Ok(response))) => self.history.returned(index, answered(operation.op(), response)),
                (_, Some(Outcome::Unavailable)) => self.history.returned(index, StoreOp::nothing()),
                (_, Some(Outcome::MaybeClosed)) => self.history.returned_unknown(index),
                // An operation with an unknown outcome stays open.
                (_, Some(Outcome::Maybe) | None) => {}
            }
        }
        self.fed = run.events;
    }
}
