//! Two protocols without a leader and without a `status`. The usual search must find each of their typical mistakes.

mod abd;
mod cas_paxos;

use kvs_process::options::SafetyRule;
use kvs_zoo::Testable;
use kvs_zoo::prelude::*;

use crate::passes;

fn abd() -> Servers<abd::Abd> {
    Servers::new(3)
}

fn cas_paxos() -> Servers<cas_paxos::CasPaxos> {
    Servers::new(3).with_compare_and_set()
}

/// Returns the rules whose absence the usual search doesn't notice.
fn missed<R: SafetyRule, S: Testable>(without: impl Fn(&str) -> S) -> Vec<&'static str> {
    let is_found = |rule: &&str| {
        let result = hunt(&without(rule)).check(Guarantee::Linearizability);
        result.is_err_and(|error| error.failure().is_some() && error.to_string().contains(&format!("`{rule}`")))
    };
    R::OPTIONS
        .iter()
        .map(|rule| rule.name)
        .filter(|rule| !is_found(rule))
        .collect()
}

#[test]
fn both_pass_with_all_their_rules() {
    passes(hunt(&abd()).check(Guarantee::Linearizability));
    passes(hunt(&cas_paxos()).check(Guarantee::Linearizability));
}

#[test]
fn each_mistake_of_abd_is_found() {
    assert_eq!(missed::<abd::Rule, _>(|rule| abd().option(rule, "off")), [""; 0]);
}

#[test]
fn each_mistake_of_cas_paxos_is_found() {
    assert_eq!(
        missed::<cas_paxos::Rule, _>(|rule| cas_paxos().option(rule, "off")),
        [""; 0]
    );
}
