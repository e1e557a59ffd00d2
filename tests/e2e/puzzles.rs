//! A puzzle with the keyboard, a screen reader and a finger. `book.rs` wins each puzzle of the book by clicks.

use crate::access::assert_clean;
use crate::harness::{NARROW, Page, WIDE, browse};
use crate::webdriver::key;
use crate::{STILL, open_scene};

const WHO_MAY_LEAD: &str = include_str!("../../book/src/scenes/raft/who_may_lead.kvs");

/// Presses Tab until the control with this name has the focus, and then Enter.
fn press_by_keys(page: &Page, name: &str) {
    for _ in 0..60 {
        if page.script("return document.activeElement.ariaLabel ?? document.activeElement.textContent") == name {
            return page.press(key::ENTER);
        }
        page.press(key::TAB);
    }
    panic!("Tab never reaches `{name}`");
}

#[test]
fn smoke_a_puzzle_is_won_with_the_keyboard_and_its_rule_repels_the_attack() {
    let page = browse(STILL);
    open_scene(&page, WHO_MAY_LEAD);
    for name in [
        "Next",
        "Next",
        "Tokyo: time out",
        "Deliver “AskVote” from Tokyo, term 2 to Lima, and bring the answer back",
    ] {
        press_by_keys(&page, name);
    }
    page.says("[data-testid=scene-head]", "You did it.");
    page.says(
        "[data-testid=board-status]",
        "move 2: Lima voted for a candidate whose log was behind.",
    );
    page.says(".board-people", "found no value");
    let animation = "return getComputedStyle(document.querySelector('.f-fresh')).animationName";
    assert_eq!(page.script(animation), "none", "with reduced motion");
    press_by_keys(&page, "Rule 8");
    page.shows("[data-testid=scene-repelled]");
    page.says("[data-testid=board]", "log is behind");
    assert_clean(&page, "a puzzle");
    page.in_the_dark();
    assert_clean(&page, "a puzzle in the dark");
}

#[test]
fn the_cards_follow_when_now_is_dragged_back() {
    for screen in [WIDE, NARROW] {
        let page = browse(screen);
        open_scene(&page, WHO_MAY_LEAD);
        page.click("[data-testid=scene-show]");
        page.shows(".board > [aria-label*='Tokyo: leader; term 2']");
        page.script("document.querySelector('.board').scrollIntoView()");
        let [x, y] = page.middle("[data-now]");
        let [left, top] = page.middle(".board text");
        if screen.width == WIDE.width {
            page.drag(&[[x, y], [x - 20.0, y], [left, y]]);
        } else {
            page.swipe(&[[x, y], [x, y - 20.0], [x, top]]);
        }
        page.shows(".board > [aria-label*='Berlin: follower; term 0']");
    }
}
