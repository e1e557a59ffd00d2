//! The board of a puzzle, with a mouse and with a finger.

use crate::harness::scene::{WHO_MAY_LEAD, open_scene};
use crate::harness::{NARROW, WIDE, browse};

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
