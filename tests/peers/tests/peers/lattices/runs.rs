//! Random runs in which replicas update their own state and merge those of others.

use std::fmt::Debug;

use kvs_process::model::{Merge, ReplicaId};
use proptest::collection::vec;
use proptest::prelude::*;

use super::replica;

const REPLICAS: u32 = 3;

/// The laws are checked on all triples of states, so there must be few.
const SAMPLES_MAX: usize = 9;

/// What the replica `node` does next.
#[derive(Clone, Debug)]
pub(super) enum Step<Op> {
    Apply { node: u32, op: Op },
    Merge { node: u32, from: u32 },
}

pub(super) fn steps<Op: Debug>(op: impl Strategy<Value = Op>) -> impl Strategy<Value = Vec<Step<Op>>> {
    let apply = (0..REPLICAS, op).prop_map(|(node, op)| Step::Apply { node, op });
    let merge = (0..REPLICAS, 0..REPLICAS).prop_map(|(node, from)| Step::<Op>::Merge { node, from });
    vec(prop_oneof![apply, merge], 1..20)
}

pub(super) struct Run<T> {
    /// The final state of each replica.
    pub(super) replicas: Vec<T>,
    /// The first distinct states that the replicas went through.
    pub(super) samples: Vec<T>,
}

pub(super) fn run<T, Op>(steps: &[Step<Op>], apply: fn(&mut T, ReplicaId, Op)) -> Run<T>
where
    T: Merge + Clone + Default + PartialEq,
    Op: Copy,
{
    let mut replicas = vec![T::default(); REPLICAS as usize];
    let mut samples = vec![T::default()];
    for step in steps {
        let state = match *step {
            Step::Apply { node, op } => {
                apply(&mut replicas[node as usize], replica(node), op);
                &replicas[node as usize]
            }
            Step::Merge { node, from } => {
                let other = replicas[from as usize].clone();
                replicas[node as usize].merge(&other);
                &replicas[node as usize]
            }
        };
        if samples.len() < SAMPLES_MAX && !samples.contains(state) {
            samples.push(state.clone());
        }
    }
    Run { replicas, samples }
}
