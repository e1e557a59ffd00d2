//! The ordering game: each operation is a bar in time, with a point at which it takes effect. The reader moves the
//! points into an order that satisfies a guarantee, or claims that there is none.

use crate::harness::axe::assert_accessible;
use crate::harness::scene::open_scene;
use crate::harness::{Page, WIDE, browse};
use crate::webdriver::key;

// The rounds of a game. Each has a guarantee, a task, and the explanation that follows a win.
const LINEARIZABLE: &str = r#"order linearizable "On the bars.": "It is stale.""#;
const SEQUENTIAL: &str = r#"order sequentially-consistent "Off the bars.": "It lags.""#;
const CAUSAL: &str = r#"order causal-memory "One for each.": "It has no cause.""#;

const STALE_READ: &str = r#"say "Lima is cut off."
isolate Lima
Alice: put x=1 -> Berlin  expect ok
Bob: get x -> Lima  expect none
"#;

const WRITE: &str = "[data-point='0']";
const READ: &str = "[data-point='1']";
const CLAIM_NO_ORDER: &str = "[data-testid=order-deny]";
const VERDICT: &str = "[data-testid=scene-head]";

/// Opens a game about [`STALE_READ`].
fn open_game(rounds: &[&str]) -> Page {
    let page = browse(WIDE);
    let rounds = rounds.join("\n");
    open_scene(&page, &format!("zoo replicated values=lww\n{rounds}\n{STALE_READ}"));
    page
}

#[test]
fn linearizability_keeps_a_dragged_read_after_the_write() {
    let page = open_game(&[LINEARIZABLE]);
    let [left, _] = page.middle(WRITE);
    let [right, y] = page.middle(READ);

    page.drag(&[[right, y], [left - 40.0, y]]);

    let [moved, _] = page.middle(READ);
    assert!(
        moved < right,
        "the read must move left, but went from {right} to {moved}"
    );
    assert!(left < moved, "the read at {moved} has passed the write at {left}");
    page.wait_for_text(
        "[data-testid=order-state]",
        "Bob got nothing, but at that point x holds 1.",
    );
    assert_accessible(&page, "a game");
}

#[test]
fn sequential_consistency_lets_swipes_swap_the_points() {
    let page = open_game(&[SEQUENTIAL]);
    page.click(CLAIM_NO_ORDER);
    page.wait_for_text(VERDICT, "Keep looking");

    let [left, _] = page.middle(WRITE);
    let [right, y] = page.middle(READ);
    page.swipe(&[[right, y], [left, y]]);
    let [x, y] = page.middle(WRITE);
    page.swipe(&[[x, y], [right, y]]);

    page.wait_for_text("[data-testid=scene-done]", "It lags.");
}

#[test]
fn causal_memory_lets_an_arrow_key_put_the_read_first() {
    let page = open_game(&[CAUSAL]);
    page.wait_for_text("[data-testid=reader]", "✕ Bob's order");

    page.focus(READ);
    page.press(key::LEFT);

    page.wait_for_text("[data-testid=scene-done]", "It has no cause.");
    page.wait_for(&format!("{READ}[aria-valuetext=first]:focus"));
}

#[test]
fn run_is_played_after_the_last_round() {
    let page = open_game(&[LINEARIZABLE, CAUSAL]);
    page.click(CLAIM_NO_ORDER);
    page.wait_for_text(VERDICT, "You did it. No order exists.");
    page.click("[data-testid=scene-next]");
    page.wait_for("[data-testid=reader]");
    page.focus(READ);
    page.press(key::LEFT);
    page.wait_for_text(VERDICT, "You did it");

    page.click("[data-testid=scene-next]");

    page.wait_for_text("[data-testid=scene-head]", "Lima is cut off.");
    page.wait_for("[data-node=Lima]");
}

#[test]
fn dragged_point_stays_under_the_pointer_on_a_scaled_page() {
    let page = open_game(&[LINEARIZABLE]);
    page.style_body("transform: scale(0.5)");
    let [x, y] = page.middle(READ);

    page.drag(&[[x, y], [x - 10.0, y]]);

    let point = format!("document.querySelector({READ:?}).getBoundingClientRect()");
    let has_followed = format!("return Math.abs({point}.x + {point}.width / 2 - ({x} - 10)) < 3");
    page.wait_until("the point is under the pointer", &has_followed);
}
