//! When a guarantee is violated, the run pauses and the page explains the anomaly.

use crate::harness::run::read_stale;
use crate::harness::{NARROW, read_empty};

#[test]
fn pausing_at_violations_can_be_turned_off() {
    const WEAK: &str = "replicated?seed=1&values=causal&wait-for-causes=off";
    let page = read_empty(NARROW, WEAK);
    page.toggle_link("Berlin-Tokyo");
    read_stale(&page);
    page.shows("[data-testid=anomaly]");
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
    page.lacks("[data-testid=anomaly]");
}
