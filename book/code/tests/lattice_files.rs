//! A file with a value that merges is a store. Its text and its compiled type get the same verdict.

use kvs_lesson::author::load_store;
use kvs_sim::explore::CheckTarget;
use kvs_sim::search::{Search, SearchVerdict, Shrinking};
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;

use crate::effort::effort;

#[path = "lattice_files/or_set.rs"]
mod or_set;

const OR_SET: &str = include_str!("lattice_files/or_set.rs");
const WITH_BUG: &str = "const KEEPS_EMPTY: bool = true";
const WITHOUT_BUG: &str = "const KEEPS_EMPTY: bool = false";

/// Fixes the set, replaces `old` by `new` in its code, and searches it. Returns the name and the text of a violation.
fn violation_with(old: &str, new: &str, runs: u32) -> Option<(&'static str, String)> {
    let fixed = OR_SET.replace(WITH_BUG, WITHOUT_BUG);
    assert!(fixed.contains(old), "{old}");
    let store = load_store("or_set.rs", &fixed.replace(old, new), crate::library()).unwrap();
    match (Search { runs, shrinking: Shrinking::Off, ..Search::new(store.config(), CheckTarget::Claims, &[]) })
        .run(&mut |_| true)
    {
        SearchVerdict::Failed { run, .. } => Some((run.counterexample.violation.name(), run.counterexample.summary())),
        SearchVerdict::Passed(_) => None,
        SearchVerdict::Invalid(why) => panic!("{why}"),
    }
}

#[test]
fn a_right_set_passes() {
    assert_eq!(violation_with("", "", effort(8, 500)), None);
}

#[test]
fn the_bug_of_riaks_set_is_found_in_the_text_and_in_the_compiled_type() {
    assert_eq!(violation_with(WITHOUT_BUG, WITH_BUG, 100).unwrap().0, "associativity");
    let store = KVSServer::<or_set::OrSet, _, _>::new(Gossip::default(), Sticky);
    let error = hunt(&store).runs(100).check_all().unwrap_err();
    assert_eq!(error.failure().unwrap().name(), "associativity");
}

#[test]
fn a_set_that_forgets_removals_after_a_while_fails() {
    let text = include_str!("lattice_files/forgetful_set.rs");
    let store = load_store("forgetful_set.rs", text, crate::library()).unwrap();
    let search =
        Search { runs: 500, shrinking: Shrinking::Off, ..Search::new(store.config(), CheckTarget::Claims, &[]) };
    let verdict = search.run(&mut |_| true);
    assert!(matches!(verdict, SearchVerdict::Failed { .. }), "{verdict:?}");
}

#[test]
fn each_check_of_a_type_can_fail() {
    for (old, new, name, words) in [
        ("*self != before", "false", "result of merge", "returns false, but has changed"),
        ("*self != before", "true", "result of merge", "returns true, but has not changed"),
        ("self.seen.merge(&other.seen);", "self.seen.merge(&other.seen); self.items.clear();", "idempotence", "a ⊔ a"),
        ("self.items.remove(&item);", "if !adds { self.seen = VectorClock::default(); }", "inflation", "old ⊔ new"),
        ("self.seen.covers(*dot)", "false", "Invariant", "a dot from the future"),
        ("updates.contains(&(true, *item))", "false", "Updates", "never added"),
        ("let before = self.clone();", "let before = self.clone(); assert!(other.items.len() < 2);", "Panic", "line"),
    ] {
        let (found, what) = violation_with(old, new, 30).expect(new);
        assert_eq!(found, name, "{new}: {found}: {what}");
        assert!(what.contains(words), "{new}: {found}: {what}");
    }
}
