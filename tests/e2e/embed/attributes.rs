//! The attributes of a `<kvs-zoo>` element choose what it shows.

use serde_json::json;

use super::DEFINE_ELEMENT;
use crate::harness::element::{csp_violations, open_blank_page, open_test_chapter};
use crate::harness::{Page, WIDE, browse};

const CAPTION: &str = "[data-testid=caption]";

/// Clicks a button that copies a text, in a browser that refuses to. Returns the text, which is selected instead.
fn copy_by_hand(page: &Page, button: &str) -> String {
    let refuse = "Object.defineProperty(navigator, 'clipboard',
        { value: { writeText: () => Promise.reject(new Error('denied')) } })";
    page.script(refuse);
    page.click(&format!("[data-testid={button}]"));
    let is_selected = "const field = document.querySelector('[data-testid=copy-by-hand]');
         return field !== null && field.selectionStart === 0 && field.selectionEnd === field.value.length";
    page.wait_until("the text is selected", is_selected);
    page.string("return document.querySelector('[data-testid=copy-by-hand]').value")
}

#[test]
fn preset_attribute_embeds_the_whole_playground() {
    let page = browse(WIDE);
    open_test_chapter(&page);
    page.prepend_html(r#"<kvs-zoo id="zoo" preset="sharded"></kvs-zoo>"#);
    page.script("scrollTo(0, 0)");
    let zoo = page.live_element("zoo");
    zoo.wait_for_text(CAPTION, "Each server has one shard");

    zoo.click("[data-store=replicated]");
    zoo.wait_for_text(CAPTION, "Three replicas each have a copy");

    zoo.click("[data-testid=open-options]");
    zoo.click("[data-part=Raft]");
    zoo.wait_for_text(CAPTION, "Raft: no answer.");
    assert_eq!(page.script("return location.hash"), "", "the address is the page's");
}

#[test]
fn unknown_theme_is_an_error_until_it_is_corrected() {
    let page = browse(WIDE);
    open_test_chapter(&page);

    page.script(
        "const element = document.createElement('kvs-zoo');
         Object.assign(element, { id: 'themed', store: 'local', theme: 'sepia' });
         document.body.append(element);
         element.load().catch(() => {})",
    );
    let element = page.element("themed");
    element.wait_for_error("not `sepia`");

    element.set("{ theme: 'dark' }");
    element.wait_until_live();
}

#[test]
fn mistyped_attribute_is_an_error_with_the_nearest_name() {
    let page = browse(WIDE);
    open_test_chapter(&page);

    for (attribute, advice) in [
        ("stroe=raft", "did you mean `store`?"),
        ("scr=story.kvs", "did you mean `src`?"),
        ("sede=2", "did you mean `seed`?"),
        ("option=replicas=5", "did you mean `options`?"),
        ("replicas=5", "write `options=\"replicas="),
        ("vs=raft", "did you mean `versus`?"),
    ] {
        page.prepend_html(&format!("<kvs-zoo id=slip {attribute}></kvs-zoo>"));
        let element = page.element("slip");
        element.scroll_into_view();

        element.wait_for_error(advice);
        assert_eq!(element.eval("find('svg')"), json!(null), "{attribute} has a picture");
    }
}

#[test]
fn copied_tag_replays_its_run() {
    let page = browse(WIDE);
    page.open_empty("replicated?seed=5");
    page.toggle_link("Berlin-Tokyo");
    page.click("[data-testid=put]");
    page.click("[data-testid=open-embed]");
    let tag = copy_by_hand(&page, "copy-element");
    assert!(tag.contains("src=\"kvs/kvs-zoo.js\""), "{tag}");

    open_blank_page(&page);
    page.script(&format!("document.body.innerHTML = {}", json!(tag)));
    let pasted = page.assign_id("kvs-zoo", "pasted");
    page.script(DEFINE_ELEMENT);
    pasted.wait_until_live();
    pasted.click("[data-testid=scene-next]");
    pasted.wait_for_cut_links(1);
}

#[test]
fn link_in_the_run_attribute_overrides_all_others() {
    let page = browse(WIDE);
    open_test_chapter(&page);
    page.prepend_html(r#"<kvs-zoo id="linked" schedule="put x=1"></kvs-zoo>"#);
    page.script("scrollTo(0, 0)");
    let element = page.live_element("linked");

    element.set("{ store: 'raft', seed: 9, run: 'https://example.org/kvs/#local?seed=3' }");

    element.wait_for_store("local");
    element.wait_until("the seed is the link's", "run.state().seed === '3'");
}

const STALE_READ: &str = "zoo replicated
put x=1 -> Berlin expect ok
get x -> Lima expect none";

#[test]
fn element_without_controls_is_a_captioned_figure() {
    let page = browse(WIDE);
    open_blank_page(&page);
    page.script("document.body.innerHTML = '<kvs-zoo id=figure controls=none at=end><p>A stale read.</p></kvs-zoo>'");
    let figure = page.element("figure");
    figure.eval(&format!("element.setAttribute('schedule', {})", json!(STALE_READ)));
    figure.eval("element.style.height = '450px'");

    page.script(DEFINE_ELEMENT);
    figure.wait_until_live();

    figure.wait_for_text(".anomaly .headline", "Alice found no value for x at Lima");
    for controls in [".transport", ".anomaly .verbs", ".more"] {
        let boxes = figure.eval(&format!("find('{controls}').getClientRects().length"));
        assert_eq!(boxes, 0, "{controls} is shown");
    }

    // The picture and its caption share the given height.
    assert_eq!(figure.eval("element.clientHeight"), 450);
    let picture = "find('.stage').getBoundingClientRect()";
    let caption = "element.querySelector('p').getBoundingClientRect()";
    for condition in [
        format!("{picture}.height > 100"),
        format!("{picture}.bottom <= {caption}.top"),
        format!("{caption}.bottom <= element.getBoundingClientRect().bottom + 1"),
    ] {
        assert_eq!(figure.eval(&condition), true, "{condition}");
    }
}

#[test]
fn figure_attribute_replaces_the_cluster_in_place() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    // In WebKit, an animation holds the height of the placeholder for a few frames.
    element.wait_until("it has its own height", "element.getAnimations().length === 0");
    let height = element.height();

    element.set("{ store: 'raft', figure: 'logs' }");

    let is_replaced = "find('[data-figure=logs] svg')?.checkVisibility() && !find('.stage').checkVisibility()";
    element.wait_until("the logs replace the cluster", is_replaced);
    assert_eq!(element.height(), height);
    assert_eq!(csp_violations(&page), json!([]));
}

#[test]
fn schedule_between_the_tags_is_an_error() {
    let page = browse(WIDE);
    open_test_chapter(&page);

    page.prepend_html("<kvs-zoo id=slip>zoo raft</kvs-zoo>");

    let element = page.element("slip");
    element.scroll_into_view();
    element.wait_for_error("between the tags is a caption");
}
