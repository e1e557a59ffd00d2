//! The frame of a scene: captions, questions, tasks and settings, a listing with its search, and the game of orders.

use serde_json::json;

use crate::harness::axe::assert_clean;
use crate::harness::scene::{STORY, TASK, open_scene, phase, scene_height};
use crate::harness::{NARROW, Page, STILL, Screen, WIDE, browse};
use crate::webdriver::key;

/// Does the task of [`TASK`].
fn solve(page: &Page) {
    page.click(".server[data-id='0']");
    page.click("[data-testid=isolate]");
    page.click("[data-button='0']");
    page.says("[data-node=Alice]", "2 is saved");
    page.click("[data-button='1']");
    page.says("[data-testid=scene-done]", "You did it. The quorums don't meet.");
}

#[test]
fn a_setting_repeats_the_run_of_a_task_and_show_me_is_no_success_of_the_reader() {
    let page = browse(NARROW);
    open_scene(&page, TASK);
    let before = scene_height(&page);
    solve(&page);
    assert_eq!(scene_height(&page), before);

    page.click("[data-testid=scene-r]");
    page.shows("[data-testid=scene-r][aria-valuetext='2']");
    page.click("[data-testid=scene-again]");
    page.shows("[data-testid=scene]:not([data-success], :has([data-wall])) [aria-valuetext='2']");

    page.click("[data-testid=scene-show]");
    page.shows("[data-success=author] [aria-valuetext='1']");
    assert_eq!(page.text("[data-testid=scene-done]"), "✓ The quorums don't meet.");
}

#[test]
fn with_reduced_motion_scenes_and_stores_go_in_steps() {
    let page = browse(STILL);
    let moves = "const picture = () => document.querySelector('svg.cluster').outerHTML, before = picture();
        return new Promise((done) => setTimeout(done, 500)).then(() => picture() !== before)";
    open_scene(&page, TASK);
    solve(&page);
    assert_eq!(page.text("[data-testid=scene-pause]"), "Step");
    assert_eq!(page.script(moves), false);

    page.visit("raft");
    page.shows(".node.leads[aria-label*='price = 11']");
    page.click("[data-button='0']");
    page.says("[data-node=Alice]", "price=12 is");
    assert_eq!(page.script(moves), false);
}

#[test]
fn on_a_small_phone_nothing_covers_the_answers_of_a_question() {
    let page = browse(Screen {
        is_still: true,
        ..NARROW
    });
    open_scene(&page, STORY);
    phase(&page, "asking");

    for (width, height) in [(360, 600), (360, 400), (740, 360)] {
        page.resize(width, height);
        let are_free = "return [...document.querySelectorAll('[data-testid=scene-answer]')].map((answer) => {
            answer.scrollIntoView({ block: 'nearest' });
            const { x, y, width, height } = answer.getBoundingClientRect();
            return answer.contains(document.elementFromPoint(x + width / 2, y + height / 2));
        })";
        assert_eq!(page.script(are_free), json!([true, true]), "{width} × {height}");
    }
}

const LISTING: &str = r#"title "A listing"
zoo small-raft compare-logs=off
listing "book/code/src/raft.rs" on_ask_vote
fire Election Berlin
run 300ms
say "Is that enough?"
Alice: put x=1 -> Berlin  expect ok"#;

#[test]
fn the_search_of_a_listing_shows_a_failure_in_steps() {
    let page = browse(WIDE);
    open_scene(&page, LISTING);
    page.says("[data-testid=listing]", "fn on_ask_vote");
    page.says("kvs-listing label:has([name=compare-logs])", "Compare logs");

    page.click("[data-testid=scene-search]");
    page.says("[data-testid=trial] .trouble", " fails.");
    page.says("[data-testid=board]", "voted for a candidate whose log was behind");
    let picture = "document.querySelector('.board').textContent";
    let whole = page.script(&format!("return {picture}"));
    let steps = page.count(".board-moves li");
    assert!((2..=20).contains(&steps), "{steps} steps");

    page.click("[data-testid=step-first]");
    for step in 0..steps {
        page.shows(&format!("[data-now][aria-valuenow='{step}']"));
        assert_ne!(page.script(&format!("return {picture}")), whole);
        let fits = "return document.querySelector('.scene-board').offsetHeight <= 768";
        assert_eq!(page.script(fits), true, "step {step} is on the screen with its picture");
        page.click("[data-testid=step-after]");
    }
    page.until("the picture is whole again", &format!("return {picture} === {whole}"));
    assert_clean(&page, "a listing with a failure");
}

/// A stale read, with one game for each guarantee.
const ORDERS: &str = r#"zoo replicated values=lww
order linearizable "On the bars.": "It is stale."
order sequentially-consistent "Off the bars.": "It lags."
order causal-memory "One for each.": "It has no cause."
say "Lima is cut off."
isolate Lima
Alice: put x=1 -> Berlin  expect ok
Bob: get x -> Lima  expect none
"#;

const WRITE: &str = "[data-point='0']";
const READ: &str = "[data-point='1']";
const VERDICT: &str = "[data-testid=order-verdict]";

#[test]
fn points_are_put_in_order_by_mouse_finger_and_keys() {
    let page = browse(WIDE);
    open_scene(&page, ORDERS);

    // Linearizability, with the mouse.
    let [left, _] = page.middle(WRITE);
    let [right, y] = page.middle(READ);
    page.drag(&[[right, y], [left - 40.0, y]]);
    let [moved, _] = page.middle(READ);
    assert!(moved < right, "the read moves to the left: from {right} to {moved}");
    assert!(
        left < moved,
        "it stops at the end of its bar: {moved}, with the write at {left}"
    );
    page.says(
        "[data-testid=order-state]",
        "Bob got nothing, but at that point x holds 1.",
    );
    assert_clean(&page, "a game");
    page.click("[data-testid=order-deny]");
    page.says(VERDICT, "The checker agrees");

    // Sequential consistency, with a finger.
    page.click("[data-testid=scene-next]");
    page.click("[data-testid=order-deny]");
    page.says(VERDICT, "Keep looking");
    let [right, y] = page.middle(READ);
    page.swipe(&[[right, y], [left, y]]);
    let [x, y] = page.middle(WRITE);
    page.swipe(&[[x, y], [right, y]]);
    page.says(VERDICT, "You did it. It lags.");

    // Causal memory, with keys.
    // Chromium ignores a tap right after a fast swipe.
    page.script("document.querySelector('[data-testid=scene-next]').click()");
    page.says("[data-testid=reader]", "✕ Bob's order");
    page.script(&format!("document.querySelector({}).focus()", json!(READ)));
    page.press(key::LEFT);
    page.says(VERDICT, "You did it. It has no cause.");
    page.shows("[data-point='1'][aria-valuetext=first]:focus");

    page.click("[data-testid=scene-next]");
    page.says("[data-testid=scene-head]", "Lima is cut off.");
    page.shows("[data-node=Lima]");
}

#[test]
fn a_task_in_which_nothing_moves_requests_no_frames_until_the_reader_acts() {
    let page = browse(WIDE);
    page.prepare_pages(
        "const request = requestAnimationFrame;
        window.lastRequest = 0;
        window.requestAnimationFrame = (draw) => ((lastRequest = performance.now()), request(draw));",
    );
    open_scene(&page, TASK);
    phase(&page, "turn");

    page.script("lastRequest = performance.now()");
    page.until(
        "a second passes without a frame",
        "return performance.now() - lastRequest > 1000",
    );
    solve(&page);
}
