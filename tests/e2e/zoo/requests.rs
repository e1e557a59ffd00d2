//! A click on a client in the picture of the cluster opens a form for its requests.

use crate::harness::{LAPTOP, NARROW, browse};
use crate::webdriver::key;

/// Clicks Put with the page at its top, and returns whether the button was in view. `Page::click` would scroll.
const PUT_WITHOUT_SCROLLING: &str = "scrollTo(0, 0);
    const put = document.querySelector('.popover [data-testid=put]');
    const { x, y, width, height } = put.getBoundingClientRect();
    const isInView = document.elementFromPoint(x + width / 2, y + height / 2) === put;
    put.click();
    return isInView";

#[test]
fn client_sends_a_put_while_the_cluster_stays_in_view() {
    for screen in [LAPTOP, NARROW] {
        let page = browse(screen);
        page.visit("replicated?seed=1&at=1us");
        page.click("[data-testid=show-figure]");
        page.script("scrollTo(0, 0)");

        page.click_in_place("[data-node=Bob] .name");
        page.fill(".popover [data-testid=value]", "red");
        let was_in_view = page.script(PUT_WITHOUT_SCROLLING);

        assert_eq!(was_in_view, true, "Put is hidden at a width of {}", screen.width);
        page.wait_for_text("[data-node=Bob]", "confirmed");
        page.wait_for("[data-node=Bob][aria-label*='set x to red: confirmed']");
        page.wait_for_text("[data-node=Tokyo]", "red");
        page.wait_for_text(".own .figure-box", "red");
    }
}

#[test]
fn added_client_sends_a_put_with_the_enter_key() {
    let page = browse(LAPTOP);
    page.visit("replicated");
    let three_clients = "#clients button:nth-child(2)";
    page.click("[data-testid=open-options]");
    page.click(three_clients);

    page.click_in_place("[data-node=Carol] .name");
    page.click(".popover [data-testid=value]");
    page.type_in("figs");
    page.press(key::ENTER);

    page.wait_for_text("[data-node=Carol]", "put figs");
    page.wait_for_text("[data-node=Berlin]", "figs");
}
