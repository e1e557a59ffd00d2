//! Merges two states of 1,000 elements, which overlap by half.

use std::ops::Range;

use crdts::{CvRDT, Dot, VClock};
use kvs_core::lattice::SetUnion;
use kvs_process::model::{Merge as _, ReplicaId, VectorClock};
use kvs_process::process::NodeId;
use lattices::Merge as _;
use lattices::set_union::SetUnionBTreeSet;

use crate::table::{Figures, Row};
use crate::timing::{compare, processor_time};

const ELEMENTS: [Range<u32>; 2] = [0..1_000, 500..1_500];
const MERGES: usize = 500;

pub fn rows() -> Vec<Row> {
    vec![
        Row::new("merge sets of 1,000 elements", "lattices", sets()),
        Row::new("merge vector clocks of 1,000 replicas", "crdts", clocks()),
    ]
}

fn sets() -> Figures {
    let ours = ELEMENTS.map(|elements| SetUnion(elements.collect()));
    let theirs = ELEMENTS.map(|elements| SetUnionBTreeSet::new(elements.collect()));
    compare(
        MERGES,
        || {
            measure(
                &ours,
                |set, other| set.merge(&other),
                |set| set.0.iter().copied().collect(),
            )
        },
        || {
            measure(
                &theirs,
                |set, other| set.merge(other),
                |set| set.as_reveal_ref().iter().copied().collect(),
            )
        },
    )
}

fn clocks() -> Figures {
    let ours = ELEMENTS.map(|nodes| {
        let mut clock = VectorClock::default();
        for node in nodes {
            clock.bump(ReplicaId {
                node: NodeId(node),
                incarnation: 0,
                epoch: 0,
            });
        }
        clock
    });
    let theirs = ours
        .each_ref()
        .map(|clock| VClock::from_iter(clock.iter().map(Dot::from)));
    compare(
        MERGES,
        || {
            measure(
                &ours,
                |clock, other| clock.merge(&other),
                |clock| clock.iter().collect(),
            )
        },
        || {
            measure(&theirs, CvRDT::merge, |clock| {
                clock.iter().map(|dot| (*dot.actor, dot.counter)).collect()
            })
        },
    )
}

/// Returns the time of the merges, without that of copying their inputs, and the elements of the merged state.
fn measure<T: Clone, R, E>(states: &[T; 2], merge: fn(&mut T, T) -> R, elements: fn(&T) -> Vec<E>) -> (f64, Vec<E>) {
    let [mut targets, others] = states.clone().map(|state| vec![state; MERGES]);
    let (time, ()) = processor_time(|| {
        for (target, other) in targets.iter_mut().zip(others) {
            merge(target, other);
        }
    });
    (time, elements(&targets[0]))
}
