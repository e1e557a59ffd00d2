//! A store is composed of parts, such as its value type and its replication protocol. Each has a menu.

use crate::harness::{NARROW, browse};
use crate::webdriver::key;

#[test]
fn only_a_value_type_that_fits_the_protocol_is_applied() {
    let page = browse(NARROW);
    page.visit("replicated");
    page.click("[data-testid=open-options]");

    // The first entry of the menu doesn't fit.
    page.focus("[data-testid=open-values]");
    for key in [key::ENTER, key::TAB, key::ENTER] {
        page.press(key);
    }
    page.wait_for_text("#values:popover-open :focus", "Gossip needs values that merge.");

    // The entry two below it does.
    for key in [key::TAB, key::TAB, key::ENTER] {
        page.press(key);
    }
    page.wait_for_text("[data-testid=open-values]:focus", "LastWriteWins");
}

#[test]
fn swapped_protocol_is_compared_with_the_old_one_until_it_is_undone() {
    let page = browse(NARROW);
    page.visit("replicated");
    page.click("[data-testid=open-options]");
    page.click("[data-part=LastWriteWins]");
    page.wait_for_text("[data-testid=open-values]", "LastWriteWins");

    page.click("[data-part=Raft]");
    page.wait_for("[data-shown=raft]");
    page.wait_for_text(
        "[data-testid=caption]",
        "Raft: no answer. Replicated: ok after 71 ms; the replicas disagree.",
    );

    page.click("[data-testid=undo]");
    page.wait_for_text("[data-testid=open-storage]", "Gossip");
}

#[test]
fn back_button_of_the_browser_undoes_a_swap_and_keeps_the_run() {
    let page = browse(NARROW);
    page.visit("replicated");
    page.click("[aria-label='Crash Lima']");
    page.click("[data-testid=open-options]");
    page.click("[data-part=Raft]");
    page.wait_for("[data-shown=raft]");

    page.back();

    page.wait_for("[data-shown=replicated]");
    page.wait_for("[data-node=Lima].down");
}
