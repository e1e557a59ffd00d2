//! Exercises in a *scene*, which is a scripted run: a task that the reader solves in the cluster, or a question.

use serde_json::json;

use crate::harness::run::ALICE_PUTS;
use crate::harness::scene::{STORY, TASK, TASK_GET_BUTTON, TASK_PUT_BUTTON, open_scene, scene_height, wait_for_phase};
use crate::harness::{NARROW, Page, REDUCED_MOTION, Screen, WIDE, browse};

/// Solves [`TASK`]: Alice writes to an isolated server, and Bob reads the old value from another.
fn solve(page: &Page) {
    page.click("[data-node=Berlin]");
    page.click("[data-testid=isolate]");
    page.click(TASK_PUT_BUTTON);
    page.wait_for_text("[data-node=Alice]", "2 confirmed");
    page.click(TASK_GET_BUTTON);
    page.wait_for_text(
        "[data-success=reader] [data-testid=scene-done]",
        "The quorums don't meet.",
    );
}

/// Returns whether the picture of the cluster changes within half a second.
fn is_animated(page: &Page) -> bool {
    let changes = "const picture = () => document.querySelector('svg.cluster').outerHTML;
        const before = picture();
        return new Promise((done) => setTimeout(done, 500)).then(() => picture() !== before)";
    page.script(changes).as_bool().expect("a boolean")
}

#[test]
fn solving_a_task_does_not_move_the_controls() {
    let page = browse(NARROW);
    open_scene(&page, TASK);
    let height = scene_height(&page);

    solve(&page);

    assert_eq!(scene_height(&page), height);
}

#[test]
fn readers_setting_is_kept_for_a_retry_but_not_for_the_solution() {
    let page = browse(NARROW);
    open_scene(&page, TASK);
    solve(&page);

    // Raise the read quorum to 2. Starting again clears the success and the partition, but keeps the setting.
    page.click("[data-testid=scene-r]");
    page.wait_for("[data-testid=scene-r][aria-valuetext='2']");
    page.click("[data-testid=scene-again]");
    page.wait_for("[data-testid=scene]:not([data-success], :has([data-wall])) [aria-valuetext='2']");

    // "Show me" replays with the author's setting, and doesn't say "You did it".
    page.click("[data-testid=scene-show]");
    page.wait_for("[data-success=author] [aria-valuetext='1']");
    assert_eq!(page.text("[data-testid=scene-done] .scene-label"), "✓ My solution.");
}

#[test]
fn reduced_motion_replaces_the_animation_with_steps() {
    let page = browse(REDUCED_MOTION);

    open_scene(&page, TASK);
    solve(&page);
    assert_eq!(page.text("[data-testid=scene-pause]"), "Step");
    assert!(!is_animated(&page));
}

#[test]
fn reduced_motion_also_applies_to_the_scripted_run_that_opens_a_store() {
    let page = browse(REDUCED_MOTION);

    page.visit("raft");
    page.wait_for(".node.leads[aria-label*='cart = eggs']");
    page.click(ALICE_PUTS);
    page.wait_for_text("[data-node=Alice]", "put tea confirmed");
    assert!(!is_animated(&page));
}

#[test]
fn on_a_small_phone_nothing_covers_the_answers_of_a_question() {
    let page = browse(Screen {
        reduces_motion: true,
        ..NARROW
    });
    open_scene(&page, STORY);
    wait_for_phase(&page, "asking");

    for (width, height) in [(360, 600), (360, 400), (740, 360)] {
        page.resize(width, height);
        let are_uncovered = "return [...document.querySelectorAll('[data-testid=scene-answer]')].map((answer) => {
            answer.scrollIntoView({ block: 'nearest' });
            const { x, y, width, height } = answer.getBoundingClientRect();
            return answer.contains(document.elementFromPoint(x + width / 2, y + height / 2));
        })";
        assert_eq!(page.script(are_uncovered), json!([true, true]), "{width} × {height}");
    }
}

#[test]
fn idle_task_requests_no_animation_frames_until_the_reader_acts() {
    let page = browse(WIDE);
    page.prepare_pages(
        "const request = requestAnimationFrame;
        window.lastRequest = 0;
        window.requestAnimationFrame = (draw) => ((lastRequest = performance.now()), request(draw));",
    );
    open_scene(&page, TASK);
    wait_for_phase(&page, "turn");

    page.script("lastRequest = performance.now()");
    page.wait_until(
        "a second passes without a frame",
        "return performance.now() - lastRequest > 1000",
    );

    solve(&page);
}
