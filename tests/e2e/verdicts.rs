//! The page checks a store's guarantees. A *breach* is a violation of one that the store claims.

use crate::harness::run::{open_run, seek_ms};
use crate::harness::text::{assert_contains, assert_starts_with};
use crate::harness::{LAPTOP, Page, WIDE, browse, open_empty_store, open_store};

/// The replicas can't converge after the partition, because anti-entropy and rumors are off.
const DIVERGING_PUTS: &str = "zoo replicated anti-entropy=off rumors=off
cut Berlin | Tokyo Lima
Alice: put k=one -> Berlin
Bob: put k=two -> Tokyo
run 1s
heal
run 60s
";

/// Bob reads from a deposed leader. That is no breach: with local reads, Raft doesn't claim linearizability.
const ALLOWED_STALE_READ: &str = "zoo raft reads=local
fire Election Berlin
run 250ms
Alice: put x=1 -> Berlin expect ok
run 200ms
isolate Berlin
run 2s
Alice: put x=2 -> Tokyo expect ok
Bob: get x -> Berlin expect 1
";

/// Counts the workers that start and end, and keeps the first message that one of them gets.
const SPY_ON_WORKERS: &str = "
    window.started = 0;
    window.ended = 0;
    window.Worker = class extends Worker {
        constructor(...values) { super(...values); window.started += 1; }
        postMessage(message) { super.postMessage(message); window.firstMessage ??= message; }
        terminate() { super.terminate(); window.ended += 1; }
    }";

fn verdict(page: &Page, guarantee: &str) -> String {
    let script = format!("return document.querySelector('[data-guarantee=\"{guarantee}\"]').dataset.verdict");
    page.string(&script)
}

#[test]
fn breach_is_shown_with_its_evidence_once_it_has_happened() {
    let page = open_empty_store(WIDE, "replicated?seed=1");
    assert_eq!(page.text("[data-testid=breaches]"), "Guarantees hold so far.");

    open_run(&page, DIVERGING_PUTS);
    page.wait_for("[data-verdict=breach]");
    assert_eq!(verdict(&page, "Eventually consistent"), "breach");
    assert_contains(&page.text("[data-testid=breaches]"), "broken.");

    page.click("[data-guarantee='Eventually consistent'] button");
    let marks_both = "const marks = [...document.querySelectorAll('.own [data-pointed]')];
        const operations = new Set(marks.map((mark) => mark.dataset.operation));
        return [...operations].sort().join() === '0,1'";
    page.wait_until("both puts are highlighted", marks_both);

    // During the partition, the replicas may still differ.
    seek_ms(&page, 500);
    page.wait_until_gone("[data-verdict=breach]");
}

#[test]
fn verdict_says_that_a_crash_has_voided_the_guarantee() {
    let page = browse(LAPTOP);
    page.visit("local");

    page.click("[data-power]");

    page.wait_for_text("[data-testid=breaches]", "A crash voided its only guarantee.");
    page.wait_for_text("[data-testid=caption]", "Berlin crashes.");
}

#[test]
fn table_of_data_says_how_many_keys_it_has_compared() {
    let page = browse(WIDE);

    open_run(&page, "zoo replicated\nfill 70\nsettle");

    page.wait_for_text("[data-testid=holdings] caption", "they agree on the first 60 keys.");
}

#[test]
fn search_checks_an_unclaimed_guarantee_only_on_request() {
    let page = browse(WIDE);
    open_run(&page, ALLOWED_STALE_READ);
    let goal = "document.querySelector('[data-testid=search-goal]')";
    page.wait_until("the default goal is selected", &format!("return {goal}?.value === ''"));

    let change = "dispatchEvent(new Event('change', { bubbles: true }))";
    page.wait_until(
        "linearizability is selected",
        &format!("{goal}.value = 'linearizable'; return {goal}.{change}"),
    );
    page.click("[data-testid=search]");

    page.wait_for("[data-testid=found]");
    assert_starts_with(&page.text("[data-testid=found]"), "Linearizable: broken.");
    page.wait_for("[data-testid=found] .board svg");
}

#[test]
fn worker_that_checks_a_run_ends_when_the_user_leaves() {
    let page = open_store(WIDE, "raft");
    page.script(SPY_ON_WORKERS);

    // A worker starts when there is much to check.
    page.click("[data-testid=traffic]");
    page.choose("[data-testid=speed]", "10×");
    page.wait_until("a worker checks the run", "return window.started === 1");
    page.wait_until(
        "the worker has the compiled program",
        "return window.firstMessage instanceof WebAssembly.Module",
    );

    page.click("[data-testid=home]");
    page.wait_until("the worker has ended", "return window.ended === 1");
}
