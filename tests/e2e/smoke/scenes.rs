//! A question and a puzzle are played to their ends.

use crate::harness::axe::assert_clean;
use crate::harness::scene::{STORY, WHO_MAY_LEAD, open_scene, phase, scene_height};
use crate::harness::{Page, STILL, WIDE, browse};
use crate::webdriver::key;

#[test]
fn a_question_is_answered_and_its_run_is_taken_over() {
    let page = browse(WIDE);
    open_scene(&page, STORY);
    let before = scene_height(&page);
    phase(&page, "asking");
    page.says("[data-testid=scene-head]", "What does he get?");
    page.drag(&[page.middle("[data-node=Lima]")]);
    assert_eq!(
        page.text(".node.down"),
        "",
        "the stage takes no faults during a question"
    );

    page.click("[data-testid=scene-answer]");
    page.says("[data-testid=scene-reasons] .no", "Only Berlin has it.");
    page.says("[data-testid=scene-reasons] .yes", "A stale read");
    page.click("[data-testid=scene-next]");
    page.says("[data-testid=scene-head]", "With the fix");
    page.says("[data-testid=scene-rule]", "both sides of a partition");
    assert_eq!(scene_height(&page), before);

    page.click("[data-testid=scene-back]");
    phase(&page, "asking");
    page.click("[data-testid=open-page]");
    page.says(".lab .verdict", "Alice: put x=1 → ok");
    page.shows("[data-wall]");
}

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
fn a_puzzle_is_won_with_the_keyboard_and_its_rule_repels_the_attack() {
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
