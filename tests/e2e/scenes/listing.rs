//! A scene that lists a store's code can search for a run in which that code fails.

use crate::harness::axe::assert_accessible;
use crate::harness::book::LAPTOP_PAGE;
use crate::harness::scene::open_scene;
use crate::harness::{WIDE, browse};

/// Raft without the rule that a voter compares the candidate's log with its own.
const LISTING: &str = r#"title "A listing"
zoo small-raft compare-logs=off
listing "book/code/src/raft.rs" on_ask_vote
fire Election Berlin
run 300ms
say "Is that enough?"
Alice: put x=1 -> Berlin  expect ok"#;

/// The text in the diagram of the failure.
const DIAGRAM: &str = "document.querySelector('.board').textContent";

#[test]
fn failure_that_the_search_finds_can_be_stepped_through() {
    let page = browse(WIDE);
    open_scene(&page, LISTING);
    page.wait_for_text("[data-testid=listing]", "fn on_ask_vote");
    page.wait_for_text("kvs-listing label:has([name=compare-logs])", "Compare logs");

    page.click("[data-testid=scene-search]");
    page.wait_for_text("[data-testid=trial] .trouble", " fails.");
    page.wait_for_text("[data-testid=board]", "voted for a candidate whose log was behind");
    let complete = page.script(&format!("return {DIAGRAM}"));
    let steps = page.count(".board-moves li");
    assert!((2..=20).contains(&steps), "{steps} steps");

    // The diagram grows with each step, and always fits a laptop.
    page.click("[data-testid=failure] [data-testid=scene-again]");
    for step in 0..steps {
        page.wait_for(&format!("[data-testid=scene-seek][aria-valuetext^='Step {step} ']"));
        assert_ne!(page.script(&format!("return {DIAGRAM}")), complete, "step {step}");
        let height = page.number("return document.querySelector('.scene-board').offsetHeight");
        assert!(
            height <= f64::from(LAPTOP_PAGE.height),
            "step {step} is {height} px high"
        );
        page.click("[data-testid=failure] [data-testid=scene-next]");
    }
    page.wait_until(
        "the diagram is complete again",
        &format!("return {DIAGRAM} === {complete}"),
    );
    assert_accessible(&page, "a listing with a failure");
}
