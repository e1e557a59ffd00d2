//! Judges whether the user has broken the guarantee of a level. A level is a challenge: a store in which one safety
//! option is off.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_check::{Budget, Verdict};
use kvs_core::fault::Fault;
use kvs_core::sorted::SortedSet;

use super::{Judge, Run};
use crate::schedule::ChallengeSpec;

/// A run of a level's store, seen as an attempt to break a guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The faults so far, in order.
    pub faults: Vec<Fault>,
    /// Whether the guarantee holds.
    pub standing: Standing,
}

/// The state of the guarantee that the user tries to break.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The guarantee holds.
    Kept,
    /// The guarantee is broken, for this reason.
    Broken(String),
    /// The attempt doesn't count: the store doesn't claim the guarantee under these faults.
    Over(SortedSet<Fault>),
    /// The judge couldn't decide yet.
    Open,
}

impl Attempt {
    /// Judges a run up to its present.
    pub fn new(level: &ChallengeSpec, judge: &mut Judge, run: &Run<'_>, budget: Budget) -> Self {
        let faults = run.inputs.iter().filter_map(|(_, input)| input.fault()).collect();
        let judgement = judge.judge(run, budget).into_iter().find(|judgement| judgement.guarantee == level.goal);
        let standing = match judgement {
            Some(judgement) if !judgement.ended_by.is_empty() => Standing::Over(judgement.ended_by),
            Some(judgement) => match judgement.verdict {
                Verdict::Holds => Standing::Kept,
                Verdict::Broken(proof) => Standing::Broken(proof.what),
                Verdict::Undecided(_) => Standing::Open,
            },
            None => Standing::Kept,
        };
        Self { faults, standing }
    }
}
