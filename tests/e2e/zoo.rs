//! The zoo's page as a reader first sees it: one screen, with all drawers closed.

use serde_json::json;

use crate::harness::{LAPTOP, NARROW, browse};
use crate::webdriver::key;

#[test]
fn on_a_phone_the_time_controls_are_at_the_bottom_and_below_the_stage_in_chromium() {
    let page = browse(LAPTOP);
    page.resize(390, 700);
    page.with_touch();
    for store in ["replicated", "sharded-raft", "primary-backup"] {
        page.visit(store);

        let look = "const box = (part) => document.querySelector(part).getBoundingClientRect();
            return { isBelowStage: box('.stage').bottom <= box('.transport').top,
                bottom: Math.round(box('.transport').bottom) }";
        assert_eq!(
            page.script(look),
            json!({ "isBelowStage": true, "bottom": 700 }),
            "{store}"
        );
    }
}

#[test]
fn every_store_is_one_screen_with_its_guarantees() {
    let page = browse(LAPTOP);
    page.visit("local");
    let stores = "return [...document.querySelectorAll('[data-store]')].map((it) => it.dataset.store)";
    let stores = page.script(stores);
    for store in stores.as_array().expect("a list") {
        page.visit(store.as_str().expect("a name"));
        page.click("[data-testid=show-overview]");

        let look = "const { scrollWidth, scrollHeight } = document.documentElement;
            const stage = document.querySelector('.stage').getBoundingClientRect();
            const side = document.querySelector('.side');
            const isShown = (part) => document.querySelector(part).getBoundingClientRect().height > 80;
            return { pageFits: scrollWidth <= innerWidth && scrollHeight <= innerHeight,
                partsAreShown: ['svg.cluster', '.overview'].every(isShown),
                sideFits: side.scrollHeight <= side.clientHeight,
                stageIsLarge: stage.width * stage.height > 0.4 * innerWidth * innerHeight }";
        let layout = page.script(look);
        for fact in ["pageFits", "partsAreShown", "sideFits", "stageIsLarge"] {
            assert_eq!(layout[fact], true, "{store}: {fact}");
        }
    }
}

#[test]
fn a_client_in_the_picture_sends_a_request_and_the_run_plays() {
    for screen in [LAPTOP, NARROW] {
        let page = browse(screen);
        page.visit("replicated?seed=1&at=1us");
        page.click("[data-testid=show-figure]");
        page.script("scrollTo(0, 0)");
        page.drag(&[page.middle("[data-node=Bob] .reach")]);
        page.fill(".popover [data-testid=value]", "red");

        // `click` would scroll.
        let put = "scrollTo(0, 0);
            const put = document.querySelector('.popover [data-testid=put]');
            const { x, y, width, height } = put.getBoundingClientRect();
            const isInSight = document.elementFromPoint(x + width / 2, y + height / 2) === put;
            put.click();
            return isInSight";
        assert_eq!(
            page.script(put),
            true,
            "the button and the picture are in sight together"
        );

        page.says(".verdict", "Bob: put x=red → ok");
        let values = "return ['[data-node=Tokyo]', '.own .figure-box']
            .every((part) => document.querySelector(part).textContent.includes('red'))";
        page.until("both pictures show the value", values);
    }
}

#[test]
fn keys_swap_a_part_and_the_story_goes_on() {
    let page = browse(NARROW);
    page.visit("zoo");
    page.script("document.querySelector('[data-testid=open-values]').focus()");
    for key in [key::ENTER, key::TAB, key::ENTER] {
        page.press(key);
    }
    page.says("#values:popover-open :focus", "Gossip needs values that merge.");
    for key in [key::TAB, key::TAB, key::ENTER] {
        page.press(key);
    }
    page.says("[data-testid=open-values]:focus", "LastWriteWins");

    page.click("[data-part=Raft]");
    page.shows("[data-shown=raft]");
    page.says("[data-testid=numbers] .now", "1 of 2");
    page.says("[data-testid=numbers] .before", "2 of 2");
    page.click("[data-testid=undo]");
    page.says("[data-testid=open-storage]", "Gossip");
}

#[test]
fn show_me_plays_a_written_run_and_returns() {
    let page = browse(LAPTOP);
    page.visit("local");
    page.click("[data-lacking=durable] button");
    page.says("[data-testid=caption]", "“Durable” doesn't hold.");
    page.click("[data-testid=leave-example]");
    page.says("[data-node=Berlin]", "eggs");
}

#[test]
fn show_me_searches_where_no_written_run_fits() {
    let page = browse(LAPTOP);
    page.visit("replicated?routing=round-robin");
    page.click("[data-lacking=read-your-writes] button");
    page.says("[data-testid=caption]", "“Read your writes” doesn't hold.");
}

#[test]
fn a_new_shard_gets_its_keys_by_name() {
    let page = browse(LAPTOP);
    page.visit("sharded");
    page.click("[data-testid=add-shard]");
    page.says("svg .messages", "pin");
    page.says("[data-node=Oslo]", "pin=1234");
}

#[test]
fn the_verdict_says_that_a_crash_has_ended_the_guarantee() {
    let page = browse(LAPTOP);
    page.visit("local");
    page.click("[data-power]");
    page.says("[data-testid=breaches]", "A crash voided its only guarantee.");
    page.says("[data-testid=caption]", "power button twice");
}

#[test]
fn a_run_in_which_nothing_moves_draws_few_frames() {
    let page = browse(LAPTOP);
    page.visit("local");
    // Simulated time is the measure, so that a slow machine changes nothing.
    let count = "const now = () => Number(document.querySelector('[data-testid=now]').dataset.us);
        const [request, start] = [window.requestAnimationFrame, now()];
        window.frameCount = 0;
        window.requestAnimationFrame = (draw) => (window.frameCount++, request(draw));
        window.hasPassed = () => now() - start > 2e6";
    page.script(count);

    page.until("two seconds have passed", "return window.hasPassed()");
    let frames = page.script("return window.frameCount").as_u64().expect("a number");
    assert!(frames < 25, "{frames} frames");
}

#[test]
fn a_new_client_sends_a_put_with_the_enter_key() {
    let page = browse(LAPTOP);
    page.visit("replicated");
    page.click("#clients button:nth-child(2)");

    page.drag(&[page.middle("[data-node=Carol] .reach")]);
    page.click(".popover [data-testid=value]");
    page.type_in("figs");
    page.press(key::ENTER);
    page.says("[data-node=Carol]", "cart=figs");
}
