//! A protocol must make progress under the faults that it claims to survive.

use kvs_process::store::ClusterConfig;
use kvs_sim::explore;
use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

use super::{Central, RIGHT, central, surviving};
use crate::{assert_contains, fails};

#[test]
fn a_store_on_one_server_does_not_survive_a_minority() {
    let hunt = surviving::<KeyValue, RIGHT>(Survives::AnyMinority).runs(20);

    let cut = hunt.clone().without(Fault::Crash).check(Guarantee::Linearizability);
    fails(cut, "S1 is cut off, but S2 and S3 should be enough", 2);

    let stall = fails(
        hunt.clone().without(Fault::Partition).check(Guarantee::Linearizability),
        "S1 is down",
        2,
    );
    insta::assert_snapshot!(stall.reason());

    fails(
        hunt.replay(stall.saved_run().unwrap())
            .check(Guarantee::Linearizability),
        "S1 is down",
        3,
    );
}

#[test]
fn a_pass_says_which_progress_was_checked() {
    let minority = surviving::<KeyValue, RIGHT>(Survives::AnyMinority);
    for (hunt, words) in [
        (central::<KeyValue, RIGHT>(), "not tested: progress"),
        (minority.clone().without_progress(), "not tested: progress"),
        (minority.without_faults(), "progress with all servers up"),
        (
            hunt(&KVSServer::<KeyValue, _, _>::new(Raft, Leader).replicas(5)),
            "progress with 2 servers lost",
        ),
    ] {
        let summary = hunt.runs(10).check(Guarantee::Linearizability).unwrap().to_string();
        assert_contains(&summary, words);
    }
}

#[test]
fn the_search_of_the_command_and_the_page_finds_a_stall_that_is_no_list_of_moves() {
    let servers = Servers::<Central<KeyValue, RIGHT>>::new(3).surviving(Survives::AnyMinority);
    let hunt = explore::RandomRuns::new(ClusterConfig::try_from(servers).unwrap());
    let found = (1..=20).find_map(|seed| hunt.run(seed)).unwrap();

    let stall = explore::shrink(&found, &mut |_| true);

    assert_eq!(stall.violation.name(), "Progress");
    assert_eq!(stall.recording.inputs().len(), 2);
    assert!(kvs_sim::moves::reduce(&stall).is_none());
}
