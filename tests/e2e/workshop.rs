//! The Workshop: its cluster, its search and a lab, and that no text is lost or freezes the tab.

use fantoccini::key::Key;
use serde_json::json;

use crate::access::assert_clean;
use crate::harness::{LAPTOP, NARROW, Page, browse, site};
use crate::workbench::EDITOR;

const STORE: &str = include_str!("../../kvs-web/templates/store.rs");

impl Page {
    /// Replaces the whole file.
    async fn paste(&self, text: &str) {
        self.editor_says(".cm-line", "").await;
        let content = format!("{EDITOR}.querySelector('.cm-content')");
        self.script(&format!("{content}.focus()")).await;
        self.press_with_control('a').await;
        let input = json!({ "inputType": "insertText", "data": text });
        self.script(&format!("{content}.dispatchEvent(new InputEvent('beforeinput', {input}))")).await;
    }
}

#[tokio::test]
async fn the_first_store_is_broken_by_hand_and_by_the_search() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.go(&format!("{}#workshop", site())).await;
            page.shows("[data-link=Berlin-Lima]").await;
            page.script("document.querySelector('[data-link=Berlin-Lima]').focus()").await;
            page.press(Key::Enter).await;
            page.shows("[data-link=Berlin-Lima].cut:focus").await;
            assert_clean(&page, "the Workshop").await;

            page.click("[data-testid=to-network]").await;
            page.click("[aria-label=Alice] button").await;
            page.says("[data-testid=caption]", "Move 1").await;
            page.click("[aria-label=Bob] button:last-child").await;
            page.verdict_is("fails").await;

            page.click("[data-testid=test-code]").await;
            page.says("[data-testid=verdict]", "Random run").await;
            page.shows(".bench-picture circle.f-bad").await;
            page.editor_says(".values", "").await;
            assert_eq!(page.script("return document.documentElement.scrollHeight <= innerHeight").await, true);
        })
    })
    .await;
}

#[tokio::test]
async fn a_hostile_file_stays_text_and_ends() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.go(&format!("{}#workshop", site())).await;
            page.paste(&STORE.replace("let response", "panic!(\"<img src=x>\"); let response")).await;
            page.click("[data-testid=explain]").await;
            page.shows(".bench-picture svg").await;
            page.says("[data-testid=verdict]", "<img src=x>").await;
            assert_eq!(page.script("return document.images.length").await, 0);

            page.paste(&STORE.replace("Self { data", "while true {} Self { data")).await;
            page.go(&page.copy_link().await).await;
            page.shows("[data-testid=own-file]").await;
            page.verdict_is("fails").await;
            page.click("[data-testid=own-file]").await;
            page.reload().await;
            page.editor_says(".cm-line", "while true").await;
        })
    })
    .await;
}

#[tokio::test]
async fn on_a_phone_a_failed_test_of_a_lab_opens_with_its_demand() {
    browse(NARROW, |page| {
        Box::pin(async move {
            page.go(&format!("{}#workshop/raft-lab", site())).await;
            page.click("[data-testid=test-code]").await;
            page.verdict_is("fails").await;
            page.click("[data-testid=run-tab]").await;
            page.shows("[data-testid=demand] a[href^='book/raft.html#']").await;
            page.says(".bench-picture", "Berlin").await;
            page.click("[data-testid=to-stages]").await;
            page.shows("[data-testid=stages] .failed").await;
            assert_eq!(page.script("return document.documentElement.scrollWidth <= innerWidth").await, true);
            assert_clean(&page, "a lab").await;
        })
    })
    .await;
}
