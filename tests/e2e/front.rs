//! The front page has a puzzle, and links to every chapter and every store.

use crate::harness::navigation::at_home;
use crate::harness::scene::phase;
use crate::harness::{NARROW, WIDE, browse, site};

/// How many stores the front page shows.
const STORES: u32 = 13;

#[test]
fn the_chart_opens_a_store_and_back_returns() {
    let page = at_home(WIDE);
    let has_all = format!("return document.querySelectorAll('.stores .chip').length === {STORES}");
    assert_eq!(page.script(&has_all), true);

    page.click(".stores [data-store=raft]");
    page.shows(".lab [data-node]");
    assert_eq!(
        page.script("return document.querySelector('[data-shown]').dataset.shown"),
        "raft"
    );
    assert_eq!(page.script("return document.title"), "Raft – KVS Zoo");

    page.click("[data-testid=home]");
    page.until("home again", &has_all);
    page.back();
    page.shows(".lab [data-node]");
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
    page.shows("main kvs-zoo");
    assert_eq!(page.text("main h1"), "One server");
}

#[test]
fn the_front_page_fits_the_screen() {
    for screen in [NARROW, WIDE] {
        let page = at_home(screen);
        let fits = "return document.documentElement.scrollWidth <= innerWidth";
        assert_eq!(page.script(fits), true, "the front page is too wide");
        let height = page.script("return document.documentElement.scrollHeight");
        if screen.width == WIDE.width {
            let two_screens = 2 * 768;
            assert!(
                height.as_u64().expect("a number") <= two_screens,
                "{height} pixels high"
            );
        }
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
    assert!(text.contains("Three servers keep copies"), "{text}");
    assert!(text.contains("Raft from scratch"), "{text}");
    assert_eq!(page.count("main [data-node]"), 5);
}
