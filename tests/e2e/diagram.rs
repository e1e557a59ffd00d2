//! The space-time diagram of a run, in which each message is an arrow.

use crate::harness::run::{NOW_US, seek_ms};
use crate::harness::{Page, WIDE, open_empty_store};

/// Clicks the first arrow, and returns when its message was sent, in microseconds.
const CLICK_ARROW: &str = "const arrow = document.querySelector('.own [data-id]');
    const sentAt = Number(arrow.dataset.go);
    arrow.dispatchEvent(new MouseEvent('click', { bubbles: true }));
    return sentAt";

const DRAG_LEFT: &str = "const diagram = document.querySelector('.own .figure-box');
    const { left, width } = diagram.getBoundingClientRect();
    diagram.dispatchEvent(new PointerEvent('pointerdown', { bubbles: true, clientX: left + 0.9 * width }));
    diagram.dispatchEvent(new PointerEvent('pointermove', { bubbles: true, clientX: left + 0.4 * width }))";

/// Shows the diagram one second after a put.
fn open_diagram() -> Page {
    let page = open_empty_store(WIDE, "replicated?seed=1");
    page.click("[data-testid=put]");
    seek_ms(&page, 1_000);
    page.choose("[data-testid=choose-figure]", "time");
    page.wait_for(".own [data-id]");
    page
}

#[test]
fn clicking_an_arrow_goes_to_the_moment_its_message_is_sent() {
    let page = open_diagram();
    assert_eq!(page.count(".own [data-operation]"), 1);
    let arrows = page.count(".own [data-id]");
    assert!(arrows > 3, "the put has only {arrows} arrows");

    let sent_at = page.script(CLICK_ARROW);

    page.wait_until("the message is being sent", &format!("return {NOW_US} === {sent_at}"));
    page.wait_for(".message.picked");
}

#[test]
fn dragging_left_goes_back_in_time() {
    let page = open_diagram();

    page.script(DRAG_LEFT);

    page.wait_until("the run has gone back", &format!("return {NOW_US} < 1_000_000"));
}
