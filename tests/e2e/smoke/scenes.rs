//! Smoke tests that play a *scene*, one of the book's interactive exercises, from start to end.

use crate::harness::axe::assert_accessible;
use crate::harness::scene::{STORY, WHO_MAY_LEAD, open_scene, scene_height, wait_for_phase};
use crate::harness::{Page, REDUCED_MOTION, WIDE, browse};
use crate::webdriver::key;

/// Presses Tab until the control with this name has the focus, and then Enter.
fn press_by_keys(page: &Page, name: &str) {
    const MAX_TAB_STOPS: usize = 60;
    for _ in 0..MAX_TAB_STOPS {
        if page.script("return document.activeElement.ariaLabel ?? document.activeElement.textContent") == name {
            return page.press(key::ENTER);
        }
        page.press(key::TAB);
    }
    panic!("Tab never reaches `{name}`");
}

#[test]
fn scene_with_a_question_can_be_played_through() {
    let page = browse(WIDE);
    open_scene(&page, STORY);
    let height = scene_height(&page);

    // While the question is open, the cluster takes no faults.
    wait_for_phase(&page, "asking");
    page.wait_for_text("[data-testid=scene-head]", "What does he get?");
    page.click_in_place("[data-node=Lima]");
    assert_eq!(page.count(".node.down"), 0);

    // The first answer is wrong, so both are explained. Then the second part follows.
    page.click("[data-testid=scene-answer]");
    page.wait_for_text("[data-testid=scene-reasons] .scene-reason", "Only Berlin has it.");
    page.wait_for_text("[data-testid=scene-reasons] .scene-note", "A stale read");
    page.click("[data-testid=scene-next]");
    page.wait_for_text("[data-testid=scene-head]", "With the fix");
    page.wait_for_text(".scene-said .scene-rule", "both sides of a partition");
    assert_eq!(scene_height(&page), height, "the scene must keep its size");

    // Back at the question, the run can be continued in the playground, with its write and its partition.
    page.click("[data-testid=scene-back]");
    wait_for_phase(&page, "asking");
    page.click("[data-testid=open-page]");
    page.wait_for_text(".lab [data-node=Alice]", "set x to 1 confirmed");
    page.wait_for("[data-wall]");
}

#[test]
fn puzzle_can_be_played_through_with_the_keyboard() {
    let page = browse(REDUCED_MOTION);
    open_scene(&page, WHO_MAY_LEAD);

    // Get Tokyo elected, although its log lacks a confirmed write.
    for name in [
        "Tokyo: time out",
        "Deliver “AskVote” from Tokyo, term 2 to Lima, and bring the answer back",
    ] {
        press_by_keys(&page, name);
    }
    page.wait_for_text("[data-testid=scene-head]", "You did it.");
    page.wait_for_text("[data-testid=board]", "voted for a candidate whose log was behind");
    page.wait_for_text(".board-people", "found no value");
    let animation = "return getComputedStyle(document.querySelector('.f-fresh')).animationName";
    assert_eq!(page.script(animation), "none", "with reduced motion");

    // With the missing rule of Raft turned on, the same moves fail.
    press_by_keys(&page, "Rule 8");
    page.wait_for("[data-testid=scene-repelled]");
    page.wait_for_text("[data-testid=board]", "log is behind");

    assert_accessible(&page, "a puzzle");
    page.use_dark_mode();
    assert_accessible(&page, "a puzzle in the dark");
}
