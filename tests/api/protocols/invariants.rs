//! A user's own invariants over the states of all servers.

use kvs_process::store::ClusterConfig;
use kvs_search::explore;
use kvs_zoo::prelude::*;

use super::{Central, RIGHT, TWO_LEADERS};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

fn three_servers() -> Servers<Central<KeyValue, RIGHT>> {
    Servers::new(3)
}

/// An invariant sees only the servers that are up.
fn at_least<P>(needed: usize, up: &[&P]) -> Result<(), String> {
    if up.len() >= needed {
        Ok(())
    } else {
        Err("too few are up".into())
    }
}

fn crash_one_server(store: &Servers<Central<KeyValue, RIGHT>>) -> Result<(), Error> {
    let mut cluster = Cluster::new(store, Seed(1)).unwrap();
    cluster.crash(NodeId(2))?;
    cluster.run_for(Duration::from_secs(1))
}

#[test]
fn failure_names_the_first_of_two_invariants_if_it_breaks() {
    let store = three_servers()
        .invariant("first", |up| at_least(3, up))
        .invariant("second", |up| at_least(0, up));

    assert_eq!(failure_of(crash_one_server(&store)).name(), "first");
}

#[test]
fn failure_names_the_second_of_two_invariants_if_it_breaks() {
    let store = three_servers()
        .invariant("first", |up| at_least(0, up))
        .invariant("second", |up| at_least(3, up));

    assert_eq!(failure_of(crash_one_server(&store)).name(), "second");
}

#[test]
fn run_passes_if_both_invariants_hold() {
    let store = three_servers()
        .invariant("first", |up| at_least(2, up))
        .invariant("second", |up| at_least(2, up));

    assert_eq!(crash_one_server(&store), Ok(()));
}

/// Returns the name of the first violation in five runs. Like the command line and the playground, it bypasses `hunt`.
fn violation_in_random_runs<const BUG: u8>() -> Option<&'static str> {
    let store = Servers::<Central<KeyValue, BUG>>::new(3).invariant("one leader", Central::one_leader);
    let runs = explore::RandomRuns::new(ClusterConfig::try_from(store).unwrap());
    let found = (1..=5).find_map(|seed| runs.run(seed))?;
    Some(found.violation.name())
}

#[test]
fn random_runs_of_the_simulator_check_a_users_invariant() {
    assert_eq!(violation_in_random_runs::<TWO_LEADERS>(), Some("one leader"));
    assert_ne!(violation_in_random_runs::<RIGHT>(), Some("one leader"));
}

/// Counts requests, and never replies.
#[derive(Debug)]
struct Mute {
    requests: u32,
}

impl Process for Mute {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self { requests: 0 }
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {
        self.requests += 1;
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}
}

/// Returns servers with the invariant that each gets fewer than `limit` requests.
fn with_request_limit(limit: u32) -> Servers<Mute> {
    Servers::<Mute>::minimal(3).invariant("limit", move |servers| {
        if servers.iter().all(|server| server.requests < limit) {
            Ok(())
        } else {
            Err("too many".into())
        }
    })
}

#[test]
fn invariant_that_holds_passes_without_a_guarantee() {
    let summary = hunt(&with_request_limit(1_000)).runs(5).check_invariants().unwrap();

    assert_contains(&summary.to_string(), "checked: invariants\n  3 servers");
}

#[test]
fn broken_invariant_is_found_without_a_guarantee() {
    let failure = failure_of(hunt(&with_request_limit(2)).runs(5).check_invariants());

    assert_contains(failure.reason(), "too many");
    assert_inputs_at_most(&failure, 2);
}
