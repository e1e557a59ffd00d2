//! Checks the core protocols of Multi-Paxos and Rabia exhaustively with two model checkers: our own and `stateright`.
//! With all rules on, nothing breaks, and both checkers count the same states. With a rule off, both find the same
//! violation after the same number of steps.

mod paxos;
mod paxos_reduction;
mod rabia;

use crate::models::paxos::FaultBudget;
use crate::models::{Core, Verdict, our_verdict, stateright_verdict};

// Which of the two Paxos proposers, L1 and L2, may start an election.
const NO_FAULTS: FaultBudget = FaultBudget {
    elections: [0, 0],
    duplicates: 0,
    crashes: 0,
};
const L1_CAMPAIGNS: FaultBudget = FaultBudget {
    elections: [1, 0],
    ..NO_FAULTS
};
const L2_CAMPAIGNS: FaultBudget = FaultBudget {
    elections: [0, 1],
    ..NO_FAULTS
};
const BOTH_CAMPAIGN: FaultBudget = FaultBudget {
    elections: [1, 1],
    ..NO_FAULTS
};

/// The least number of states that a model must have. It guards against one that is safe because nothing happens.
struct MinStates(u64);

#[track_caller]
fn agreed_verdict(model: &impl Core) -> Verdict {
    let verdict = our_verdict(model);
    assert_eq!(verdict, stateright_verdict(model), "the model checkers disagree");
    verdict
}

#[track_caller]
fn assert_safe(model: &impl Core, MinStates(min): MinStates) {
    match agreed_verdict(model) {
        Verdict::Holds { states } => assert!(states >= min, "the model has only {states} states"),
        Verdict::Broken { steps, violation } => panic!("after {steps} steps: {violation}"),
    }
}

/// Returns the violation that takes the fewest steps to reach.
#[track_caller]
fn first_violation(model: &impl Core) -> &'static str {
    match agreed_verdict(model) {
        Verdict::Broken { violation, .. } => violation,
        Verdict::Holds { states } => panic!("all {states} states are safe"),
    }
}
