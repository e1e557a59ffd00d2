//! Two stores side by side: a gesture on one stage reaches both.

use crate::harness::{LAPTOP, NARROW, Page, Screen, browse};

const DIFFERENCE: &str = "[data-testid=difference]";

fn open(screen: Screen, fragment: &str) -> Page {
    let page = browse(screen);
    page.visit(fragment);
    page
}

/// Returns a line that passes below Tokyo and Bob on the first stage, and so cuts them off.
fn wall_around_tokyo_and_bob(page: &Page) -> Vec<[f64; 2]> {
    let middle_of = |link| page.middle(&format!("[data-side='1'] [data-link={link}]"));
    let [from, to] = ["Berlin-Tokyo", "Tokyo-Lima"].map(middle_of);
    [-0.3, 0.1, 0.5, 1.3]
        .map(|part| [0, 1].map(|axis| from[axis] + part * (to[axis] - from[axis])))
        .into()
}

#[test]
fn one_wall_makes_paxos_wait_while_gossip_answers() {
    let page = open(LAPTOP, "compare");
    page.choose("[data-testid=speed]", "1×");

    page.drag(&wall_around_tokyo_and_bob(&page));
    page.shows("[data-side='2'] [data-wall]");
    page.click("[data-side='2'] [aria-label='Bob: put eggs']");

    page.says(DIFFERENCE, "gets ok with Replicated, but");
    page.says(DIFFERENCE, "Proxy is behind the wall");
    page.says("[data-testid=replies]", "Bob: put cart=eggs");
}

#[test]
fn a_copy_of_the_store_gets_other_values_and_the_address_restores_both() {
    let page = open(LAPTOP, "replicated");
    page.click("[data-testid=open-versus]");
    page.click("[data-versus=replicated]");
    page.says(DIFFERENCE, "Both stores are the same");

    page.click("[data-testid=open-values-2]");
    page.click("[data-side='2'] [data-part=LastWriteWins]");
    page.until(
        "the address has both stores",
        "return /\\/vs\\/.*values=lww/.test(location.hash)",
    );
    page.reload();

    page.says("[data-testid=replies]", "LastWriteWins");
    assert_eq!(page.count("[data-wall]"), 2);
}

#[test]
fn an_action_without_a_counterpart_gets_a_notice_and_a_side_can_be_closed() {
    let page = open(LAPTOP, "compare");

    page.click("[aria-label='Crash Acceptor2']");
    page.says("[data-testid=notice]", "Replicated has no server like Acceptor2");

    page.click("[data-side='1'] [data-testid=close-side]");
    page.shows("[data-testid=open-versus]");
    page.shows("[data-node=Acceptor2].down");
}

#[test]
fn on_a_phone_one_store_is_above_the_other() {
    let page = open(NARROW, "compare/partition");
    page.shows("[data-side='2'] [data-wall]");

    let is_stacked = "const [first, second] = [...document.querySelectorAll('[data-side]')]
            .map((side) => side.getBoundingClientRect());
        return first.bottom <= second.top && document.documentElement.scrollWidth <= innerWidth";
    assert_eq!(page.script(is_stacked), true);
}
