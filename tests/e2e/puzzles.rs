//! A puzzle with the keyboard, a screen reader and a finger. `book.rs` wins each puzzle of the book by clicks.

use fantoccini::key::Key;

use crate::access::assert_clean;
use crate::harness::{NARROW, Page, WIDE, browse};
use crate::{STILL, open_scene};

const WHO_MAY_LEAD: &str = include_str!("../../book/src/scenes/raft/who_may_lead.kvs");

/// Presses Tab until the control with this name has the focus, and then Enter.
async fn press_by_keys(page: &Page, name: &str) {
    for _ in 0..60 {
        if page.script("return document.activeElement.ariaLabel ?? document.activeElement.textContent").await == name {
            return page.press(Key::Enter).await;
        }
        page.press(Key::Tab).await;
    }
    panic!("Tab never reaches `{name}`");
}

#[tokio::test]
async fn smoke_a_puzzle_is_won_with_the_keyboard_and_its_rule_repels_the_attack() {
    browse(STILL, |page| {
        Box::pin(async move {
            open_scene(&page, WHO_MAY_LEAD).await;
            for name in [
                "Next",
                "Next",
                "Tokyo: time out",
                "Deliver “vote for me?” from Tokyo, term 2 to Lima, and bring the answer back",
            ] {
                press_by_keys(&page, name).await;
            }
            page.says("[data-testid=scene-head]", "You did it.").await;
            page.says("[data-testid=board-status]", "move 2: Lima voted for a candidate whose log was behind.").await;
            page.says(".board-people", "read nothing").await;
            let animation = "return getComputedStyle(document.querySelector('.f-fresh')).animationName";
            assert_eq!(page.script(animation).await, "none", "with reduced motion");
            press_by_keys(&page, "Rule 8").await;
            page.shows("[data-testid=scene-repelled]").await;
            page.says("[data-testid=board]", "your log is behind").await;
            assert_clean(&page, "a puzzle").await;
            page.in_the_dark().await;
            assert_clean(&page, "a puzzle in the dark").await;
        })
    })
    .await;
}

#[tokio::test]
async fn the_cards_follow_when_now_is_dragged_back() {
    for screen in [WIDE, NARROW] {
        browse(screen, |page| {
            Box::pin(async move {
                open_scene(&page, WHO_MAY_LEAD).await;
                page.click("[data-testid=scene-show]").await;
                page.shows(".board > [aria-label*='Tokyo: leader; term 2']").await;
                page.script("document.querySelector('.board').scrollIntoView()").await;
                let [x, y] = page.middle("[data-now]").await;
                let [left, top] = page.middle(".board text").await;
                if screen.width == WIDE.width {
                    page.drag(&[[x, y], [x - 20.0, y], [left, y]]).await;
                } else {
                    page.swipe(&[[x, y], [x, y - 20.0], [x, top]]).await;
                }
                page.shows(".board > [aria-label*='Berlin: follower; term 0']").await;
            })
        })
        .await;
    }
}
