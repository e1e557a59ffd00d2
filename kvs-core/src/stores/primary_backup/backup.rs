//! The backup: installs the primary's state, and applies the primary's operations in order.

use alloc::sync::Arc;

use kvs_process::model::Request;
use kvs_process::process::{NodeId, StoreContext};

use super::options::JOINED_WITHOUT_STATE;
use super::{Cx, GAP, INSTALLED, Message, PrimaryBackup};
use crate::storage::MachineSnapshot;

impl PrimaryBackup {
    /// Handles the next operation from the primary. Acknowledges duplicates again, and asks for missing operations.
    pub(super) fn on_replicate(&mut self, from: NodeId, view: u32, opn: u64, request: &Arc<Request>, cx: &mut Cx<'_>) {
        if !self.is_current(from, view, cx) {
            return;
        }
        if !self.follows() || self.complete_in != self.view.number {
            return;
        }
        let view = self.view.number;
        if self.asks_for_gap(from, opn, cx) {
            return;
        }
        if opn == self.last_op + 1 {
            self.apply(opn, request, cx);
        }
        cx.durably().send(from, Message::ReplicateAck { view, opn: self.last_op });
    }

    /// Handles the primary's report that all members have applied the operations up to `opn`.
    pub(super) fn on_done(&mut self, from: NodeId, view: u32, opn: u64) {
        if view == self.view.number && self.view.primary.is_some_and(|primary| primary.node == from) {
            let done = self.has.entry(from).or_insert(opn);
            *done = opn.max(*done);
        }
    }

    /// Asks the sender for the operations missing before `opn`, once. Returns false if none are missing.
    pub(super) fn asks_for_gap(&mut self, from: NodeId, opn: u64, cx: &mut Cx<'_>) -> bool {
        if opn <= self.last_op + 1 {
            return false;
        }
        if self.asked_after != Some(self.last_op) {
            self.asked_after = Some(self.last_op);
            cx.mark(GAP, self.last_op + 1);
            cx.durably().send(from, Message::GetOperations { view: self.view.number, opn: self.last_op });
        }
        true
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
        if !self.is_current(from, view, cx) || view != self.view.number {
            return;
        }
        if self.leads() && self.complete_in < view && !self.is_in_place {
            // This primary has asked for it: see `ask_for_state`.
            if !self.has_state_for(&self.view) && self.install(opn, self.view.from, state, cx) {
                self.take_over(cx);
                self.enter_views(false, cx);
            }
            return;
        }
        if !self.follows() {
            return;
        }
        if self.complete_in < view && !self.install(opn, view, state, cx) {
            return;
        }
        cx.durably().send(from, Message::StateTransferAck { view });
    }

    /// Replaces the state. Returns false, and changes nothing, if it can't be decoded.
    pub(super) fn install(
        &mut self,
        opn: u64,
        complete_in: u32,
        state: Option<&MachineSnapshot>,
        cx: &mut Cx<'_>,
    ) -> bool {
        if let Some(state) = state {
            if !cx.install(state) {
                return false;
            }
            cx.mark(INSTALLED, u64::from(self.view.number));
        } else if self.view.number > 1 {
            cx.mark(JOINED_WITHOUT_STATE, u64::from(self.view.number));
        }
        (self.complete_in, self.last_op, self.asked_after) = (complete_in, opn, None);
        self.recent.clear();
        self.checkpoint(cx);
        self.ping(cx);
        true
    }

    /// Handles the request of a primary that lacks the state with which its view starts. Replies with the state if this
    /// server has everything done before that view. This server has entered that view or a later one, so no earlier
    /// view can still change its state. If it already has the state of that view or a later one, the sender's view is
    /// over, and this server rejects the request.
    pub(super) fn on_get_view_state(&mut self, from: NodeId, view: u32, cx: &mut Cx<'_>) {
        if view > self.view.number {
            self.ask_for_views(from, cx);
            return;
        }
        if self.complete_in < view && view <= self.has_all_until() + 1 {
            let state = Some(Arc::new(cx.machine.snapshot()));
            cx.durably().send(from, Message::StateTransfer { view, opn: self.last_op, state });
        } else if self.complete_in >= view {
            self.refuse(from, view, cx);
        }
    }
}
