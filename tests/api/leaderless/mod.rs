//! The default search finds the typical mistakes of protocols that have no leader and show no `status`.
//!
//! Each protocol declares safety rules. Switching one off plants a mistake, and the report must name that rule.

mod abd;
mod cas_paxos;
mod paxos;

use kvs_process::options::SafetyRule;
use kvs_zoo::prelude::*;

use crate::{assert_contains, assert_inputs_at_most, assert_passes};

fn abd() -> Servers<abd::Abd> {
    Servers::new(3)
}

fn cas_paxos() -> Servers<cas_paxos::CasPaxos> {
    Servers::new(3).with_compare_and_set()
}

fn paxos() -> Servers<paxos::Paxos, paxos::Owner> {
    Servers::new(3)
}

fn rule_names<R: SafetyRule>() -> Vec<&'static str> {
    R::OPTIONS.iter().map(|rule| rule.name).collect()
}

#[test]
fn abd_passes_with_all_its_rules() {
    assert_passes(hunt(&abd()).check(Guarantee::Linearizability));
}

#[test]
fn search_names_each_rule_that_is_missing_from_abd() {
    for rule in rule_names::<abd::Rule>() {
        let store = abd().option(rule, "off");

        let error = hunt(&store).check(Guarantee::Linearizability).expect_err(rule);

        let failure = error.failure().unwrap_or_else(|| panic!("{rule}: {error}"));
        assert_contains(&failure.to_string(), &format!("`{rule}`"));
    }
}

#[test]
fn cas_paxos_passes_with_all_its_rules() {
    assert_passes(hunt(&cas_paxos()).check(Guarantee::Linearizability));
}

#[test]
fn search_names_each_rule_that_is_missing_from_cas_paxos() {
    for rule in rule_names::<cas_paxos::Rule>() {
        let store = cas_paxos().option(rule, "off");

        let error = hunt(&store).check(Guarantee::Linearizability).expect_err(rule);

        let failure = error.failure().unwrap_or_else(|| panic!("{rule}: {error}"));
        assert_contains(&failure.to_string(), &format!("`{rule}`"));
    }
}

#[test]
fn paxos_passes_with_all_its_rules() {
    assert_passes(hunt(&paxos()).runs(100).check(Guarantee::Linearizability));
}

#[test]
fn search_names_each_rule_that_is_missing_from_paxos() {
    for rule in rule_names::<paxos::Rule>() {
        let store = paxos().option(rule, "off");

        let error = hunt(&store).check(Guarantee::Linearizability).expect_err(rule);

        let failure = error.failure().unwrap_or_else(|| panic!("{rule}: {error}"));
        assert_contains(&failure.to_string(), &format!("`{rule}`"));
        assert_contains(failure.reason(), "not linearizable");
        assert_inputs_at_most(failure, 20);
    }
}
