//! The ways into the site: the front page, the search, and the tag of the README.

use crate::harness::element::{alive, until};
use crate::harness::navigation::{SEARCH_FIELD, at_home, search};
use crate::harness::scene::phase;
use crate::harness::{LAPTOP, NARROW, README_PAGE, WIDE, browse, site};
use crate::webdriver::key;

#[test]
fn two_clicks_win_the_dare_which_leads_to_the_first_chapter() {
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
fn two_clicks_from_the_front_page_siblings_merge_and_a_server_can_be_inspected() {
    let page = browse(LAPTOP);
    page.go(site());
    page.click("[data-testid=to-zoo]");
    page.click("[data-wall]");
    page.choose("[data-testid=speed]", "1×");
    page.says("[data-testid=caption]", "cart is eggs and milk");
    page.click("[data-button='3']");
    page.says("[data-node=Bob]", "eggs and");
    assert_eq!(page.text("[data-testid=breaches]"), "Its guarantees hold so far.");

    page.click("[data-testid=open-servers]");
    page.click("[data-node=Tokyo]");
    page.says(".inside h3", "Tokyo");
    page.shows("[data-node=Tokyo].up");
}

#[test]
fn the_search_of_the_playground_finds_stores_and_opens_the_book() {
    let page = browse(NARROW);
    page.go(site());
    page.shows("[data-testid=front]");
    assert!(search(&page, "raft").contains(&"/#raft".into()));

    page.fill(SEARCH_FIELD, "elephant");
    page.says("kvs-search", "Nothing found");

    search(&page, "CAP");
    page.press(key::ENTER);
    page.until("the section is open", "return location.hash === '#the-cap-theorem'");
}

#[test]
fn the_tag_of_the_readme_shows_its_scene() {
    let page = browse(WIDE);
    page.go(&format!("{}{}", site(), &README_PAGE[1..]));
    page.script("document.querySelector('kvs-zoo').id = 'readme'; return true");
    until(
        &page,
        "readme",
        "the scene is loaded",
        "run?.state().store === 'small-quorums'",
    );
    alive(&page, "readme");
}
