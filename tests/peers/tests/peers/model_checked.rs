//! Checks the core protocols of Multi-Paxos and Rabia exhaustively with two model checkers: our own and `stateright`.
//! With all rules on, nothing breaks, and both checkers count the same states. With a rule off, both find the same
//! violation after the same number of steps.
//!
//! The largest models of Multi-Paxos are reduced: their states omit what can no longer affect the outcome. Tests on
//! smaller models confirm that the reduction preserves all outcomes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use kvs_core::stores::paxos::{Adopts, PaxosConfig, Rule};
use kvs_core::stores::rabia::{self, AgreeOn, Coin, RabiaOptions, WithoutMajority};
use kvs_process::options::RuleSet;
use kvs_process::replication::VoteCounting;

use crate::models::paxos::{Agreeing, Chosen, Decided, FaultBudget};
use crate::models::rabia::Slot;
use crate::models::{Core, Verdict, all, ours, theirs};

/// Runs both model checkers and asserts that their verdicts are equal. Prints how long each takes.
fn both(name: &str, first: &impl Core) -> Verdict {
    let began = Instant::now();
    let verdict = ours(first);
    let half = Instant::now();
    assert_eq!(verdict, theirs(first), "{name}");
    println!(
        "{name}: {verdict:?}, ours {:.0?}, theirs {:.0?}",
        half - began,
        half.elapsed()
    );
    verdict
}

fn holds(name: &str, first: &impl Core, states_min: u64) {
    match both(name, first) {
        Verdict::Holds { states } => {
            assert!(states >= states_min, "{name}: {states} states are too few");
        }
        Verdict::Broken { .. } => panic!("{name}: broken"),
    }
}

/// Checks that the full and the reduced model show the same violation.
fn both_break(name: &str, first: &Agreeing, expected: &[&str]) {
    breaks(name, first, expected);
    breaks(&format!("{name}, reduced"), &first.clone().reduced(), expected);
}

fn breaks(name: &str, first: &impl Core, expected: &[&str]) {
    match both(name, first) {
        Verdict::Broken { what, .. } => assert!(expected.contains(&what), "{name}: {what}"),
        Verdict::Holds { states } => panic!("{name}: not found in {states} states"),
    }
}

// ---- Multi-Paxos

const L2: FaultBudget = FaultBudget {
    elections: [0, 1],
    duplicates: 0,
    crashes: 0,
};
const L1: FaultBudget = FaultBudget {
    elections: [1, 0],
    duplicates: 0,
    crashes: 0,
};
const BOTH: FaultBudget = FaultBudget {
    elections: [1, 1],
    duplicates: 0,
    crashes: 0,
};

fn without(rule: Rule) -> PaxosConfig {
    PaxosConfig {
        rules: RuleSet::default().with(rule, false),
        ..PaxosConfig::default()
    }
}

/// A second proposer takes over at any moment, while the first one is working or after it has crashed.
#[test]
fn chosen_commands_survive_a_new_leader() {
    let safety = PaxosConfig::default;
    holds(
        "L2 takes over, votes are lost",
        &Agreeing::while_l1_leads(safety(), L2).without_votes(),
        700,
    );
    holds("L1 is gone", &Agreeing::after_l1_has_crashed(safety(), L2, false), 100);
    holds(
        "five acceptors, votes are lost",
        &Agreeing::while_l1_leads_many(2, safety(), L2).without_votes(),
        30_000,
    );
    holds(
        "five acceptors",
        &Agreeing::while_l1_leads_many(2, safety(), L2).reduced(),
        7_000,
    );
}

/// This model is not reduced.
#[test]
fn chosen_commands_survive_delayed_votes() {
    holds(
        "L2 takes over",
        &Agreeing::while_l1_leads(PaxosConfig::default(), L2),
        100_000,
    );
}

/// Only one acceptor has received L1's proposal, and L1 has forgotten it in a crash. Then both proposers campaign.
#[test]
fn chosen_commands_survive_two_candidates() {
    holds(
        "both elect",
        &Agreeing::after_l1_has_crashed(PaxosConfig::default(), BOTH, true).reduced(),
        60_000,
    );
}

/// L1 is preempted, whether it learns of that or not, and campaigns again.
#[test]
fn chosen_commands_survive_a_preempted_leader_that_campaigns_again() {
    holds(
        "L1 leads, and both elect",
        &Agreeing::while_l1_leads(PaxosConfig::default(), BOTH).reduced(),
        150_000,
    );
}

/// Returns all possible sets of chosen commands, each with the decisions that may be announced, and the number of
/// states.
fn outcomes(model: &Agreeing) -> (BTreeMap<Chosen, BTreeSet<Decided>>, u64) {
    let (outcomes, states) = all(model, Agreeing::outcome);
    let mut decided: BTreeMap<Chosen, BTreeSet<Decided>> = BTreeMap::new();
    for outcome in outcomes {
        decided.entry(outcome.chosen).or_default().extend(outcome.decided);
    }
    (decided, states)
}

/// The reduced models have the same outcomes as the full ones.
#[test]
fn reduced_models_have_the_same_outcomes() {
    let takes_over = Agreeing::while_l1_leads(PaxosConfig::default(), L2);
    compare_with_reduced("L2 takes over, votes are lost", &takes_over.clone().without_votes());
    compare_with_reduced("L2 takes over", &takes_over);
    compare_with_reduced(
        "an old vote",
        &Agreeing::after_l1_has_crashed(PaxosConfig::default(), L1, true),
    );
}

/// The reduction leaves 65,975 of 1,660,241 states.
#[test]
fn reduced_model_of_two_candidates_has_the_same_outcomes() {
    compare_with_reduced(
        "both elect, votes are lost",
        &Agreeing::after_l1_has_crashed(PaxosConfig::default(), BOTH, false),
    );
}

fn compare_with_reduced(name: &str, model: &Agreeing) {
    let (found, states) = outcomes(&model.clone().reduced());
    let (expected, states_of_all) = outcomes(model);
    println!("{name}: {} outcomes, {states} states of {states_of_all}", found.len());
    assert_eq!(found, expected, "{name}");
    assert!(found.len() > 2 && states < states_of_all, "{name}");
}

#[test]
fn duplicate_votes_count_once() {
    let left = FaultBudget {
        elections: [0, 0],
        duplicates: 1,
        crashes: 0,
    };
    let unsafe_rules = PaxosConfig {
        counted: VoteCounting::Messages,
        ..PaxosConfig::default()
    };
    holds(
        "a duplicate",
        &Agreeing::while_l1_leads(PaxosConfig::default(), left),
        30,
    );
    let taken_over = Agreeing::while_l1_leads(
        PaxosConfig::default(),
        FaultBudget {
            elections: [0, 1],
            ..left
        },
    );
    holds("a duplicate, and L2 takes over", &taken_over.without_votes(), 9_000);
    breaks(
        "a duplicate counts",
        &Agreeing::while_l1_leads(unsafe_rules, left),
        &["decided but not chosen"],
    );
}

#[test]
fn votes_count_only_in_their_own_ballot() {
    let unsafe_rules = without(Rule::VotesByBallot);
    holds(
        "an old vote",
        &Agreeing::after_l1_has_crashed(PaxosConfig::default(), L1, true),
        100,
    );
    breaks(
        "an old vote counts",
        &Agreeing::after_l1_has_crashed(unsafe_rules, L1, true),
        &["decided but not chosen"],
    );
}

#[test]
fn new_leader_adopts_the_command_with_the_highest_ballot() {
    let unsafe_rules = PaxosConfig {
        adopts: Adopts::Any,
        ..PaxosConfig::default()
    };
    both_break(
        "any command is adopted",
        &Agreeing::after_l1_has_crashed(unsafe_rules, BOTH, false),
        &["a proposal conflicts with a chosen command"],
    );
}

#[test]
fn ballots_are_never_reused() {
    let unsafe_rules = without(Rule::BallotJournal);
    holds(
        "L1 comes back",
        &Agreeing::after_l1_has_crashed(PaxosConfig::default(), L1, false),
        100,
    );
    both_break(
        "a ballot is used twice",
        &Agreeing::after_l1_has_crashed(unsafe_rules, L1, false),
        &["two commands in one ballot"],
    );
}

#[test]
fn acceptors_persist_their_votes() {
    let left = FaultBudget { crashes: 1, ..L2 };
    let unsafe_rules = without(Rule::AcceptorJournal);
    holds(
        "an acceptor crashes",
        &Agreeing::while_l1_leads(PaxosConfig::default(), left).without_votes(),
        1_000,
    );
    both_break(
        "an acceptor forgets",
        &Agreeing::while_l1_leads(unsafe_rules, left),
        &["a proposal conflicts with a chosen command"],
    );
}

// ---- Rabia

const PHASES: u32 = 2;

/// The coin is tossed at the end of a phase, so its value in the last phase has no effect.
#[test]
fn replicas_agree_for_any_value_of_the_coin() {
    for coin in [false, true] {
        for proposed in [[1, 1, 1], [1, 1, 2]] {
            let slot = Slot::new(RabiaOptions::default(), proposed, &[coin], PHASES, 0);
            holds(&format!("{proposed:?}, the coin shows {coin}"), &slot, 100);
        }
    }
    // While the coin shows 0, two replicas that saw a majority for 1 can remain undecided.
    let slot = Slot::new(RabiaOptions::default(), [1, 1, 2], &[false, false], PHASES + 1, 0);
    holds("three phases, the coin shows 0 twice", &slot, 10_000);
}

/// Private coins only delay agreement. Together with random votes, they break it.
#[test]
fn private_coins_are_safe_unless_votes_are_random() {
    let private = RabiaOptions {
        coin: Coin::Private,
        ..RabiaOptions::default()
    };
    holds(
        "private coins",
        &Slot::new(private.clone(), [1, 1, 2], &[], PHASES, 0),
        100,
    );
    let random = RabiaOptions {
        without_majority: WithoutMajority::Random,
        ..private
    };
    breaks(
        "private coins and random votes",
        &Slot::new(random, [1, 1, 2], &[], PHASES, 0),
        &["votes for both in one phase", "two decisions"],
    );
}

#[test]
fn replicas_must_agree_on_a_request_not_on_a_bit() {
    let bit = RabiaOptions {
        agree_on: AgreeOn::Bit,
        ..RabiaOptions::default()
    };
    breaks(
        "only the bit",
        &Slot::new(bit, [1, 1, 2], &[], PHASES, 0),
        &["a request that no majority has proposed"],
    );
}

#[test]
fn replicas_persist_their_messages() {
    holds(
        "a crash",
        &Slot::new(RabiaOptions::default(), [1, 1, 2], &[true], 1, 1),
        100,
    );
    let forgetful = RabiaOptions {
        rules: RuleSet::default().with(rabia::Rule::PersistVotes, false),
        ..RabiaOptions::default()
    };
    breaks(
        "a crash is forgotten",
        &Slot::new(forgetful, [1, 1, 2], &[true], 2, 1),
        &["votes for both in one phase", "two decisions", "two requests"],
    );
}
