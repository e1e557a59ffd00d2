//! The keyboard focus is never lost: when its control goes away, it moves to a related one.

use crate::harness::run::crash;
use crate::harness::scene::{STORY, open_scene, wait_for_phase};
use crate::harness::{WIDE, browse, open_empty_store, site};
use crate::webdriver::key;

#[test]
fn canceling_or_using_the_menu_of_a_server_returns_the_focus_to_it() {
    let page = open_empty_store(WIDE, "replicated?seed=1");

    page.press_enter_on("[data-node=Lima]");
    page.wait_for_focus("[data-testid=crash]");
    page.press(key::ESCAPE);
    page.wait_for_focus("[data-node=Lima]");

    page.press(key::ENTER);
    page.wait_for_focus("[data-testid=crash]");
    page.press(key::ENTER);
    page.wait_for("[data-node=Lima].down");
    page.wait_for_focus("[data-node=Lima]");
}

#[test]
fn undo_leaves_the_focus_with_the_time_controls_when_it_disables_itself() {
    let page = open_empty_store(WIDE, "replicated?seed=1");
    crash(&page, "Lima");
    page.wait_for("[data-node=Lima].down");
    page.wait_for("[data-testid=undo]:enabled");

    page.press_enter_on("[data-testid=undo]");

    page.wait_for_focus(".transport");
}

#[test]
fn canceling_the_menu_of_a_message_returns_the_focus_to_it() {
    let page = open_empty_store(WIDE, "replicated?seed=1");
    page.press_enter_on("[data-testid=put]");
    page.press_enter_on("[data-message]");
    page.wait_for_focus(".popover button");

    page.press(key::ESCAPE);

    page.wait_for_focus("[data-message]");
}

#[test]
fn explanation_of_a_stale_read_passes_the_focus_to_the_view_that_replaces_it() {
    let page = open_empty_store(WIDE, "replicated?seed=1");
    page.press_enter_on("[data-testid=put]");
    page.wait_for("[data-message]");
    page.press_enter_on("[data-testid=get-Tokyo]");
    page.resume_time();
    page.press_enter_on("[data-testid=why]");

    page.press_enter_on("[data-testid=compare-fix]");
    page.wait_for_focus(".comparison > .narration");

    page.press_enter_on("[data-side='2'] [data-testid=open-options]");
    page.press_enter_on("[data-testid=close-side]");
    page.wait_for_focus(".stage > .narration");

    page.press_enter_on("[data-testid=open-guarantees]");
    page.press_enter_on("[data-testid=why]");
    page.press_enter_on("[data-testid=rewind]");
    page.wait_for_focus("[data-testid=play]");
}

#[test]
fn closing_a_drawer_returns_the_focus_to_its_button() {
    let page = open_empty_store(WIDE, "replicated?seed=1");
    page.press_enter_on("[data-testid=open-options]");
    page.wait_for_focus("[data-drawer=options]");

    page.press(key::ESCAPE);

    page.wait_for_focus("[data-testid=open-options]");
}

#[test]
fn first_tab_stop_leads_to_the_requests() {
    let page = browse(WIDE);
    page.visit("replicated");

    page.press(key::TAB);
    page.press(key::ENTER);

    page.wait_for_focus("[data-button='0']");
}

#[test]
fn navigation_moves_the_focus_to_the_new_heading() {
    let page = browse(WIDE);
    page.go(site());

    page.press_enter_on("[data-testid=to-comparison]");
    page.wait_for_focus(".lab h1");

    page.press_enter_on("[data-testid=home]");
    page.wait_for_focus(".front h1");
}

#[test]
fn answering_a_question_moves_the_focus_to_the_explanation() {
    let page = browse(WIDE);
    open_scene(&page, STORY);
    wait_for_phase(&page, "asking");

    page.press_enter_on("[data-testid=scene-answer]");

    wait_for_phase(&page, "end");
    page.wait_for_focus("[data-testid=scene-head]");
}
