//! The front page has a puzzle, and links to every chapter and every store.

use serde_json::json;

use crate::NARROW;
use crate::harness::{Page, Screen, WIDE, browse, site};
use crate::scenes::phase;

/// How many stores the front page shows.
const STORES: u32 = 13;

/// Opens the front page.
fn home(page: &Page) {
    page.go("about:blank");
    page.go(site());
    page.until(
        "the stores are shown",
        "return document.querySelector('.stores .chip') !== null",
    );
}

/// Opens a browser at the front page.
fn at_home(screen: Screen) -> Page {
    let page = browse(screen);
    home(&page);
    page
}

#[test]
fn the_chart_opens_a_store_and_back_returns() {
    let page = at_home(WIDE);
    let has_all = format!("return document.querySelectorAll('.stores .chip').length === {STORES}");
    assert_eq!(page.script(&has_all), true);
    page.click(".stores [data-store=raft]");
    page.until(
        "the store is there",
        "return document.querySelector('.lab [data-node]') !== null",
    );
    assert_eq!(
        page.script("return document.querySelector('[data-shown]').dataset.shown"),
        "raft"
    );
    assert_eq!(page.script("return document.title"), "Raft – KVS Zoo");
    page.click("[data-testid=home]");
    page.until("home again", &has_all);
    page.back();
    page.until("and back", "return document.querySelector('.lab [data-node]') !== null");
}

#[test]
fn smoke_two_clicks_win_the_dare_which_leads_to_the_first_chapter() {
    for screen in [WIDE, NARROW] {
        let page = at_home(screen);
        phase(&page, "turn");
        page.says("[data-testid=scene-time]", "Time stands still until you act.");
        page.drag(&[page.middle("[data-link=Berlin-Tokyo]")]);
        page.shows("[data-link=Berlin-Tokyo].cut");
        page.click("[data-button='0']");
        page.says("[data-testid=scene-done]", "You did it.");
        page.says("[data-testid=scene-reply][aria-live]", "no value");
        page.shows("[data-node=Bob][aria-label*='meet has no value']");
        page.click("[data-testid=first-chapter]");
        page.says("main h1", "One server");
    }
}

#[test]
fn the_dare_can_be_restarted_after_a_fresh_read_and_rests_out_of_sight() {
    let page = at_home(NARROW);
    phase(&page, "turn");
    page.click("[data-button='0']");
    page.says("[data-node=Bob]", "meet is noon");
    page.says("[data-testid=scene-miss]", "Not yet. Bob got “noon”");
    assert_eq!(page.text("[data-testid=scene-done]"), "");

    // Returns whether the page asks for a frame within three frames.
    let asks = "const real = requestAnimationFrame, frame = () => new Promise(real);
        let asks = false;
        requestAnimationFrame = (draw) => (asks = true, real(draw));
        return frame().then(frame).then(frame).then(() => (requestAnimationFrame = real, asks))";
    page.script("scrollTo(0, document.body.scrollHeight)");
    page.until("it rests", &format!("{asks}.then((asks) => !asks)"));
    page.script("scrollTo(0, 0)");
    page.until("it goes on", asks);

    page.click("[data-testid=scene-again]");
    page.says("[data-testid=scene-time]", "Time stands still until you act.");
}

#[test]
fn one_click_opens_the_first_chapter() {
    let page = at_home(WIDE);
    page.click("[data-testid=start]");
    page.until(
        "the chapter is there",
        "return document.querySelector('main kvs-zoo') !== null",
    );
    assert_eq!(page.text("main h1"), "One server");
}

#[test]
fn the_front_page_fits_the_screen() {
    for screen in [NARROW, WIDE] {
        let page = at_home(screen);
        let fits = "return document.documentElement.scrollWidth <= innerWidth";
        assert_eq!(page.script(fits), true, "the front page is too wide");
        let height = page.script("return document.documentElement.scrollHeight");
        assert!(
            screen.width < 900 || height.as_u64().expect("a number") <= 2 * 768,
            "{height} pixels high"
        );
    }
}

/// A slow connection shows the same, until the program is loaded.
#[test]
fn without_webassembly_the_page_still_has_something_to_read() {
    let page = browse(WIDE);
    page.go(&format!("{}no-wasm/", site()));
    let says = "return document.getElementById('loading').textContent.includes('WebAssembly is blocked')";
    page.until("the user learns why nothing runs", says);
    let text = page.text("main");
    assert!(
        text.contains("Three servers keep copies") && text.contains("Raft from scratch"),
        "{text}"
    );
    assert_eq!(
        page.script("return document.querySelectorAll('main [data-node]').length"),
        json!(5)
    );
}
