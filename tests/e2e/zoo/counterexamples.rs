//! For each guarantee that a store lacks, the button "Show me" plays a run that violates it.

use crate::harness::{LAPTOP, browse};

#[test]
fn prepared_counterexample_temporarily_replaces_the_run() {
    let page = browse(LAPTOP);
    page.visit("local");

    page.click("[data-testid=open-guarantees]");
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

    page.click("[data-testid=open-guarantees]");
    page.click("[data-lacking=monotonic-reads] button");

    page.wait_for_text("[data-testid=caption]", "“Monotonic reads” doesn't hold.");
}
