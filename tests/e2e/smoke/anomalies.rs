//! Anomalies are explained, and a search finds them.

use crate::harness::run::{now_us, read_stale};
use crate::harness::{Page, WIDE, read_empty};

/// Collects the heights that the explanation has while it is shown.
const OBSERVE_HEIGHT: &str = "
    window.heights = new Set();
    new ResizeObserver(
        ([{ contentRect }]) => contentRect.height > 0 && window.heights.add(Math.round(contentRect.height))
    ).observe(document.querySelector('.anomaly'));
    return true";

#[test]
fn an_allowed_stale_read_is_explained_on_request_and_can_be_replayed() {
    let page = read_empty(WIDE, "replicated?seed=1");
    page.script(OBSERVE_HEIGHT);
    page.toggle_link("Berlin-Tokyo");
    read_stale(&page);

    page.click("[data-testid=why]");
    page.shows("[data-testid=anomaly]");
    let said = page.text("[data-testid=anomaly] [role=status]");
    assert!(said.starts_with("Alice's write of x=1 was confirmed, but"), "{said}");
    assert!(said.contains("later Alice found no value for x at Tokyo"), "{said}");
    assert!(page.text("[data-testid=broken-guarantee]").contains("read-your-writes"));
    let ended = "A client that switches servers voided some of its guarantees.";
    assert_eq!(page.text("[data-testid=breaches]"), ended);

    assert_fix_and_evidence_are_shown(&page);
    assert_anomaly_replays_and_run_goes_on(&page);
}

fn assert_fix_and_evidence_are_shown(page: &Page) {
    let is_complete = "return document.querySelector('[data-testid=compare-fix]') !== null";
    page.until("the fix is known", is_complete);
    page.until(
        "the missing message is drawn",
        "return document.querySelectorAll('.spotlit .leg').length === 3",
    );
    assert!(page.text("[data-testid=prevention]").contains("prevent"));
    assert_eq!(page.script("return window.heights.size"), 1, "nothing moves meanwhile");

    page.choose("[data-testid=choose-figure]", "time");
    page.script("document.querySelector('[data-testid=reasons] li').focus(); return true");
    page.shows("[data-pointed]");
}

fn assert_anomaly_replays_and_run_goes_on(page: &Page) {
    let at = now_us(page);
    page.click("[data-testid=rewind]");
    page.lacks("[data-testid=anomaly]");
    assert!(now_us(page) < at);
    page.click("[data-testid=play]");
    page.click("[data-testid=why]");
    page.shows("[data-testid=anomaly]");
    assert_eq!(now_us(page), at, "it breaks at the same moment");

    let top = "return Math.round(document.querySelector('[data-testid=stage]').getBoundingClientRect().top)";
    let before = page.script(top);
    // `click` would scroll first.
    page.script("document.querySelector('[data-testid=go-on]').click(); return true");
    page.lacks("[data-testid=anomaly]");
    assert_eq!(page.script(top), before, "the picture stays where it is");
    page.until(
        "time passes",
        &format!("return Number(document.querySelector('[data-testid=now]').dataset.us) > {at}"),
    );
}

#[test]
fn a_search_finds_a_run_that_can_be_replayed() {
    let page = read_empty(WIDE, "replicated?seed=1&values=lww-wrapper");
    page.click("[data-testid=step]");
    // With another seed, in one of 250 runs that it finds, other requests soon hide the violation.
    let found = "return document.querySelector('[data-testid=watch]') !== null";
    page.search_until("something is found", found);

    page.click("[data-testid=watch]");
    page.resume_time();
    page.shows("[data-verdict=breach]");
    // The run found may violate more than one guarantee.
    assert_eq!(page.count(".verdict .trouble"), 1);
}

#[test]
fn a_search_counts_its_runs_and_gives_a_verdict_when_it_is_canceled() {
    let page = read_empty(WIDE, "local?seed=1");
    page.click("[data-testid=put]");
    page.click("[data-testid=search]");
    page.until(
        "runs are counted",
        "return /[1-9][0-9]* runs/.test(document.querySelector('[data-testid=search-progress]')?.textContent)",
    );

    page.click("[data-testid=search-cancel]");
    page.says("[data-testid=found-nothing]", "No failure in ");
}
