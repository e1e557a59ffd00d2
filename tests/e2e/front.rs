//! The front page, which greets visitors with a small puzzle: make Bob read a stale value.

use crate::harness::book::LAPTOP_PAGE;
use crate::harness::navigation::open_front_page;
use crate::harness::scene::wait_for_phase;
use crate::harness::{NARROW, Page, WIDE, browse, site};

const STORE_COUNT: u64 = 13;
const STORE_LINKS: &str = ".stores .chip";
const BOB_READS: &str = "[data-button='0']";

/// A promise of whether the page requests an animation frame within the next three frames.
const IS_ANIMATING: &str = "(async () => {
    const request = requestAnimationFrame;
    let hasRequested = false;
    requestAnimationFrame = (draw) => {
        hasRequested = true;
        return request(draw);
    };
    for (let frame = 0; frame < 3; frame++) await new Promise(request);
    requestAnimationFrame = request;
    return hasRequested;
})()";

/// Lets Bob read the current value, which starts the puzzle's clock without solving it.
fn page_after_fresh_read() -> Page {
    let page = open_front_page(NARROW);
    wait_for_phase(&page, "turn");
    page.click(BOB_READS);
    page.wait_for_text("[data-node=Bob]", "gets noon");
    page.wait_for_text("[data-testid=scene-miss]", "Bob got “noon”");
    page
}

#[test]
fn link_to_a_store_opens_it_as_a_page_in_the_browser_history() {
    let page = open_front_page(WIDE);
    assert_eq!(page.count(STORE_LINKS), STORE_COUNT);

    page.click(".stores [data-store=raft]");
    page.wait_for(".lab [data-node]");
    assert_eq!(
        page.script("return document.querySelector('[data-shown]').dataset.shown"),
        "raft"
    );
    assert_eq!(page.script("return document.title"), "Raft – KVS Zoo");

    page.click("[data-testid=home]");
    page.wait_for_count(STORE_LINKS, STORE_COUNT);
    page.back();
    page.wait_for(".lab [data-node]");
}

#[test]
fn puzzle_can_be_restarted_after_a_failed_attempt() {
    let page = page_after_fresh_read();
    assert_eq!(page.text("[data-testid=scene-done]"), "");

    page.click("[data-testid=scene-again]");

    page.wait_for_text("[data-testid=scene-time]", "Time stands still until you act.");
}

#[test]
fn puzzle_is_animated_only_while_it_is_in_view() {
    let page = page_after_fresh_read();

    page.script("scrollTo(0, document.body.scrollHeight)");
    page.wait_until(
        "the animation stops",
        &format!("return {IS_ANIMATING}.then((isAnimating) => !isAnimating)"),
    );

    page.script("scrollTo(0, 0)");
    page.wait_until("the animation resumes", &format!("return {IS_ANIMATING}"));
}

#[test]
fn start_button_opens_the_first_chapter() {
    let page = open_front_page(WIDE);

    page.click("[data-testid=start]");

    page.wait_for("main kvs-zoo");
    assert_eq!(page.text("main h1"), "Five stores");
}

#[test]
fn front_page_fits_the_width_of_a_phone() {
    let phone = open_front_page(NARROW);
    assert_eq!(phone.horizontal_overflow(), 0);
}

#[test]
fn front_page_fits_two_screens_of_a_laptop() {
    let desktop = open_front_page(WIDE);
    assert_eq!(desktop.horizontal_overflow(), 0);
    let height = desktop.number("return document.documentElement.scrollHeight");
    let two_screens = f64::from(2 * LAPTOP_PAGE.height);
    assert!(height <= two_screens, "the page is {height} px high");
}

/// A slow connection shows the same, until the program is loaded.
#[test]
fn without_webassembly_the_page_still_has_something_to_read() {
    let page = browse(WIDE);
    page.go(&format!("{}no-wasm/", site()));
    page.wait_for_text("#loading", "WebAssembly is blocked");

    let text = page.text("main");
    assert!(text.contains("Three servers keep copies"), "{text}");
    assert!(text.contains("Raft from scratch"), "{text}");
    assert_eq!(page.count("main [data-node]"), 5, "three servers and two clients");
}
