//! The chapter's example of a merge that is no lattice. In a `DomPair`, the value with the later vector clock wins, and
//! concurrent values are merged.

use kvs_zoo::lattice::{DomPair, ReplicaId, SetUnion};
use kvs_zoo::prelude::*;

use super::Page;
use crate::scenes::words_in;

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

#[track_caller]
fn assert_shows(svg: &str, sentence: &str) {
    assert!(svg.contains(sentence), "no `{sentence}` in: {}", words_in(svg));
}

/// Makes Tokyo merge milk, tea and then eggs, while Berlin replaces its tea by eggs before it gets the milk.
fn diverged_page() -> Page {
    let mut page = Page::open("calm/dom_pair");
    page.press("Berlin", "put tea");
    page.press("Tokyo", "put milk");
    page.press("Lima", "from Tokyo");
    page.press("Tokyo", "from Berlin");
    page.press("Berlin", "put eggs");
    page.press("Tokyo", "from Berlin");
    page.press("Berlin", "from Lima");
    page
}

#[test]
fn replicas_with_the_same_writes_can_have_different_values() {
    let mut berlin = after_puts(BERLIN, &["tea", "eggs"]);
    let mut tokyo = after_puts(TOKYO, &["milk"]);
    let lima = tokyo.clone();

    assert!(tokyo.merge(&after_puts(BERLIN, &["tea"])), "the tea should change Tokyo");
    assert!(tokyo.merge(&berlin), "the eggs should change Tokyo");
    assert!(berlin.merge(&lima), "the milk should change Berlin");

    assert_eq!(berlin.value, SetUnion(["eggs", "milk"].into()));
    assert_eq!(tokyo.value, SetUnion(["eggs", "milk", "tea"].into()));
}

#[test]
fn reader_wins_the_scene_with_the_same_divergence() {
    let view = diverged_page().view();

    assert_shows(&view.svg, "Berlin has eggs and milk. Tokyo has eggs and milk and tea.");
    assert!(view.is_won, "the task is still open");
}

#[test]
fn dom_pair_brings_back_a_replaced_value_because_it_is_not_associative() {
    let mut page = diverged_page();

    page.press("Berlin", "⇄");

    assert_shows(&page.view().svg, "Berlin has eggs and milk and tea.");
    assert_eq!(page.failed_check(), Some("associative"));
}
