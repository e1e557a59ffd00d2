//! The methods of a [`PrimaryBackup`] server that is a backup in its [view](super::PrimaryView).
//!
//! At the start of each view, a backup replaces its state with the primary's. It then applies the primary's operations
//! in the order of their numbers (`opn`), and acknowledges each one. It doesn't buffer operations that arrive early,
//! but asks the primary to resend from the gap.

use alloc::sync::Arc;

use kvs_process::model::Request;
use kvs_process::process::{NodeId, StoreContext};

use super::options::JOINED_WITHOUT_STATE;
use super::{Cx, GAP, INSTALLED, Message, PrimaryBackup};
use crate::storage::MachineSnapshot;

impl PrimaryBackup {
    /// Handles the next operation from the primary. Acknowledges duplicates again, and asks for missing operations.
    pub(super) fn on_replicate(&mut self, from: NodeId, view: u32, opn: u64, request: &Arc<Request>, cx: &mut Cx<'_>) {
        if !self.accepts_view(view, cx) {
            self.on_view_mismatch(from, view, cx);
            return;
        }
        // Ignore operations until this server is a backup and has received the view's initial state, which they build
        // on.
        if !self.follows() || self.state_view != self.view.number {
            return;
        }

        let view = self.view.number;
        if opn > self.last_op + 1 {
            self.request_missing(from, cx);
            return;
        }
        if opn == self.last_op + 1 {
            self.apply(opn, request, cx);
        }
        cx.durably().send(
            from,
            Message::ReplicateAck {
                view,
                opn: self.last_op,
            },
        );
    }

    /// Handles the primary's report that all members have applied the operations up to `opn`.
    pub(super) fn on_completed(&mut self, from: NodeId, view: u32, opn: u64) {
        if view == self.view.number && self.view.primary.is_some_and(|primary| primary.node == from) {
            self.per_view.acks.record(from, opn);
        }
    }

    /// Asks `from` to resend the operations after `last_op`, unless this server has already asked for them.
    pub(super) fn request_missing(&mut self, from: NodeId, cx: &mut Cx<'_>) {
        if self.per_view.gap_reported_at != Some(self.last_op) {
            self.per_view.gap_reported_at = Some(self.last_op);
            cx.mark(GAP, self.last_op + 1);
            cx.durably().send(
                from,
                Message::GetOperations {
                    view: self.view.number,
                    opn: self.last_op,
                },
            );
        }
    }

    /// Installs the state with which a view starts. Ignores duplicates: a late one would undo operations applied since.
    pub(super) fn on_state_transfer(
        &mut self,
        from: NodeId,
        view: u32,
        opn: u64,
        state: Option<&MachineSnapshot>,
        cx: &mut Cx<'_>,
    ) {
        if !self.accepts_view(view, cx) {
            self.on_view_mismatch(from, view, cx);
            return;
        }
        if view != self.view.number {
            return;
        }

        if self.leads() && self.state_view < view && !self.replication.is_in_place {
            // This server is a new primary that lacked the state, and has requested it in `ask_for_state`.
            if self.has_state_for(&self.view) {
                return;
            }
            let is_installed = self.install(opn, self.view.from, state, cx);
            if is_installed {
                self.take_over(cx);
                self.enter_known_views(cx);
            }
            return;
        }

        if !self.follows() {
            return;
        }
        if self.state_view < view {
            let is_installed = self.install(opn, view, state, cx);
            if !is_installed {
                return;
            }
        }
        cx.durably().send(from, Message::StateTransferAck { view });
    }

    /// Replaces this server's state with `state`, and tells the view service. Returns false, and changes nothing, if
    /// the snapshot can't be decoded.
    ///
    /// `state` is a snapshot from view `state_view`, taken after operation `opn`. It is `None` if state transfer is
    /// switched off.
    pub(super) fn install(
        &mut self,
        opn: u64,
        state_view: u32,
        state: Option<&MachineSnapshot>,
        cx: &mut Cx<'_>,
    ) -> bool {
        if let Some(state) = state {
            if !cx.install(state) {
                return false;
            }
            cx.mark(INSTALLED, u64::from(self.view.number));
        } else if self.view.number > 1 {
            // The backup joins without a state transfer. That only matters after the first view, which starts empty
            // anyway.
            cx.mark(JOINED_WITHOUT_STATE, u64::from(self.view.number));
        }

        self.state_view = state_view;
        self.last_op = opn;
        self.per_view.gap_reported_at = None;
        self.recent.clear();
        self.checkpoint(cx);
        self.ping(cx);
        true
    }

    /// Handles a request from the primary of `view`, which lacks the state that its view starts with.
    pub(super) fn on_get_view_state(&mut self, from: NodeId, view: u32, cx: &mut Cx<'_>) {
        // Don't send the state before entering `view`: until then, an earlier primary could still change it.
        if view > self.view.number {
            self.ask_for_views(from, cx);
            return;
        }

        if self.state_view < view && view <= self.up_to_date_view() + 1 {
            // This server has all operations that were completed before `view`.
            let state = Some(Arc::new(cx.machine.snapshot()));
            cx.durably().send(
                from,
                Message::StateTransfer {
                    view,
                    opn: self.last_op,
                    state,
                },
            );
        } else if self.state_view >= view {
            // `view` or a later view has already started, so the sender is out of date.
            self.refuse(from, view, cx);
        }
    }
}
