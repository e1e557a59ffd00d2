//! Embedded playgrounds in a site that is built with Docusaurus.

use serde_json::json;

use crate::harness::element::{alive, look, until};
use crate::harness::{WIDE, browse, site};
use crate::webdriver::key;

#[test]
fn elements_work_in_docusaurus_after_client_side_navigation() {
    let page = browse(WIDE);
    page.go(&format!("{}other/", site()));
    alive(&page, "stale");
    page.click("[data-kvs-do]");
    until(&page, "stale", "both links are cut", "run.state().cuts.length === 4");

    page.script("window.isSamePage = true; return true");
    page.click("main a[href$='/leader']");
    page.until(
        "the next page is shown",
        "return document.getElementById('leader') !== null",
    );
    alive(&page, "leader");

    let is_up = "run.state().nodes.find(({ name }) => name === 'Tokyo').isUp";
    look(&page, "leader", "run.seek(0)");
    assert_eq!(look(&page, "leader", is_up), json!(true));
    page.script("document.querySelector('[data-kvs-do]').focus(); return true");
    page.press(key::ENTER);
    until(&page, "leader", "Tokyo is down", &format!("!{is_up}"));
    assert_eq!(page.script("return window.isSamePage"), json!(true));
}

#[test]
fn docusaurus_has_the_zoo_and_scenes_from_blocks() {
    let page = browse(WIDE);
    page.go(&format!("{}other/zoo/", site()));
    alive(&page, "zoo");
    until(
        &page,
        "zoo",
        "a request is followed",
        "find('[data-testid=caption]').textContent.startsWith('Step')",
    );

    page.script("document.querySelectorAll('kvs-zoo[schedule]').forEach((it, i) => (it.id = `block${i}`)); return 1");
    for (id, store) in [("block0", "replicated"), ("block1", "copies.rs")] {
        look(&page, id, "it.scrollIntoView()");
        until(
            &page,
            id,
            "the scene is loaded",
            &format!("run?.state().store === '{store}'"),
        );
        assert_eq!(
            look(&page, id, "it.querySelector('.kvs-poster').offsetHeight"),
            look(&page, id, "it.offsetHeight")
        );
    }
}
