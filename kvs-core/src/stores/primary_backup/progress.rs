//! Reports a server's role and progress to the replicated log that runs the protocol.

use kvs_process::process::NodeId;
use kvs_process::status::ServerStatus;

use super::{Form, PrimaryBackup};
use crate::consensus::{AgreementProgress, ReplyRoute};

impl AgreementProgress for PrimaryBackup {
    fn status(&self) -> ServerStatus<'_> {
        self.server_status()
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
