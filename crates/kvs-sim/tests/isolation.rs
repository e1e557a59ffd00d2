//! The isolation anomalies of concurrent transactions, such as lost updates and write skew.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

mod atomicity;
mod export;

use crate::helpers::run;

/// Two clients read 100, and both add 10.
const TWO_RAISES: &str = "C1: put pay=100 expect ok
    C1: begin
    C2: begin
    C1: get pay expect 100
    C2: get pay expect 100
    C1: put pay=110
    C2: put pay=110
    C1: commit expect ok";

#[test]
fn conflict_check_prevents_lost_updates() {
    run(&format!(
        "zoo transactions
         {TWO_RAISES}
         C2: commit expect refused
         expect snapshot-isolation holds"
    ));
}

#[test]
fn update_is_lost_without_the_conflict_check() {
    run(&format!(
        "zoo transactions check-conflicts=off
         {TWO_RAISES}
         C2: commit expect ok
         expect read-committed holds
         expect snapshot-isolation broken"
    ));
}

#[test]
fn read_committed_allows_lost_updates() {
    run(&format!(
        "zoo transactions isolation=read-committed
         {TWO_RAISES}
         C2: commit expect ok
         expect read-committed holds
         expect snapshot-isolation broken"
    ));
}

/// Two doctors leave, each because the other one stays.
const NOBODY_ON_CALL: &str = "C1: txn put alice=on, put bob=on expect ok
    C1: begin
    C2: begin
    C1: get bob expect on
    C2: get alice expect on
    C1: put alice=off
    C2: put bob=off
    C1: commit expect ok";

#[test]
fn snapshot_isolation_allows_write_skew() {
    run(&format!(
        "zoo transactions
         {NOBODY_ON_CALL}
         C2: commit expect ok
         expect snapshot-isolation holds
         expect strictly-serializable broken"
    ));
}

#[test]
fn serializable_transactions_prevent_write_skew() {
    run(&format!(
        "zoo transactions isolation=serializable
         {NOBODY_ON_CALL}
         C2: commit expect refused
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
    C1: delete x expect ok";

#[test]
fn write_skew_is_detected_despite_a_later_delete() {
    run(&format!(
        "{BOTH_CREATE}
         expect snapshot-isolation holds
         expect strictly-serializable broken"
    ));
}

#[test]
fn lost_update_is_detected_despite_a_later_delete() {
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
fn lost_update_is_detected_despite_equal_timestamps() {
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
fn read_of_an_aborted_write_is_detected_despite_equal_timestamps() {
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
