//! What a primary or a server in a chain waits for, and why.

use alloc::vec::Vec;

use kvs_process::model::RequestId;
use kvs_process::process::NodeId;
use kvs_process::status::Wait;

use super::{AnsweredBy, Form, PrimaryBackup, Views};

const WHY_BACKUPS: &str = "The primary replies only when every backup has the entry, so that any backup can take over.";
const WHY_CHAIN: &str = "An entry must pass through every server of the chain.";
const WHY_TRANSFER: &str = "All servers of a view must start with the same data, so that any of them can take over.";
pub(super) const WHY_LATEST_DATA: &str = "A server with older data would lose confirmed writes.";
pub(super) const WHY_CONFIRMED: &str =
    "The view service hasn't heard that the backups of this view have the data, so it can't promote one.";

const NO_BACKUP: &str = "This view has only one server, so there is no backup to wait for. The price is that no other \
                         server can take over if it fails.";
const HEAD_REPLIES: &str = "The head replies before the other servers have the write, so the reply is fast. The price \
                            is that a crash of the head can lose a confirmed write.";

/// Says what it takes to go on without a server that is out of reach.
pub(super) fn failover(views: Views) -> &'static str {
    if views == Views::Service {
        "Only the view service can replace a server, which it does when that server's pings stop."
    } else {
        "Only a new view can replace a server, and this store has no view service that would announce one."
    }
}

impl PrimaryBackup {
    /// Returns the wait for the view to start or, once it has, a wait for each pending operation.
    pub(super) fn replication_waits(&self) -> Vec<Wait> {
        let receivers: Vec<NodeId> = self.receivers().collect();
        if !self.replication.is_in_place {
            return self.view_wait(&receivers).map(Wait::blocking_all).into_iter().collect();
        }

        let pending = self.replication.pending.iter();
        pending
            .map(|(opn, request)| self.operation_wait(*opn, request.id, &receivers))
            .collect()
    }

    /// Returns the wait for the view's state to reach this server, or else its receivers.
    fn view_wait(&self, receivers: &[NodeId]) -> Option<Wait> {
        let goal = format!("start view {}", self.view.number);
        if self.leads() && !self.may_lead() {
            // With a view service, a primary never asks for the state.
            if self.options.views == Views::Service {
                return None;
            }
            let mut others = self.cluster.servers.to_vec();
            others.retain(|server| *server != self.me);
            return Some(Wait::needing(goal, "the latest data", &others).because(WHY_LATEST_DATA));
        }
        if receivers.is_empty() || self.state_view < self.view.number {
            return None;
        }

        let mut wait = Wait::all(goal, receivers).answered_by(self.per_view.acks.iter().map(|(peer, _)| peer));
        if self.options.form == Form::PrimaryBackup {
            wait = wait.called("backup");
        }
        if self.options.transfers_state {
            wait = wait.because(WHY_TRANSFER);
        }
        Some(wait)
    }

    fn operation_wait(&self, opn: u64, request: RequestId, receivers: &[NodeId]) -> Wait {
        if self.options.form == Form::Chain {
            let wait = Wait::all(format!("know that the tail has entry {opn}"), receivers).because(WHY_CHAIN);
            return match self.options.answered_by {
                AnsweredBy::Tail => wait.blocking([request]),
                AnsweredBy::Head => wait,
            };
        }

        let acknowledged = self.per_view.acks.iter().filter(|(_, acked_op)| *acked_op >= opn);
        Wait::all(format!("commit entry {opn}"), receivers)
            .called("backup")
            .answered_by(acknowledged.map(|(backup, _)| backup))
            .blocking([request])
            .because(WHY_BACKUPS)
    }

    /// Returns the gain and the price, if this server confirms writes without waiting for another one.
    pub(super) fn trade_off(&self) -> Option<&'static str> {
        if !self.is_active_primary() {
            None
        } else if self.view.backups.is_empty() {
            Some(NO_BACKUP)
        } else if self.options.form == Form::Chain && self.options.answered_by == AnsweredBy::Head {
            Some(HEAD_REPLIES)
        } else {
            None
        }
    }
}
