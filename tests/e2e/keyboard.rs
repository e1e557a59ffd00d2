//! The page without a mouse: where the focus goes, and which keys change the run.

use serde_json::json;

use crate::harness::run::{now_us, pause};
use crate::harness::scene::{STORY, TASK, open_scene, phase};
use crate::harness::{Page, WIDE, browse, read_empty, site};
use crate::webdriver::key;

/// Focuses a control and presses Enter.
fn enter(page: &Page, selector: &str) {
    page.shows(selector);
    page.script(&format!("document.querySelector({}).focus()", json!(selector)));
    page.press(key::ENTER);
}

fn has_focus(page: &Page, selector: &str) {
    let script = format!("return document.activeElement.matches({})", json!(selector));
    page.until(&format!("{selector} has the focus"), &script);
}

#[test]
fn the_focus_stays_in_the_panel_whose_button_vanishes_or_is_disabled() {
    let page = read_empty(WIDE, "replicated?seed=1");

    // The menu of a server.
    enter(&page, ".server[data-id='2']");
    has_focus(&page, "[data-testid=crash]");
    page.press(key::ESCAPE);
    has_focus(&page, ".server[data-id='2']");
    page.press(key::ENTER);
    has_focus(&page, "[data-testid=crash]");
    page.press(key::ENTER);
    page.shows("[data-node=Lima].down");
    has_focus(&page, ".server[data-id='2']");

    // A button that gets disabled, and the menu of a message.
    enter(&page, "[data-testid=undo]");
    has_focus(&page, ".transport");
    enter(&page, "[data-testid=put]");
    enter(&page, "[data-message]");
    has_focus(&page, ".popover button");
    page.press(key::ESCAPE);
    has_focus(&page, "[data-message]");

    // The explanation of a stale read, and the comparison with its fix.
    enter(&page, "[data-testid=get-Tokyo]");
    page.resume_time();
    enter(&page, "[data-testid=why]");
    enter(&page, "[data-testid=compare-fix]");
    has_focus(&page, ".difference");
    enter(&page, "[data-side='2'] [data-testid=close-side]");
    has_focus(&page, ".canvas");
    enter(&page, "[data-testid=why]");
    enter(&page, "[data-testid=rewind]");
    has_focus(&page, "[data-testid=play]");

    // A drawer.
    enter(&page, "[data-testid=open-options]");
    has_focus(&page, "[data-drawer=options]");
    page.press(key::ESCAPE);
    has_focus(&page, "[data-testid=open-options]");
}

#[test]
fn a_new_page_begins_at_its_heading() {
    let page = browse(WIDE);
    page.go(site());
    enter(&page, "[data-testid=to-comparison]");
    has_focus(&page, ".lab h1");
    enter(&page, "[data-testid=home]");
    has_focus(&page, ".front h1");
}

#[test]
fn a_task_is_done_and_a_question_is_answered_by_keys() {
    let page = browse(WIDE);
    open_scene(&page, TASK);
    page.script("document.querySelector('[data-node=Berlin]').focus()");
    page.press(key::RIGHT);
    has_focus(&page, "[aria-label*='arrow keys'] > [data-power='0']");
    assert_eq!(
        page.script("return document.querySelector('.stage-keys').checkVisibility()"),
        true
    );
    page.press(key::LEFT);
    has_focus(&page, "[data-node=Berlin]");
    page.press(key::DOWN);
    has_focus(&page, "[data-power='0']");

    enter(&page, "[data-node=Berlin]");
    enter(&page, "[data-testid=isolate]");
    enter(&page, "[data-button='0']");
    page.says("[data-node=Alice]", "2 is saved");
    page.press(key::TAB);
    page.press(key::ENTER);
    page.shows("[data-success=reader]");
    enter(&page, "[data-wall]");
    has_focus(&page, ".scene *");

    open_scene(&page, STORY);
    phase(&page, "asking");
    enter(&page, "[data-testid=scene-answer]");
    phase(&page, "end");
    has_focus(&page, "[data-testid=scene-foot]");
}

#[test]
fn arrows_open_lists_and_move_sliders_and_letters_act_only_in_the_picture() {
    let page = read_empty(WIDE, "replicated?seed=1");
    enter(&page, "[data-testid=put]");
    page.script("document.querySelector('[data-testid=to-comparison]').focus()");
    page.press('u');
    let can_undo = "return !document.querySelector('[data-testid=undo]').disabled";
    assert_eq!(page.script(can_undo), json!(true), "a letter on a link changes nothing");
    page.script("document.querySelector('[data-node=Berlin]').focus()");
    page.press('u');
    page.until(
        "in the picture, it undoes the request",
        "return document.querySelector('[data-testid=undo]').disabled",
    );

    enter(&page, "[data-testid=put]");
    for _ in 0..8 {
        page.click("[data-testid=step]");
    }
    pause(&page);
    let end = now_us(&page);
    page.script("document.querySelector('[data-testid=seek]').focus()");
    page.press(key::LEFT);
    assert_eq!(now_us(&page), end - end / 100);

    page.script("document.querySelector('[data-testid=choose-figure]').focus()");
    page.press(key::DOWN);
    page.script("return new Promise(resolve => setTimeout(resolve, 300))");
    // The list is open, and nothing is chosen.
    page.shows("[data-figure=versions]");
}
