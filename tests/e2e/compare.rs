//! The comparison page runs two stores side by side, and applies each action to both.
//!
//! In `compare/calm`, side 1 is the gossip store "Replicated", and side 2 is Paxos. A partition is drawn as a *wall*.

use crate::harness::book::PHONE_PAGE;
use crate::harness::run::{crash, stroke_through};
use crate::harness::{LAPTOP, Page, Screen, browse};

/// The caption that says how the two runs differ.
const DIFFERENCE: &str = ".narration";

fn open(screen: Screen, fragment: &str) -> Page {
    let page = browse(screen);
    page.visit(fragment);
    page
}

/// Returns a line between Lima and Tokyo on side 1, which cuts off Tokyo and Bob.
fn wall_around_tokyo_and_bob(page: &Page) -> Vec<[f64; 2]> {
    let [lima, tokyo] = ["Lima", "Tokyo"].map(|name| page.middle(&format!("[data-side='1'] [data-node={name}]")));
    let x = f64::midpoint(lima[0], tokyo[0]);
    stroke_through([x, tokyo[1] - 60.0], [x, tokyo[1] + 60.0])
}

#[test]
fn partition_blocks_paxos_while_gossip_answers() {
    let page = open(LAPTOP, "compare/calm");
    page.choose("[data-testid=speed]", "1×");

    page.drag(&wall_around_tokyo_and_bob(&page));
    page.wait_for("[data-side='2'] [data-wall]");
    page.click("[aria-label='Bob: put eggs']");

    page.wait_for_text(DIFFERENCE, " ms; the replicas disagree. Linearizable: no answer.");
    page.wait_for_text(DIFFERENCE, "Proxy is beyond the wall");
}

#[test]
fn comparison_with_a_modified_copy_survives_a_reload() {
    let page = open(LAPTOP, "replicated");
    page.click("[data-testid=open-versus]");
    page.click("[data-versus=replicated]");
    page.wait_for_text(DIFFERENCE, "Both stores are the same");

    // Give the copy another value type.
    page.click("[data-side='2'] [data-testid=open-options]");
    page.click("[data-part=LastWriteWins]");
    page.wait_until(
        "the address has both stores",
        "return /\\/vs\\/.*values=lww/.test(location.hash)",
    );
    page.reload();

    page.wait_for_text("[data-side='2'] header", "LastWriteWins");
    assert_eq!(page.count("[data-wall]"), 2, "each side has the partition");
}

#[test]
fn crash_of_a_server_without_a_counterpart_applies_only_to_its_own_store() {
    let page = open(LAPTOP, "compare/calm");

    crash(&page, "Acceptor2");
    page.wait_for_text("[data-testid=notice]", "Replicated has no server like Acceptor2");

    // The crash is part of the Paxos run, which remains when the other side is closed.
    page.click("[data-side='1'] [data-testid=open-options]");
    page.click("[data-testid=close-side]");
    page.wait_for("[data-testid=open-versus]");
    page.wait_for("[data-node=Acceptor2].down");
}

#[test]
fn both_stores_are_on_the_first_screen_of_a_phone_in_chromium() {
    let page = browse(LAPTOP);
    page.resize(PHONE_PAGE.width, PHONE_PAGE.height);
    page.with_touch();
    page.visit("compare");
    page.wait_for("[data-side='2'] [data-wall]");

    let are_stacked = "const boxes = [...document.querySelectorAll('[data-side], .transport')]
            .map((part) => part.getBoundingClientRect());
        return boxes.every((box, index) => box.bottom <= (boxes[index + 1]?.top ?? innerHeight) + 0.5)";
    assert_eq!(page.script(are_stacked), true);
    assert_eq!(page.horizontal_overflow(), 0);
}
