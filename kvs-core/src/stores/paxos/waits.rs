//! Why the roles of Paxos wait. Each role states its own waits.

use alloc::string::String;

use kvs_process::options::RuleSet;
use kvs_process::replication::{VoteCounting, Votes};
use kvs_process::status::Wait;

use super::{PaxosConfig, PaxosNodes};

pub(super) const WHY_PROMISES: &str =
    "Any two majorities share an acceptor, so a new leader can't overlook a committed slot.";
pub(super) const WHY_VOTES: &str =
    "It takes a majority, because any two majorities overlap. So the next leader will hear of every chosen value.";
pub(super) const WHY_READ: &str =
    "A majority must confirm that it still leads, because a newer leader could have newer values.";
pub(super) const WHY_LEASE: &str =
    "While a majority follows no other leader, reads don't have to wait for the acceptors.";
pub(super) const WHY_SLOT_ORDER: &str = "All replicas execute the slots in the same order, so none may skip a slot.";
pub(super) const WHY_PROXY: &str = "A proxy stores no data, and only passes requests and replies on.";

/// Creates a wait for `f + 1` acceptors. The reasons rely on the safety rules, so it gives none if a rule is off.
pub(super) fn acceptors_wait(
    config: &PaxosConfig,
    cluster: &PaxosNodes,
    goal: String,
    votes: &Votes,
    reason: &'static str,
) -> Wait {
    let wait = Wait::quorum(goal, config.f as usize + 1, &cluster.acceptors)
        .called("acceptor")
        .answered_by(votes.voters());
    let is_safe = config.rules == RuleSet::default() && config.counted == VoteCounting::Voters;
    if is_safe { wait.because(reason) } else { wait }
}
