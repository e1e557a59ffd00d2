//! The setting "Stop when a guarantee breaks", which pauses a run to explain its anomaly.

use crate::harness::run::{read_stale, wait_until_after_us};
use crate::harness::{NARROW, Page, open_empty_store};

/// A causal store with a safety rule turned off, so that a stale read violates its guarantee.
const FAULTY_STORE: &str = "replicated?seed=1&values=causal&wait-for-causes=off";
const EXPLANATION: &str = "[data-testid=anomaly]";
const STOP_SWITCH: &str = "[data-testid=stops]";

fn violate_guarantee(page: &Page) {
    page.toggle_link("Berlin-Tokyo");
    read_stale(page);
}

#[test]
fn pausing_at_violations_can_be_turned_off_on_a_phone() {
    let page = open_empty_store(NARROW, FAULTY_STORE);
    violate_guarantee(&page);
    page.wait_for(EXPLANATION);
    let width = page.script("return document.documentElement.scrollWidth");
    assert_eq!(width, NARROW.width, "the explanation with the switch must fit");

    // The browser saves the setting, so it applies to the next visit.
    page.click(STOP_SWITCH);
    page.open_empty(FAULTY_STORE);
    violate_guarantee(&page);

    // Both requests are answered, and the run plays on.
    page.wait_for_count("[data-testid=answers] li", 2);
    wait_until_after_us(&page, 250_000);
    page.wait_until_gone(EXPLANATION);
}
