//! A store's page as a reader first sees it: one screen, with all drawers closed.

use serde_json::json;

use crate::harness::{LAPTOP, NARROW, browse};
use crate::seek;

#[tokio::test]
async fn every_store_is_one_screen_with_its_figure_and_two_or_three_options() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.visit("local").await;
            let stores = "return [...document.querySelectorAll('[data-testid=store] option')].map((it) => it.value)";
            let stores = page.script(stores).await;
            for store in stores.as_array().expect("a list") {
                page.visit(store.as_str().expect("a name")).await;
                let look = "const { scrollWidth, scrollHeight } = document.documentElement;
                    const stage = document.querySelector('.stage').getBoundingClientRect();
                    const isShown = (part) => document.querySelector(part).getBoundingClientRect().height > 100;
                    return [scrollWidth <= innerWidth && scrollHeight <= innerHeight,
                        ['svg.cluster', '.own .sheet svg'].every(isShown),
                        document.querySelector('.time-bar svg').checkVisibility(),
                        stage.width * stage.height > 0.4 * innerWidth * innerHeight,
                        [2, 3].includes(document.querySelectorAll('[data-option]').length)]";
                assert_eq!(page.script(look).await, json!([true, true, true, true, true]), "{store}");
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
async fn changing_an_option_in_sight_repeats_the_run() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.visit("replicated?seed=1&at=1us").await;
            page.click("[data-link=Berlin-Tokyo]").await;
            page.click("[data-testid=open-requests]").await;
            page.click("[data-testid=put]").await;
            seek(&page, 1_000_000).await;
            page.choose("[data-option=replicas]", "5").await;
            page.until("five replicas", "return document.querySelectorAll('.node.server').length === 5").await;
            page.says(".verdict", "Alice: put x=1 → ok").await;
            assert_eq!(page.script("return document.querySelector('.link.cut').dataset.link").await, "Berlin-Tokyo");
            page.click("[data-testid=undo]").await;
            page.until("as before", "return document.querySelector('[data-option=replicas]').value === '3'").await;
        })
    })
    .await;
}
