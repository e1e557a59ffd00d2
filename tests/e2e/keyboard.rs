//! The page without a mouse: where the focus goes, and which keys change the run.

use fantoccini::key::Key;
use serde_json::json;

use crate::harness::{Page, WIDE, browse, read_empty, site};
use crate::scenes::{STORY, TASK, phase};
use crate::{now_us, open_scene, pause};

/// Focuses a control and presses Enter.
async fn enter(page: &Page, selector: &str) {
    page.until(selector, &format!("return document.querySelector({}) !== null", json!(selector))).await;
    page.script(&format!("document.querySelector({}).focus()", json!(selector))).await;
    page.press(Key::Enter).await;
}

async fn has_focus(page: &Page, selector: &str) {
    let script = format!("return document.activeElement.matches({})", json!(selector));
    page.until(&format!("{selector} has the focus"), &script).await;
}

#[tokio::test]
async fn the_focus_stays_in_the_panel_whose_button_vanishes_or_is_disabled() {
    read_empty(WIDE, "replicated?seed=1", |page| {
        Box::pin(async move {
            enter(&page, "[data-menu='2']").await;
            has_focus(&page, "[data-testid=crash]").await;
            page.press(Key::Escape).await;
            has_focus(&page, "[data-menu='2']").await;
            page.press(Key::Enter).await;
            has_focus(&page, "[data-testid=crash]").await;
            page.press(Key::Enter).await;
            page.shows("[data-node=Lima].down").await;
            has_focus(&page, "[data-menu='2']").await;

            enter(&page, "[data-testid=undo]").await;
            has_focus(&page, ".transport").await;
            enter(&page, "[data-testid=put]").await;
            enter(&page, "[data-testid=in-flight] .chip").await;
            has_focus(&page, ".popover button").await;
            page.press(Key::Escape).await;
            has_focus(&page, "[data-testid=in-flight] .chip").await;

            enter(&page, "[data-testid=get-Tokyo]").await;
            page.resume_time().await;
            enter(&page, "[data-testid=why]").await;
            enter(&page, "[data-testid=compare-twin]").await;
            has_focus(&page, "dialog h2").await;
            page.press(Key::Escape).await;
            has_focus(&page, "[data-testid=compare-twin]").await;
            enter(&page, "[data-testid=rewind]").await;
            has_focus(&page, "[data-testid=play]").await;

            enter(&page, "[data-testid=open-options]").await;
            has_focus(&page, "[data-drawer=options]").await;
            page.press(Key::Escape).await;
            has_focus(&page, "[data-testid=open-options]").await;
        })
    })
    .await;
}

#[tokio::test]
async fn a_new_page_begins_at_its_heading() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.go(site()).await;
            enter(&page, "[data-testid=to-comparison]").await;
            has_focus(&page, ".comparison h1").await;
            enter(&page, "[data-testid=home]").await;
            has_focus(&page, ".front h1").await;
        })
    })
    .await;
}

#[tokio::test]
async fn a_task_is_done_and_a_question_is_answered_by_keys() {
    browse(WIDE, |page| {
        Box::pin(async move {
            open_scene(&page, TASK).await;
            page.script("document.querySelector('[data-node=Berlin]').focus()").await;
            page.press(Key::Down).await;
            has_focus(&page, "[data-menu='0']").await;
            page.press(Key::Enter).await;
            enter(&page, "[data-testid=isolate]").await;
            enter(&page, "[data-button='0']").await;
            page.says("[data-node=Alice]", "2 is saved").await;
            page.press(Key::Tab).await;
            page.press(Key::Enter).await;
            page.shows("[data-success=reader]").await;
            enter(&page, "[data-wall]").await;
            has_focus(&page, ".scene *").await;

            open_scene(&page, STORY).await;
            phase(&page, "asking").await;
            enter(&page, "[data-testid=scene-answer]").await;
            phase(&page, "end").await;
            has_focus(&page, "[data-testid=scene-foot]").await;
        })
    })
    .await;
}

#[tokio::test]
async fn arrows_open_lists_and_move_sliders_and_letters_act_only_in_the_picture() {
    read_empty(WIDE, "replicated?seed=1", |page| {
        Box::pin(async move {
            enter(&page, "[data-testid=put]").await;
            page.script("document.querySelector('[data-testid=to-comparison]').focus()").await;
            page.press('u').await;
            let can_undo = "return !document.querySelector('[data-testid=undo]').disabled";
            assert_eq!(page.script(can_undo).await, json!(true), "a letter on a link changes nothing");
            page.script("document.querySelector('[data-node=Berlin]').focus()").await;
            page.press('u').await;
            page.until(
                "in the picture, it undoes the request",
                "return document.querySelector('[data-testid=undo]').disabled",
            )
            .await;

            enter(&page, "[data-testid=put]").await;
            for _ in 0..8 {
                page.click("[data-testid=step]").await;
            }
            pause(&page).await;
            let end = now_us(&page).await;
            page.script("document.querySelector('[data-testid=seek]').focus()").await;
            page.press(Key::Left).await;
            assert_eq!(now_us(&page).await, end - end / 100);

            page.script("document.querySelector('[data-testid=choose-figure]').focus()").await;
            page.press(Key::Down).await;
            page.script("return new Promise(resolve => setTimeout(resolve, 300))").await;
            // The list is open, and nothing is chosen.
            page.shows("[data-figure=versions]").await;
        })
    })
    .await;
}
