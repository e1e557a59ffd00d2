//! A reduced model of Multi-Paxos, whose states omit what can no longer matter, has the same outcomes as the full one.
//! The checks of the largest models rely on that. L1 and L2 are the two proposers.

use std::collections::{BTreeMap, BTreeSet};

use kvs_core::stores::paxos::PaxosConfig;

use super::{BOTH_CAMPAIGN, L1_CAMPAIGNS, L2_CAMPAIGNS};
use crate::models::paxos::{Chosen, Decided, PaxosModel, Votes};
use crate::models::reachable_values;

struct Explored {
    /// All possible sets of chosen commands, each with the decisions that may be announced.
    outcomes: BTreeMap<Chosen, BTreeSet<Decided>>,
    states: u64,
}

fn explore(model: &PaxosModel) -> Explored {
    let (reached, states) = reachable_values(model, PaxosModel::outcome);
    let mut outcomes: BTreeMap<Chosen, BTreeSet<Decided>> = BTreeMap::new();
    for outcome in reached {
        outcomes.entry(outcome.chosen).or_default().extend(outcome.decided);
    }
    Explored { outcomes, states }
}

#[test]
fn reduction_keeps_the_outcomes_of_a_takeover() {
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), L2_CAMPAIGNS);

    let full = explore(&model);
    let reduced = explore(&model.reduced());

    assert_eq!(reduced.outcomes, full.outcomes);
    assert_nontrivial(&full, &reduced);
}

#[test]
fn reduction_keeps_the_outcomes_of_a_takeover_with_lost_votes() {
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), L2_CAMPAIGNS).with_lost_votes();

    let full = explore(&model);
    let reduced = explore(&model.reduced());

    assert_eq!(reduced.outcomes, full.outcomes);
    assert_nontrivial(&full, &reduced);
}

#[test]
fn reduction_keeps_the_outcomes_of_a_vote_from_an_older_ballot() {
    let model = PaxosModel::after_l1_has_crashed(PaxosConfig::default(), L1_CAMPAIGNS, Votes::Delivered);

    let full = explore(&model);
    let reduced = explore(&model.reduced());

    assert_eq!(reduced.outcomes, full.outcomes);
    assert_nontrivial(&full, &reduced);
}

/// The reduction leaves 65,975 of 1,660,241 states.
#[test]
fn reduction_keeps_the_outcomes_of_an_election_with_two_candidates() {
    let model = PaxosModel::after_l1_has_crashed(PaxosConfig::default(), BOTH_CAMPAIGN, Votes::Lost);

    let full = explore(&model);
    let reduced = explore(&model.reduced());

    assert_eq!(reduced.outcomes, full.outcomes);
    assert_nontrivial(&full, &reduced);
}

/// Equal outcomes prove little if there are hardly any, or if the reduction removed nothing.
#[track_caller]
fn assert_nontrivial(full: &Explored, reduced: &Explored) {
    assert!(full.outcomes.len() > 2, "too few outcomes: {:?}", full.outcomes);
    assert!(
        reduced.states < full.states,
        "{} of {} states remain",
        reduced.states,
        full.states
    );
}
