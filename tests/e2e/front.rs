//! The front page has the dare, and links to every chapter and every store.

use serde_json::json;

use crate::NARROW;
use crate::harness::{Page, Screen, WIDE, browse, site};
use crate::scenes::phase;

/// How many stores the front page shows.
const STORES: u32 = 13;

/// Opens the front page.
async fn home(page: &Page) {
    page.go("about:blank").await;
    page.go(site()).await;
    page.until("the stores are shown", "return document.querySelector('.stores .chip') !== null").await;
}

async fn at_home(screen: Screen, story: impl FnOnce(Page) -> crate::harness::Story + Send + 'static) {
    browse(screen, |page| {
        Box::pin(async move {
            home(&page).await;
            story(page).await;
        })
    })
    .await;
}

#[tokio::test]
async fn the_chart_opens_a_store_and_back_returns() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            let has_all = format!("return document.querySelectorAll('.stores .chip').length === {STORES}");
            assert_eq!(page.script(&has_all).await, true);
            page.click(".stores [data-store=raft]").await;
            page.until("the store is there", "return document.querySelector('.lab [data-node]') !== null").await;
            assert_eq!(page.script("return document.querySelector('[data-shown]').dataset.shown").await, "raft");
            assert_eq!(page.script("return document.title").await, "Raft – KVS Zoo");
            page.click("[data-testid=home]").await;
            page.until("home again", &has_all).await;
            page.back().await;
            page.until("and back", "return document.querySelector('.lab [data-node]') !== null").await;
        })
    })
    .await;
}

#[tokio::test]
async fn smoke_two_clicks_win_the_dare_which_leads_to_the_first_chapter() {
    for screen in [WIDE, NARROW] {
        at_home(screen, |page| {
            Box::pin(async move {
                phase(&page, "turn").await;
                page.says("[data-testid=scene-time]", "Time stands still until you act.").await;
                page.drag(&[page.middle("[data-link=Berlin-Tokyo]").await]).await;
                page.shows("[data-link=Berlin-Tokyo].cut").await;
                page.click("[data-button='0']").await;
                page.says("[data-testid=scene-done]", "You did it.").await;
                page.says("[data-node=Bob]", "meet has no value").await;
                page.click("[data-testid=first-chapter]").await;
                page.says("main h1", "One server").await;
            })
        })
        .await;
    }
}

#[tokio::test]
async fn the_dare_can_be_restarted_after_a_fresh_read_and_rests_out_of_sight() {
    at_home(NARROW, |page| {
        Box::pin(async move {
            phase(&page, "turn").await;
            page.click("[data-button='0']").await;
            page.says("[data-node=Bob]", "meet is noon").await;
            page.says("[data-testid=scene-miss]", "Not yet. Bob got “noon”").await;
            assert_eq!(page.text("[data-testid=scene-done]").await, "");

            // Returns whether the page asks for a frame within three frames.
            let asks = "const real = requestAnimationFrame, frame = () => new Promise(real);
                let asks = false;
                requestAnimationFrame = (draw) => (asks = true, real(draw));
                return frame().then(frame).then(frame).then(() => (requestAnimationFrame = real, asks))";
            page.script("scrollTo(0, document.body.scrollHeight)").await;
            page.until("it rests", &format!("{asks}.then((asks) => !asks)")).await;
            page.script("scrollTo(0, 0)").await;
            page.until("it goes on", asks).await;

            page.click("[data-testid=scene-again]").await;
            page.says("[data-testid=scene-time]", "Time stands still until you act.").await;
        })
    })
    .await;
}

#[tokio::test]
async fn one_click_opens_the_first_chapter() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            page.click("[data-testid=start]").await;
            page.until("the chapter is there", "return document.querySelector('main kvs-zoo') !== null").await;
            assert_eq!(page.text("main h1").await, "One server");
        })
    })
    .await;
}

#[tokio::test]
async fn stores_can_be_found() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            page.fill("[data-testid=find]", "raft").await;
            page.shows("[data-testid=found-entries] [href='#raft']").await;
            page.fill("[data-testid=find]", "elephant").await;
            let nothing =
                "return document.querySelector('[data-testid=found-entries]').textContent.includes('Nothing found')";
            page.until("there is no such thing", nothing).await;
        })
    })
    .await;
}

#[tokio::test]
async fn the_front_page_fits_the_screen() {
    for screen in [NARROW, WIDE] {
        at_home(screen, move |page| {
            Box::pin(async move {
                let fits = "return document.documentElement.scrollWidth <= innerWidth";
                assert_eq!(page.script(fits).await, true, "the front page is too wide");
                let height = page.script("return document.documentElement.scrollHeight").await;
                assert!(screen.width < 900 || height.as_u64().expect("a number") <= 2 * 768, "{height} pixels high");
            })
        })
        .await;
    }
}

/// A slow connection shows the same, until the program is loaded.
#[tokio::test]
async fn without_webassembly_the_page_still_has_something_to_read() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.go(&format!("{}no-wasm/", site())).await;
            let says = "return document.getElementById('loading').textContent.includes('WebAssembly is blocked')";
            page.until("the user learns why nothing runs", says).await;
            let text = page.text("main").await;
            assert!(text.contains("Three servers keep copies") && text.contains("Raft from scratch"), "{text}");
            assert_eq!(page.script("return document.querySelectorAll('main [data-node]').length").await, json!(5));
        })
    })
    .await;
}
