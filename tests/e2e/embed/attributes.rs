//! The attributes of an element choose what it shows.

use serde_json::json;

use crate::harness::element::{alive, chapter, look, until};
use crate::harness::{Page, WIDE, browse, has_devtools, site};

#[test]
fn one_tag_is_the_whole_zoo_also_on_a_strict_page() {
    let page = browse(WIDE);
    chapter(&page);
    let add = r#"document.body.insertAdjacentHTML('afterbegin', '<kvs-zoo id="zoo" preset="sharded"></kvs-zoo>')"#;
    page.script(add);
    page.script("scrollTo(0, 0)");
    alive(&page, "zoo");

    let caption = |words: &str| format!("find('[data-testid=caption]').textContent.includes('{words}')");
    until(
        &page,
        "zoo",
        "it tells its story",
        &caption("The proxy hashes each key"),
    );

    look(&page, "zoo", "find('[data-store=replicated]').click()");
    until(
        &page,
        "zoo",
        "another preset is open",
        &caption("Both sides have accepted a write"),
    );

    look(&page, "zoo", "find('[data-part=Raft]').click()");
    until(&page, "zoo", "the swap is told", &caption("now gets no reply"));
    assert_eq!(page.script("return location.hash"), json!(""));
}

const SHOWS_FALLBACK: &str = "it.querySelector('p').checkVisibility()";

#[test]
fn an_invalid_attribute_shows_an_error_and_the_fallback_content() {
    let page = browse(WIDE);
    chapter(&page);
    page.script("document.getElementById('wrong').scrollIntoView(); return true");
    until(
        &page,
        "wrong",
        "it is said",
        "find('[data-testid=trouble]').innerText.includes('no store `elephant`')",
    );
    assert_eq!(look(&page, "wrong", SHOWS_FALLBACK), json!(true), "what is left of it");
    assert_eq!(
        look(&page, "first", SHOWS_FALLBACK),
        json!(false),
        "it is alive instead"
    );

    assert_fallback_is_printed(&page);
    assert_controlling_text_reports_the_error(&page);
    assert_valid_store_ends_the_error(&page);
    assert_unknown_theme_is_rejected(&page);
}

fn assert_fallback_is_printed(page: &Page) {
    // An author can reserve more height than the element needs. On paper, that would leave a gap.
    look(page, "first", "it.style.minHeight = '3000px'");
    if has_devtools() {
        page.on_paper(true);
        assert_eq!(
            look(page, "first", "it.offsetHeight < 1000"),
            json!(true),
            "no gap on paper"
        );
        assert_eq!(
            look(
                page,
                "first",
                &format!("[{SHOWS_FALLBACK}, find('.stage').checkVisibility()]")
            ),
            json!([true, false])
        );
        let live = "['.scene .stage', '.scene-verbs'].map((part) => find(part).checkVisibility())";
        assert_eq!(
            look(page, "second", live),
            json!([true, false]),
            "a picture without buttons"
        );
        page.on_paper(false);
    }
    assert_eq!(look(page, "first", SHOWS_FALLBACK), json!(false));
}

fn assert_controlling_text_reports_the_error(page: &Page) {
    let control = "const text = document.getElementById('cut');
         text.dataset.kvsFor = 'wrong'; text.click(); return true";
    page.script(control);
    let reports = "return document.getElementById('cut').dataset.kvsTrouble?.includes('no store `elephant`')";
    page.until("the text reports it", reports);
}

fn assert_valid_store_ends_the_error(page: &Page) {
    page.script("document.getElementById('wrong').setAttribute('store', 'local'); return true");
    alive(page, "wrong");
    assert_eq!(look(page, "wrong", "find('[data-testid=trouble]').hidden"), json!(true));
}

fn assert_unknown_theme_is_rejected(page: &Page) {
    let theme = "const it = document.createElement('kvs-zoo');
         Object.assign(it, { id: 'sepia', store: 'local', theme: 'sepia' });
         document.body.append(it); it.load().catch(() => {}); return true";
    page.script(theme);
    until(
        page,
        "sepia",
        "the theme is rejected",
        "find('[data-testid=trouble]').innerText.includes('not `sepia`')",
    );

    look(page, "sepia", "it.theme = 'dark'");
    alive(page, "sepia");
}

/// Clicks a button that copies a text, in a browser that refuses to. Returns the text, which is selected instead.
fn copy_by_hand(page: &Page, button: &str) -> String {
    let refuse = "Object.defineProperty(navigator, 'clipboard',
        { value: { writeText: () => Promise.reject(new Error('denied')) } });
         return true";
    page.script(refuse);
    page.click(&format!("[data-testid={button}]"));
    let is_selected = "const field = document.querySelector('[data-testid=copy-by-hand]');
         return field !== null && field.selectionStart === 0 && field.selectionEnd === field.value.length";
    page.until("the text is selected", is_selected);
    let text = page.script("return document.querySelector('[data-testid=copy-by-hand]').value");
    text.as_str().expect("a text").into()
}

#[test]
fn the_tag_of_a_played_scene_works_in_a_chapter() {
    let page = browse(WIDE);
    page.open_empty("replicated?seed=5");
    page.toggle_link("Berlin-Tokyo");
    page.click("[data-testid=put]");
    page.click("[data-testid=open-embed]");
    let text = copy_by_hand(&page, "copy-element");
    assert!(text.contains("src=\"kvs/kvs-zoo.js\""), "{text}");

    page.go(&format!("{}a/chapter/stranger.html", site()));
    let paste = format!(
        "document.body.innerHTML = {}; document.querySelector('kvs-zoo').id = 'pasted';
         const script = document.createElement('script');
         script.type = 'module'; script.src = 'kvs/kvs-zoo.js'; document.head.append(script); return true",
        json!(text)
    );
    page.script(&paste);
    alive(&page, "pasted");
    look(&page, "pasted", "find('.scene-verbs button').click()");
    until(&page, "pasted", "the link is cut", "run.state().cuts.length === 2");

    // A whole link replaces the other attributes.
    look(
        &page,
        "pasted",
        "[it.store = 'raft', it.seed = 9, it.run = 'https://example.org/kvs/#local?seed=3']",
    );
    until(
        &page,
        "pasted",
        "the linked run is shown",
        "run.state().store === 'local' && run.state().seed === '3'",
    );
}

#[test]
fn a_figure_has_no_controls_and_explains_a_stale_read() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/stranger.html", site()));
    let paste = "document.body.innerHTML = '<kvs-zoo id=figure controls=none at=end><p>A stale read.</p></kvs-zoo>';
         const it = document.getElementById('figure');
         it.setAttribute('schedule', 'zoo replicated\\nput x=1 -> Berlin expect ok\\nget x -> Lima expect none');
         it.style.height = '450px';
         const script = document.createElement('script');
         script.type = 'module'; script.src = 'kvs/kvs-zoo.js'; document.head.append(script); return true";
    page.script(paste);
    alive(&page, "figure");

    let is_explained = "find('.anomaly .headline').textContent.includes('Alice found no value for x at Lima')";
    until(&page, "figure", "the moment explains itself", is_explained);
    let hidden = "['.transport', '.anomaly .verbs', '.more'].every((part) => find(part).getClientRects().length === 0)";
    assert_eq!(look(&page, "figure", hidden), json!(true), "there are no controls");

    let fits = "((picture, caption) => it.clientHeight === 450 && picture.height > 100 && picture.bottom <= caption.top
         && caption.bottom <= it.getBoundingClientRect().bottom + 1)(
         find('.stage').getBoundingClientRect(), it.querySelector('p').getBoundingClientRect())";
    assert_eq!(
        look(&page, "figure", fits),
        json!(true),
        "the picture and its caption share the height"
    );
}

#[test]
fn an_element_shows_the_figure_that_it_names() {
    let page = browse(WIDE);
    chapter(&page);
    let height = look(&page, "first", "it.offsetHeight");

    look(&page, "first", "[it.store = 'raft', it.figure = 'logs']");
    let is_shown = "find('[data-figure=logs] svg')?.checkVisibility() && !find('.stage').checkVisibility()";
    until(&page, "first", "the logs replace the network", is_shown);
    assert_eq!(look(&page, "first", "it.offsetHeight"), height);
    assert_eq!(
        page.script("return window.violations"),
        json!([]),
        "nothing that a strict page forbids"
    );
}
