//! The board of a puzzle is a space-time diagram. The bar of steps below it selects the moment that it shows.

use crate::harness::scene::{WHO_MAY_LEAD, open_scene};
use crate::harness::{NARROW, Page, Screen, WIDE, browse};
use crate::webdriver::key;

const BEFORE_ELECTION: &str = ".board > svg:not([aria-label*='It is leader, term 2'])";
const AFTER_ELECTION: &str = ".board > [aria-label*='It is leader, term 2']";

fn open_solved_puzzle(screen: Screen) -> Page {
    let page = browse(screen);
    open_scene(&page, WHO_MAY_LEAD);
    page.click("[data-testid=scene-show]");
    page.wait_for(AFTER_ELECTION);
    page.wait_for("[data-testid=scene-done]");
    page
}

#[test]
fn dragging_the_bar_of_steps_goes_back() {
    let page = open_solved_puzzle(WIDE);
    let [x, y] = page.middle("[data-testid=scene-seek]");
    let [left, _] = page.middle("[data-testid=scene-next]");

    page.drag(&[[x, y], [x - 20.0, y], [left, y]]);

    page.wait_for(BEFORE_ELECTION);
}

#[test]
fn back_visits_the_captions_of_the_setup() {
    let page = browse(NARROW);
    open_scene(&page, WHO_MAY_LEAD);
    page.wait_for("[data-offer]");

    page.click("[data-testid=scene-previous]");

    page.wait_for_text("[data-testid=scene-head]", "The setup, 2 of 2");
}

#[test]
fn keys_on_the_diagram_go_to_both_ends_of_the_run() {
    let page = open_solved_puzzle(WIDE);
    page.focus("[data-testid=board]");

    page.press(key::HOME);
    page.wait_for(BEFORE_ELECTION);
    page.press(key::END);

    page.wait_for(AFTER_ELECTION);
}
