//! A merge reports whether it has changed a value, because gossip spreads and stores only reported changes.
//!
//! `assert_join(left, right, join)` checks the result and that report, for merges in both directions.

use kvs_core::lattice::{DomPair, Max};
use kvs_process::model::VectorClock;

use super::{assert_join, replica};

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
