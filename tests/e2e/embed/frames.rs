//! A playground in an `<iframe>` and its page don't trust foreign input. See `pages/frames.html`.

use serde_json::Value;

use crate::harness::element::wait_for_cluster_in;
use crate::harness::{WIDE, browse, site};

const FRAME: &str = "document.getElementById('frame')";

#[test]
fn frame_is_resized_only_by_messages_from_its_own_origin() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/frames.html", site()));
    wait_for_cluster_in(&page, &format!("{FRAME}.contentDocument"));
    let fits_content = format!(
        "const {{ clientHeight, contentDocument }} = {FRAME};
         const contentHeight = Math.ceil(contentDocument.documentElement.getBoundingClientRect().height);
         return clientHeight > 300 && clientHeight === contentHeight"
    );
    page.wait_until("the frame has grown to fit its content", &fits_content);

    // `forge` asks for 999 px in the name of an origin.
    page.script("window.forge('https://elsewhere.example')");
    assert_eq!(
        page.script(&fits_content),
        true,
        "a foreign origin has resized the frame"
    );
    page.script("window.forge(location.origin)");
    assert_eq!(page.script(&format!("return {FRAME}.style.height")), "999px");
}

#[test]
fn frame_cannot_grow_beyond_the_maximum_height() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/frames.html", site()));

    // The page's other frame sends malformed messages, and asks for a billion pixels.
    let is_capped = "return document.getElementById('stranger').style.height === '4000px'";
    page.wait_until("the other frame has the maximum height", is_capped);
}

#[test]
fn frame_can_be_stopped_on_its_way_to_a_distant_moment() {
    let page = browse(WIDE);
    page.go(&format!(
        "{}embed.html?store=raft&options=heartbeat=5ms&at=86000s",
        site()
    ));
    page.wait_until(
        "the frame has its element",
        "return document.querySelector('kvs-zoo') !== null",
    );
    let element = page.assign_id("kvs-zoo", "distant");
    element.wait_for("[data-testid=seek-progress]");

    element.click("[data-testid=stop-seek]");

    element.wait_until_gone("[data-testid=seek-progress]");
    wait_for_cluster_in(&page, "document");
}

#[test]
fn parameters_of_a_frame_are_checked_like_attributes() {
    let page = browse(WIDE);
    let open = |query: &str| {
        page.go(&format!("{}embed.html?{query}", site()));
        page.wait_for("kvs-zoo");
        page.assign_id("kvs-zoo", "framed")
    };

    open("stroe=raft").wait_for_error("did you mean `store`?");
    open("seed=1&seed=2").wait_for_error("`seed` is given twice");
    open("Store=raft").wait_for_store("raft");
}

#[test]
fn address_of_a_frame_cannot_run_a_script() {
    let page = browse(WIDE);

    page.go(&format!(
        "{}embed.html?store=local&onclick=alert(1)&utm_source=x",
        site()
    ));
    wait_for_cluster_in(&page, "document");

    assert_eq!(
        page.script("return document.querySelector('kvs-zoo').onclick"),
        Value::Null
    );
}
