//! The part of the [`LiveCheck`](super::LiveCheck) that checks the isolation of transactions.

use alloc::sync::Arc;

use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Time;

use crate::check::{Anomaly, AnomalyKind, isolation};
use crate::{History, HistoryEvent};

/// The number of operations after which transactions are no longer checked, because each check reads the whole history.
const TRANSACTION_OPERATIONS_MAX: usize = 500;

/// Judges all transactions so far after each reply, until it finds the first anomaly.
#[derive(Clone)]
pub(super) struct TransactionCheck {
    names: Arc<Names>,
    pub(super) history: History,
    /// Whether an anomaly was reported. Later checks would only find the same anomaly again.
    has_reported: bool,
}

impl TransactionCheck {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        Self {
            names: Names::new(config).into(),
            history: History::default(),
            has_reported: false,
        }
    }

    /// Returns an anomaly if the reply that was just added to the history shows that an isolation level is broken.
    pub(super) fn check_last_reply(&mut self, now: Time) -> Option<Anomaly> {
        if self.has_reported || self.history.operations().len() > TRANSACTION_OPERATIONS_MAX {
            return None;
        }
        let event_count = self.history.events().len();
        let (guarantee, failure) = isolation::weakest_broken_level(&self.history, event_count, &self.names)?;
        let HistoryEvent::Returned(subject) = *self.history.events().last()? else {
            return None;
        };
        self.has_reported = true;

        // Add the operation that just returned to the proof. If a commit got no reply, this operation's result can be
        // the only evidence that the commit succeeded.
        let mut operations = failure.proof.operations;
        operations.push(subject);
        operations.sort_unstable();
        operations.dedup();
        Some(Anomaly {
            kind: AnomalyKind::WrongAnswer,
            operations,
            subject,
            guarantee,
            at: now,
        })
    }
}
