//! A merge reports whether it has changed a value, because gossip spreads and stores only reported changes.
//!
//! `assert_join(left, right, join)` checks the result and that report, for merges in both directions.

use kvs_core::lattice::{DomPair, Max, Min, MvRegister, Pair};
use kvs_process::model::{CausalVersion, Dependencies, Key, VectorClock};

use super::{assert_join, replica};

#[test]
fn pair_reports_a_change_of_either_side() {
    assert_join(&Pair(Max(1), Min(1)), &Pair(Max(2), Min(2)), &Pair(Max(2), Min(1)));
}

/// A `DomPair` is a value with a vector clock.
#[test]
fn dom_pair_reports_a_change_of_its_clock_alone() {
    let written_at = |nodes: &[u32]| {
        let mut clock = VectorClock::default();
        for node in nodes {
            clock.bump(replica(*node));
        }
        DomPair { clock, value: Max(1) }
    };

    assert_join(&written_at(&[0]), &written_at(&[1]), &written_at(&[0, 1]));
}

#[test]
fn register_reports_a_deletion_that_does_not_change_its_clock() {
    let mut written = MvRegister::default();
    written.put(replica(0), 1, &VectorClock::default(), None);
    let mut deleted = written.clone();
    deleted.delete(written.context(), None);

    assert_join(&written, &deleted, &deleted);
}

fn dependency_on_x(lamport: u64) -> Dependencies {
    let version = CausalVersion {
        lamport,
        replica: replica(0),
    };
    Dependencies::on(&Key::abridged("x"), version)
}

#[test]
fn dependencies_report_a_newer_version_of_a_key() {
    let older = dependency_on_x(1);
    let newer = dependency_on_x(2);

    assert_join(&older, &newer, &newer);
}
