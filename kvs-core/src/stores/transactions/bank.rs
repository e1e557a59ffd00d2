//! Random traffic for transactions: transfers between accounts, and reads of all accounts. The sum of the balances
//! never changes, if the store isolates transactions.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::{Call, Traffic};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Outcome, Value, numbered_key};
use kvs_process::process::Context;
use serde::Serialize;

/// The maximum number of accounts that one transaction reads.
const READ_AT_ONCE: u32 = 16;

/// Turns a transfer into the operations of its transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Bank {
    /// The transfer whose balances are being read.
    transfer: Option<Transfer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Transfer {
    accounts: [Key; 2],
    amount: u32,
    /// The balances that the client has read so far.
    balances: Vec<u32>,
}

/// Returns a transfer, or a transaction that reads the accounts.
pub(super) fn random_transaction(traffic: Traffic, cx: &mut Context<'_, ClientNode>) -> Vec<KVSOperation> {
    let Traffic { keys, reads_percent, .. } = traffic;
    let account = |number: u32| numbered_key(number % keys.max(1) + 1);
    let reads = cx.random_below(100) < reads_percent || keys < 2;
    let first = cx.random_below(keys.max(1));
    if !reads {
        let accounts = [account(first), account(first + 1 + cx.random_below(keys - 1))];
        let amount = 1 + cx.random_below(20);
        return vec![KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts })];
    }
    let mut operations = vec![KVSOperation::Transaction(TransactionOp::Begin)];
    operations.extend((0..keys.min(READ_AT_ONCE)).map(account).map(KVSOperation::Get));
    operations.push(KVSOperation::Transaction(TransactionOp::Commit));
    operations
}

impl Bank {
    /// Returns the transfer whose balances are being read.
    pub(super) fn transfer(&self) -> Option<KVSOperation> {
        let Transfer { accounts, amount, .. } = self.transfer.as_ref()?;
        Some(KVSOperation::Transaction(TransactionOp::Transfer { amount: *amount, accounts: accounts.clone() }))
    }

    /// Takes the user's next call, if one waits. A transfer becomes the operations with which it begins.
    pub(super) fn next_call(&mut self, waiting: &mut VecDeque<Arc<Call>>, refuses_begin: bool) -> Option<Arc<Call>> {
        let next = waiting.pop_front()?;
        // Another transaction begins.
        self.transfer.take_if(|_| next.op == KVSOperation::Transaction(TransactionOp::Begin));
        let KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts }) = &next.op else {
            return Some(next);
        };
        // Only the refusal is left of such a transfer. Its commit would end the transaction that is open.
        if refuses_begin {
            return Some(call(KVSOperation::Transaction(TransactionOp::Begin)));
        }
        for account in accounts.iter().rev() {
            waiting.push_front(call(KVSOperation::Get(account.clone())));
        }
        self.transfer = Some(Transfer { accounts: accounts.clone(), amount: *amount, balances: Vec::new() });
        Some(call(KVSOperation::Transaction(TransactionOp::Begin)))
    }

    /// Continues a transfer when both balances are known.
    pub(super) fn continue_transfer(&mut self, outcome: &Outcome, waiting: &mut VecDeque<Arc<Call>>) {
        let Some(transfer) = &mut self.transfer else { return };
        let values = match outcome {
            Outcome::Ok(response) => response.values(),
            _ => None,
        };
        // Begin and Commit return no values.
        let balance = match (values, outcome) {
            (Some([]), _) => Some(Traffic::FIRST_BALANCE),
            (Some([value, ..]), _) => value.as_str().parse().ok(),
            (None, Outcome::Ok(_)) => return,
            (None, _) => None,
        };
        transfer.balances.extend(balance);
        let ops = match (balance, &transfer.balances[..]) {
            (None, _) => [KVSOperation::Transaction(TransactionOp::Abort)].into(),
            // Two writes of one account would keep only the second.
            (_, [_, _]) if transfer.accounts[0] == transfer.accounts[1] => {
                [KVSOperation::Transaction(TransactionOp::Commit)].into()
            }
            (_, [from, to]) => {
                let amount = transfer.amount.min(*from).min(u32::MAX - to);
                let balances = transfer.accounts.iter().zip([from - amount, to + amount]);
                let puts = balances.filter_map(|(key, balance)| {
                    Some(KVSOperation::Put(key.clone(), Value::new(&format!("{balance}")).ok()?))
                });
                puts.chain([KVSOperation::Transaction(TransactionOp::Commit)]).collect::<Vec<_>>()
            }
            _ => return,
        };
        self.transfer = None;
        for op in ops.into_iter().rev() {
            waiting.push_front(call(op));
        }
    }
}

fn call(op: KVSOperation) -> Arc<Call> {
    Call { op, to: None }.into()
}
