//! The zoo's page as a reader first sees it: one screen, with all drawers closed.

use fantoccini::key::Key;
use serde_json::json;

use crate::harness::{LAPTOP, NARROW, browse, site};

#[tokio::test]
async fn on_a_phone_the_time_controls_are_at_the_bottom_and_below_the_stage_in_chromium() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.resize(390, 844).await;
            page.with_touch().await;
            for store in ["replicated", "sharded-raft", "primary-backup"] {
                page.visit(store).await;
                let look = "const box = (part) => document.querySelector(part).getBoundingClientRect();
                    return [box('.stage').bottom <= box('.transport').top, Math.round(box('.transport').bottom)]";
                assert_eq!(page.script(look).await, json!([true, 844]), "{store}");
            }
        })
    })
    .await;
}

#[tokio::test]
async fn every_store_is_one_screen_with_its_guarantees() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.visit("local").await;
            let stores = "return [...document.querySelectorAll('[data-store]')].map((it) => it.dataset.store)";
            let stores = page.script(stores).await;
            for store in stores.as_array().expect("a list") {
                page.visit(store.as_str().expect("a name")).await;
                page.click("[data-testid=show-overview]").await;
                let look = "const { scrollWidth, scrollHeight } = document.documentElement;
                    const stage = document.querySelector('.stage').getBoundingClientRect();
                    const side = document.querySelector('.side');
                    const isShown = (part) => document.querySelector(part).getBoundingClientRect().height > 80;
                    return [scrollWidth <= innerWidth && scrollHeight <= innerHeight,
                        ['svg.cluster', '.overview'].every(isShown),
                        side.scrollHeight <= side.clientHeight,
                        stage.width * stage.height > 0.4 * innerWidth * innerHeight]";
                assert_eq!(page.script(look).await, json!([true, true, true, true]), "{store}");
            }
        })
    })
    .await;
}

#[tokio::test]
async fn a_client_in_the_picture_sends_a_request_and_the_run_plays() {
    for screen in [LAPTOP, NARROW] {
        browse(screen, |page| {
            Box::pin(async move {
                page.visit("replicated?seed=1&at=1us").await;
                page.click("[data-testid=show-figure]").await;
                page.click("[data-node=Bob] .reach").await;
                page.fill(".popover [data-testid=value]", "red").await;
                // `click` would scroll.
                let put = "scrollTo(0, 0);
                    const put = document.querySelector('.popover [data-testid=put]');
                    const { x, y, width, height } = put.getBoundingClientRect();
                    const isInSight = document.elementFromPoint(x + width / 2, y + height / 2) === put;
                    put.click();
                    return isInSight";
                assert_eq!(page.script(put).await, true, "the button and the picture are in sight together");
                page.says(".verdict", "Bob: put x=red → ok").await;
                let values = "return ['[data-node=Tokyo]', '.own .sheet']
                    .every((part) => document.querySelector(part).textContent.includes('red'))";
                page.until("both pictures show the value", values).await;
            })
        })
        .await;
    }
}

#[tokio::test]
async fn smoke_two_clicks_from_the_front_page_siblings_merge_and_a_server_can_be_inspected() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.go(site()).await;
            page.click("[data-testid=to-zoo]").await;
            page.click("[data-wall]").await;
            page.choose("[data-testid=speed]", "1×").await;
            page.says("[data-testid=caption]", "cart is eggs and milk").await;
            page.click("[data-button='3']").await;
            page.says("[data-node=Bob]", "eggs and").await;
            assert_eq!(page.text("[data-testid=breaches]").await, "Its guarantees hold so far.");

            page.click("[data-testid=open-servers]").await;
            page.click("[data-node=Tokyo]").await;
            page.says(".inside h3", "Tokyo").await;
            page.shows("[data-node=Tokyo].up").await;
        })
    })
    .await;
}

#[tokio::test]
async fn keys_swap_a_part_and_the_story_goes_on() {
    browse(NARROW, |page| {
        Box::pin(async move {
            page.visit("zoo").await;
            page.script("document.querySelector('[data-testid=open-values]').focus()").await;
            for key in [Key::Enter, Key::Tab, Key::Enter] {
                page.press(key).await;
            }
            page.says("#values:popover-open :focus", "Gossip needs values that merge.").await;
            for key in [Key::Tab, Key::Tab, Key::Enter] {
                page.press(key).await;
            }
            page.says("[data-testid=open-values]:focus", "LastWriteWins").await;

            page.click("[data-part=Raft]").await;
            page.shows("[data-shown=raft]").await;
            page.says("[data-testid=numbers] .now", "1 of 2").await;
            page.says("[data-testid=numbers] .before", "2 of 2").await;
            page.click("[data-testid=undo]").await;
            page.says("[data-testid=open-storage]", "Gossip").await;
        })
    })
    .await;
}

#[tokio::test]
async fn show_me_plays_a_run_that_workers_find() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.visit("local").await;
            page.click("[data-lacking=durable] button").await;
            page.says("[data-testid=caption]", "“Durable” doesn't hold.").await;
            page.click("[data-testid=leave-example]").await;
            page.says("[data-node=Berlin]", "eggs").await;
        })
    })
    .await;
}
