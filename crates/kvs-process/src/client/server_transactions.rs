//! The client library for stores whose servers run the transactions.
//!
//! The client doesn't coordinate anything: it sends begin, commit and abort like any other operation. It only tracks
//! whether a transaction is open, so that random traffic can wrap its reads and writes in transactions.

use alloc::vec::Vec;

use serde::Serialize;

use super::{ClientLibrary, ClientNode, Connection};
use crate::message::Traffic;
use crate::model::transaction::TransactionOp;
use crate::model::{KVSOperation, KVStoreError, Outcome, Response};
use crate::process::{Context, NodeId};

/// While a transaction is open, a randomly generated operation is a commit with probability `1 / COMMIT_ONE_IN`.
const COMMIT_ONE_IN: u32 = 3;

/// A [`ClientLibrary`] that tracks whether its client has a transaction open.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct ServerTransactions {
    /// Whether this client has a transaction open, as far as it knows.
    is_in_transaction: bool,
}

impl ClientLibrary for ServerTransactions {
    fn on_response(
        &mut self,
        from: NodeId,
        response: &Response,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        if let Some(pending) = connection.pending_for(response.id) {
            match (&pending.request.op, response.result.refusal()) {
                (KVSOperation::Transaction(TransactionOp::Begin), None) => self.is_in_transaction = true,
                (KVSOperation::Transaction(TransactionOp::Begin), Some(_)) => {}
                (KVSOperation::Transaction(_), _) | (_, Some(KVStoreError::NoTransaction)) => {
                    self.is_in_transaction = false;
                }
                _ => {}
            }
        }

        if let Some(result) = connection.collect(from, response, cx) {
            connection.succeed(result, cx);
        }
    }

    fn on_timeout(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        let Some(pending) = connection.retry(self, cx) else {
            return;
        };

        // Start a new session even if only a read has timed out, so that a delayed begin or abort from this session
        // can't affect a later transaction.
        connection.start_session();
        self.is_in_transaction = false;

        let outcome = if pending.request.op.is_write() {
            Outcome::Maybe
        } else {
            Outcome::Unavailable
        };
        connection.report(pending.request.id, outcome, cx);
    }

    fn random_operations(
        &mut self,
        traffic: Traffic,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) -> Vec<KVSOperation> {
        let key = cx.random_below(traffic.keys) + 1;
        let is_read = cx.random_below(100) < traffic.reads_percent;

        if !self.is_in_transaction {
            return vec![KVSOperation::Transaction(TransactionOp::Begin)];
        }
        if cx.random_below(COMMIT_ONE_IN) == 0 {
            return vec![KVSOperation::Transaction(TransactionOp::Commit)];
        }
        connection
            .generate_operation(key, is_read, cx.me())
            .into_iter()
            .collect()
    }

    fn is_in_transaction(&self) -> bool {
        self.is_in_transaction
    }
}
