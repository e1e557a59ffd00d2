//! Smoke tests of the search, which tries random runs until one violates a guarantee.

use crate::harness::{WIDE, open_empty_store};

#[test]
fn search_finds_a_run_that_can_be_replayed() {
    // The seed is fixed: in about one of 250 runs that the search finds, later requests soon hide the violation.
    let page = open_empty_store(WIDE, "replicated?seed=1&values=lww-wrapper");
    page.click("[data-testid=step]");
    let found = "return document.querySelector('[data-testid=watch]') !== null";
    page.search_until("a violation is found", found);

    page.click("[data-testid=watch]");
    page.resume_time();
    page.wait_for("[data-verdict=breach]");
    // The run found may violate several guarantees, but the page shows one warning.
    assert_eq!(page.count(".verdict .trouble"), 1);
}

#[test]
fn canceled_search_reports_its_runs_so_far() {
    let page = open_empty_store(WIDE, "local?seed=1");
    page.click("[data-testid=put]");
    page.click("[data-testid=search]");
    page.wait_until(
        "runs are counted",
        "return /[1-9][0-9]* runs/.test(document.querySelector('[data-testid=search-progress]')?.textContent)",
    );

    page.click("[data-testid=search-cancel]");

    page.wait_for_text("[data-testid=found-nothing]", "No failure in ");
}
