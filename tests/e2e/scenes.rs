//! The frame of a scene: captions, questions, tasks and settings, a listing with its search, and the game of orders.

use fantoccini::key::Key;
use serde_json::json;

use crate::harness::{NARROW, Page, Screen, WIDE, browse};
use crate::{STILL, open_scene};

/// A caption and a question, and a second part.
pub(crate) const STORY: &str = include_str!("pages/story.kvs");
/// A task with a setting.
pub(crate) const TASK: &str = include_str!("pages/task.kvs");

/// Waits until the scene is in a phase.
pub(crate) async fn phase(page: &Page, name: &str) {
    page.shows(&format!("[data-testid=scene][data-phase={name}]")).await;
}

async fn height(page: &Page) -> serde_json::Value {
    page.script("return document.querySelector('[data-testid=scene]').offsetHeight").await
}

#[tokio::test]
async fn smoke_a_question_is_answered_and_its_run_is_taken_over() {
    browse(WIDE, |page| {
        Box::pin(async move {
            open_scene(&page, STORY).await;
            let before = height(&page).await;
            phase(&page, "asking").await;
            page.says("[data-testid=scene-head]", "What does he get?").await;
            page.drag(&[page.middle("[data-node=Lima]").await]).await;
            assert_eq!(page.text(".node.down").await, "", "the stage takes no faults during a question");

            page.click("[data-testid=scene-answer]").await;
            page.says("[data-testid=scene-reasons] .no", "Only Berlin has it.").await;
            page.says("[data-testid=scene-reasons] .yes", "A stale read").await;
            page.click("[data-testid=scene-next]").await;
            page.says("[data-testid=scene-head]", "With the fix").await;
            page.says("[data-testid=scene-rule]", "both sides of a partition").await;
            assert_eq!(height(&page).await, before);

            page.click("[data-testid=scene-back]").await;
            phase(&page, "asking").await;
            page.click("[data-testid=open-page]").await;
            page.says(".lab .verdict", "Alice: put x=1 → ok").await;
            page.shows("[data-wall]").await;
        })
    })
    .await;
}

/// Does the task of [`TASK`].
async fn solve(page: &Page) {
    page.click("[data-menu='0']").await;
    page.click("[data-testid=isolate]").await;
    page.click("[data-button='0']").await;
    page.says("[data-node=Alice]", "2 is saved").await;
    page.click("[data-button='1']").await;
    page.says("[data-testid=scene-done]", "You did it. The quorums don't meet.").await;
}

#[tokio::test]
async fn a_setting_repeats_the_run_of_a_task_and_show_me_is_no_success_of_the_reader() {
    browse(NARROW, |page| {
        Box::pin(async move {
            open_scene(&page, TASK).await;
            let before = height(&page).await;
            solve(&page).await;
            assert_eq!(height(&page).await, before);
            page.click("[data-testid=scene-r]").await;
            page.shows("[data-testid=scene-r][aria-valuetext='2']").await;
            page.click("[data-testid=scene-again]").await;
            page.shows("[data-testid=scene]:not([data-success], :has([data-wall])) [aria-valuetext='2']").await;
            page.click("[data-testid=scene-show]").await;
            page.shows("[data-success=author] [aria-valuetext='1']").await;
            assert_eq!(page.text("[data-testid=scene-done]").await, "✓ The quorums don't meet.");
        })
    })
    .await;
}

#[tokio::test]
async fn with_reduced_motion_scenes_and_stores_go_in_steps() {
    browse(STILL, |page| {
        Box::pin(async move {
            let moves = "const picture = () => document.querySelector('svg.cluster').outerHTML, before = picture();
                return new Promise((done) => setTimeout(done, 500)).then(() => picture() !== before)";
            open_scene(&page, TASK).await;
            solve(&page).await;
            assert_eq!(page.text("[data-testid=scene-pause]").await, "Step");
            assert_eq!(page.script(moves).await, false);

            page.visit("raft").await;
            page.shows(".node.leads[aria-label*='price = 11']").await;
            page.click("[data-button='0']").await;
            page.says("[data-node=Alice]", "price=12 is").await;
            assert_eq!(page.script(moves).await, false);
        })
    })
    .await;
}

#[tokio::test]
async fn on_a_small_phone_nothing_covers_the_answers_of_a_question() {
    browse(Screen { is_still: true, ..NARROW }, |page| {
        Box::pin(async move {
            open_scene(&page, STORY).await;
            phase(&page, "asking").await;
            for (width, height) in [(360, 600), (360, 400), (740, 360)] {
                page.resize(width, height).await;
                let are_free = "return [...document.querySelectorAll('[data-testid=scene-answer]')].map((answer) => {
                    answer.scrollIntoView({ block: 'nearest' });
                    const { x, y, width, height } = answer.getBoundingClientRect();
                    return answer.contains(document.elementFromPoint(x + width / 2, y + height / 2));
                })";
                assert_eq!(page.script(are_free).await, json!([true, true]), "{width} × {height}");
            }
        })
    })
    .await;
}

const LISTING: &str = r#"title "A listing"
zoo small-raft compare-logs=off
listing "book/code/src/raft.rs" on_ask_vote
fire Election Berlin
run 300ms
say "Is that enough?"
Alice: put x=1 -> Berlin  expect ok"#;

#[tokio::test]
async fn the_search_of_a_listing_shows_a_failure_in_steps() {
    browse(WIDE, |page| {
        Box::pin(async move {
            open_scene(&page, LISTING).await;
            page.says("[data-testid=listing]", "fn on_ask_vote").await;
            page.click("[data-testid=scene-search]").await;
            page.says("[data-testid=trial] .trouble", " fails.").await;
            page.says("[data-testid=board]", "voted for a candidate whose log was behind").await;
            let picture = "document.querySelector('.board').textContent";
            let whole = page.script(&format!("return {picture}")).await;
            let steps = page.script("return document.querySelectorAll('.board-moves li').length").await;
            let steps = steps.as_u64().expect("a number");
            assert!((2..=20).contains(&steps), "{steps} steps");
            page.click("[data-testid=step-first]").await;
            for step in 0..steps {
                page.shows(&format!("[data-now][aria-valuenow='{step}']")).await;
                assert_ne!(page.script(&format!("return {picture}")).await, whole);
                let fits = "return document.querySelector('.scene-board').offsetHeight <= 768";
                assert_eq!(page.script(fits).await, true, "step {step} is on the screen with its picture");
                page.click("[data-testid=step-after]").await;
            }
            page.until("the picture is whole again", &format!("return {picture} === {whole}")).await;
            crate::access::assert_clean(&page, "a listing with a failure").await;
        })
    })
    .await;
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

#[tokio::test]
async fn points_are_put_in_order_by_mouse_finger_and_keys() {
    browse(WIDE, |page| {
        Box::pin(async move {
            let (write, read, verdict) = ("[data-point='0']", "[data-point='1']", "[data-testid=order-verdict]");
            open_scene(&page, ORDERS).await;
            let ([left, _], [right, y]) = (page.middle(write).await, page.middle(read).await);
            page.drag(&[[right, y], [left - 40.0, y]]).await;
            let [moved, _] = page.middle(read).await;
            assert!(left < moved && moved < right, "it stops at the end of its bar: {left} {moved} {right}");
            page.says("[data-testid=order-state]", "Bob got nothing, but at that point x holds 1.").await;
            crate::access::assert_clean(&page, "a game").await;
            page.click("[data-testid=order-deny]").await;
            page.says(verdict, "The checker agrees").await;

            page.click("[data-testid=scene-next]").await;
            page.click("[data-testid=order-deny]").await;
            page.says(verdict, "Keep looking").await;
            let [right, y] = page.middle(read).await;
            page.swipe(&[[right, y], [left, y]]).await;
            let [x, y] = page.middle(write).await;
            page.swipe(&[[x, y], [right, y]]).await;
            page.says(verdict, "You did it. It lags.").await;

            // Chromium ignores a tap right after a fast swipe.
            page.script("document.querySelector('[data-testid=scene-next]').click()").await;
            page.says("[data-testid=reader]", "✕ Bob's order").await;
            page.script(&format!("document.querySelector({}).focus()", json!(read))).await;
            page.press(Key::Left).await;
            page.says(verdict, "You did it. It has no cause.").await;
            page.shows("[data-point='1'][aria-valuetext=first]:focus").await;

            page.click("[data-testid=scene-next]").await;
            page.says("[data-testid=scene-head]", "Lima is cut off.").await;
            page.shows("[data-node=Lima]").await;
        })
    })
    .await;
}
