//! A transaction takes effect completely or not at all.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use std::collections::BTreeMap;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_sim::History;

use crate::helpers::run;

#[test]
fn transaction_commits_all_its_writes() {
    run("zoo transactions
         C1: txn get x, put x=1, put y=2 expect ok
         C2: txn get y expect 2, get x expect 1
         C2: delete x expect ok
         C1: get x expect none
         expect snapshot-isolation holds");
}

#[test]
fn aborted_transaction_has_no_effect() {
    run("zoo transactions
         C1: begin expect ok
         C1: put x=1
         C1: get x expect 1
         C1: abort expect ok
         C1: get x expect none
         C1: commit expect refused");
}

/// C1 is cut off for good after each event of its commit. C2 then finds both writes or none.
#[test]
fn transaction_is_atomic_if_its_client_is_cut_off_at_any_step() {
    for steps in 0..80 {
        run(&format!(
            "zoo transactions
             C1: put a=0 expect ok
             C1: txn put a=1, put b=1
             step {steps}
             cut C1 | S1 S2 S3 T1
             run 5s
             C2: txn get a, get b, put c=1
             run 5s
             expect C2 ok
             expect strictly-serializable holds"
        ));
    }
}

const ACCOUNTS: usize = 4;
const OPENING_BALANCE: u32 = 100;

/// Returns the sum that each committed read of all accounts has found.
fn sums_of_all_accounts(history: &History) -> Vec<u32> {
    let mut balances: BTreeMap<_, Vec<u32>> = BTreeMap::new();
    let mut sums = Vec::new();
    for operation in history.operations() {
        let found = balances.entry(operation.client()).or_default();
        match (operation.op(), operation.ended.as_ref().map(|ended| &ended.outcome)) {
            (KVSOperation::Get(_), Some(Outcome::Ok(response))) => {
                let value = response.values().expect("a read").first();
                found.push(value.map_or(OPENING_BALANCE, |value| value.as_str().parse().expect("a balance")));
            }
            (_, outcome) => {
                let is_whole = found.len() == ACCOUNTS && outcome.is_some_and(Outcome::is_success);
                if is_whole {
                    sums.push(found.iter().sum());
                }
                found.clear();
            }
        }
    }
    sums
}

/// Random traffic moves money between accounts. Each read of all accounts finds the same sum, even if clients are cut
/// off in the middle of a transfer.
#[test]
fn random_transfers_preserve_the_total_balance() {
    let outcome = run("zoo transactions clients=4
        traffic every 20ms keys 4 reads 30%
        run 5s
        cut C1 | S1 S2 S3 T1
        run 5s
        heal
        run 5s");

    let sums = sums_of_all_accounts(&outcome.history);
    let total: u32 = [OPENING_BALANCE; ACCOUNTS].iter().sum();
    assert!(sums.len() > 10, "too few reads of all accounts: {sums:?}");
    assert_eq!(sums, vec![total; sums.len()]);
}
