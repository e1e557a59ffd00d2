//! When a guarantee is violated, the run stops and the page explains the anomaly. If the store allows it, the reader
//! can ask for that.

use crate::harness::{NARROW, Page, WIDE, read_empty};
use crate::now_us;

async fn is_explained(page: &Page) {
    page.until("it is explained", "return document.querySelector('[data-testid=anomaly]') !== null").await;
}

async fn is_over(page: &Page) {
    page.until("nothing is explained", "return document.querySelector('[data-testid=anomaly]') === null").await;
}

/// Collects the heights that the explanation has while it is shown.
const OBSERVE_HEIGHT: &str = "
    window.heights = new Set();
    new ResizeObserver(([{ contentRect }]) => contentRect.height > 0 && window.heights.add(Math.round(contentRect.height)))
        .observe(document.querySelector('.anomaly'));
    return true";

/// Causes a stale read with two clicks.
async fn read_stale(page: &Page) {
    page.click("[data-testid=put]").await;
    page.click("[data-testid=get-Tokyo]").await;
    page.resume_time().await;
}

#[tokio::test]
async fn smoke_an_allowed_stale_read_is_explained_on_request_and_can_be_replayed() {
    read_empty(WIDE, "replicated?seed=1", |page| {
        Box::pin(async move {
            page.script(OBSERVE_HEIGHT).await;
            page.click("[data-link=Berlin-Tokyo]").await;
            read_stale(&page).await;
            page.click("[data-testid=why]").await;
            is_explained(&page).await;
            let said = page.text("[data-testid=anomaly] [role=status]").await;
            assert!(
                said.starts_with("Alice found no value for x at Tokyo, although Alice was told x=1 was saved"),
                "{said}"
            );
            assert!(page.text("[data-testid=broken-guarantee]").await.contains("read-your-writes"));
            assert_eq!(page.text("[data-testid=breaches]").await, "Its guarantees hold so far.");

            let is_complete = "return document.querySelector('[data-testid=compare-twin]') !== null";
            page.until("the fix is known", is_complete).await;
            page.until(
                "the missing message is drawn",
                "return document.querySelectorAll('.spotlit .leg').length === 3",
            )
            .await;
            assert!(page.text("[data-testid=prevention]").await.contains("prevent"));
            assert_eq!(page.script("return window.heights.size").await, 1, "nothing moves meanwhile");
            page.script("document.querySelector('[data-testid=reasons] li').focus(); return true").await;
            page.until("the evidence is marked", "return document.querySelector('[data-pointed]') !== null").await;

            let at = now_us(&page).await;
            page.click("[data-testid=rewind]").await;
            is_over(&page).await;
            assert!(now_us(&page).await < at);
            page.click("[data-testid=play]").await;
            page.click("[data-testid=why]").await;
            is_explained(&page).await;
            assert_eq!(now_us(&page).await, at, "it breaks at the same moment");

            let top = "return Math.round(document.querySelector('[data-testid=stage]').getBoundingClientRect().top)";
            let before = page.script(top).await;
            // `click` would scroll first.
            page.script("document.querySelector('[data-testid=go-on]').click(); return true").await;
            is_over(&page).await;
            assert_eq!(page.script(top).await, before, "the picture stays where it is");
            page.until(
                "time passes",
                &format!("return Number(document.querySelector('[data-testid=now]').dataset.us) > {at}"),
            )
            .await;
        })
    })
    .await;
}

#[tokio::test]
async fn pausing_at_violations_can_be_turned_off() {
    const WEAK: &str = "replicated?seed=1&values=causal&wait-for-causes=off";
    read_empty(NARROW, WEAK, |page| {
        Box::pin(async move {
            page.click("[data-link=Berlin-Tokyo]").await;
            read_stale(&page).await;
            is_explained(&page).await;
            let width = page.script("return document.documentElement.scrollWidth").await;
            assert_eq!(width, 360, "it fits a telephone");
            page.click("[data-testid=stops]").await;

            // The setting is saved in the browser.
            page.open_empty(WEAK).await;
            page.click("[data-link=Berlin-Tokyo]").await;
            read_stale(&page).await;
            page.until(
                "the answer is there",
                "return document.querySelectorAll('[data-testid=answers] li').length === 2",
            )
            .await;
            page.until("time passes", "return Number(document.querySelector('[data-testid=now]').dataset.us) > 250000")
                .await;
            is_over(&page).await;
        })
    })
    .await;
}
