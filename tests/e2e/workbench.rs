//! The workbench: typing a rule, the verdicts with their values, and that nothing is lost or freezes.

use fantoccini::key::Key;
use serde_json::json;

use crate::access::assert_clean;
use crate::harness::{LAPTOP, NARROW, Page, browse, site};
use crate::open_scene;

const LONG_LOG: &str = include_str!("../../book/src/scenes/raft/long_log.kvs");
const TWO_VOTES: &str = include_str!("../../book/src/scenes/raft/two_votes.kvs");
const OLD_IDS: &str = include_str!("../../book/src/scenes/one_server/old_ids.kvs");
const GIFT: &str = include_str!("../../book/src/scenes/calm/gift.kvs");

pub(crate) const EDITOR: &str = "document.querySelector('kvs-editor')?.shadowRoot";

impl Page {
    /// Waits until some parts of the editor have these words.
    pub(crate) async fn editor_says(&self, selector: &str, words: &str) {
        let parts = format!("[...{EDITOR}?.querySelectorAll({}) ?? []]", json!(selector));
        let has_words = format!("return {parts}.some((part) => part.textContent.includes({}))", json!(words));
        self.until(&format!("{selector} of the editor says `{words}`"), &has_words).await;
    }

    async fn type_in(&self, text: &str) {
        for key in text.chars() {
            self.press(key).await;
        }
    }

    /// Replaces the text of the hole.
    async fn write(&self, code: &str) {
        self.editor_says(".hole", "").await;
        self.script(&format!("{EDITOR}.querySelector('.cm-content').focus()")).await;
        self.press_with_control('a').await;
        self.type_in(code).await;
        self.editor_says(".hole", code).await;
    }

    pub(crate) async fn verdict_is(&self, kind: &str) {
        self.shows(&format!("[data-verdict={kind}]:not(.stale)")).await;
        self.until("the run is small", "return !document.querySelector('[data-verdict]').innerText.includes('…')")
            .await;
    }

    pub(crate) async fn copy_link(&self) -> String {
        let clipboard = "{ value: { writeText: async (text) => { window.link = text; } } }";
        self.script(&format!("Object.defineProperty(navigator, 'clipboard', {clipboard})")).await;
        self.click("[data-testid=more]").await;
        self.click("[data-testid=share-code]").await;
        self.says(".bench-drawer", "copied").await;
        self.click("[data-testid=more]").await;
        self.script("return window.link").await.as_str().expect("a link").into()
    }
}

#[tokio::test]
async fn with_keys_alone_a_rule_is_typed_refuted_and_stepped_through() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            open_scene(&page, LONG_LOG).await;
            page.write("if theirs.").await;
            page.editor_says(".cm-completionLabel", "length").await;
            page.type_in("length < end().length { return; }").await;
            page.says("[data-testid=code-error]", "self.end").await;
            page.write("if theirs.length < self.end().length { return; }").await;
            page.press_with_control(Key::Enter).await;
            page.verdict_is("fails").await;
            page.says("[data-testid=verdict]", "Lima sends Vote to Berlin. With the book's rule, it sends nothing")
                .await;
            page.editor_says(".hole .condition", "1 < 1 is false").await;
            page.shows(".bench-picture circle.f-bad").await;
            assert_eq!(page.script("return document.querySelector('.workbench').offsetHeight <= 710").await, true);
            assert_eq!(page.script(&format!("return /cx.rule|has_voted/.test({EDITOR}.textContent)")).await, false);
            assert_clean(&page, "a workbench with a failure").await;

            // Past the three buttons below the code, and then from the start to the first request for a vote.
            for key in [Key::Tab, Key::Tab, Key::Tab, Key::Tab, Key::Home, Key::Right, Key::Right] {
                page.press(key).await;
            }
            page.editor_says(".hole .condition", "0 < 0 is false").await;
        })
    })
    .await;
}

#[tokio::test]
async fn on_a_phone_ideas_are_tried_and_the_whole_search_is_on_offer() {
    browse(NARROW, |page| {
        Box::pin(async move {
            open_scene(&page, OLD_IDS).await;
            for button in ["mend-it", "ideas", "idea"] {
                page.click(&format!("[data-testid={button}]")).await;
            }
            page.says("[data-testid=verdict]", "can still be on its way").await;
            page.click("[data-testid=run-tab]").await;
            page.says(".bench-picture", "Server").await;
            assert_eq!(page.script("return document.documentElement.scrollWidth <= innerWidth").await, true);

            for button in ["code-tab", "ideas", "show-code"] {
                page.click(&format!("[data-testid={button}]")).await;
            }
            page.verdict_is("alike").await;
            page.click("[data-testid=run-tab]").await;
            page.click("[data-testid=search-code]").await;
            page.says("[data-testid=checks] ul", "1000 random runs").await;
        })
    })
    .await;
}

#[tokio::test]
async fn a_rule_that_only_differs_is_not_called_wrong() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            open_scene(&page, TWO_VOTES).await;
            page.write("if self.saved.voted_for != None { return; }").await;
            page.click("[data-testid=test-code]").await;
            page.until("some runs have passed", "return document.querySelector('progress')?.value > 10").await;
            page.says("[data-verdict=differs]", "no failure so far").await;
            page.shows(".bench-picture circle.f-now").await;
        })
    })
    .await;
}

#[tokio::test]
async fn no_tab_link_or_idea_costs_the_reader_a_text_or_a_win() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            open_scene(&page, TWO_VOTES).await;
            for target in ["[data-testid=scene-next]", "[data-offer][aria-label^='Tokyo: time']", EXCHANGE] {
                page.click(target).await;
            }
            page.says("[data-testid=scene-done]", "You did it").await;
            let first_tab = page.go_in_new_tab(&page.address().await).await;
            page.says("[data-testid=scene-done]", "You did it").await;
            page.write("let friend = 1;").await;
            let link = page.copy_link().await;

            page.show_tab(first_tab).await;
            page.write("let mine = 2;").await;
            page.reload().await;
            page.editor_says(".hole", "let mine = 2;").await;
            page.click("[data-testid=ideas]").await;
            page.click("[data-testid=show-code]").await;
            page.says("[data-testid=checks]", "Your own attack").await;
            page.write("let idea = 3;").await;
            page.go(&link).await;
            page.verdict_is("fails").await;
            page.editor_says(".hole", "let friend = 1;").await;
            page.write("let link = 4;").await;
            page.reload().await;
            page.click("[data-testid=more]").await;
            page.says(".bench-drawer", "let link = 4; let idea = 3; let mine = 2; let friend = 1;").await;

            // In a chapter, the link needs no schedule.
            let (_, answer) = link.split_once('&').expect("a schedule and an answer");
            page.go(&format!("{}book/raft.html#{answer}", site())).await;
            let in_sight = "const scene = document.querySelector('[src$=\"two_votes.kvs\"]');
                return Math.abs(scene.getBoundingClientRect().top) < 200
                    && !!scene.shadowRoot?.querySelector('[data-verdict=fails]')";
            page.until("the chapter shows the verdict", in_sight).await;
        })
    })
    .await;
}

/// The target that delivers Tokyo's request to Lima, and brings the answer.
const EXCHANGE: &str = "[data-exchange][aria-label*='Tokyo'][aria-label*='Lima']";

#[tokio::test]
async fn an_endless_loop_is_stopped_at_its_line_and_without_workers_nothing_is_checked() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            open_scene(&page, TWO_VOTES).await;
            page.write("loop {}").await;
            page.click("[data-testid=test-code]").await;
            page.says("[data-testid=code-error]", "doesn't end").await;
            page.editor_says(".hole .cm-lintRange", "loop").await;

            page.prepare_pages("delete window.Worker").await;
            page.reload().await;
            page.click("[data-testid=test-code]").await;
            page.says("[data-testid=code-error]", "can't start a background worker").await;
            page.verdict_is("none").await;
        })
    })
    .await;
}

#[tokio::test]
async fn a_replica_climbs_out_of_the_green_region_which_follows_the_typed_question() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            let green = |count| format!("return document.querySelectorAll('.f-area.f-good').length == {count}");
            open_scene(&page, GIFT).await;
            page.until("six carts have more milk than eggs", &green(6)).await;
            for (number, title) in (1..).zip(["Alice tells", "Bob tells", "Berlin merges"]) {
                page.click(&format!("[title^='{title}']")).await;
                page.says("[data-testid=caption]", &format!("Move {number}")).await;
            }
            page.says("[data-verdict=won]", "You did it").await;
            page.editor_says(".hole .condition", "1 > 1 is false").await;
            assert_clean(&page, "a lattice").await;

            page.write("cart.milk == 2").await;
            page.until("four carts have two bottles", &green(4)).await;
            page.press_with_control(Key::Enter).await;
            page.says("[data-verdict=fails]", "With 3 milk, it takes that back").await;
            page.write("cart.milk >= 2").await;
            page.press_with_control(Key::Enter).await;
            page.verdict_is("passes").await;
            page.until("eight carts have two bottles or more", &green(8)).await;
        })
    })
    .await;
}
