//! The lock of the chapter "Consensus at work". It is granted as a lease, with a fencing token that grows with each
//! holder.

use kvs_book::lock::{Acquire, Lock, server};
use kvs_zoo::backend::{MultiPaxos, Raft};
use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;

#[test]
fn the_lock_runs_on_raft_and_on_paxos() {
    // ANCHOR: protocols
    let on_raft = KVSServer::<Lock, _, _>::new(Raft, Leader);
    let on_paxos = KVSServer::<Lock, _, _>::new(MultiPaxos, Sticky);
    // ANCHOR_END: protocols

    hunt(&on_raft).runs(10).check(Guarantee::Linearizability).unwrap();
    hunt(&on_paxos).runs(10).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn clock_that_is_an_hour_ahead_takes_the_lock_away_for_an_hour() {
    const HOUR_MS: u64 = 3_600_000;
    let mut lock = Lock::default();
    let mut acquire = |ms| lock.apply_command(&Acquire(Time::ZERO + Span::from_ms(ms)));

    assert_eq!(acquire(0), Some(1), "the first holder gets token 1");
    assert_eq!(acquire(100), None, "the lease is running");
    assert_eq!(acquire(HOUR_MS + 200), Some(2), "the wrong time ends the lease");
    assert_eq!(acquire(HOUR_MS), None, "an hour later, the lock is still taken");
    assert_eq!(acquire(HOUR_MS + 2_000), Some(3), "the lease of 1 s has ended");
}

#[test]
fn the_check_of_tokens_keeps_a_former_holder_out_whatever_the_clocks_say() {
    hunt(&server()).runs(50).check_invariants().unwrap();
}

#[test]
fn without_the_check_of_tokens_a_former_holder_gets_in() {
    let error = hunt(&server().option("check-tokens", "off")).check_invariants().unwrap_err();

    assert!(error.failure().unwrap().reason().contains("was accepted after"), "{error}");
}
