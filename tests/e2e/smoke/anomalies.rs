//! Smoke test: a user causes a stale read, and investigates it. All steps share one browser, which is slow to start.

use crate::harness::run::{now_us, read_stale, wait_until_after_us};
use crate::harness::text::{assert_contains, assert_starts_with};
use crate::harness::{Page, WIDE, open_empty_store};

const EXPLANATION: &str = "[data-testid=anomaly]";

/// Collects the heights that the explanation has while it is shown.
const OBSERVE_HEIGHT: &str = "
    window.heights = new Set();
    new ResizeObserver(
        ([{ contentRect }]) => contentRect.height > 0 && window.heights.add(Math.round(contentRect.height))
    ).observe(document.querySelector('.anomaly'))";

#[test]
fn stale_read_can_be_investigated() {
    let page = open_empty_store(WIDE, "replicated?seed=1&routing=sticky");
    page.script(OBSERVE_HEIGHT);
    page.toggle_link("Berlin-Tokyo");
    read_stale(&page);

    // This store allows the stale read, so it is explained only on request.
    page.wait_for_text("[data-testid=caption]", "Alice finds no value: a stale read.");
    open_explanation(&page);

    assert_anomaly_is_described(&page);
    assert_fix_appears_without_resizing(&page);
    assert_reason_points_into_the_diagram(&page);
    assert_replay_reaches_the_same_moment(&page);
    assert_run_resumes_in_place(&page);
}

fn open_explanation(page: &Page) {
    page.click("[data-testid=why]");
    page.wait_for(EXPLANATION);
}

fn assert_anomaly_is_described(page: &Page) {
    let summary = page.text("[data-testid=anomaly] [role=status]");
    assert_starts_with(&summary, "Alice's write of x=1 was confirmed, but");
    assert_contains(&summary, "later Alice found no value for x at Tokyo");
    assert_contains(&page.text("[data-testid=broken-guarantee]"), "read-your-writes");
    assert_eq!(
        page.text("[data-testid=breaches]"),
        "A client that switches servers voided some of its guarantees."
    );
}

fn assert_fix_appears_without_resizing(page: &Page) {
    page.wait_for("[data-testid=compare-fix]");
    // The highlighted arrows now include the message that never arrived.
    page.wait_for_count(".spotlit .leg", 3);

    assert_contains(&page.text("[data-testid=prevention]"), "prevent");
    assert_eq!(page.script("return window.heights.size"), 1);
}

fn assert_reason_points_into_the_diagram(page: &Page) {
    page.choose("[data-testid=choose-figure]", "time");
    page.focus("[data-testid=reasons] li");

    page.wait_for("[data-pointed]");
}

fn assert_replay_reaches_the_same_moment(page: &Page) {
    let anomaly_at = now_us(page);

    page.click("[data-testid=rewind]");
    page.wait_until_gone(EXPLANATION);
    let rewound_to = now_us(page);
    assert!(rewound_to < anomaly_at, "rewound from {anomaly_at} to {rewound_to}");

    page.click("[data-testid=play]");
    open_explanation(page);
    assert_eq!(now_us(page), anomaly_at);
}

fn assert_run_resumes_in_place(page: &Page) {
    let paused_at = now_us(page);
    let top = "return Math.round(document.querySelector('[data-testid=stage]').getBoundingClientRect().top)";
    let top_before = page.script(top);

    // `click` would scroll first.
    page.script("document.querySelector('[data-testid=go-on]').click()");

    page.wait_until_gone(EXPLANATION);
    assert_eq!(page.script(top), top_before, "the cluster has moved");
    wait_until_after_us(page, paused_at);
}
