//! Chain replication: operations go from the head to the next server, and so on to the tail, which replies.
//!
//! Van Renesse and Schneider, *Chain Replication for Supporting High Throughput and Availability*, OSDI 2004; section
//! numbers are theirs. The primary of a view is the head, its backups follow in order, and the last of them is the
//! tail. The view service is the paper's *master*.
//!
//! ```text
//! head    on an update: number it, apply it, add it to Sent (`pending`), send it to the next server
//! middle  the same with the operations of its predecessor, in order
//! tail    apply it, reply to the client, acknowledge it to the predecessor
//! all     on an acknowledgment: remove it from Sent, pass the acknowledgment on towards the head
//! ```
//!
//! Each server therefore has every operation that its successors have (*update propagation*, section 3), and all
//! servers have the operations of the tail.
//!
//! The next view leaves out a failed server (3.1 to 3.3). A failed head is replaced by its successor, and a failed tail
//! by its predecessor. If a middle server fails, its two neighbors are linked. A new server is added at the end (3.4).
//!
//! At the start of a view, each server transfers its state to the next one, from the head down. The state includes the
//! operations in Sent, which the paper sends separately. When the tail has the state, an acknowledgment goes back to
//! the head, and the view is *in place*, that is, ready to serve clients.
//!
//! The paper's servers are *fail-stop*: a removed server has stopped, so the tail can answer queries from its own
//! memory. Here a server can be removed because its pings got lost, and keep running. So queries go down the chain like
//! updates, unless [`Reads`](super::Reads) says otherwise.
//!
//! This module adds the methods that are specific to a chain to [`PrimaryBackup`].

use alloc::sync::Arc;

use kvs_process::model::{KVSOperation, Request};
use kvs_process::process::{Mark, NodeId, StoreContext};

use super::{Cx, Message, PrimaryBackup, REPEATED};
use crate::storage::{MachineSnapshot, RequestStatus};

/// Operations have reached the tail.
pub const REACHED_TAIL: Mark = Mark("learns that the whole chain has the entry");

impl PrimaryBackup {
    /// Returns the server's position in the chain of its view; the head's is 0.
    pub(super) fn position(&self) -> Option<usize> {
        self.view.members().position(|member| self.is_me(member))
    }

    pub(super) fn is_tail(&self) -> bool {
        self.position() == Some(self.view.backups.len())
    }

    fn predecessor(&self) -> Option<NodeId> {
        let index = self.position()?.checked_sub(1)?;
        self.view.members().nth(index).map(|member| member.node)
    }

    /// Returns the last operation that the tail is known to have.
    pub(super) fn last_op_at_tail(&self) -> u64 {
        self.replication
            .pending
            .first_key_value()
            .map_or(self.last_op, |(opn, _)| opn.saturating_sub(1))
    }

    /// Handles a client's request if this server is the head, and otherwise redirects the client to the head.
    ///
    /// Normally the tail replies. The head only answers retries of operations that the whole chain already has.
    pub(super) fn submit_to_chain(&mut self, request: &Arc<Request>, cx: &mut Cx<'_>) {
        if !self.leads() || !self.may_lead() {
            self.redirect(request.id, cx);
            return;
        }
        if self.replication.pending.values().any(|sent| sent.id == request.id) {
            return;
        }

        // When keys move here from another shard, the `Move` operation also brings along that shard's stored responses.
        // A crash can undo a `Move` that hasn't reached the tail, so don't answer retries from stored responses while
        // one is pending.
        let is_moving = || {
            self.replication
                .pending
                .values()
                .any(|sent| matches!(sent.op, KVSOperation::Move(_)))
        };
        match cx.machine.request_status(request) {
            RequestStatus::Repeated(response) if self.replication.is_in_place && !is_moving() => {
                cx.mark(REPEATED, u64::from(request.id.sequence));
                cx.answer(response);
            }
            RequestStatus::Repeated(_) | RequestStatus::Outdated => {}
            RequestStatus::New => self.apply_and_forward(self.last_op + 1, request, cx),
        }
    }

    /// Applies the next operation and sends it to the next server.
    fn apply_and_forward(&mut self, opn: u64, request: &Arc<Request>, cx: &mut Cx<'_>) {
        self.apply(opn, request, cx);
        if self.is_tail() {
            return;
        }
        self.replication.pending.insert(opn, request.clone());
        for next in self.receivers().filter(|next| self.per_view.acks.contains(*next)) {
            self.forward(next, opn - 1, cx);
        }
        self.arm_resend_timer(cx);
    }

    /// Handles a message when the servers form a chain. Messages that need no special treatment in a chain go to
    /// `on_message`.
    pub(super) fn on_chain_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            Message::Replicate { view, opn, request } => self.on_chain_replicate(from, view, opn, &request, cx),
            Message::ReplicateAck { view, opn } => self.on_chain_ack(from, view, opn, cx),
            Message::GetOperations { view, opn } => {
                if self.per_view.acks.contains(from) && self.accepts_view(view, cx) {
                    self.forward(from, opn, cx);
                }
            }
            Message::StateTransfer { view, opn, state } if !self.leads() => {
                self.on_chain_transfer(from, view, opn, state.as_deref(), cx);
            }
            Message::StateTransferAck { view } => self.on_chain_transfer_ack(from, view, cx),
            other => self.on_message(from, other, cx),
        }
    }

    /// Handles the next operation from the predecessor.
    fn on_chain_replicate(&mut self, from: NodeId, view: u32, opn: u64, request: &Arc<Request>, cx: &mut Cx<'_>) {
        if !self.accepts_view(view, cx) {
            self.on_view_mismatch(from, view, cx);
            return;
        }
        if !self.follows() || self.state_view != self.view.number {
            return;
        }

        let view = self.view.number;
        if opn > self.last_op + 1 {
            self.request_missing(from, cx);
            return;
        }
        if opn == self.last_op + 1 {
            self.apply_and_forward(opn, request, cx);
        }
        if self.last_op_at_tail() >= opn {
            cx.durably().send(
                from,
                Message::ReplicateAck {
                    view,
                    opn: self.last_op_at_tail(),
                },
            );
        }
    }

    /// Handles an acknowledgment: the tail has everything up to `opn`. Removes these operations from `pending` and
    /// passes the acknowledgment on.
    fn on_chain_ack(&mut self, from: NodeId, view: u32, opn: u64, cx: &mut Cx<'_>) {
        if !self.accepts_view(view, cx) || !self.per_view.acks.contains(from) {
            return;
        }
        self.per_view.acks.record(from, opn);

        let before = self.last_op_at_tail();
        self.replication.pending = self.replication.pending.split_off(&opn.saturating_add(1));
        if self.last_op_at_tail() == before {
            return;
        }

        cx.mark(REACHED_TAIL, opn);
        if let Some(predecessor) = self.predecessor() {
            cx.durably().send(
                predecessor,
                Message::ReplicateAck {
                    view: self.view.number,
                    opn,
                },
            );
        }
    }

    /// Installs the state with which a view starts, sent by the predecessor, and passes it on. Ignores duplicates.
    fn on_chain_transfer(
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
        if view != self.view.number || !self.follows() {
            return;
        }

        if self.state_view < view {
            let is_installed = self.install(opn, view, state, cx);
            if !is_installed {
                return;
            }
            self.transfer_state(cx);
            self.try_activate(cx);
            self.arm_resend_timer(cx);
        } else if self.replication.is_in_place {
            cx.durably().send(from, Message::StateTransferAck { view });
        }
    }

    /// Handles the confirmation that the next server and all after it have the state.
    fn on_chain_transfer_ack(&mut self, from: NodeId, view: u32, cx: &mut Cx<'_>) {
        let is_next = self.receivers().any(|next| next == from);
        if view == self.view.number && self.state_view == view && is_next && !self.replication.is_in_place {
            // An entry in `acks` means that the successor has the state. Start at 0, because the successor has
            // acknowledged no operation in this view yet.
            self.per_view.acks.start_at(from, 0);
            self.try_activate(cx);
        }
    }

    /// Starts serving, once all servers further down the chain have the view's state. Tells the predecessor, and sends
    /// the pending operations to the successor. If there is no successor, this server is the tail, and answers those
    /// operations itself.
    pub(super) fn activate_chain(&mut self, cx: &mut Cx<'_>) {
        if let Some(predecessor) = self.predecessor() {
            cx.durably()
                .send(predecessor, Message::StateTransferAck { view: self.view.number });
        }
        for next in self.receivers() {
            // Operations count from 1, so this sends all pending ones.
            self.forward(next, 0, cx);
        }
        if self.is_tail() {
            for request in core::mem::take(&mut self.replication.pending).into_values() {
                if let RequestStatus::Repeated(response) = cx.machine.request_status(&request) {
                    cx.answer(response);
                }
            }
        }
    }
}
