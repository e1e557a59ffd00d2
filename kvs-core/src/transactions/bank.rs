//! A bank workload for transactions: transfers between accounts, and reads of all accounts. If the store isolates
//! transactions, the sum of the balances never changes.
//!
//! What a transfer writes depends on what it reads, so [`Bank`] adds its operations to the client's queue in two
//! stages: first the reads of both balances, and then the writes and the commit.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::{ClientNode, Connection};
use kvs_process::message::{Call, Traffic};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::process::Context;
use serde::Serialize;

/// The maximum number of accounts that one transaction reads.
const READS_MAX: u32 = 16;
/// The largest amount that a random transfer moves.
const AMOUNT_MAX: u32 = 20;

/// Turns a transfer into the operations of its transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Bank {
    /// The transfer whose balances are being read.
    transfer: Option<Transfer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Transfer {
    /// The account that pays, and the account that receives.
    accounts: [Key; 2],
    amount: u32,
    /// The balances that the client has read so far.
    balances: Vec<u32>,
}

/// Returns a transfer, or a transaction that reads the accounts.
pub(super) fn random_transaction(
    traffic: Traffic,
    connection: &Connection,
    cx: &mut Context<'_, ClientNode>,
) -> Vec<KVSOperation> {
    let Traffic {
        keys, reads_percent, ..
    } = traffic;
    let account = |number: u32| connection.traffic_key(number % keys.max(1) + 1);
    let is_read_only = cx.random_below(100) < reads_percent || keys < 2;
    let first = cx.random_below(keys.max(1));
    if !is_read_only {
        let accounts = [account(first), account(first + 1 + cx.random_below(keys - 1))];
        let amount = 1 + cx.random_below(AMOUNT_MAX);
        return vec![KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts })];
    }

    let mut operations = vec![KVSOperation::Transaction(TransactionOp::Begin)];
    operations.extend((0..keys.min(READS_MAX)).map(account).map(KVSOperation::Get));
    operations.push(KVSOperation::Transaction(TransactionOp::Commit));
    operations
}

impl Bank {
    /// Returns the transfer whose balances are being read.
    pub(super) fn transfer(&self) -> Option<KVSOperation> {
        let Transfer { accounts, amount, .. } = self.transfer.as_ref()?;
        Some(KVSOperation::Transaction(TransactionOp::Transfer {
            amount: *amount,
            accounts: accounts.clone(),
        }))
    }

    /// Takes the next call from the `waiting` queue. If that call is a transfer, returns a `Begin` instead and queues
    /// reads of both accounts.
    ///
    /// `refuses_begin` means that a `Begin` would be refused because another transaction is still open.
    pub(super) fn next_call(&mut self, waiting: &mut VecDeque<Arc<Call>>, refuses_begin: bool) -> Option<Arc<Call>> {
        let next = waiting.pop_front()?;
        // A new transaction abandons any unfinished transfer.
        if next.op == KVSOperation::Transaction(TransactionOp::Begin) {
            self.transfer = None;
        }
        let KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts }) = &next.op else {
            return Some(next);
        };

        // Another transaction is still open, so issue only the `Begin` and let the user see it refused. The transfer's
        // other operations would join the open transaction and commit it.
        if refuses_begin {
            return Some(call(KVSOperation::Transaction(TransactionOp::Begin)));
        }
        for account in accounts.iter().rev() {
            waiting.push_front(call(KVSOperation::Get(account.clone())));
        }
        self.transfer = Some(Transfer {
            accounts: accounts.clone(),
            amount: *amount,
            balances: Vec::new(),
        });
        Some(call(KVSOperation::Transaction(TransactionOp::Begin)))
    }

    /// Feeds the outcome of an operation to the current transfer. Queues the writes once both balances are known, or an
    /// abort if the operation has failed.
    pub(super) fn continue_transfer(&mut self, outcome: &Outcome, waiting: &mut VecDeque<Arc<Call>>) {
        let Some(transfer) = &mut self.transfer else { return };
        let balance = match outcome {
            Outcome::Ok(response) => match response.values() {
                // An account that was never written has its initial balance.
                Some([]) => Some(Traffic::FIRST_BALANCE),
                Some([value, ..]) => value.as_str().parse().ok(),
                // This is not the response to a read, so it has no balance. The response to the transfer's `Begin` is
                // one example.
                None => return,
            },
            _ => None,
        };

        let ops = match balance {
            Some(balance) => {
                transfer.balances.push(balance);
                let [payer, payee] = transfer.balances[..] else { return };
                transfer.writes_and_commit(payer, payee)
            }
            None => vec![KVSOperation::Transaction(TransactionOp::Abort)],
        };
        self.transfer = None;
        for op in ops.into_iter().rev() {
            waiting.push_front(call(op));
        }
    }
}

impl Transfer {
    /// Returns the writes of both new balances, followed by a commit. The amount is reduced if it would overdraw the
    /// payer's account or overflow the payee's.
    fn writes_and_commit(&self, payer_balance: u32, payee_balance: u32) -> Vec<KVSOperation> {
        let [payer, payee] = &self.accounts;
        let mut operations = Vec::new();
        // If both accounts were the same, the second write would replace the first and create money.
        if payer != payee {
            let amount = self.amount.min(payer_balance).min(u32::MAX - payee_balance);
            for (account, balance) in [(payer, payer_balance - amount), (payee, payee_balance + amount)] {
                if let Ok(value) = Value::new(&format!("{balance}")) {
                    operations.push(KVSOperation::Put(account.clone(), value));
                }
            }
        }
        operations.push(KVSOperation::Transaction(TransactionOp::Commit));
        operations
    }
}

fn call(op: KVSOperation) -> Arc<Call> {
    Call { op, to: None }.into()
}
