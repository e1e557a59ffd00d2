//! One slot of Rabia is safe under every order of messages, and becomes unsafe if one of its rules is changed.
//!
//! Three replicas vote in phases on whether the slot gets a request. A replica that learns nothing from the votes of a
//! phase tosses a coin at its end, so the coin of the last phase has no effect.

use kvs_core::stores::rabia::{AgreeOn, Coin, RabiaOptions, Rule};
use kvs_process::options::RuleSet;

use super::{MinStates, assert_safe, first_violation};
use crate::models::rabia::{Scenario, Slot};

/// Two replicas propose the request of client 1, and the third one that of client 2.
fn split_proposals() -> Scenario {
    Scenario {
        options: RabiaOptions::default(),
        proposed: [1, 1, 2],
        coin: Vec::new(),
        phases_max: 2,
        crashes: 0,
    }
}

#[test]
fn replicas_with_equal_proposals_agree_whatever_the_coin_shows() {
    let with_coin = |value| {
        Slot::new(Scenario {
            proposed: [1, 1, 1],
            coin: vec![value],
            ..split_proposals()
        })
    };

    assert_safe(&with_coin(false), MinStates(100));
    assert_safe(&with_coin(true), MinStates(100));
}

#[test]
fn replicas_with_different_proposals_agree_whatever_the_coin_shows() {
    let with_coin = |value| {
        Slot::new(Scenario {
            coin: vec![value],
            ..split_proposals()
        })
    };

    assert_safe(&with_coin(false), MinStates(100));
    assert_safe(&with_coin(true), MinStates(100));
}

/// While the coin shows 0, two replicas that saw a majority for 1 can remain undecided.
#[test]
fn replicas_agree_when_the_coin_forces_a_third_phase() {
    let model = Slot::new(Scenario {
        coin: vec![false, false],
        phases_max: 3,
        ..split_proposals()
    });

    assert_safe(&model, MinStates(10_000));
}

#[test]
fn private_coins_are_safe() {
    let options = RabiaOptions {
        coin: Coin::Private,
        ..RabiaOptions::default()
    };
    let model = Slot::new(Scenario {
        options,
        ..split_proposals()
    });

    assert_safe(&model, MinStates(100));
}

#[test]
fn replicas_that_agree_only_on_a_bit_decide_the_request_of_a_minority() {
    let options = RabiaOptions {
        agree_on: AgreeOn::Bit,
        ..RabiaOptions::default()
    };
    let model = Slot::new(Scenario {
        options,
        ..split_proposals()
    });

    assert_eq!(first_violation(&model), "a request that no majority has proposed");
}

#[test]
fn crash_of_a_replica_is_harmless() {
    let model = Slot::new(Scenario {
        coin: vec![true],
        phases_max: 1,
        crashes: 1,
        ..split_proposals()
    });

    assert_safe(&model, MinStates(100));
}

#[test]
fn replica_that_forgets_its_votes_in_a_crash_breaks_agreement() {
    let options = RabiaOptions {
        rules: RuleSet::default().with(Rule::PersistVotes, false),
        ..RabiaOptions::default()
    };
    let model = Slot::new(Scenario {
        options,
        coin: vec![true],
        crashes: 1,
        ..split_proposals()
    });

    let violation = first_violation(&model);

    assert!(
        matches!(
            violation,
            "votes for both in one phase" | "two decisions" | "two requests"
        ),
        "{violation}"
    );
}
