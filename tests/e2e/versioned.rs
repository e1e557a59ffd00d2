//! The page of the versioned store shows the faults of its run. Its client library is called the *clerk*.

use serde_json::json;

use crate::harness::run::{crash, last_outcome, seek_ms};
use crate::harness::text::{assert_contains, assert_starts_with, fragment_of};
use crate::harness::{Page, WIDE, open_empty_store};

/// What the clerk concludes about its pending request, and about its last completed one.
const PENDING_REASONING: &str = "[data-testid=under-way] [data-testid=thought]";
const FINAL_REASONING: &str = "[data-testid=answers] li:first-child [data-testid=thought]";

fn set_percentage(page: &Page, slider: &str, percent: u32) {
    let script = format!(
        "const slider = document.querySelector('[data-testid={slider}]'); slider.value = {percent};
         for (const kind of ['input', 'change']) slider.dispatchEvent(new InputEvent(kind, {{ bubbles: true }}))"
    );
    page.script(&script);
    let shown = format!(
        "return document.querySelector('[data-testid={slider}]').previousElementSibling.innerText === '{percent}%'"
    );
    page.wait_until("the slider shows the percentage", &shown);
}

fn wait_for_disk_figure(page: &Page, words: &str) {
    let description = "document.querySelector('svg[data-figure=disk]')?.getAttribute('aria-label')";
    page.wait_until(words, &format!("return {description}?.includes({})", json!(words)));
}

#[test]
fn crash_loses_a_write_that_is_shown_as_not_synced() {
    let page = open_empty_store(
        WIDE,
        "versioned?engine=flat-file&flat-file=rewrite-in-place&write-back=10s",
    );
    page.click("[data-testid=put]");
    seek_ms(&page, 200);
    assert_starts_with(&last_outcome(&page), "ok");
    page.choose("[data-testid=choose-figure]", "disk");
    wait_for_disk_figure(&page, " B (not synced)");
    page.wait_for_text("[data-node=Berlin]", "not on disk yet");

    crash(&page, "Berlin");
    wait_for_disk_figure(&page, ". lost: ");

    page.click("[data-node=Berlin]");
    page.click("[data-testid=restart-node]");
    page.click("[data-testid=get]");
    seek_ms(&page, 400);
    assert_eq!(last_outcome(&page), "none");
}

#[test]
fn clerk_cannot_tell_whether_a_put_happened_if_its_reply_is_lost() {
    let page = open_empty_store(WIDE, "versioned");

    set_percentage(&page, "loss-replies", 100);
    page.click("[data-testid=put]");
    seek_ms(&page, 350);
    let reasoning = page.text(PENDING_REASONING);
    assert_contains(&reasoning, "I can't tell whether my first request arrived");

    // Even the reply to a retry doesn't settle it.
    set_percentage(&page, "loss-replies", 0);
    seek_ms(&page, 1_000);
    assert_starts_with(&last_outcome(&page), "unknown, but final");
    let reasoning = page.text(FINAL_REASONING);
    assert_contains(&reasoning, "Either my first request or another client did that");
}

#[test]
fn clerk_knows_that_a_dropped_request_was_never_sent() {
    let page = open_empty_store(WIDE, "versioned");
    set_percentage(&page, "loss-requests", 100);

    page.click("[data-testid=get]");
    seek_ms(&page, 10);

    let reasoning = page.text(PENDING_REASONING);
    assert_contains(&reasoning, "I dropped this request before sending it");
}

#[test]
fn address_restores_the_packet_loss() {
    let page = open_empty_store(WIDE, "versioned");
    set_percentage(&page, "loss-requests", 100);
    seek_ms(&page, 1_010);
    page.wait_for_fragment("at=1.01s");
    let address = page.address();

    page.open("");
    page.open(fragment_of(&address));

    let shown = "return document.querySelector('[data-testid=loss-requests]').previousElementSibling.innerText";
    assert_eq!(page.script(shown), "100%");
}
