//! Random traffic for transactions: transfers between accounts, and reads of all accounts. The sum of the balances
//! never changes, if the store isolates transactions.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

use super::{Call, Client, Traffic};
use crate::model::transaction::TransactionOp;
use crate::model::{KVSOperation, Key, Outcome, Request, Value};
use crate::process::Context;

/// The maximum number of accounts that one transaction reads.
const READ_AT_ONCE: u32 = 16;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Transfer {
    accounts: [Key; 2],
    amount: u32,
    /// The balances that the client has read so far.
    balances: Vec<u32>,
}

impl Client {
    /// Begins a random transaction.
    pub(super) fn begin_at_bank(&mut self, Traffic { keys, reads_percent, .. }: Traffic, cx: &mut Context<'_, Client>) {
        let account = |number: u32| Key::new(&format!("k{}", number % keys.max(1) + 1)).ok();
        let reads = cx.random_below(100) < reads_percent || keys < 2;
        let first = cx.random_below(keys.max(1));
        let accounts: Vec<Key> = if reads {
            (0..keys.min(READ_AT_ONCE)).filter_map(account).collect()
        } else {
            [first, first + 1 + cx.random_below(keys - 1)].into_iter().filter_map(account).collect()
        };
        if let ([from, to], false) = (&accounts[..], reads) {
            let accounts = [from.clone(), to.clone()];
            let transfer = TransactionOp::Transfer { amount: 1 + cx.random_below(20), accounts };
            self.waiting.push_back(call(KVSOperation::Transaction(transfer)));
        } else {
            self.waiting.push_back(call(KVSOperation::Transaction(TransactionOp::Begin)));
            self.waiting.extend(accounts.into_iter().map(KVSOperation::Get).map(call));
            self.waiting.push_back(call(KVSOperation::Transaction(TransactionOp::Commit)));
        }
        self.begin_next(cx);
    }

    /// Returns the user's next order, if one waits. A transfer becomes the operations with which it begins.
    pub(super) fn next_order(&mut self) -> Option<Arc<Call>> {
        let next = self.waiting.pop_front()?;
        // Another transaction begins.
        self.transfer.take_if(|_| next.op == KVSOperation::Transaction(TransactionOp::Begin));
        let KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts }) = &next.op else {
            return Some(next);
        };
        // Only the refusal is left of such a transfer. Its commit would end the transaction that is open.
        if self.coordinator.as_ref().is_some_and(|coordinator| coordinator.refuses_begin()) {
            return Some(call(KVSOperation::Transaction(TransactionOp::Begin)));
        }
        for account in accounts.iter().rev() {
            self.waiting.push_front(call(KVSOperation::Get(account.clone())));
        }
        self.transfer = Some(Transfer { accounts: accounts.clone(), amount: *amount, balances: Vec::new() });
        Some(call(KVSOperation::Transaction(TransactionOp::Begin)))
    }

    /// Returns the orders of the transaction that random traffic has just begun with these requests.
    pub fn orders_of_traffic(&self, begun: &[Arc<Request>]) -> Vec<KVSOperation> {
        if let Some(Transfer { accounts, amount, .. }) = &self.transfer {
            let (amount, accounts) = (*amount, accounts.clone());
            return [KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts })].into();
        }
        let begun = begun.iter().map(|request| &request.op);
        begun.chain(self.waiting.iter().map(|call| &call.op)).cloned().collect()
    }

    /// Continues a transfer when both balances are known.
    pub(super) fn continue_transfer(&mut self, outcome: &Outcome) {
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
            self.waiting.push_front(call(op));
        }
    }
}

fn call(op: KVSOperation) -> Arc<Call> {
    Call { op, to: None }.into()
}
