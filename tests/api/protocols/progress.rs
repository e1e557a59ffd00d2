//! A protocol must make progress under the faults that it claims to survive. A run in which it doesn't is a stall.
//!
//! In the protocol `Central`, S1 executes all commands, so nothing works without S1.

use kvs_process::store::ClusterConfig;
use kvs_search::explore;
use kvs_zoo::Hunt;
use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

use super::{Central, RIGHT, hunt_central, hunt_surviving};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

/// Returns a search in which `Central` wrongly claims to survive the loss of any minority.
fn hunt_false_claim() -> Hunt {
    hunt_surviving::<KeyValue, RIGHT>(Survives::AnyMinority).runs(20)
}

#[test]
fn partition_of_the_central_server_is_a_stall() {
    let search = hunt_false_claim().without(Fault::Crash);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "S1 is cut off, but S2 and S3 should be enough");
    assert_inputs_at_most(&failure, 2);
}

#[test]
fn crash_of_the_central_server_is_a_stall() {
    let search = hunt_false_claim().without(Fault::Partition);

    let stall = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(stall.reason(), "S1 is down");
    assert_inputs_at_most(&stall, 2);
    insta::assert_snapshot!(stall.reason());
}

#[test]
fn saved_stall_stalls_again_in_a_replay() {
    let search = hunt_false_claim().without(Fault::Partition);
    let stall = failure_of(search.check(Guarantee::Linearizability));
    let replay = hunt_false_claim().replay(stall.saved_run().unwrap());

    let failure = failure_of(replay.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "S1 is down");
    assert_inputs_at_most(&failure, 3);
}

fn summary_of(search: Hunt) -> String {
    search.runs(10).check(Guarantee::Linearizability).unwrap().to_string()
}

#[test]
fn progress_is_not_tested_without_a_claim() {
    assert_contains(&summary_of(hunt_central::<KeyValue, RIGHT>()), "not tested: progress");
}

#[test]
fn progress_is_not_tested_if_the_search_opts_out() {
    let search = hunt_false_claim().without_progress();

    assert_contains(&summary_of(search), "not tested: progress");
}

#[test]
fn search_without_faults_tests_progress_with_all_servers_up() {
    let search = hunt_false_claim().without_faults();

    assert_contains(&summary_of(search), "progress with all servers up");
}

#[test]
fn five_raft_servers_make_progress_with_two_of_them_lost() {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, Leader).replicas(5);

    assert_contains(&summary_of(hunt(&store)), "progress with 2 servers lost");
}

#[test]
fn stall_shrinks_to_a_short_run_that_keeps_its_times() {
    // Like the command line and the playground, this bypasses `hunt`.
    let store = Servers::<Central<KeyValue, RIGHT>>::new(3).surviving(Survives::AnyMinority);
    let runs = explore::RandomRuns::new(ClusterConfig::try_from(store).unwrap());
    let found = (1..=20).find_map(|seed| runs.run(seed)).unwrap();

    let stall = explore::shrink(&found, &mut |_| true);

    assert_eq!(stall.violation.name(), "Progress");
    assert_eq!(stall.recording.inputs().len(), 2);
    let without_times = kvs_search::moves::reduce(&stall);
    assert!(
        without_times.is_none(),
        "a run in which time stands still can't show a stall"
    );
}
