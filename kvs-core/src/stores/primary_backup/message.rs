//! The messages and timers of primary-backup replication, and how the simulator displays them.
//!
//! A *view* names the primary and its backups. Views come from the view service, or, as *external* views, from an
//! administrator. A chain uses the same messages between each server and its successor.

use alloc::string::String;
use alloc::sync::Arc;
use core::fmt;

use kvs_process::message::{Color, Label, MessageKind, Payload, Routine};
use kvs_process::model::{Request, Write};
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

pub(super) const KINDS: &[MessageKind] = &[
    MessageKind::new("Ping", Color::Ack, "a ping: the server is up").routine(Routine::Always),
    MessageKind::new("ViewReply", Color::Election, "a new view: the primary and its backups").routine(Routine::Always),
    MessageKind::new("GetView", Color::Election, "asks for a newer view").routine(Routine::Always),
    MessageKind::new("Replicate", Color::Data, "the primary's next operation"),
    MessageKind::new("ReplicateAck", Color::Ack, "the backup has applied it"),
    MessageKind::new("GetOperations", Color::Ack, "asks for a missing operation"),
    MessageKind::new("OldView", Color::Rejection, "rejected: there is a newer view"),
    MessageKind::new("StateTransfer", Color::Transfer, "the primary's complete state"),
    MessageKind::new("StateTransferAck", Color::Transfer, "the state was received"),
    MessageKind::new("GetViewState", Color::Transfer, "asks for the state"),
];

impl Payload for Message {
    fn carries(&self, write: &Write) -> bool {
        match self {
            Self::Replicate { request, .. } => write.is_among(core::slice::from_ref(request)),
            Self::StateTransfer {
                state: Some(machine), ..
            } => machine.carries(write),
            _ => false,
        }
    }

    fn brief(&self) -> Option<String> {
        Some(match self {
            Self::Replicate { request, .. } => request.op.brief(),
            Self::ReplicateAck { .. } | Self::StateTransferAck { .. } | Self::StateTransfer { .. } => String::new(),
            Self::OldView { views } => format!("now view {}", views.last()?.number),
            _ => return None,
        })
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ping { view: 0, .. } => f.write_str("no view yet"),
            Self::Ping { view, .. } => write!(f, "in view {view}"),
            Self::ViewReply { views, .. } => match views.last() {
                Some(view) => write!(f, "view {}", view.number),
                None => f.write_str("no newer view"),
            },
            Self::GetView { view } => write!(f, "after view {view}"),
            Self::Replicate { view, opn, request } => write!(f, "{} as entry {opn}, view {view}", request.op),
            Self::ReplicateAck { view, opn } => write!(f, "entry {opn}, view {view}"),
            Self::GetOperations { opn, .. } => write!(f, "after entry {opn}"),
            Self::OldView { views } => match views.last() {
                Some(view) => write!(f, "the current view is {}", view.number),
                None => Ok(()),
            },
            Self::StateTransfer {
                view,
                state: Some(state),
                ..
            } => match state.key_count() {
                Some(1) => write!(f, "view {view}, 1 key"),
                Some(keys) => write!(f, "view {view}, {keys} keys"),
                None => write!(f, "view {view}"),
            },
            Self::StateTransfer { view, state: None, .. } => write!(f, "view {view} starts"),
            Self::StateTransferAck { view } | Self::GetViewState { view } => write!(f, "view {view}"),
        }
    }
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

impl Timer {
    pub(super) fn label(&self) -> Label<'_> {
        let words = match self {
            Self::Ping => "pings the view service",
            Self::PingCheck => "checks which servers have pinged",
            Self::Resend => "checks for missing answers",
        };
        Label::action(self.into(), words)
    }
}
