//! The time of a run: playing, pausing, stepping, and holding a message back.

use crate::harness::run::{answer, now_us, pause, seek};
use crate::harness::{WIDE, read, read_empty};

#[test]
fn a_step_back_undoes_a_step() {
    let page = read_empty(WIDE, "replicated?seed=3");
    // Otherwise, a step would be one of the request's path.
    page.click("[data-testid=show-request]");
    page.click("[data-testid=follow]");
    page.click("[data-testid=put]");
    for _ in 0..4 {
        page.click("[data-testid=step]");
    }
    let look = "return [document.querySelector('svg.cluster').outerHTML,
                        document.querySelector('[data-testid=now]').innerText,
                        document.querySelector('[data-testid=log]').innerText]";
    let before = page.script(look);
    page.click("[data-testid=step]");
    let after = page.script(look);
    assert_ne!(before, after, "a step changes something");

    page.click("[data-testid=step-back]");
    assert_eq!(page.script(look), before, "a step back shows what was there before");

    page.click("[data-testid=step]");
    assert_eq!(page.script(look), after, "and forward again, the same thing happens");
}

#[test]
fn a_message_in_flight_can_be_held_and_dropped() {
    let page = read_empty(WIDE, "local?seed=2");
    page.click("[data-testid=put]");
    seek(&page, 10_000);

    page.click("[data-message]");
    page.click("[data-testid=hold]");
    page.shows(".message.held");
    seek(&page, 250_000);
    assert_eq!(page.count(".message.held"), 1);

    page.click("[data-message]");
    page.click("[data-testid=drop]");
    page.lacks("[data-message]");
    let log = page.text("[data-testid=log]");
    assert!(log.contains("Alice's Request to Berlin is lost on the way"), "{log}");

    // The client retries automatically.
    seek(&page, 900_000);
    assert_eq!(answer(&page), "ok");
}

#[test]
fn a_store_opens_alive_and_a_pause_lasts_until_space_is_pressed() {
    let page = read(WIDE, "raft");
    page.shows(".node.leads[aria-label*='price = 11']");
    let passes = |us| format!("return Number(document.querySelector('[data-testid=now]').dataset.us) > {us}");
    page.until("time passes", &passes(now_us(&page)));

    pause(&page);
    let then = now_us(&page);
    page.script("return new Promise(resolve => setTimeout(resolve, 300))");
    assert_eq!(now_us(&page), then);

    page.click("[data-button='0']");
    page.says(".stage-tools", "Paused");
    assert_eq!(now_us(&page), then);

    page.press(' ');
    page.until("time passes again", &passes(then));
    page.shows("[data-message]");
    let place = "document.querySelector('[data-message]')?.getAttribute('transform')";
    let before = page.script(&format!("return {place}"));
    page.until("a message moves", &format!("return {place} !== {before}"));
}
