//! When a guarantee is violated, the run stops and the page explains the anomaly. If the store allows it, the reader
//! can ask for that.

use crate::harness::{NARROW, Page, WIDE, read_empty};
use crate::now_us;

fn is_explained(page: &Page) {
    page.until(
        "it is explained",
        "return document.querySelector('[data-testid=anomaly]') !== null",
    );
}

fn is_over(page: &Page) {
    page.until(
        "nothing is explained",
        "return document.querySelector('[data-testid=anomaly]') === null",
    );
}

/// Collects the heights that the explanation has while it is shown.
const OBSERVE_HEIGHT: &str = "
    window.heights = new Set();
    new ResizeObserver(
        ([{ contentRect }]) => contentRect.height > 0 && window.heights.add(Math.round(contentRect.height))
    ).observe(document.querySelector('.anomaly'));
    return true";

/// Causes a stale read with two clicks.
fn read_stale(page: &Page) {
    page.click("[data-testid=put]");
    page.click("[data-testid=get-Tokyo]");
    page.resume_time();
}

#[test]
fn smoke_an_allowed_stale_read_is_explained_on_request_and_can_be_replayed() {
    let page = read_empty(WIDE, "replicated?seed=1");
    page.script(OBSERVE_HEIGHT);
    page.toggle_link("Berlin-Tokyo");
    read_stale(&page);
    page.click("[data-testid=why]");
    is_explained(&page);
    let said = page.text("[data-testid=anomaly] [role=status]");
    assert!(said.starts_with("Alice's write of x=1 was confirmed, but"), "{said}");
    assert!(said.contains("later Alice found no value for x at Tokyo"), "{said}");
    assert!(page.text("[data-testid=broken-guarantee]").contains("read-your-writes"));
    let ended = "A client that switches servers voided some of its guarantees.";
    assert_eq!(page.text("[data-testid=breaches]"), ended);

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
    page.until(
        "the evidence is marked",
        "return document.querySelector('[data-pointed]') !== null",
    );

    let at = now_us(&page);
    page.click("[data-testid=rewind]");
    is_over(&page);
    assert!(now_us(&page) < at);
    page.click("[data-testid=play]");
    page.click("[data-testid=why]");
    is_explained(&page);
    assert_eq!(now_us(&page), at, "it breaks at the same moment");

    let top = "return Math.round(document.querySelector('[data-testid=stage]').getBoundingClientRect().top)";
    let before = page.script(top);
    // `click` would scroll first.
    page.script("document.querySelector('[data-testid=go-on]').click(); return true");
    is_over(&page);
    assert_eq!(page.script(top), before, "the picture stays where it is");
    page.until(
        "time passes",
        &format!("return Number(document.querySelector('[data-testid=now]').dataset.us) > {at}"),
    );
}

#[test]
fn pausing_at_violations_can_be_turned_off() {
    const WEAK: &str = "replicated?seed=1&values=causal&wait-for-causes=off";
    let page = read_empty(NARROW, WEAK);
    page.toggle_link("Berlin-Tokyo");
    read_stale(&page);
    is_explained(&page);
    let width = page.script("return document.documentElement.scrollWidth");
    assert_eq!(width, 360, "it fits a telephone");
    page.click("[data-testid=stops]");

    // The setting is saved in the browser.
    page.open_empty(WEAK);
    page.toggle_link("Berlin-Tokyo");
    read_stale(&page);
    page.until(
        "the answer is there",
        "return document.querySelectorAll('[data-testid=answers] li').length === 2",
    );
    page.until(
        "time passes",
        "return Number(document.querySelector('[data-testid=now]').dataset.us) > 250000",
    );
    is_over(&page);
}
