//! Coding exercises about lattices: values that replicas update independently, and then merge.

use crate::harness::axe::assert_accessible;
use crate::harness::scene::open_scene;
use crate::harness::{LAPTOP, Page, browse};
use crate::webdriver::key;

/// Asks for a monotonic condition under which a shopping cart gets a gift. It starts as `cart.milk > cart.eggs`.
const GIFT: &str = include_str!("../../../book/src/scenes/calm/gift.kvs");
/// Asks for a replicated counter of likes.
const COUNTER: &str = include_str!("../../../book/src/scenes/merge/counter.kvs");

/// The carts that meet the condition, among those with up to three of each item.
const CARTS_WITH_GIFT: &str = ".f-area.f-good";

fn open_gift_exercise() -> Page {
    let page = browse(LAPTOP);
    open_scene(&page, GIFT);
    page.wait_for_count(CARTS_WITH_GIFT, 6);
    page
}

#[test]
fn reader_can_refute_the_initial_condition_by_hand() {
    let page = open_gift_exercise();

    // A merge adds an egg to a cart with milk.
    for (title, words) in [
        ("Alice tells", "Move 1"),
        ("Bob tells", "Move 2"),
        ("Berlin merges", "You did it"),
    ] {
        page.click(&format!("[title^='{title}']"));
        page.wait_for_text("[data-testid=scene-head]", words);
    }
    page.click("[data-pane=timeline]");

    page.wait_for_text("[data-testid=timeline] .wrong", "merge(1 milk, 1 egg)");
    page.wait_for_editor_text(".hole .condition", "1 > 1 is false");
    assert_accessible(&page, "a lattice");
}

#[test]
fn checker_refutes_a_condition_that_is_not_monotonic() {
    let page = open_gift_exercise();

    page.type_code("cart.milk == 2");
    page.wait_for_count(CARTS_WITH_GIFT, 4);
    page.press_with_control(key::ENTER);

    page.wait_for_text(
        "[data-verdict=fails]",
        "Now that its value is 3 milk, it retracts its answer",
    );
}

#[test]
fn monotonic_condition_passes() {
    let page = open_gift_exercise();

    page.type_code("cart.milk >= 2");
    page.press_with_control(key::ENTER);

    page.wait_for_verdict("passes");
    page.wait_for_count(CARTS_WITH_GIFT, 8);
}

#[test]
fn counter_that_saturates_fails_with_a_diagram_of_the_run() {
    let page = browse(LAPTOP);
    open_scene(&page, COUNTER);
    page.paste_code(
        "type Count = [u32; 3];
        const ZERO: Count = [0; 3];
        fn like(count: &mut Count, me: usize) { count[me] = (count[me] + 1).min(15); }
        fn merge(mine: &Count, theirs: &Count) -> Count { [0, 1, 2].map(|i| mine[i].max(theirs[i])) }
        fn total(count: &Count) -> u32 { count.iter().sum() }",
    );

    page.click("[data-testid=test-code]");
    page.wait_for_text("[data-verdict=fails]", "has heard of 16");
    page.wait_for_text("[data-testid=run]", "Berlin");
}
