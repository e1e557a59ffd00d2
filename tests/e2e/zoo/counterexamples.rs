//! For each guarantee that a store lacks, the button "Show me" plays a run that violates it.

use crate::harness::run::pause;
use crate::harness::{LAPTOP, Page, browse};

/// Waits for the final verdicts, because each new one may move the buttons below them.
fn open_guarantees(page: &Page) {
    pause(page);
    page.click("[data-testid=open-guarantees]");
    page.wait_until(
        "the whole run is checked",
        "return document.querySelector('[data-testid=checked]')?.textContent === ''",
    );
}

#[test]
fn prepared_counterexample_temporarily_replaces_the_run() {
    let page = browse(LAPTOP);
    page.visit("local");

    open_guarantees(&page);
    page.click("[data-lacking=durable] button");
    page.wait_for_text("[data-testid=caption]", "“Durable” doesn't hold.");

    // In the original run, Berlin still has its value.
    page.click("[data-testid=leave-example]");
    page.wait_for_text("[data-node=Berlin]", "eggs");
}

#[test]
fn counterexample_is_searched_for_if_no_prepared_one_fits() {
    let page = browse(LAPTOP);
    page.visit("replicated?routing=round-robin");

    open_guarantees(&page);
    page.click("[data-lacking=monotonic-reads] button");

    page.wait_for_text("[data-testid=caption]", "“Monotonic reads” doesn't hold.");
}
