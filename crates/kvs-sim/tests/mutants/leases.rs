//! Which faults break reads under a lease, during which a leader answers without asking the other servers.

use kvs_process::store::{Fault, Faults};
use kvs_search::explore::{RandomRuns, Style};

use crate::support::parse_schedule;

const RUNS: u64 = 60;

const LEASE_FROM_REQUEST: &str = "zoo raft reads=lease";
/// This leader starts its lease only when it handles the replies. If it is slow, its followers can elect another leader
/// before the lease ends.
const LEASE_FROM_REPLY: &str = "zoo raft reads=lease lease-from-request=off";

/// Returns the seed of the first random run that fails under these faults.
fn failing_seed(store: &str, faults: &[Fault]) -> Option<u64> {
    let schedule = parse_schedule(store).expect("a store");
    let runs = RandomRuns {
        faults: Faults::new(faults),
        style: Some(Style::Steady),
        checks_progress: false,
        ..RandomRuns::new(schedule.config)
    };
    (1..=RUNS).find(|&seed| runs.run(seed).is_some())
}

#[test]
fn lease_from_the_reply_fails_under_overload() {
    let seed = failing_seed(LEASE_FROM_REPLY, &[Fault::Roaming, Fault::Overload]);

    assert_ne!(seed, None, "all {RUNS} runs passed");
}

#[test]
fn lease_from_the_reply_passes_without_overload() {
    assert_eq!(failing_seed(LEASE_FROM_REPLY, &[Fault::Roaming]), None);
}

#[test]
fn lease_from_the_request_passes_under_overload() {
    let seed = failing_seed(LEASE_FROM_REQUEST, &[Fault::Roaming, Fault::Overload]);

    assert_eq!(seed, None);
}
