//! Transactions: what clients see, and what the judge finds.

use std::collections::BTreeMap;

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Reader};
use kvs_process::model::{KVSOperation, Outcome};
use kvs_sim::History;

use crate::helpers::run;
use crate::support::parse_schedule;

#[test]
fn transaction_commits_all_its_writes() {
    run("zoo transactions\n\
         C1: txn get x, put x=1, put y=2 expect ok\n\
         C2: txn get y expect 2, get x expect 1\n\
         C2: delete x expect ok\n\
         C1: get x expect none\n\
         expect snapshot-isolation holds");
}

#[test]
fn aborted_transaction_has_no_effect() {
    run("zoo transactions\n\
         C1: begin expect ok\n\
         C1: put x=1\n\
         C1: get x expect 1\n\
         C1: abort expect ok\n\
         C1: get x expect none\n\
         C1: commit expect refused");
}

/// Two clients read 100, and both add 10.
const TWO_RAISES: &str = "C1: put pay=100 expect ok\n\
                          C1: begin\n\
                          C2: begin\n\
                          C1: get pay expect 100\n\
                          C2: get pay expect 100\n\
                          C1: put pay=110\n\
                          C2: put pay=110\n\
                          C1: commit expect ok\n";

#[test]
fn conflict_check_prevents_lost_updates() {
    run(&format!(
        "zoo transactions\n{TWO_RAISES}C2: commit expect refused\nexpect snapshot-isolation holds"
    ));
    run(&format!(
        "zoo transactions check-conflicts=off\n{TWO_RAISES}C2: commit expect ok\n\
         expect read-committed holds\nexpect snapshot-isolation broken"
    ));
    run(&format!(
        "zoo transactions isolation=read-committed\n{TWO_RAISES}C2: commit expect ok\n\
         expect read-committed holds\nexpect snapshot-isolation broken"
    ));
}

/// Two doctors leave, each because the other one stays.
const NOBODY_ON_CALL: &str = "C1: txn put alice=on, put bob=on expect ok\n\
                              C1: begin\n\
                              C2: begin\n\
                              C1: get bob expect on\n\
                              C2: get alice expect on\n\
                              C1: put alice=off\n\
                              C2: put bob=off\n\
                              C1: commit expect ok\n";

#[test]
fn only_serializable_transactions_prevent_write_skew() {
    run(&format!(
        "zoo transactions\n{NOBODY_ON_CALL}C2: commit expect ok\n\
         expect snapshot-isolation holds\nexpect strictly-serializable broken"
    ));
    run(&format!(
        "zoo transactions isolation=serializable\n{NOBODY_ON_CALL}C2: commit expect refused\n\
         expect strictly-serializable holds"
    ));
}

/// Each transaction finds the other one's key missing, and creates its own.
const BOTH_CREATE: &str = "zoo transactions
                           C1: begin
                           C2: begin
                           C1: get y expect none
                           C2: get x expect none
                           C1: put x=1
                           C2: put y=1
                           C1: commit expect ok
                           C2: commit expect ok
                           C1: delete x expect ok\n";

#[test]
fn a_later_delete_hides_no_write_skew() {
    run(&format!(
        "{BOTH_CREATE}expect snapshot-isolation holds\nexpect strictly-serializable broken"
    ));
}

#[test]
fn a_later_delete_hides_no_lost_update() {
    run("zoo transactions check-conflicts=off
         C1: begin
         C2: begin
         C1: get n expect none
         C2: get n expect none
         C1: put n=1
         C2: put n=2
         C1: commit expect ok
         C2: commit expect ok
         C1: delete n expect ok
         expect snapshot-isolation broken");
}

#[test]
fn equal_timestamps_hide_no_lost_update() {
    run(
        "zoo transactions timestamps-from=clock latency-min=10ms latency-max=10ms
         run 1s
         C1: txn get n, put n=ann
         C2: txn get n, put n=bob
         run 3s
         expect snapshot-isolation broken",
    );
}

/// Both clients begin at the same instant, so the refused transaction's value replaces that of the committed one.
#[test]
fn a_refused_value_with_the_right_version_is_an_aborted_read() {
    run(
        "zoo transactions timestamps-from=clock clients=3 shards=1 latency-min=5ms latency-max=5ms
         run 2s
         C1: begin
         C2: begin
         C3: put y=other expect ok
         C1: put x=good
         C2: put x=bad
         C2: put y=bad
         C1: commit
         run 1ms
         C2: commit
         run 1s
         expect C1 ok
         expect C2 refused
         C3: get x expect bad
         expect read-committed broken",
    );
}

/// The export has no timestamps, and the bank writes the same balances again and again.
#[test]
fn exported_transactions_get_the_verdict_of_the_run() {
    let bank = "clients=4\ntraffic every 20ms keys 4 reads 30%\nrun 3s\ncut C1 | S1 S2 S3 T1\nrun 5s\nheal\nrun 3s";
    for (text, expected) in [
        (
            BOTH_CREATE.into(),
            "strict serializability is broken\n  write skew (G2)",
        ),
        (
            format!("zoo transactions check-conflicts=off\n{TWO_RAISES}C2: commit expect ok"),
            "lost update",
        ),
        (
            format!("zoo transactions\n{TWO_RAISES}C2: put pay=0\nC1: get pay expect 110"),
            "serializability holds",
        ),
        (
            format!("zoo transactions isolation=serializable {bank}"),
            "strict serializability holds",
        ),
    ] {
        let schedule = parse_schedule(&text).expect("a schedule");
        let mut export = String::new();
        let mut reader = Reader::default();
        kvs_sim::export::jepsen(&mut export, &schedule.config, &schedule.run(&mut ()).history).expect("a text");

        let history = reader
            .read(export.as_bytes())
            .and_then(|()| reader.finish())
            .expect("a history");
        let report = history
            .report(&CheckOptions::default(), Budget::LIVE, &mut |_| {})
            .expect("transactions");

        assert!(report.to_string().contains(expected), "{report}\n{export}");
    }
}

/// C1 is cut off for good after each event of its commit. C2 then finds both writes or none.
#[test]
fn other_clients_finish_what_a_dead_one_left() {
    for steps in 0..80 {
        run(&format!(
            "zoo transactions\n\
             C1: put a=0 expect ok\n\
             C1: txn put a=1, put b=1\n\
             step {steps}\n\
             cut C1 | S1 S2 S3 T1\n\
             run 5s\n\
             C2: txn get a, get b, put c=1\n\
             run 5s\n\
             expect C2 ok\n\
             expect strictly-serializable holds"
        ));
    }
}

/// Returns the sum that each committed read of all four accounts has found. An account starts with 100.
fn sums_of_all_accounts(history: &History) -> Vec<u32> {
    let mut balances: BTreeMap<_, Vec<u32>> = BTreeMap::new();
    let mut sums = Vec::new();
    for operation in history.operations() {
        let found = balances.entry(operation.client()).or_default();
        match (operation.op(), operation.ended.as_ref().map(|ended| &ended.outcome)) {
            (KVSOperation::Get(_), Some(Outcome::Ok(response))) => {
                let value = response.values().expect("a read").first();
                found.push(value.map_or(100, |value| value.as_str().parse().expect("a balance")));
            }
            (_, outcome) => {
                let is_whole = found.len() == 4 && outcome.is_some_and(Outcome::is_success);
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
fn bank_keeps_its_sum() {
    let schedule = parse_schedule(
        "zoo transactions clients=4\n\
         traffic every 20ms keys 4 reads 30%\n\
         run 5s\n\
         cut C1 | S1 S2 S3 T1\n\
         run 5s\n\
         heal\n\
         run 5s",
    )
    .expect("a schedule");
    let run = schedule.run(&mut ());

    let sums = sums_of_all_accounts(&run.history);
    assert!(sums.len() > 10, "{sums:?}");
    assert!(sums.iter().all(|sum| *sum == 400), "{sums:?}");
}
