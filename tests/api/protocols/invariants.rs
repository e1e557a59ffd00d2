//! A user's own invariants over the states of all servers.

use kvs_process::store::ClusterConfig;
use kvs_sim::explore;
use kvs_zoo::Summary;
use kvs_zoo::prelude::*;

use super::{Central, RIGHT, TWO_LEADERS};
use crate::{assert_contains, fails};

/// Crashes one of three servers, and returns the name of the invariant that breaks. Each of the two invariants needs
/// the given number of servers to be up.
fn broken_by_a_crash(first: usize, second: usize) -> Option<&'static str> {
    fn at_least(needed: usize, up: usize) -> Result<(), String> {
        if up >= needed {
            Ok(())
        } else {
            Err("too few are up".into())
        }
    }
    let store = Servers::<Central<KeyValue, RIGHT>>::new(3)
        .invariant("first", move |up| at_least(first, up.len()))
        .invariant("second", move |up| at_least(second, up.len()));
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();

    let result = cluster
        .crash(NodeId(2))
        .and_then(|()| cluster.run_for(Duration::from_secs(1)));
    result.err().map(|error| error.failure().unwrap().name())
}

#[test]
fn invariants_add_up_and_a_failure_names_the_one_that_breaks() {
    assert_eq!(broken_by_a_crash(3, 0), Some("first"));
    assert_eq!(broken_by_a_crash(0, 3), Some("second"));
    assert_eq!(broken_by_a_crash(2, 2), None);
}

#[test]
fn the_search_of_the_command_and_the_page_checks_the_invariant_of_a_process() {
    fn violation<const BUG: u8>() -> Option<&'static str> {
        let servers = Servers::<Central<KeyValue, BUG>>::new(3).invariant("one leader", Central::invariant);
        let store = ClusterConfig::try_from(servers).unwrap();
        let hunt = explore::RandomRuns::new(store);
        (1..=5)
            .find_map(|seed| hunt.run(seed))
            .map(|counterexample| counterexample.violation.name())
    }
    assert_eq!(violation::<TWO_LEADERS>(), Some("one leader"));
    assert_ne!(violation::<RIGHT>(), Some("one leader"));
}

/// Counts requests, and never replies.
#[derive(Debug)]
struct Mute<const LIMIT: u32>(u32);

impl<const LIMIT: u32> Process for Mute<LIMIT> {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self(0)
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {
        self.0 += 1;
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}
}

impl<const LIMIT: u32> Mute<LIMIT> {
    fn invariant(servers: &[&Self]) -> Result<(), String> {
        if servers.iter().all(|server| server.0 < LIMIT) {
            Ok(())
        } else {
            Err("too many".into())
        }
    }
}

fn check<const LIMIT: u32>() -> Result<Summary, Error> {
    hunt(&Servers::<Mute<LIMIT>>::minimal(3).invariant("limit", Mute::invariant))
        .runs(5)
        .check_invariants()
}

#[test]
fn an_invariant_that_holds_passes_without_a_guarantee() {
    let summary = check::<1_000>().unwrap();
    assert_contains(&summary.to_string(), "checked: invariants\n  3 servers");
}

#[test]
fn a_broken_invariant_is_found_without_a_guarantee() {
    fails(check::<2>(), "too many", 2);
}
