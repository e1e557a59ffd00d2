//! A lab gives a file the same grades whether it is interpreted, as in the browser, or compiled.
//!
//! A lab is an assignment in numbered parts, with tests that grade the reader's server. The reader starts from a
//! skeleton.

use kvs_lesson::lab::{Lab, PAXOS, RAFT, Test};
use kvs_process::store::ClusterConfig;

use super::{SEED, load, paxos_with, raft_with, skeletons, solutions};

fn first_part(lab: &Lab) -> &[Test] {
    lab.parts.first().unwrap().tests
}

/// Returns why a store fails a test, or `None` if it passes.
fn failure(lab: &Lab, test: &Test, store: &ClusterConfig) -> Option<String> {
    lab.grade(test, store, SEED, None).err().map(|failure| failure.reason())
}

#[test]
fn skeleton_fails_the_first_part_for_the_same_reasons_in_both_forms() {
    let raft: ClusterConfig = skeletons::raft::server().try_into().unwrap();
    let paxos: ClusterConfig = skeletons::paxos::server().try_into().unwrap();

    for (lab, compiled) in [(&RAFT, raft), (&PAXOS, paxos)] {
        let interpreted = load(lab.skeleton);
        for test in first_part(lab) {
            let case = format!("{}, {}", lab.name, test.name);

            let reason = failure(lab, test, &compiled).expect(&case);

            assert_eq!(failure(lab, test, &interpreted), Some(reason), "{case}");
        }
    }
}

#[test]
fn solution_passes_the_first_part_in_both_forms() {
    let raft: ClusterConfig = solutions::planted::server().try_into().unwrap();
    let paxos: ClusterConfig = solutions::paxos::server().try_into().unwrap();

    for (lab, compiled, interpreted) in [(&RAFT, raft, raft_with(&[])), (&PAXOS, paxos, paxos_with(&[]))] {
        for test in first_part(lab) {
            let case = format!("{}, {}", lab.name, test.name);

            assert_eq!(failure(lab, test, &compiled), None, "{case}");
            assert_eq!(failure(lab, test, &interpreted), None, "{case}");
        }
    }
}
