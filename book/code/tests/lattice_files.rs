//! The search finds the bugs in a file that defines a lattice: a value that replicas merge.

use kvs_lesson::author::load_store;
use kvs_search::explore::CheckTarget;
use kvs_search::search::{Search, SearchVerdict, Shrinking};
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;

use crate::effort::effort;

mod or_set;

/// An observed-remove set with the bug that Riak's once had.
const BUGGY_SET: &str = include_str!("lattice_files/or_set.rs");

fn correct_set() -> String {
    BUGGY_SET.replace("const KEEPS_EMPTY: bool = true", "const KEEPS_EMPTY: bool = false")
}

#[derive(Debug, PartialEq)]
struct Violation {
    check: &'static str,
    summary: String,
}

/// Interprets a file, and returns the first violation in this many random runs.
fn search(text: &str, runs: u32) -> Option<Violation> {
    let store = load_store("set.rs", text, crate::library()).unwrap();
    let search = Search { runs, shrinking: Shrinking::Off, ..Search::new(store.config(), CheckTarget::Claims, &[]) };
    match search.run(&mut |_| true) {
        SearchVerdict::Failed { run, .. } => {
            Some(Violation { check: run.counterexample.violation.name(), summary: run.counterexample.summary() })
        }
        SearchVerdict::Passed(_) => None,
        SearchVerdict::Invalid(why) => panic!("{why}"),
    }
}

/// Plants a bug in the correct set by replacing `old` with `new`, and returns what the search finds.
#[track_caller]
fn violation_with(old: &str, new: &str) -> Violation {
    let text = correct_set();
    assert!(text.contains(old), "the set has no `{old}`");
    search(&text.replace(old, new), 30).expect("a violation")
}

#[test]
fn correct_set_passes() {
    assert_eq!(search(&correct_set(), effort(8, 500)), None);
}

#[test]
fn riaks_bug_breaks_associativity_in_the_interpreted_set() {
    let violation = search(BUGGY_SET, 100).expect("a violation");

    assert_eq!(violation.check, "associativity", "{violation:?}");
}

#[test]
fn riaks_bug_breaks_associativity_in_the_compiled_set() {
    let store = KVSServer::<or_set::OrSet, _, _>::new(Gossip::default(), Sticky);

    let error = hunt(&store).runs(100).check_all().unwrap_err();

    assert_eq!(error.failure().unwrap().name(), "associativity", "{error}");
}

#[test]
fn set_that_forgets_removals_after_a_while_fails() {
    assert_ne!(search(include_str!("lattice_files/forgetful_set.rs"), 500), None);
}

#[test]
fn merge_that_never_reports_a_change_fails() {
    let Violation { check, summary } = violation_with("*self != before", "false");

    assert_eq!(check, "result of merge", "{summary}");
    assert!(summary.contains("returns false, but has changed"), "{summary}");
}

#[test]
fn merge_that_always_reports_a_change_fails() {
    let Violation { check, summary } = violation_with("*self != before", "true");

    assert_eq!(check, "result of merge", "{summary}");
    assert!(summary.contains("returns true, but has not changed"), "{summary}");
}

#[test]
fn merge_that_clears_the_set_breaks_idempotence() {
    let Violation { check, summary } =
        violation_with("self.seen.merge(&other.seen);", "self.seen.merge(&other.seen); self.items.clear();");

    assert_eq!(check, "idempotence", "{summary}");
    assert!(summary.contains("a ⊔ a"), "{summary}");
}

#[test]
fn update_that_resets_the_clock_breaks_inflation() {
    let Violation { check, summary } =
        violation_with("self.items.remove(&item);", "if !adds { self.seen = VectorClock::default(); }");

    assert_eq!(check, "inflation", "{summary}");
    assert!(summary.contains("old ⊔ new"), "{summary}");
}

#[test]
fn search_checks_the_invariant_of_the_file() {
    let Violation { check, summary } = violation_with("self.seen.covers(*dot)", "false");

    assert_eq!(check, "Invariant", "{summary}");
    assert!(summary.contains("a dot from the future"), "{summary}");
}

#[test]
fn search_checks_a_value_against_its_updates() {
    let Violation { check, summary } = violation_with("updates.contains(&(true, *item))", "false");

    assert_eq!(check, "Updates", "{summary}");
    assert!(summary.contains("never added"), "{summary}");
}

#[test]
fn panic_in_a_merge_is_reported_with_its_line() {
    let Violation { check, summary } =
        violation_with("let before = self.clone();", "let before = self.clone(); assert!(other.items.len() < 2);");

    assert_eq!(check, "Panic", "{summary}");
    assert!(summary.contains("line"), "{summary}");
}
