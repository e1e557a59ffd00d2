//! The versioned store: a power cut destroys what isn't synced, and clerks explain their reasoning.

use serde_json::json;

use crate::harness::run::{answer, seek};
use crate::harness::{Page, WIDE, read_empty};

fn slide(page: &Page, slider: &str, percent: u32) {
    let script = format!(
        "const slider = document.querySelector('[data-testid={slider}]'); slider.value = {percent};
         for (const kind of ['input', 'change']) slider.dispatchEvent(new InputEvent(kind, {{ bubbles: true }}));
         return true"
    );
    page.script(&script);
    let shown = format!(
        "return document.querySelector('[data-testid={slider}]').previousElementSibling.innerText === '{percent}%'"
    );
    page.until("the slider is there", &shown);
}

fn figure_says(page: &Page, words: &str) {
    let description = "document.querySelector('svg[data-figure=disk]')?.getAttribute('aria-label')";
    page.until(words, &format!("return {description}?.includes({})", json!(words)));
}

#[test]
fn unsynced_data_is_shown_and_lost_in_a_power_cut() {
    let page = read_empty(
        WIDE,
        "versioned?engine=flat-file&flat-file=rewrite-in-place&write-back=10s",
    );
    page.click("[data-testid=put]");
    seek(&page, 200_000);
    assert!(answer(&page).starts_with("ok"), "{}", answer(&page));
    page.choose("[data-testid=choose-figure]", "disk");
    figure_says(&page, " B (not synced)");
    page.says("[data-node=Berlin]", "not on disk yet");

    page.click(".server[data-id='0']");
    page.click("[data-testid=crash]");
    figure_says(&page, ". lost: ");
    page.click(".server[data-id='0']");
    page.click("[data-testid=restart-node]");
    page.click("[data-testid=get]");
    seek(&page, 400_000);
    assert_eq!(answer(&page), "none");
}

#[test]
fn sliders_set_the_packet_loss_and_the_clerk_explains_its_retries() {
    let page = read_empty(WIDE, "versioned");

    // All replies are lost.
    slide(&page, "loss-replies", 100);
    page.click("[data-testid=put]");
    seek(&page, 350_000);
    let thought = page.text("[data-testid=under-way] [data-testid=thought]");
    assert!(
        thought.contains("I can't tell whether my first request arrived"),
        "{thought}"
    );

    // The reply to a retry arrives.
    slide(&page, "loss-replies", 0);
    seek(&page, 1_000_000);
    assert!(answer(&page).starts_with("unknown, but final"), "{}", answer(&page));
    let thought = page.text("[data-testid=answers] li:first-child [data-testid=thought]");
    assert!(
        thought.contains("Either my first request or another client did that"),
        "{thought}"
    );

    // All requests are lost.
    slide(&page, "loss-requests", 100);
    page.click("[data-testid=get]");
    seek(&page, 1_010_000);
    let thought = page.text("[data-testid=under-way] [data-testid=thought]");
    assert!(
        thought.contains("I dropped this request before sending it"),
        "{thought}"
    );

    // The address contains the whole run.
    page.until("the address follows", "return location.hash.includes('at=1.01s')");
    let address = page.address();
    page.open("");
    page.open(address.split_once('#').expect("a fragment").1);
    let shown = "return document.querySelector('[data-testid=loss-requests]').previousElementSibling.innerText";
    assert_eq!(page.script(shown), "100%");
}
