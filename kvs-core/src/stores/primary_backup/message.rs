//! The messages and timers of primary-backup replication.
//!
//! A *view* names the primary and its backups. Views come from the view service, or, as *external* views, from an
//! administrator. A chain uses the same messages between each server and its successor.

use alloc::sync::Arc;

use kvs_process::model::Request;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::view::PrimaryView;
use crate::storage::MachineSnapshot;

/// A message between servers and the view service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames)]
pub enum Message {
    /// Server to view service: a heartbeat.
    Ping {
        /// The newest view for which the server has the complete state, or 0 if the server is new or has lost its
        /// state. A primary only reports a view once all its backups have that state, too.
        view: u32,
        /// How often the server has crashed.
        incarnation: u32,
    },
    /// The reply to `Ping`, with the current view, or to `GetView`, with all views that are newer than the requester's.
    ViewReply {
        /// The views, in order.
        views: Arc<[Arc<PrimaryView>]>,
        /// Whether all members of the last view have its state, as its primary has reported.
        acked: bool,
    },
    /// Server to server: asks for the views that an administrator has announced after `view`.
    GetView {
        /// The newest view that the sender knows.
        view: u32,
    },
    /// Primary to backup: the next operation.
    Replicate {
        /// The number of the view that the message belongs to.
        view: u32,
        /// The number of the operation.
        opn: u64,
        /// The client's request.
        request: Arc<Request>,
    },
    /// Backup to primary: the backup has applied all operations up to `opn`. If clients can subscribe to changes, the
    /// primary also sends this to its backups, to report that all members have applied these operations.
    ReplicateAck {
        /// The number of the view that the message belongs to.
        view: u32,
        /// The number of the last operation.
        opn: u64,
    },
    /// Backup to primary: asks for the operations after `opn`.
    GetOperations {
        /// The number of the view that the message belongs to.
        view: u32,
        /// The number of the last operation that the backup has.
        opn: u64,
    },
    /// Rejects a message from an older view, and tells the sender about the newer views.
    OldView {
        /// The newer views, in order.
        views: Arc<[Arc<PrimaryView>]>,
    },
    /// The state with which a view starts.
    StateTransfer {
        /// The number of the view that the message belongs to.
        view: u32,
        /// The number of the last operation that the state includes.
        opn: u64,
        /// The values, and the last response to each client; None if the state is not transferred.
        state: Option<Arc<MachineSnapshot>>,
    },
    /// Backup to primary: it has the state with which the view starts.
    StateTransferAck {
        /// The number of the view that the message belongs to.
        view: u32,
    },
    /// New primary to the other servers: asks for the state with which its view starts. This is needed only if an
    /// administrator has named a primary that lacks the state.
    GetViewState {
        /// The number of the view that the message belongs to.
        view: u32,
    },
}

/// The timers of servers and the view service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub enum Timer {
    /// Server: time to ping the view service.
    Ping,
    /// View service: time to check which servers have pinged.
    PingCheck,
    /// Primary: time to resend what backups have not acknowledged.
    #[strum(serialize = "ReplicateAgain")]
    Resend,
}
