//! The client library for transactions.
//!
//! The [`Coordinator`] makes all decisions of the protocol. This module carries them out: it sends the coordinator's
//! requests, feeds responses and timeouts back to it, and reports outcomes to the user.
//!
//! One [`Call`] of the user, such as a commit, can take several requests. Only one request is pending at a time, and
//! further calls wait in the queue of the [`Connection`].

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::{ClientLibrary, ClientNode, ClientTimer, Connection};
use kvs_process::message::{Call, Traffic};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Request, Response};
use kvs_process::process::{Context, Mark, NodeId, StoreContext};
use kvs_process::time::Span;
use serde::Serialize;

use super::TransactionOptions;
use super::bank::{self, Bank};
use super::coordinator::{Coordinator, NextAction};

/// The client pauses, because the transaction that holds a lock may still commit.
pub const AWAITS_LOCK: Mark = Mark("waits, because another transaction has locked the key");

/// The shortest pause before a client checks again whether another transaction has released its lock.
const LOCK_POLL_MIN_MS: u64 = 50;
/// The upper bound of the random time that is added to each such pause.
const LOCK_POLL_JITTER_MS: u32 = 100;

/// Connects a [`Coordinator`] to the user and to the network.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct TransactionClient {
    coordinator: Coordinator,
    /// Expands the transfers of the [`bank`] workload into reads and writes. Other calls pass through unchanged.
    bank: Bank,
}

impl TransactionClient {
    pub(super) fn new(options: TransactionOptions, timestamp_server: NodeId) -> Self {
        Self {
            coordinator: Coordinator::new(options, timestamp_server),
            bank: Bank::default(),
        }
    }

    /// Continues `call` with `action`. If the call needs no more requests, moves on to the queued calls.
    fn resume(
        &mut self,
        action: NextAction,
        call: Arc<Call>,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        match self.run_until_request(action, connection, cx) {
            Some(op) => self.send_request(op, call, connection, cx),
            None => self.start(connection, cx),
        }
    }

    /// Carries out `action` and the coordinator's next actions until one of them needs a server. Returns the request
    /// for that server, or `None` if the coordinator becomes idle first.
    fn run_until_request(
        &mut self,
        mut action: NextAction,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) -> Option<TransactionOp> {
        loop {
            action = match action {
                NextAction::Send(TransactionOp::Timestamp) if self.coordinator.uses_local_clock() => {
                    self.coordinator.on_timestamp(cx.wall_clock().as_us(), cx.now())
                }
                NextAction::Send(op) => return Some(op),
                NextAction::Report(id, outcome) => {
                    self.bank.continue_transfer(&outcome, connection.waiting_calls_mut());
                    connection.report(id, outcome, cx);
                    self.coordinator.next_action(cx.now())
                }
                NextAction::Idle => return None,
            };
        }
    }

    /// Sends one of the requests that `call` needs.
    fn send_request(
        &mut self,
        op: TransactionOp,
        call: Arc<Call>,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        let server = match op.key() {
            // `call.to` is the server that the user has named. If it is `None`, the router picks a server for the key.
            Some(_) => call.to,
            None => Some(self.coordinator.timestamp_server()),
        };
        let request = connection.new_request(KVSOperation::Transaction(op), cx);
        connection.send(request, server, call, self, cx);
    }

    /// Ends a [`pause_for_lock`], and asks again whether the lock's transaction has finished.
    fn poll_lock(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        let action = self.coordinator.next_action(cx.now());
        if let Some(pending) = connection.take_pending(cx) {
            self.resume(action, pending.call, connection, cx);
        }
    }

    /// Sends the unanswered request again, or tells the coordinator that its retries are used up.
    fn retry_or_give_up(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        let abandoned = connection.retry(self, cx);
        if let Some(abandoned) = abandoned
            && let KVSOperation::Transaction(sent) = &abandoned.request.op
        {
            let action = self.coordinator.on_give_up(sent, cx.now());
            self.resume(action, abandoned.call, connection, cx);
        }
    }
}

impl ClientLibrary for TransactionClient {
    /// Runs queued calls until one of them needs a server. Some don't: a put in a transaction is only buffered.
    fn start(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        loop {
            let refuses_begin = self.coordinator.refuses_begin();
            let Some(call) = self.bank.next_call(connection.waiting_calls_mut(), refuses_begin) else {
                return;
            };
            let announced = connection.announce(call.op.clone(), cx);
            self.coordinator.start_operation(announced.id, announced.op.clone());

            let action = self.coordinator.next_action(cx.now());
            if let Some(op) = self.run_until_request(action, connection, cx) {
                self.send_request(op, call, connection, cx);
                return;
            }
        }
    }

    fn on_response(
        &mut self,
        from: NodeId,
        response: &Response,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        let is_awaited = connection.accept(from, response);
        if !is_awaited {
            return;
        }
        let Some(pending) = connection.pending_for(response.id) else {
            return;
        };
        let KVSOperation::Transaction(sent) = &pending.request.op else {
            return;
        };

        let Some(action) = self.coordinator.on_response(sent, &response.result, cx.now()) else {
            cx.mark(AWAITS_LOCK, u64::from(response.id.sequence));
            pause_for_lock(cx);
            return;
        };
        if let Some(pending) = connection.take_pending(cx) {
            self.resume(action, pending.call, connection, cx);
        }
    }

    fn on_timeout(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if self.coordinator.is_waiting_for_lock() {
            self.poll_lock(connection, cx);
        } else {
            self.retry_or_give_up(connection, cx);
        }
    }

    fn random_operations(
        &mut self,
        traffic: Traffic,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) -> Vec<KVSOperation> {
        // Generate nothing while the user has a transaction open, because the random operations would become part of
        // it.
        if self.coordinator.has_begun() {
            Vec::new()
        } else {
            bank::random_transaction(traffic, connection, cx)
        }
    }

    fn call(&self, connection: &Connection) -> Option<Call> {
        // After reporting a transaction's outcome, the client still sends requests to commit or roll back the keys that
        // remain locked. Those requests don't count as a call in progress.
        if self.coordinator.has_operation() {
            connection.call()
        } else {
            None
        }
    }

    fn calls_of_traffic(&self, announced: &[Arc<Request>], connection: &Connection) -> Vec<Call> {
        let call = |op| Call { op, to: None };
        // The writes of a transfer depend on what it reads, so it can only be repeated as a whole.
        if let Some(transfer) = self.bank.transfer() {
            return vec![call(transfer)];
        }
        let announced = announced.iter().map(|request| &request.op);
        announced
            .chain(connection.waiting_operations())
            .cloned()
            .map(call)
            .collect()
    }

    fn is_in_transaction(&self) -> bool {
        self.coordinator.has_begun()
    }
}

/// Waits a moment before the client checks on another transaction's lock again.
///
/// The request stays pending during the pause, as if it had not been answered, which keeps the user's next call from
/// starting. The request's retry timer is reused to end the pause.
fn pause_for_lock(cx: &mut Context<'_, ClientNode>) {
    let pause = Span::from_ms(LOCK_POLL_MIN_MS + u64::from(cx.random_below(LOCK_POLL_JITTER_MS)));
    cx.set_timer(ClientTimer::Retry, pause);
}
