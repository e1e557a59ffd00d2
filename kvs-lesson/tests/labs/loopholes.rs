//! A file can't pass a lab by promising less than the lab asks for.
//!
//! A lab is an assignment in numbered parts, with tests that grade the reader's server.

use kvs_lesson::lab::{PAXOS, RAFT};

use super::{INDEPENDENT_RAFT, assert_fails, load, planted, replaced, solutions};

#[test]
fn a_file_must_claim_to_survive_the_loss_of_a_minority() {
    let text = replaced(INDEPENDENT_RAFT, "Survives::AnyMinority", "Survives::TransientFaults");

    assert_fails(&RAFT, "random_crashes", &load(&text), "must say `surviving");
}

#[test]
fn a_file_must_serve_clients() {
    let text = replaced(INDEPENDENT_RAFT, ".claiming(linearizable)", ".without_clients()");

    assert_fails(&RAFT, "random_crashes", &load(&text), "without_clients");
}

#[test]
fn a_file_must_offer_the_option_for_snapshots() {
    let text = replaced(INDEPENDENT_RAFT, "snapshot-after", "compact-after");

    assert_fails(&RAFT, "short_logs", &load(&text), "needs the option");
}

#[test]
fn a_file_is_graded_with_the_cluster_and_guarantee_of_the_lab() {
    let modest = replaced(include_str!("solutions/paxos.rs"), ".claiming(linearizable)", "");
    let modest = replaced(&modest, "Servers::new(3)", "Servers::new(1).option(\"clients\", 1)");
    let store = planted(&modest, &[solutions::paxos::Change::ReadsLocally]);

    for test in ["stale_read", "random_crashes"] {
        assert_fails(&PAXOS, test, &store, "not linearizable");
    }
}
