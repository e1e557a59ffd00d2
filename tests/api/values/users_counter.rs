//! The search passes a user's correct CRDT, here a counter, and names each bug that is planted in it.

use kvs_zoo::backend::{Gossip, Sharded};
use kvs_zoo::lattice::ReplicaId;
use kvs_zoo::prelude::*;
use kvs_zoo::{Summary, Testable};

use super::check_convergence;
use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

// The bugs of `Counter`. A const parameter can't be an enum.
const RIGHT: u8 = 0;
const MERGE_ADDS: u8 = 1;
const MERGE_OVERWRITES: u8 = 2;
const ALWAYS_REPORTS_A_CHANGE: u8 = 3;
const UPDATE_OVERWRITES: u8 = 4;
const SHARES_A_COUNT: u8 = 5;
const MERGE_PANICS: u8 = 6;
const ALLOWS_ONLY_TWO_COUNTS: u8 = 7;

/// A counter with one count for each replica.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Counter<const BUG: u8> {
    counts: BTreeMap<ReplicaId, u32>,
}

impl<const BUG: u8> Merge for Counter<BUG> {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        for (replica, count) in &other.counts {
            let mine = self.counts.entry(*replica).or_default();
            *mine = match BUG {
                MERGE_ADDS => *mine + count,
                MERGE_OVERWRITES => *count,
                _ => (*mine).max(*count),
            };
        }
        assert!(BUG != MERGE_PANICS || self.counts.len() < 2, "two replicas");
        *self != before || BUG == ALWAYS_REPORTS_A_CHANGE
    }
}

impl<const BUG: u8> Crdt for Counter<BUG> {
    type Update = u32;

    fn update(&mut self, amount: &u32, Replica { mut id, .. }: Replica) {
        if BUG == SHARES_A_COUNT {
            id.node = NodeId(0);
        }
        let count = self.counts.entry(id).or_default();
        *count = if BUG == UPDATE_OVERWRITES {
            *amount
        } else {
            *count + amount
        };
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        1 + random.below(3)
    }

    fn invariant(&self) -> Result<(), String> {
        if BUG == ALLOWS_ONLY_TWO_COUNTS && self.counts.len() > 2 {
            Err("three counts".into())
        } else {
            Ok(())
        }
    }

    fn check_updates(&self, amounts: &[u32]) -> Result<(), String> {
        let is_right = self.counts.values().sum::<u32>() == amounts.iter().sum::<u32>() || BUG == UPDATE_OVERWRITES;
        if is_right { Ok(()) } else { Err("another sum".into()) }
    }
}

/// Also wipes disks, and lets clients roam between servers.
fn check_with_more_faults(store: &impl Testable) -> Result<Summary, Error> {
    hunt(store)
        .runs(30)
        .with(Fault::Wipe)
        .with(Fault::Roaming)
        .check(Guarantee::Convergence)
}

#[test]
fn correct_counter_converges_with_every_kind_of_gossip() {
    type Store<B, R> = KVSServer<Counter<RIGHT>, B, R>;
    let plain = Store::new(Gossip::default(), Sticky);
    let journaled = Store::new(Gossip::default(), RoundRobin).journal();
    let causal = Store::new(Gossip::causal(), RoundRobin);
    let sharded = Store::new(Sharded::new(2, Gossip::default()), Sticky)
        .replicas(2)
        .journal();

    assert_passes(check_with_more_faults(&plain));
    assert_passes(check_with_more_faults(&journaled));
    assert_passes(check_with_more_faults(&causal));
    assert_passes(check_with_more_faults(&sharded));
}

#[test]
fn merge_that_adds_is_not_idempotent() {
    let failure = failure_of(check_convergence::<Counter<MERGE_ADDS>>());

    assert_contains(failure.reason(), "merge is not idempotent");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn merge_that_overwrites_is_not_commutative() {
    let failure = failure_of(check_convergence::<Counter<MERGE_OVERWRITES>>());

    assert_contains(failure.reason(), "merge is not commutative");
    assert_inputs_at_most(&failure, 2);
}

#[test]
fn merge_must_report_only_real_changes() {
    let failure = failure_of(check_convergence::<Counter<ALWAYS_REPORTS_A_CHANGE>>());

    assert_contains(failure.reason(), "returns true, but has not changed");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn update_must_not_lower_a_count() {
    let failure = failure_of(check_convergence::<Counter<UPDATE_OVERWRITES>>());

    assert_contains(failure.reason(), "is undone by a merge with the old value");
    assert_inputs_at_most(&failure, 2);
}

#[test]
fn lost_update_fails_the_users_check_of_the_sum() {
    let failure = failure_of(check_convergence::<Counter<SHARES_A_COUNT>>());

    assert_contains(failure.reason(), "replicas agree on a wrong value: another sum");
    assert_inputs_at_most(&failure, 2);
}

#[test]
fn broken_invariant_of_the_value_fails_the_run() {
    let failure = failure_of(check_convergence::<Counter<ALLOWS_ONLY_TWO_COUNTS>>());

    assert_contains(failure.reason(), "the invariant is broken: three counts");
    assert_inputs_at_most(&failure, 4);
}

#[test]
fn panic_in_merge_fails_the_run() {
    let failure = failure_of(check_convergence::<Counter<MERGE_PANICS>>());

    assert_contains(failure.reason(), "panicked at tests");
    assert_inputs_at_most(&failure, 2);
}
