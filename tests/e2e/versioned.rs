//! The versioned store: a power cut destroys what isn't synced, and clerks explain their reasoning.

use serde_json::json;

use crate::harness::{Page, WIDE, read_empty};
use crate::{answer, seek};

async fn slide(page: &Page, slider: &str, percent: u32) {
    let script = format!(
        "const slider = document.querySelector('[data-testid={slider}]'); slider.value = {percent};
         for (const kind of ['input', 'change']) slider.dispatchEvent(new InputEvent(kind, {{ bubbles: true }}));
         return true"
    );
    page.script(&script).await;
    let shown = format!(
        "return document.querySelector('[data-testid={slider}]').previousElementSibling.innerText === '{percent}%'"
    );
    page.until("the slider is there", &shown).await;
}

async fn figure_says(page: &Page, words: &str) {
    let description = "document.querySelector('svg[data-figure=disk]')?.getAttribute('aria-label')";
    page.until(words, &format!("return {description}?.includes({})", json!(words))).await;
}

#[tokio::test]
async fn unsynced_data_is_shown_and_lost_in_a_power_cut() {
    read_empty(WIDE, "versioned?engine=flat-file&flat-file=rewrite-in-place&write-back=10s", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            seek(&page, 200_000).await;
            assert!(answer(&page).await.starts_with("ok"), "{}", answer(&page).await);
            page.choose("[data-testid=choose-figure]", "disk").await;
            figure_says(&page, " B (not synced)").await;
            page.says("[data-node=Berlin]", "not on disk yet").await;

            page.click("[data-menu='0']").await;
            assert_eq!(page.text("[data-testid=crash]").await, "Cut power");
            page.click("[data-testid=crash]").await;
            figure_says(&page, ". lost: ").await;
            page.click("[data-menu='0']").await;
            page.click("[data-testid=restart-node]").await;
            page.click("[data-testid=get]").await;
            seek(&page, 400_000).await;
            assert_eq!(answer(&page).await, "none");
        })
    })
    .await;
}

#[tokio::test]
async fn sliders_set_the_packet_loss_and_the_clerk_explains_its_retries() {
    read_empty(WIDE, "versioned", |page| {
        Box::pin(async move {
            slide(&page, "loss-replies", 100).await;
            page.click("[data-testid=put]").await;
            seek(&page, 350_000).await;
            let thought = page.text("[data-testid=under-way] [data-testid=thought]").await;
            assert!(thought.contains("My first request may have arrived or may be lost"), "{thought}");
            slide(&page, "loss-replies", 0).await;
            seek(&page, 1_000_000).await;
            assert!(answer(&page).await.starts_with("unknown, but final"), "{}", answer(&page).await);
            let thought = page.text("[data-testid=answers] li:first-child [data-testid=thought]").await;
            assert!(thought.contains("My first request may have done that, or another client"), "{thought}");
            slide(&page, "loss-requests", 100).await;
            page.click("[data-testid=get]").await;
            seek(&page, 1_010_000).await;
            let thought = page.text("[data-testid=under-way] [data-testid=thought]").await;
            assert!(thought.contains("I dropped this request before sending it"), "{thought}");

            // The address contains the whole run.
            page.until("the address follows", "return location.hash.includes('at=1.01s')").await;
            let address = page.address().await;
            page.open("").await;
            page.open(address.split_once('#').expect("a fragment").1).await;
            let shown = "return document.querySelector('[data-testid=loss-requests]').previousElementSibling.innerText";
            assert_eq!(page.script(shown).await, "100%");
        })
    })
    .await;
}
