//! Multi-Paxos is safe under every order of messages, and becomes unsafe if one of its rules is turned off.
//!
//! L1 and L2 are the two proposers. L1 has proposed a command, and either still leads, or has crashed after reaching
//! only one acceptor. The largest models are *reduced*: their states omit what can no longer affect the outcome.

use kvs_core::stores::paxos::{Adopts, PaxosConfig, Rule};
use kvs_process::options::RuleSet;

use super::{BOTH_CAMPAIGN, L1_CAMPAIGNS, L2_CAMPAIGNS, MinStates, NO_FAULTS, assert_safe, first_violation};
use crate::models::paxos::{FaultBudget, PaxosModel, Votes};

fn without(rule: Rule) -> PaxosConfig {
    PaxosConfig {
        rules: RuleSet::default().with(rule, false),
        ..PaxosConfig::default()
    }
}

#[test]
fn takeover_is_safe_when_votes_are_lost() {
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), L2_CAMPAIGNS).with_lost_votes();

    assert_safe(&model, MinStates(700));
}

#[test]
fn takeover_is_safe_when_votes_are_delayed() {
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), L2_CAMPAIGNS);

    assert_safe(&model, MinStates(100_000));
}

#[test]
fn takeover_from_a_crashed_leader_is_safe() {
    let model = PaxosModel::after_l1_has_crashed(PaxosConfig::default(), L2_CAMPAIGNS, Votes::Lost);

    assert_safe(&model, MinStates(100));
}

#[test]
fn takeover_with_five_acceptors_is_safe_when_votes_are_lost() {
    let model = PaxosModel::with_acceptors(5, PaxosConfig::default(), L2_CAMPAIGNS).with_lost_votes();

    assert_safe(&model, MinStates(30_000));
}

#[test]
fn takeover_with_five_acceptors_is_safe_when_votes_are_delayed() {
    let model = PaxosModel::with_acceptors(5, PaxosConfig::default(), L2_CAMPAIGNS).reduced();

    assert_safe(&model, MinStates(7_000));
}

#[test]
fn election_with_two_candidates_is_safe() {
    let model = PaxosModel::after_l1_has_crashed(PaxosConfig::default(), BOTH_CAMPAIGN, Votes::Delivered).reduced();

    assert_safe(&model, MinStates(60_000));
}

#[test]
fn preempted_leader_can_safely_campaign_again() {
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), BOTH_CAMPAIGN).reduced();

    assert_safe(&model, MinStates(150_000));
}

#[test]
fn duplicated_message_is_harmless() {
    let faults = FaultBudget {
        duplicates: 1,
        ..NO_FAULTS
    };
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), faults);

    assert_safe(&model, MinStates(30));
}

#[test]
fn duplicated_message_is_harmless_during_a_takeover() {
    let faults = FaultBudget {
        duplicates: 1,
        ..L2_CAMPAIGNS
    };
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), faults).with_lost_votes();

    assert_safe(&model, MinStates(9_000));
}

#[test]
fn vote_from_an_older_ballot_is_harmless() {
    let model = PaxosModel::after_l1_has_crashed(PaxosConfig::default(), L1_CAMPAIGNS, Votes::Delivered);

    assert_safe(&model, MinStates(100));
}

#[test]
fn leader_that_counts_a_vote_from_an_older_ballot_decides_too_early() {
    let model = PaxosModel::after_l1_has_crashed(without(Rule::VotesByBallot), L1_CAMPAIGNS, Votes::Delivered);

    assert_eq!(first_violation(&model), "decided but not chosen");
}

#[test]
fn leader_that_adopts_an_arbitrary_command_contradicts_a_chosen_one() {
    let config = PaxosConfig {
        adopts: Adopts::Any,
        ..PaxosConfig::default()
    };
    let model = PaxosModel::after_l1_has_crashed(config, BOTH_CAMPAIGN, Votes::Lost);

    assert_eq!(first_violation(&model), "a proposal conflicts with a chosen command");
    assert_eq!(
        first_violation(&model.reduced()),
        "a proposal conflicts with a chosen command"
    );
}

#[test]
fn restarted_leader_can_safely_campaign_again() {
    let model = PaxosModel::after_l1_has_crashed(PaxosConfig::default(), L1_CAMPAIGNS, Votes::Lost);

    assert_safe(&model, MinStates(100));
}

#[test]
fn leader_that_forgets_its_ballot_in_a_crash_uses_it_twice() {
    let model = PaxosModel::after_l1_has_crashed(without(Rule::BallotJournal), L1_CAMPAIGNS, Votes::Lost);

    assert_eq!(first_violation(&model), "two commands in one ballot");
    assert_eq!(first_violation(&model.reduced()), "two commands in one ballot");
}

#[test]
fn crash_of_an_acceptor_is_harmless() {
    let faults = FaultBudget {
        crashes: 1,
        ..L2_CAMPAIGNS
    };
    let model = PaxosModel::while_l1_leads(PaxosConfig::default(), faults).with_lost_votes();

    assert_safe(&model, MinStates(1_000));
}

#[test]
fn acceptor_that_forgets_its_vote_in_a_crash_loses_a_chosen_command() {
    let faults = FaultBudget {
        crashes: 1,
        ..L2_CAMPAIGNS
    };
    let model = PaxosModel::while_l1_leads(without(Rule::AcceptorJournal), faults);

    assert_eq!(first_violation(&model), "a proposal conflicts with a chosen command");
    assert_eq!(
        first_violation(&model.reduced()),
        "a proposal conflicts with a chosen command"
    );
}
