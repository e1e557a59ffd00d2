//! Smoke tests of the paths on which a new visitor enters the site.

use crate::harness::navigation::{SEARCH_FIELD, open_front_page, search};
use crate::harness::run::BOB_GETS;
use crate::harness::scene::wait_for_phase;
use crate::harness::{LAPTOP, NARROW, README_PAGE, WIDE, browse, site};
use crate::webdriver::key;

#[test]
fn solving_the_front_page_puzzle_leads_to_the_first_chapter() {
    for screen in [WIDE, NARROW] {
        let page = open_front_page(screen);
        wait_for_phase(&page, "turn");
        page.wait_for_text("[data-testid=scene-time]", "Time stands still until you act.");

        // The write's pill lies on the marked link, and a tap on it cuts that link, too.
        page.click_in_place("[data-link=Berlin-Tokyo].lit");
        page.wait_for("[data-link=Berlin-Tokyo].cut");
        page.wait_for_text("[data-testid=scene-next-step]", "Now let Bob read.");
        page.click("[data-button='0']");
        page.wait_for_text("[data-testid=scene-done]", "You did it.");
        page.wait_for_text("[data-testid=scene-reply][aria-live]", "no value");
        page.wait_for("[data-node=Bob][aria-label*='gets nothing']");

        page.click("[data-testid=first-chapter]");
        page.wait_for_text("main h1", "Five stores");
    }
}

#[test]
fn front_page_leads_to_a_working_playground() {
    let page = browse(LAPTOP);
    page.go(site());
    page.click("[data-testid=to-zoo]");
    page.click(".presets [data-store=replicated]");

    // It opens with a write on each side of a partition. Healing merges them.
    page.click("[data-wall]");
    page.choose("[data-testid=speed]", "1×");
    page.wait_for_text("[data-testid=caption]", "cart is eggs and milk");
    page.click(BOB_GETS);
    page.wait_for_text("[data-node=Bob]", "gets eggs and milk");
    assert_eq!(page.text("[data-testid=breaches]"), "Only its weaker guarantees hold.");

    // With the inspector open, a click selects a server and doesn't crash it.
    page.click("[data-testid=open-servers]");
    page.click("[data-node=Tokyo]");
    page.wait_for_text(".inside h3", "Tokyo");
    page.wait_for("[data-node=Tokyo].up");
}

#[test]
fn search_on_the_front_page_covers_the_whole_site() {
    let page = browse(NARROW);
    page.go(site());
    page.wait_for("[data-testid=front]");

    let results = search(&page, "raft");
    assert!(results.contains(&"/#raft".into()), "no store in {results:?}");

    page.fill(SEARCH_FIELD, "elephant");
    page.wait_for_text("kvs-search", "Nothing found");

    // Enter opens the first result, which is in the book.
    search(&page, "CAP");
    page.press(key::ENTER);
    page.wait_until("the section is open", "return location.hash === '#the-cap-theorem'");
}

#[test]
fn the_tag_of_the_readme_shows_its_scene() {
    let page = browse(WIDE);
    page.go(&format!("{}{}", site(), README_PAGE.trim_start_matches('/')));

    let element = page.assign_id("kvs-zoo", "readme");
    element.wait_for_store("small-quorums");
    element.wait_until_live();
}
