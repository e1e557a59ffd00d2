//! The chapter's example of a merge that is no lattice. In a `DomPair`, the value with the later vector clock wins, and
//! concurrent values are merged.

use kvs_zoo::lattice::{DomPair, ReplicaId, SetUnion};
use kvs_zoo::prelude::*;

use super::Page;

/// A set of concurrent values that share one vector clock.
type Register = DomPair<VectorClock, SetUnion<&'static str>>;

const BERLIN: NodeId = NodeId(0);
const TOKYO: NodeId = NodeId(1);

/// Returns the register of a replica that has put these values in turn, and has heard from nobody.
fn after_puts(node: NodeId, values: &[&'static str]) -> Register {
    let mut clock = VectorClock::default();
    clock.raise(ReplicaId { node, ..ReplicaId::default() }, values.len().try_into().unwrap());
    DomPair { clock, value: SetUnion([*values.last().unwrap()].into()) }
}

fn describe(register: Register) -> String {
    let SetUnion(values) = register.value;
    Vec::from_iter(values).join(" and ")
}

/// Makes Tokyo merge milk, tea and then eggs, while Berlin replaces its tea by eggs before it gets the milk.
fn diverged_page() -> Page {
    let mut page = Page::open("calm/dom_pair");
    page.press("Berlin", "put tea");
    page.press("Tokyo", "put milk");
    page.press("Tokyo", "→ Lima");
    page.press("Berlin", "→ Tokyo");
    page.press("Berlin", "put eggs");
    page.press("Berlin", "→ Tokyo");
    page.press("Lima", "→ Berlin");
    page
}

#[test]
fn compiled_dom_pair_diverges_like_the_interpreted_one() {
    let mut berlin = after_puts(BERLIN, &["tea", "eggs"]);
    let mut tokyo = after_puts(TOKYO, &["milk"]);
    let lima = tokyo.clone();
    assert!(tokyo.merge(&after_puts(BERLIN, &["tea"])), "the tea should change Tokyo");
    assert!(tokyo.merge(&berlin), "the eggs should change Tokyo");
    assert!(berlin.merge(&lima), "the milk should change Berlin");

    let view = diverged_page().view();

    assert!(view.is_won, "the replicas should have diverged: {view:?}");
    let expected = format!("Berlin has {}. Tokyo has {}.", describe(berlin), describe(tokyo));
    assert!(view.svg.contains(&expected), "no `{expected}` in {}", view.svg);
}

#[test]
fn dom_pair_brings_back_a_replaced_value_because_it_is_not_associative() {
    let mut page = diverged_page();

    page.press("Berlin", "⇄ Tokyo");

    let figure = page.view().svg;
    assert!(figure.contains("Berlin has eggs and milk and tea."), "{figure}");
    assert_eq!(page.failed_check(), Some("associative"));
}
