//! The options of primary-backup replication, and the statements that depend on them.

use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::schedule::Schedule;

use super::{S1, S2, S3};
use crate::helpers::{config, run};
use crate::support::parse_schedule;

/// Leases need a view service that hears from the servers. Views from outside can't grant any.
#[test]
fn leases_need_a_view_service() {
    let mut config = config("primary-backup", &[("primary-reads", "lease")]);
    assert_eq!(config.validate(), Ok(()));

    config.set("views", "external").expect("a valid option");
    assert!(config.validate().is_err());
}

#[test]
fn two_to_five_replicas_get_one_more_server_as_their_view_service() {
    for (replicas, servers) in [("2", 3), ("5", 6)] {
        let config = config("primary-backup", &[("replicas", replicas)]);

        assert_eq!(config.servers, servers, "{replicas} replicas");
        assert_eq!(config.validate(), Ok(()), "{replicas} replicas");
    }
}

#[test]
fn external_views_need_no_view_service() {
    let config = config("primary-backup", &[("replicas", "5"), ("views", "external")]);

    assert_eq!(config.servers, 5);
    assert!(!config.has_view_service());
}

#[test]
fn six_replicas_are_too_many() {
    let config = config("primary-backup", &[("views", "external"), ("replicas", "6")]);

    assert!(config.validate().is_err());
}

/// Schedules can express views from outside in the same way as shard maps.
#[test]
fn external_views_round_trip_through_schedules() {
    let outcome = run("zoo primary-backup views=external\nview 2: all = S2 S3 -> S2\nleave S2\njoin S1 S2\n");
    let again = run(&Schedule::from_recording(&outcome.recording).to_string());
    assert_eq!(again.recording, outcome.recording);

    let epochs = outcome.recording.inputs().iter().filter_map(|(_, input)| match input {
        Input::View { view, .. } => Some((view.epoch, view.nodes().collect::<Vec<NodeId>>())),
        _ => None,
    });
    let nodes = |nodes: &[u32]| nodes.iter().copied().map(NodeId).collect::<Vec<_>>();
    assert_eq!(
        epochs.collect::<Vec<_>>(),
        [(2, nodes(&[S2, S3])), (3, nodes(&[S3])), (4, nodes(&[S1, S2, S3]))]
    );
}

#[test]
fn join_is_refused_if_there_is_a_view_service() {
    let refused = parse_schedule("zoo primary-backup\njoin S1\n")
        .expect("a valid schedule")
        .run(&mut ());
    assert!(refused.failure.is_some());
}
