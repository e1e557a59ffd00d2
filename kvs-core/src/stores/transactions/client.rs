//! The client library of the store: it sends what the coordinator asks for, and tells the user what that concludes.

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
use super::coordinator::{Coordinator, Next};

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct TransactionClient {
    coordinator: Coordinator,
    bank: Bank,
}

impl TransactionClient {
    pub(super) fn new(options: TransactionOptions, timestamp_server: NodeId) -> Self {
        Self { coordinator: Coordinator::new(options, timestamp_server), bank: Bank::default() }
    }

    /// Takes the next steps of a transaction, until one needs a response. `call` is the user's latest one.
    fn go_on(
        &mut self,
        mut next: Next,
        mut call: Arc<Call>,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        loop {
            next = match next {
                Next::Ask(op @ TransactionOp::Timestamp) if self.coordinator.has_own_timestamps() => {
                    let timestamp = TransactionReply::Timestamp(cx.wall_clock().as_us());
                    self.coordinator.answered(&op, &KVSResponse::Transaction(timestamp), cx.now())
                }
                Next::Ask(op) => {
                    let server = if op.key().is_some() { call.to } else { Some(self.coordinator.timestamp_server()) };
                    let request = connection.new_request(KVSOperation::Transaction(op), cx);
                    connection.send(request, server, call, self, cx);
                    return;
                }
                Next::End(id, outcome) => {
                    let next = self.coordinator.next(cx.now());
                    self.bank.continue_transfer(&outcome, connection.waiting());
                    connection.report(id, outcome, cx);
                    next
                }
                Next::Idle => {
                    let refuses_begin = self.coordinator.refuses_begin();
                    let Some(next_call) = self.bank.next_call(connection.waiting(), refuses_begin) else { return };
                    call = next_call;
                    let request = connection.announce(call.op.clone(), cx);
                    self.coordinator.begin(request.id, request.op.clone());
                    self.coordinator.next(cx.now())
                }
            };
        }
    }
}

impl ClientLibrary for TransactionClient {
    fn start(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if let Some(call) = connection.waiting().front().cloned() {
            self.go_on(Next::Idle, call, connection, cx);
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
        let Some(KVSOperation::Transaction(asked)) =
            connection.pending_for(response.id).map(|pending| &pending.request.op)
        else {
            return;
        };
        let next = self.coordinator.answered(asked, &response.result, cx.now());
        if self.coordinator.is_waiting() {
            // Another transaction has the lock. The retry timer asks again.
            let pause = Span::from_ms(50 + u64::from(cx.random_below(100)));
            cx.set_timer(ClientTimer::Retry, pause);
        } else if let Some(pending) = connection.take_pending(cx) {
            self.go_on(next, pending.call, connection, cx);
        }
    }

    fn on_timeout(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if self.coordinator.is_waiting() {
            let next = self.coordinator.next(cx.now());
            if let Some(pending) = connection.take_pending(cx) {
                self.go_on(next, pending.call, connection, cx);
            }
        } else if let Some(pending) = connection.retry(self, cx)
            && let KVSOperation::Transaction(asked) = &pending.request.op
        {
            let next = self.coordinator.gave_up(asked, cx.now());
            self.go_on(next, pending.call, connection, cx);
        }
    }

    fn random_operations(
        &mut self,
        traffic: Traffic,
        _connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) -> Vec<KVSOperation> {
        if self.coordinator.has_begun() { Vec::new() } else { bank::random_transaction(traffic, cx) }
    }

    fn call(&self, connection: &Connection) -> Option<Call> {
        // After the user has its outcome, the client still commits the other keys.
        if self.coordinator.has_operation() { connection.call() } else { None }
    }

    fn calls_of_traffic(&self, announced: &[Arc<Request>], connection: &Connection) -> Vec<Call> {
        let call = |op| Call { op, to: None };
        if let Some(transfer) = self.bank.transfer() {
            return vec![call(transfer)];
        }
        let announced = announced.iter().map(|request| &request.op);
        announced.chain(connection.waiting_operations()).cloned().map(call).collect()
    }

    fn is_in_transaction(&self) -> bool {
        self.coordinator.has_begun()
    }
}
