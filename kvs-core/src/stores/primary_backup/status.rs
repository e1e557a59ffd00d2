//! Reports a server's role and progress, both to the replicated log that runs the protocol and for display.

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_process::model::Request;
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry, ServerRole, ServerStatus, Term};

use super::{Form, PrimaryBackup};
use crate::consensus::{AgreementProgress, ReplyRoute};

impl AgreementProgress for PrimaryBackup {
    fn status(&self) -> ServerStatus<'_> {
        let term = (self.view.number > 0).then_some(Term::View(self.view.number));
        ServerStatus {
            leads: self.is_active_primary(),
            term,
            log: Some(Box::new(self.log_entries())),
            next_to_apply: self.last_op + 1,
            trade_off: self.trade_off(),
            ..ServerStatus::new(self.role())
        }
    }

    fn applied(&self) -> Option<u64> {
        // This method must return None for protocols that execute operations before they are decided, as backups do.
        None
    }

    fn undecided(&self) -> Option<u64> {
        if self.replication.is_in_place {
            // A primary has no undecided operations, because it applies each one after its backups. In a chain, the
            // pending operations are undecided, because the tail may still lack them.
            return Some(if self.options.form == Form::Chain {
                self.replication.pending.len() as u64
            } else {
                0
            });
        }
        // A backup knows which operations all members have applied only from its primary's reports.
        let completed = self.per_view.acks.get(self.view.primary?.node)?;
        Some(self.last_op.saturating_sub(completed))
    }

    fn orders_requests(&self) -> bool {
        self.is_active_primary()
    }

    /// In a chain, the tail hands keys over, because the head executes requests that a crash can still undo.
    fn hands_over(&self) -> bool {
        self.applies_last()
    }

    fn head(&self) -> Option<NodeId> {
        if self.leads() {
            None
        } else {
            Some(self.view.primary?.node)
        }
    }

    fn is_idle(&self) -> bool {
        !self.is_member()
    }

    fn reply_route(&self) -> ReplyRoute<'_> {
        // The tail of a chain replies to clients that sent their requests to the head.
        if self.options.form == Form::Chain {
            ReplyRoute::Client
        } else {
            ReplyRoute::Discarded
        }
    }
}

impl PrimaryBackup {
    fn role(&self) -> ServerRole {
        if self.options.form == Form::Chain {
            self.role_in_chain()
        } else if self.leads() {
            ServerRole::Primary
        } else if self.follows() {
            ServerRole::Backup
        } else {
            ServerRole::Idle
        }
    }

    /// Presents the recent and the pending operations as a log.
    fn log_entries(&self) -> impl DoubleEndedIterator<Item = LogEntry> {
        // A server in a chain applies an operation before the tail has it, so it can be both recent and pending.
        let completed = self
            .recent
            .iter()
            .filter(|applied| {
                self.options.form == Form::PrimaryBackup || !self.replication.pending.contains_key(&applied.opn)
            })
            .map(|applied| log_entry(applied.opn, applied.view, &applied.request, EntryState::Applied));

        let state = match self.options.form {
            Form::PrimaryBackup => EntryState::Proposed,
            Form::Chain => EntryState::Accepted,
        };
        let pending = self
            .replication
            .pending
            .iter()
            .map(move |(opn, request)| log_entry(*opn, self.view.number, request, state));
        completed.chain(pending)
    }
}

fn log_entry(opn: u64, view: u32, request: &Arc<Request>, state: EntryState) -> LogEntry {
    LogEntry::new(opn, &LogCommand::Op(request.clone()), Some(Term::View(view)), state)
}
