//! The methods of a [`PrimaryBackup`] server that is the primary of its [view](PrimaryView).
//!
//! A new primary first transfers its state to all backups. Once they have confirmed it, the view is *in place*. From
//! then on, the primary gives each request an operation number (`opn`) and forwards it to the backups. When all of them
//! have acknowledged the operation, the primary applies it and replies to the client.
//!
//! The servers of a [chain](super::chain) share the methods that transfer the state and forward operations.

use alloc::sync::Arc;

use kvs_process::model::{Request, RequestId};
use kvs_process::process::{NodeId, StoreContext};

use super::options::{PING_INTERVAL, READ_FROM_MEMORY};
use super::{
    Cx, DEPOSED, Form, IN_PLACE, Message, PrimaryBackup, PrimaryView, REFUSED, REPEATED, Reads, Timer, Views,
    WITHOUT_STATE,
};
use crate::storage::RequestStatus;

impl PrimaryBackup {
    /// Handles a client's request. Answers a read from this server's own state if the options allow that. Otherwise
    /// orders the request if this server is primary, or redirects the client to the primary.
    ///
    /// Only an active primary answers retries from its client table. A backup must not, because its table may include
    /// operations that other members haven't applied.
    pub(super) fn on_request(&mut self, request: &Arc<Request>, cx: &mut Cx<'_>) {
        if !cx.machine.needs_slot(request) && self.options.reads == Reads::Local && self.applies_last() {
            cx.mark(READ_FROM_MEMORY, u64::from(request.id.sequence));
            cx.read(request);
            return;
        }
        if self.options.form == Form::Chain {
            self.submit_to_chain(request, cx);
            return;
        }
        if !self.leads() || !self.may_lead() {
            self.redirect(request.id, cx);
            return;
        }

        if self.replication.is_in_place {
            match cx.machine.request_status(request) {
                RequestStatus::Repeated(response) => {
                    cx.mark(REPEATED, u64::from(request.id.sequence));
                    cx.answer(response);
                    return;
                }
                RequestStatus::Outdated => return,
                RequestStatus::New => {}
            }
        }
        // A retry of a pending request needs no new operation, because the first one will produce the reply.
        if self
            .replication
            .pending
            .values()
            .any(|pending| pending.id == request.id)
        {
            return;
        }

        let opn = self.replication.next_op;
        self.replication.next_op += 1;
        self.replication.pending.insert(opn, request.clone());
        if self.replication.is_in_place {
            for backup in self.receivers() {
                self.forward(backup, opn - 1, cx);
            }
            // A primary without backups has no acknowledgments to wait for.
            self.apply_acknowledged(cx);
            self.arm_resend_timer(cx);
        }
    }

    /// Starts to lead the view that the server has just entered. Pending requests are kept and get new numbers.
    ///
    /// A server that lacks the state can't lead, so it redirects the waiting clients instead. If views come from an
    /// administrator, it also asks the other servers for the state.
    pub(super) fn take_over(&mut self, cx: &mut Cx<'_>) {
        if !self.may_lead() {
            cx.mark(WITHOUT_STATE, u64::from(self.view.number));
            self.redirect_pending(cx);
            if self.options.views == Views::External {
                self.ask_for_state(cx);
                cx.set_timer(Timer::Resend, PING_INTERVAL);
            }
            return;
        }

        self.state_view = self.view.number;
        self.checkpoint(cx);
        if self.options.form == Form::PrimaryBackup {
            let pending = core::mem::take(&mut self.replication.pending);
            self.replication.pending = (self.last_op + 1..).zip(pending.into_values()).collect();
            self.replication.next_op = self.last_op + 1 + self.replication.pending.len() as u64;
        }

        self.transfer_state(cx);
        self.try_activate(cx);
        self.arm_resend_timer(cx);
    }

    /// Whether the server may act as primary: it has the state with which its view starts, or state transfer is
    /// switched off.
    pub(super) fn may_lead(&self) -> bool {
        self.has_state_for(&self.view) || !self.options.transfers_state
    }

    /// Sends this server's state to the backups that haven't confirmed it yet. This is the state with which the view
    /// starts, because the view answers no request until all backups have it.
    pub(super) fn transfer_state(&self, cx: &mut Cx<'_>) {
        let state = self.options.transfers_state.then(|| Arc::new(cx.machine.snapshot()));
        for receiver in self
            .receivers()
            .filter(|receiver| !self.per_view.acks.contains(*receiver))
        {
            let transfer = Message::StateTransfer {
                view: self.view.number,
                opn: self.last_op,
                state: state.clone(),
            };
            cx.durably().send(receiver, transfer);
        }
    }

    /// Handles a backup's confirmation that it has the state.
    pub(super) fn on_state_transfer_ack(&mut self, from: NodeId, view: u32, cx: &mut Cx<'_>) {
        if view == self.view.number && self.leads() && self.view.is_backup(from) && !self.replication.is_in_place {
            self.per_view.acks.start_at(from, self.last_op);
            self.try_activate(cx);
        }
    }

    /// Activates the view if all backups have the state: tells the view service, and forwards the waiting operations.
    pub(super) fn try_activate(&mut self, cx: &mut Cx<'_>) {
        if self.replication.is_in_place || self.per_view.acks.peer_count() < self.receivers().count() {
            return;
        }

        self.replication.is_in_place = true;
        if self.leads() {
            cx.mark(IN_PLACE, u64::from(self.view.number));
        }
        self.ping(cx);
        if self.options.form == Form::Chain {
            self.activate_chain(cx);
            return;
        }
        for receiver in self.receivers() {
            self.forward(receiver, self.last_op, cx);
        }
        self.report_completed(cx);
        self.apply_acknowledged(cx);
    }

    /// Sends a server all pending operations after `after`.
    pub(super) fn forward(&self, to: NodeId, after: u64, cx: &mut Cx<'_>) {
        for (opn, request) in self.replication.pending.range(after.saturating_add(1)..) {
            let next = Message::Replicate {
                view: self.view.number,
                opn: *opn,
                request: request.clone(),
            };
            cx.durably().send(to, next);
        }
    }

    /// Handles a backup's acknowledgment of all operations up to `opn`.
    pub(super) fn on_replicate_ack(&mut self, from: NodeId, view: u32, opn: u64, cx: &mut Cx<'_>) {
        if !self.is_active_primary() || !self.accepts_view(view, cx) {
            return;
        }
        if self.per_view.acks.contains(from) {
            self.per_view.acks.record(from, opn);
            self.apply_acknowledged(cx);
        }
    }

    /// Resends operations that a backup is missing.
    pub(super) fn on_get_operations(&mut self, from: NodeId, view: u32, opn: u64, cx: &mut Cx<'_>) {
        if self.is_active_primary() && self.per_view.acks.contains(from) && self.accepts_view(view, cx) {
            self.forward(from, opn, cx);
        }
    }

    /// Applies the operations that all backups have applied, and replies to the clients.
    fn apply_acknowledged(&mut self, cx: &mut Cx<'_>) {
        // Without backups, every operation counts as acknowledged.
        let acknowledged_by_all = self.per_view.acks.lowest().unwrap_or(u64::MAX);
        while self
            .replication
            .pending
            .first_key_value()
            .is_some_and(|(opn, _)| *opn <= acknowledged_by_all)
            && let Some((opn, request)) = self.replication.pending.pop_first()
        {
            self.apply(opn, &request, cx);
            self.report_completed(cx);
        }
    }

    /// Tells the backups which operations all members have applied, so that they can notify their subscribers. A lost
    /// report isn't resent, because the next report covers it.
    fn report_completed(&self, cx: &mut Cx<'_>) {
        if self.cluster.has_subscriptions {
            for backup in self.receivers() {
                cx.durably().send(
                    backup,
                    Message::ReplicateAck {
                        view: self.view.number,
                        opn: self.last_op,
                    },
                );
            }
        }
    }

    /// Handles a rejection: another server is in a newer view, so this server's view is over.
    pub(super) fn on_old_view(&mut self, views: &[Arc<PrimaryView>], cx: &mut Cx<'_>) {
        self.on_views(views, cx);
        if self.options.views == Views::External
            && views.first().is_some_and(|next| next.number == self.view.number + 1)
        {
            self.abandon_view(cx);
        }
        self.ping(cx);
    }

    /// Resends what has not been acknowledged.
    pub(super) fn on_resend(&mut self, cx: &mut Cx<'_>) {
        // In a chain, every server that has the state resends to its successor.
        let forwards_in_chain = self.options.form == Form::Chain && self.state_view >= self.view.number;
        if !self.leads() && !forwards_in_chain {
            return;
        }

        if self.leads() && !self.may_lead() {
            self.ask_for_state(cx);
        } else if !self.replication.is_in_place {
            self.transfer_state(cx);
        } else {
            for (backup, acked_op) in self.per_view.acks.iter() {
                self.forward(backup, acked_op, cx);
            }
        }
        self.arm_resend_timer(cx);
    }

    /// Sets the resend timer if a backup may lack the state or an operation.
    pub(super) fn arm_resend_timer(&self, cx: &mut Cx<'_>) {
        if !self.replication.is_in_place || !self.replication.pending.is_empty() {
            cx.set_timer(Timer::Resend, PING_INTERVAL);
        }
    }

    /// Stops leading and redirects waiting clients to the new primary.
    pub(super) fn step_down(&mut self, cx: &mut Cx<'_>) {
        cx.mark(DEPOSED, u64::from(self.view.number));
        self.redirect_pending(cx);
    }

    /// Redirects the clients of all pending requests. Does nothing in a chain, where the tail may already have replied.
    /// There, clients learn of the new head when they retry.
    fn redirect_pending(&mut self, cx: &mut Cx<'_>) {
        if self.options.form == Form::Chain {
            return;
        }
        for request in core::mem::take(&mut self.replication.pending).into_values() {
            self.redirect(request.id, cx);
        }
    }

    #[track_caller]
    pub(super) fn redirect(&self, id: RequestId, cx: &mut Cx<'_>) {
        let to = self
            .view
            .primary
            .map(|primary| primary.node)
            .filter(|primary| *primary != self.me);
        cx.redirect(id, to);
    }

    /// Rejects a message from an older view, and sends the views that its sender does not know.
    #[track_caller]
    pub(super) fn refuse(&self, to: NodeId, view: u32, cx: &mut Cx<'_>) {
        cx.mark(REFUSED, u64::from(view));
        cx.durably().send(
            to,
            Message::OldView {
                views: self.views_after(view),
            },
        );
    }
}
