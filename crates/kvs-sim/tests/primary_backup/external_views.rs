//! With `views=external`, the schedule takes the place of the view service, and announces which servers are members.

use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::schedule::Schedule;

use super::{S1, S2, S3};
use crate::helpers::run;

const THREE_VIEWS: &str = "zoo primary-backup views=external
    view 2: all = S2 S3 -> S2
    leave S2
    join S1 S2";

#[test]
fn each_change_of_members_announces_a_view_with_the_next_epoch() {
    let recording = run(THREE_VIEWS).recording;

    let mut epochs = Vec::new();
    let mut members: Vec<Vec<u32>> = Vec::new();
    for (_, input) in recording.inputs() {
        if let Input::View { view, .. } = input {
            epochs.push(view.epoch);
            members.push(view.nodes().map(|NodeId(server)| server).collect());
        }
    }
    assert_eq!(epochs, [2, 3, 4]);
    assert_eq!(members, [vec![S2, S3], vec![S3], vec![S1, S2, S3]]);
}

#[test]
fn recorded_views_round_trip_through_a_schedule() {
    let recording = run(THREE_VIEWS).recording;

    let repeated = run(&Schedule::from_recording(&recording).to_string());

    assert_eq!(repeated.recording, recording);
}
