//! A user's CRDT converges under gossip, and each law that it breaks is named.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use kvs_zoo::Summary;
use kvs_zoo::backend::{Backend, Gossip, Sharded};
use kvs_zoo::lattice::{HybridTimestamp, Max, ReplicaId, UpDownCounter};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Routing;

use crate::{fails, passes};

const RIGHT: u8 = 0;
const ADDS: u8 = 1;
const OVERWRITES: u8 = 2;
const MISREPORTS: u8 = 3;
const SHRINKS: u8 = 4;
const SHARES_A_COUNT: u8 = 5;
const PANICS: u8 = 6;
const LIMITED: u8 = 7;

/// A counter with one count for each replica.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Counter<const BUG: u8>(BTreeMap<ReplicaId, u32>);

impl<const BUG: u8> Merge for Counter<BUG> {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        for (replica, count) in &other.0 {
            let mine = self.0.entry(*replica).or_default();
            *mine = match BUG {
                ADDS => *mine + count,
                OVERWRITES => *count,
                _ => (*mine).max(*count),
            };
        }
        assert!(BUG != PANICS || self.0.len() < 2, "two replicas");
        *self != before || BUG == MISREPORTS
    }
}

impl<const BUG: u8> Crdt for Counter<BUG> {
    type Update = u32;

    fn update(&mut self, amount: &u32, Replica { mut id, .. }: Replica) {
        if BUG == SHARES_A_COUNT {
            id.node = NodeId(0);
        }
        let count = self.0.entry(id).or_default();
        *count = if BUG == SHRINKS { *amount } else { *count + amount };
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        1 + random.below(3)
    }

    fn invariant(&self) -> Result<(), String> {
        if BUG == LIMITED && self.0.len() > 2 {
            Err("three counts".into())
        } else {
            Ok(())
        }
    }

    fn check_updates(&self, amounts: &[u32]) -> Result<(), String> {
        let is_right = self.0.values().sum::<u32>() == amounts.iter().sum::<u32>() || BUG == SHRINKS;
        if is_right { Ok(()) } else { Err("another sum".into()) }
    }
}

fn check<V: Crdt>() -> Result<Summary, Error> {
    hunt(&KVSServer::<V, _, _>::new(Gossip::default(), Sticky)).check(Guarantee::Convergence)
}

#[test]
fn right_value_passes_with_every_kind_of_gossip() {
    fn check(store: &KVSServer<Counter<RIGHT>, impl Backend<Counter<RIGHT>>, impl Routing>) {
        passes(
            hunt(store)
                .runs(30)
                .with(Fault::Wipe)
                .with(Fault::Roaming)
                .check(Guarantee::Convergence),
        );
    }
    check(&KVSServer::new(Gossip::default(), Sticky));
    check(&KVSServer::new(Gossip::default(), RoundRobin).journal());
    check(&KVSServer::new(Gossip::causal(), RoundRobin));
    check(
        &KVSServer::new(Sharded::new(2, Gossip::default()), Sticky)
            .replicas(2)
            .journal(),
    );
}

#[test]
fn each_broken_law_is_named() {
    fails(check::<Counter<ADDS>>(), "merge is not idempotent", 1);
    fails(check::<Counter<OVERWRITES>>(), "merge is not commutative", 2);
    fails(check::<Counter<MISREPORTS>>(), "returns true, but has not changed", 1);
    fails(
        check::<Counter<SHRINKS>>(),
        "is undone by a merge with the old value",
        2,
    );
}

#[test]
fn users_checks_and_panics_are_failures() {
    fails(
        check::<Counter<SHARES_A_COUNT>>(),
        "replicas agree on a wrong value: another sum",
        2,
    );
    fails(check::<Counter<LIMITED>>(), "the invariant is broken: three counts", 4);
    fails(check::<Counter<PANICS>>(), "panicked at tests", 2);
}

/// The `DomPair<VectorClock, SetUnion>` of the original KVS Zoo.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Pair(VectorClock, BTreeSet<u32>);

impl Merge for Pair {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        if self.0.happened_before(&other.0) {
            self.1.clear();
        }
        if !other.0.happened_before(&self.0) {
            self.1.extend(&other.1);
        }
        self.0.merge(&other.0);
        *self != before
    }
}

impl Crdt for Pair {
    type Update = u32;

    fn update(&mut self, value: &u32, replica: Replica) {
        self.0.bump(replica.id);
        self.1 = [*value].into();
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.unique()
    }
}

#[test]
fn dominating_pair_is_not_associative() {
    fails(check::<Pair>(), "merge is not associative", 3);
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Set(HashSet<u32>);

impl Serialize for Set {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&self.0)
    }
}

impl<'de> Deserialize<'de> for Set {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self(Vec::deserialize(deserializer)?.into_iter().collect()))
    }
}

impl Merge for Set {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.0.len();
        self.0.extend(&other.0);
        self.0.len() > before
    }
}

impl Crdt for Set {
    type Update = ();

    fn update(&mut self, (): &(), _replica: Replica) {
        self.0.extend(0..50);
    }

    fn random_update(_random: &mut Random<'_>) {}
}

#[test]
fn hash_set_is_refused_with_the_fix() {
    fails(check::<Set>(), "use `BTreeMap` and `BTreeSet`", 1);
}

#[test]
fn built_in_counter_converges() {
    let store = KVSServer::<UpDownCounter, _, _>::new(Gossip::default(), RoundRobin);
    passes(hunt(&store).runs(10).check(Guarantee::Convergence));
}

#[test]
fn built_in_counter_sums_the_updates_of_all_replicas() {
    let store = KVSServer::<UpDownCounter, _, _>::new(Gossip::default(), RoundRobin);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();

    cluster.client("Alice").at(NodeId(0)).update("likes", 5).unwrap();
    cluster.client("Bob").at(NodeId(1)).update("likes", -2).unwrap();
    cluster.settle().unwrap();

    let likes = cluster.client("Bob").at(NodeId(2)).value("likes").unwrap();
    assert_eq!(likes.unwrap().sum(), 3);
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Switch(Max<u32>);

impl Merge for Switch {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.merge(&other.0)
    }
}

impl Crdt for Switch {
    type Update = ();

    fn update(&mut self, (): &(), _: Replica) {
        self.0.0 += 1;
    }

    fn random_update(_: &mut Random<'_>) {}

    fn strings(&self) -> Option<Vec<Value>> {
        let position = if self.0.0.is_multiple_of(2) { "off" } else { "on" };
        Some(vec![Value::abridged(position)])
    }
}

#[test]
fn a_users_value_may_return_to_an_earlier_reading() {
    let store = KVSServer::<Switch, _, _>::new(Gossip::default(), RoundRobin);
    passes(hunt(&store).runs(10).check(Guarantee::Convergence));
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Latest(Max<(HybridTimestamp, ReplicaId, u32)>);

impl Merge for Latest {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.merge(&other.0)
    }
}

impl Crdt for Latest {
    type Update = u32;

    fn update(&mut self, value: &u32, replica: Replica) {
        self.0 = Max((replica.timestamp(), replica.id, *value));
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.unique()
    }

    fn timestamp(&self) -> Option<HybridTimestamp> {
        Some(self.0.0.0)
    }
}

/// The built-in registers use only what a user's type can use, too.
#[test]
fn users_register_gets_timestamps_of_the_hybrid_clock() {
    // With a timestamp from a slow wall clock, a merge with the old value would undo the update.
    let store = KVSServer::<Latest, _, _>::new(Gossip::default(), RoundRobin).journal();
    passes(hunt(&store).runs(30).check(Guarantee::Convergence));
}

/// A list whose order depends on the order of merges.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct List<const SORTS: bool>(Vec<u32>);

impl<const SORTS: bool> Merge for List<SORTS> {
    fn merge(&mut self, other: &Self) -> bool {
        let new: Vec<u32> = other.0.iter().copied().filter(|item| !self.0.contains(item)).collect();
        self.0.extend(&new);
        !new.is_empty()
    }
}

impl<const SORTS: bool> Crdt for List<SORTS> {
    type Update = u32;

    fn update(&mut self, item: &u32, _replica: Replica) {
        self.merge(&Self(vec![*item]));
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.unique()
    }

    fn reading(&self) -> Option<String> {
        let sorted: BTreeSet<_> = self.0.iter().collect();
        Some(if SORTS {
            format!("{sorted:?}")
        } else {
            format!("reads {:?}", self.0)
        })
    }
}

#[test]
fn a_crdt_is_compared_by_what_it_reads() {
    fn check<const SORTS: bool>() -> Result<Summary, Error> {
        hunt(&KVSServer::<List<SORTS>, _, _>::new(Gossip::default(), Sticky))
            .runs(10)
            .check(Guarantee::Convergence)
    }
    passes(check::<true>());
    fails(check::<false>(), "= reads [", 2);
}
