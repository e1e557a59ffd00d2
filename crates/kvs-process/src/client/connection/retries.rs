//! How a [`Connection`] resends a request after a timeout, a redirect, or a refusal by the wrong shard.
//!
//! The request keeps its ID in all three cases, so that servers can recognize duplicates. Only timeouts count toward
//! the retry limit. Each case leaves its own [`Mark`] in the event log.

use alloc::sync::Arc;

use super::{Connection, PendingOperation, SentRequest};
use crate::client::{ClientLibrary, ClientNode, ClientTimer};
use crate::message::Message;
use crate::model::transaction::TransactionOp;
use crate::model::{KVSOperation, Outcome, Request, RequestId};
use crate::process::{Context, Mark, NodeId, StoreContext};
use crate::routing::ClientRouter;
use crate::routing::view::ShardView;

/// The client retries after a timeout.
pub const RETRIED: Mark = Mark("sends the request again");

/// The client has given up; the outcome of the operation is unknown.
pub const GAVE_UP: Mark = Mark("gives up, because no result has arrived in time");

/// The client has left a server that doesn't reply.
pub const FAILED_OVER: Mark = Mark("switches to the next replica, because no reply has arrived");

/// The client has learned that another shard owns its key.
pub const REROUTED: Mark = Mark("sends the request to the key's owner");

/// A server has redirected the client to another server.
pub const REDIRECTED: Mark = Mark("follows the redirect");

/// The maximum number of redirects that a client follows before it waits for the retry timer. Without a limit, two
/// servers that each consider the other the leader would send the client back and forth.
const REDIRECTS_MAX: u32 = 4;

/// The maximum number of "wrong shard" refusals that a client acts on before it waits for the retry timer. Without a
/// limit, a network that duplicates messages would make requests and refusals multiply for as long as the servers
/// disagree about who owns the key.
const REROUTES_MAX: u32 = 10;

impl Connection {
    /// Sends the pending request again, with the same ID. The router decides whether it goes to another server.
    ///
    /// If the retries are used up, removes the pending request and returns it, so that the caller can [give
    /// up](Self::give_up).
    #[must_use]
    pub fn retry(
        &mut self,
        library: &mut (impl ClientLibrary + ?Sized),
        cx: &mut Context<'_, ClientNode>,
    ) -> Option<PendingOperation> {
        let pending = self.pending.as_mut()?;
        let sequence = u64::from(pending.request.id.sequence);
        let is_server_chosen_by_user = pending.is_server_chosen_by_user();
        if pending.retries >= self.options.retries && !pending.has_untried_server(&self.router) {
            cx.mark(GAVE_UP, sequence);
            let unresponsive = pending.in_flight.iter().map(|sent| sent.server);
            if !is_server_chosen_by_user && self.router.on_give_up(unresponsive) {
                cx.mark(FAILED_OVER, sequence);
            }
            return self.pending.take();
        }

        pending.retries += 1;
        pending.redirects = 0;
        pending.reroutes = 0;
        cx.mark(RETRIED, sequence);

        for sent in &mut pending.in_flight {
            let next = sent.retry_target(&self.router, is_server_chosen_by_user);
            if next != sent.initial_server && !is_server_chosen_by_user && self.router.move_on(sent.initial_server) {
                cx.mark(FAILED_OVER, sequence);
            }
            sent.initial_server = next;
            sent.server = next;
            sent.transmit(library, cx);
        }
        cx.set_timer(ClientTimer::Retry, self.options.retry_after);
        None
    }

    /// Reports that a request has timed out. If a copy of the request may still take effect, the outcome is unknown and
    /// a new session begins.
    #[track_caller]
    pub fn give_up(&mut self, pending: &PendingOperation, may_take_effect: bool, cx: &mut Context<'_, ClientNode>) {
        let was_sent = !pending.in_flight.iter().any(SentRequest::is_withheld);
        let outcome = if may_take_effect && was_sent {
            self.start_session();
            Outcome::Maybe
        } else {
            Outcome::Unavailable
        };
        self.report(pending.request.id, outcome, cx);
    }

    /// Handles a redirect by resending the request to `to`. If `to` is None, the client waits for the retry timer.
    pub(in crate::client) fn on_redirect(
        &mut self,
        from: NodeId,
        id: RequestId,
        to: Option<NodeId>,
        cx: &mut Context<'_, ClientNode>,
    ) {
        let Some(pending) = self.pending.as_mut().filter(|pending| pending.request.id == id) else {
            return;
        };
        let Some(sent) = pending.in_flight.iter_mut().find(|sent| sent.server == from) else {
            return;
        };
        let Some(to) = to else { return };
        if to == from || pending.redirects >= REDIRECTS_MAX {
            return;
        }

        pending.redirects += 1;
        cx.mark(REDIRECTED, u64::from(id.sequence));
        cx.send(to, Message::Request(sent.request.clone()));
        sent.server = to;
        if !pending.is_server_chosen_by_user() {
            self.router.follow(to);
        }
    }

    /// Handles a refusal from a server that doesn't own the key, by resending the request to the owner in the newest
    /// known shard map. `epoch` is the epoch of the refusing server's map.
    pub(in crate::client) fn on_wrong_shard(
        &mut self,
        from: NodeId,
        id: RequestId,
        epoch: u32,
        hint: &Arc<ShardView>,
        cx: &mut Context<'_, ClientNode>,
    ) {
        self.router.install(hint);
        let Some(pending) = self.pending_for(id) else { return };
        if pending.reroutes >= REROUTES_MAX {
            return;
        }

        // Ignore the refusal if the request was routed with a newer shard map than the server has. Once that server
        // catches up, it may become the owner, and execute a delayed copy of the request.
        let is_refused = |sent: &SentRequest| sent.server == from && sent.request.epoch <= epoch;
        let Some(index) = pending.in_flight.iter().position(is_refused) else {
            return;
        };
        let refused = pending.in_flight[index].clone();

        let newest_epoch = self.router.map().view().epoch;
        let request = Arc::new(Request {
            epoch: newest_epoch,
            ..(*refused.request).clone()
        });
        let rerouted = self.route(&request);
        if rerouted
            .iter()
            .any(|sent| sent.server == from && sent.request == refused.request)
        {
            // Rerouting would send the same request to the server that has just refused it. Wait for the retry timer
            // instead.
            return;
        }

        cx.mark(REROUTED, u64::from(id.sequence));
        for SentRequest { server, request, .. } in &rerouted {
            cx.send(*server, Message::Request(request.clone()));
        }
        if let Some(pending) = &mut self.pending {
            pending.reroutes += 1;
            pending.in_flight.splice(index..=index, rerouted);
        }
    }
}

impl PendingOperation {
    /// Whether the request can fail over to a server that it hasn't tried. It does so even if its retries are used up.
    fn has_untried_server(&self, router: &ClientRouter) -> bool {
        let has_untried_server = |sent: &SentRequest| {
            let moves_on = sent.retry_target(router, self.is_server_chosen_by_user()) != sent.initial_server;
            moves_on && self.retries < router.failover_attempts(sent.initial_server)
        };
        self.in_flight.iter().any(has_untried_server)
    }
}

impl SentRequest {
    /// Returns the server for the next attempt.
    fn retry_target(&self, router: &ClientRouter, is_server_chosen_by_user: bool) -> NodeId {
        match &self.request.op {
            // There is only one timestamp server, so the retry has nowhere else to go.
            KVSOperation::Transaction(TransactionOp::Timestamp) => self.initial_server,
            op => {
                let may_take_effect = op.is_write() && !self.is_withheld();
                router.retry_target(self.initial_server, is_server_chosen_by_user, may_take_effect)
            }
        }
    }
}
