//! The optional journal, with which a [`PrimaryBackup`] server keeps its data through a crash.
//!
//! The journal holds a [`Checkpoint`], followed by a [`Record`] for each later operation. The server's role is not
//! stored: after a restart, the server is idle until a new [view](super::PrimaryView) includes it.

use alloc::sync::Arc;

use kvs_process::model::Request;
use kvs_process::process::StoreContext;
use serde::{Deserialize, Serialize};

use super::{Cx, LOST_STATE, PrimaryBackup};
use crate::storage::MachineSnapshot;

/// An operation that was applied after the last checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The number of the operation.
    opn: u64,
    request: Arc<Request>,
}

/// The server's data after the operation with the number `last_op`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    /// The newest view for which this is the complete state.
    state_view: u32,
    last_op: u64,
    state: MachineSnapshot,
}

/// The minimum number of journal records between checkpoints, unless the `limits` option lowers it.
const CHECKPOINT_AFTER_RECORDS: u32 = 64;

impl PrimaryBackup {
    /// Reads the state from the journal. Returns false if the server refuses to start.
    pub(super) fn recover(&mut self, cx: &mut Cx<'_>) -> bool {
        // If the journal is damaged, start empty, just as a server without a journal does after a crash. The server
        // stays idle until a later view includes it, and then gets the state from the primary.
        let recovered = match self.journal.recover(cx.disk()) {
            Ok(recovered) => recovered,
            Err(damaged) if damaged.is_undecodable() => {
                cx.refuse_to_start(damaged.fault);
                return false;
            }
            Err(_) => {
                cx.mark(LOST_STATE, 0);
                None
            }
        };
        let Some((checkpoint, records)) = recovered else {
            return true;
        };

        self.state_view = checkpoint.state_view;
        self.last_op = checkpoint.last_op;
        let is_restored = cx.restore(&checkpoint.state);
        if !is_restored {
            return false;
        }
        for Record { opn, request } in records {
            self.last_op = opn;
            cx.begin_slot(core::slice::from_ref(&request));
            cx.machine.execute(&request);
        }
        true
    }

    /// Writes the whole state to disk, if the journal is on.
    pub(super) fn checkpoint(&mut self, cx: &mut Cx<'_>) {
        if self.options.journal {
            let checkpoint = Checkpoint {
                state_view: self.state_view,
                last_op: self.last_op,
                state: cx.machine.snapshot(),
            };
            self.journal.checkpoint(cx.disk(), &checkpoint);
        }
    }

    /// Appends an operation that was just applied, if the journal is on.
    pub(super) fn persist_operation(&mut self, opn: u64, request: &Arc<Request>, cx: &mut Cx<'_>) {
        if !self.options.journal {
            return;
        }
        let request = request.clone();
        self.journal.append(cx.disk(), &Record { opn, request });

        let min_records = self.options.limits.records(CHECKPOINT_AFTER_RECORDS);
        if self.journal.is_checkpoint_due(min_records, cx.disk()) {
            self.checkpoint(cx);
        }
    }
}
