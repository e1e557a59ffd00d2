//! The client library for transactions.
//!
//! The [`Coordinator`] makes all decisions of the protocol. This module carries them out: it sends the coordinator's
//! requests, feeds responses and timeouts back to it, and reports outcomes to the user.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::{ClientLibrary, ClientNode, ClientTimer, Connection};
use kvs_process::message::{Call, Traffic};
use kvs_process::model::transaction::{TransactionOp, TransactionReply};
use kvs_process::model::{KVSOperation, KVSResponse, Request, Response};
use kvs_process::process::{Context, NodeId};
use kvs_process::time::Span;
use serde::Serialize;

use super::TransactionOptions;
use super::bank::{self, Bank};
use super::coordinator::{Coordinator, NextAction};

/// The shortest pause before a client checks again whether another transaction has released its lock.
const LOCK_POLL_MIN_MS: u64 = 50;
/// The upper bound of the random time that is added to each such pause.
const LOCK_POLL_JITTER_MS: u32 = 100;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct TransactionClient {
    coordinator: Coordinator,
    bank: Bank,
}

impl TransactionClient {
    pub(super) fn new(options: TransactionOptions, timestamp_server: NodeId) -> Self {
        Self {
            coordinator: Coordinator::new(options, timestamp_server),
            bank: Bank::default(),
        }
    }

    /// Carries out the coordinator's actions, beginning with `next`, until a request is in flight or the user's queue
    /// is empty. `call` is the user's most recent call.
    fn drive(
        &mut self,
        mut next: NextAction,
        mut call: Arc<Call>,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        loop {
            next = match next {
                NextAction::Send(op @ TransactionOp::Timestamp) if self.coordinator.has_own_timestamps() => {
                    let timestamp = TransactionReply::Timestamp(cx.wall_clock().as_us());
                    self.coordinator
                        .on_response(&op, &KVSResponse::Transaction(timestamp), cx.now())
                }
                NextAction::Send(op) => {
                    let server = if op.key().is_some() {
                        call.to
                    } else {
                        Some(self.coordinator.timestamp_server())
                    };
                    let request = connection.new_request(KVSOperation::Transaction(op), cx);
                    connection.send(request, server, call, self, cx);
                    return;
                }
                NextAction::Report(id, outcome) => {
                    let next = self.coordinator.next_action(cx.now());
                    self.bank.continue_transfer(&outcome, connection.waiting_calls_mut());
                    connection.report(id, outcome, cx);
                    next
                }
                NextAction::Idle => {
                    let refuses_begin = self.coordinator.refuses_begin();
                    let Some(next_call) = self.bank.next_call(connection.waiting_calls_mut(), refuses_begin) else {
                        return;
                    };
                    call = next_call;
                    let request = connection.announce(call.op.clone(), cx);
                    self.coordinator.start_operation(request.id, request.op.clone());
                    self.coordinator.next_action(cx.now())
                }
            };
        }
    }
}

impl ClientLibrary for TransactionClient {
    fn start(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if let Some(call) = connection.waiting_calls_mut().front().cloned() {
            self.drive(NextAction::Idle, call, connection, cx);
        }
    }

    fn on_response(
        &mut self,
        from: NodeId,
        response: &Response,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        if !connection.accept(from, response) {
            return;
        }
        let Some(pending) = connection.pending_for(response.id) else {
            return;
        };
        let KVSOperation::Transaction(sent) = &pending.request.op else {
            return;
        };

        let next = self.coordinator.on_response(sent, &response.result, cx.now());
        if self.coordinator.is_waiting() {
            // Another transaction has the lock. Check again after a pause.
            let pause = Span::from_ms(LOCK_POLL_MIN_MS + u64::from(cx.random_below(LOCK_POLL_JITTER_MS)));
            cx.set_timer(ClientTimer::Retry, pause);
        } else if let Some(pending) = connection.take_pending(cx) {
            self.drive(next, pending.call, connection, cx);
        }
    }

    fn on_timeout(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if self.coordinator.is_waiting() {
            let next = self.coordinator.next_action(cx.now());
            if let Some(pending) = connection.take_pending(cx) {
                self.drive(next, pending.call, connection, cx);
            }
        } else if let Some(pending) = connection.retry(self, cx)
            && let KVSOperation::Transaction(sent) = &pending.request.op
        {
            let next = self.coordinator.on_give_up(sent, cx.now());
            self.drive(next, pending.call, connection, cx);
        }
    }

    fn random_operations(
        &mut self,
        traffic: Traffic,
        _connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) -> Vec<KVSOperation> {
        if self.coordinator.has_begun() {
            Vec::new()
        } else {
            bank::random_transaction(traffic, cx)
        }
    }

    fn call(&self, connection: &Connection) -> Option<Call> {
        // The client commits the remaining keys after it has reported the outcome. Those requests don't count as a call
        // in progress.
        if self.coordinator.has_operation() {
            connection.call()
        } else {
            None
        }
    }

    fn calls_of_traffic(&self, announced: &[Arc<Request>], connection: &Connection) -> Vec<Call> {
        let call = |op| Call { op, to: None };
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
