//! Side-by-side runs: several stores under the same faults.

use crate::harness::{Page, WIDE, read};
use crate::webdriver::key;

const READY: &str = "return document.querySelector('[data-testid=compare]')?.dataset.ready === 'true'";

fn all_now_us(page: &Page) -> u64 {
    let now = page.script("return Number(document.querySelector('[data-testid=all-now]').dataset.us)");
    now.as_u64().expect("a number")
}

#[test]
fn stores_are_compared_under_the_same_faults_and_charts_seek() {
    let page = read(WIDE, "compare?scenario=partition&seed=1&store=replicated&store=raft");
    page.until("both runs are computed", READY);
    page.until(
        "they play",
        "return document.querySelector('[data-testid=all-now]').dataset.us > 0",
    );
    page.click("[data-testid=all-play]");
    let figure = |lane: &str, name: &str| page.text(&format!("[data-lane='{lane}'] [data-figure={name}] dd"));
    assert_eq!(figure("Raft", "linearizable"), "✓ yes");
    assert_eq!(figure("Replicated", "linearizable"), "✕ no (not guaranteed)");
    assert!(figure("Replicated", "stale").contains(" old"));
    assert!(figure("Raft", "answered").contains(" of "));

    // The click is in the middle, at ten seconds: on the border between two intervals of half a second.
    page.click("[data-chart=latency] [data-strip='1']");
    let now = all_now_us(&page);
    assert!((9_500_000..10_500_000).contains(&now), "{now}");
    let bar = page.script("return Number(document.querySelector('[data-testid=all-seek]').value)");
    assert_eq!(bar.as_u64(), Some(now));
    page.until(
        "the address follows",
        "return /&at=(9.[5-9]|10.[0-4])/.test(location.hash)",
    );

    // With the keyboard, a user can select an interval, hear its value and go there.
    page.script("document.querySelector('[data-chart=staleness] [data-strip=\"0\"]').focus()");
    page.press(key::HOME);
    let says = "return document.activeElement.getAttribute('aria-valuetext')";
    assert!(
        page.script(says)
            .as_str()
            .is_some_and(|says| says.starts_with("0 ms: "))
    );
    page.press(key::ENTER);
    assert_eq!(all_now_us(&page), 0);

    page.choose("[data-testid=add-store]", "local");
    page.until(
        "there are three",
        "return document.querySelectorAll('[data-lane]').length === 3",
    );
    page.until("the new run is computed, too", READY);
    page.click("[data-lane='Replicated'] [data-testid=remove-lane]");
    page.until(
        "there are two",
        "return document.querySelectorAll('[data-lane]').length === 2",
    );
    page.click("[data-testid=scenario-calm]");
    page.until(
        "the address follows",
        "return /scenario=calm&seed=1(&at=[^&]+)?&store=raft&store=local/.test(location.hash)",
    );
    page.until("all runs are computed", READY);
    assert!(figure("Local", "answered").starts_with(char::is_numeric));
    assert!(!figure("Local", "answered").contains("unknown"));

    page.click("[data-lane=Raft] [data-testid=open-lane]");
    page.until(
        "it is alone",
        "return document.querySelector('[data-testid=comparison]') === null && \
        document.querySelector('[data-testid=seek]') !== null",
    );
    assert!(page.address().contains("#raft?"));
}

#[test]
fn an_invalid_link_shows_the_default_comparison_and_an_error() {
    let page = read(WIDE, "compare?store=elephant&store=raft");
    page.until("the default comparison is there", READY);
    assert!(page.text("[data-testid=notice]").contains("elephant"));
}
