//! Embedded playgrounds: a page with a strict content security policy, with the built playground in a folder below it.

use serde_json::{Value, json};

use crate::harness::{Page, README_PAGE, Site, WIDE, browse, built, has_devtools, site};
use crate::releases;
use crate::scenes::{STORY, TASK};
use crate::webdriver::key;

/// Opens a test page, and waits until its first playground is running.
pub(crate) fn chapter(page: &Page) {
    page.go(&format!("{}a/chapter/chapter.html", site()));
    alive(page, "first");
}

pub(crate) fn alive(page: &Page, id: &str) {
    let script = format!(
        "return document.getElementById('{id}').shadowRoot?.querySelector('[data-node], .figure-box svg') != null"
    );
    page.until(&format!("`{id}` is alive"), &script);
}

/// Evaluates a script for an embedded playground. In it, `it` is the element, `run` its run, and `find` searches inside
/// it.
pub(crate) fn look(page: &Page, id: &str, script: &str) -> Value {
    page.script(&within(id, script))
}

fn within(id: &str, script: &str) -> String {
    format!(
        "const it = document.getElementById('{id}'), run = it.run, find = (text) => it.shadowRoot.querySelector(text);
         return {script}"
    )
}

pub(crate) fn until(page: &Page, id: &str, what: &str, script: &str) {
    page.until(what, &within(id, script));
}

#[test]
fn smoke_the_tag_of_the_readme_shows_its_scene() {
    let page = browse(WIDE);
    page.go(&format!("{}{}", site(), &README_PAGE[1..]));
    page.script("document.querySelector('kvs-zoo').id = 'readme'; return true");
    until(
        &page,
        "readme",
        "the scene is loaded",
        "run?.state().store === 'small-quorums'",
    );
    alive(&page, "readme");
}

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

#[test]
fn elements_on_a_strict_page_share_one_program_and_load_lazily() {
    let page = browse(WIDE);
    chapter(&page);
    alive(&page, "second");
    assert_eq!(
        look(&page, "far", "run === undefined"),
        json!(true),
        "it was not scrolled into view"
    );
    // The Wasm file is fetched only once.
    let twice = "const names = performance.getEntriesByType('resource').map(({ name }) => name)
        .filter((name) => name.endsWith('.wasm'));
         return names.length === 0 ? 'none' : names.filter((name, place) => names.indexOf(name) !== place)";
    assert_eq!(page.script(twice), json!([]));
    let fetched = "return performance.getEntriesByType('resource').filter(({ name }) => name.includes('/kvs/')).length";
    page.script("document.getElementById('wrong').scrollIntoView(); return true");
    until(
        &page,
        "wrong",
        "the last one before the gap is done",
        "it.shadowRoot.querySelector('.trouble').hidden === false",
    );
    let before = page.script(fetched);
    page.script("document.getElementById('far').scrollIntoView(); return true");
    alive(&page, "far");
    assert_eq!(page.script(twice), json!([]), "all share it");
    assert_eq!(page.script(fetched), before, "a further one costs nothing");
    assert_eq!(look(&page, "far", "run.state().store"), json!("raft"));
    assert_eq!(
        look(&page, "second", "run.state().nodes.length"),
        json!(6),
        "three replicas and three clients"
    );
    assert!(
        look(&page, "second", "find('[data-testid=scene-head]').innerText")
            .as_str()
            .expect("text")
            .contains("Three replicas each keep a copy")
    );
    assert_eq!(
        page.script("return window.violations"),
        json!([]),
        "nothing that a strict page forbids"
    );
}

#[test]
fn playback_is_suspended_outside_the_viewport() {
    let page = browse(WIDE);
    chapter(&page);
    assert_eq!(
        look(&page, "first", "run.isPlaying"),
        json!(false),
        "nothing moves unasked"
    );
    page.script("document.getElementById('far').scrollIntoView(); return true");
    alive(&page, "far");
    until(&page, "far", "time passes", "run.isPlaying && run.now > 0");
    page.script("window.scrollTo(0, 0); return true");
    // The run pauses once the browser reports that it is out of view, which can take a while.
    let rests = "(window.last = [window.now, window.now = run.now])[0] === window.last[1] && run.isPlaying";
    until(&page, "far", "it rests, though it plays", rests);
    let before = look(&page, "far", "run.now");
    page.click("#light");
    page.click("#light");
    assert_eq!(look(&page, "far", "run.now"), before);
    page.script("document.getElementById('far').scrollIntoView(); return true");
    until(&page, "far", "it goes on", &format!("run.now > {before}"));
}

#[test]
fn a_still_picture_is_shown_until_the_program_replaces_it_in_place() {
    // The height of the element, and the middle of each node, relative to the element.
    let measures = "(() => {
        const box = it.getBoundingClientRect();
        const nodes = [...it.shadowRoot.querySelectorAll('.server > .body, .person .body')].filter((body) => body.checkVisibility());
        return [box.height, ...nodes.flatMap((body) => {
            const { left, right, top, bottom } = body.getBoundingClientRect();
            return [(left + right) / 2 - box.left, (top + bottom) / 2 - box.top];
        })];
    })()";
    let page = browse(WIDE);
    chapter(&page);
    until(
        &page,
        "far",
        "the picture is shown",
        "find('.still .node')?.checkVisibility() === true",
    );
    assert_eq!(look(&page, "far", "run === undefined"), json!(true));
    let before = look(&page, "far", measures);
    page.script("document.getElementById('far').scrollIntoView(); return true");
    alive(&page, "far");
    let after = look(&page, "far", measures);
    let numbers = |value: &Value| -> Vec<f64> {
        value
            .as_array()
            .expect("a list")
            .iter()
            .map(|number| number.as_f64().expect("a number"))
            .collect()
    };
    let (before, after) = (numbers(&before), numbers(&after));
    let is_same =
        before.len() == after.len() && before.iter().zip(&after).all(|(one, other)| (one - other).abs() < 10.0);
    assert!(is_same, "{before:?} became {after:?}");

    // Without the program, the picture stays.
    let folder = releases::folder("no_program");
    releases::release(b'a', &folder);
    let program = std::fs::read_dir(&folder)
        .expect("the build")
        .map(|file| file.expect("a file").path());
    for file in program.filter(|file| file.extension().is_some_and(|ending| ending == "wasm")) {
        std::fs::remove_file(file).expect("it is removed");
    }
    let poor = Site::open(folder);
    page.go(&format!("{}a/chapter/chapter.html", poor.address));
    until(
        &page,
        "first",
        "an error is shown",
        "find('[data-testid=trouble]')?.hidden === false",
    );
    until(
        &page,
        "far",
        "the picture is shown",
        "find('.still .node')?.checkVisibility() === true",
    );
}

#[test]
fn a_scene_reserves_about_its_height_before_it_is_loaded_in_chromium() {
    let page = browse(WIDE);
    chapter(&page);
    for width in [1280, 390] {
        page.resize(width, 800);
        for name in ["story", "task"] {
            // Far below the window, it isn't loaded.
            let tag = format!("<kvs-zoo id={name}{width} src={name}.kvs></kvs-zoo>");
            page.script(&format!("far.insertAdjacentHTML('beforebegin', '{tag}')"));
            let id = &format!("{name}{width}");
            until(
                &page,
                id,
                "the frame is shown",
                "find('.still > .stage').offsetHeight > 400",
            );
            let reserved = look(&page, id, "it.offsetHeight").as_f64().expect("a height");
            look(&page, id, "it.load().then(() => true)");
            alive(&page, id);
            let needed = look(&page, id, "it.offsetHeight").as_f64().expect("a height");
            assert!(
                (reserved - needed).abs() < 60.0,
                "{id} reserves {reserved} pixels and needs {needed}"
            );
        }
    }
}

/// Yew handles the events of a script only when that has ended, as it handles a reader's while it is busy.
#[test]
fn clicks_and_keys_work_while_the_page_is_busy() {
    let send = |selector: &str, kind: &str, name: &str, key: &str| {
        let options = json!({ "bubbles": true, "composed": true, "cancelable": true, "key": key });
        format!("find('{selector}').dispatchEvent(new {kind}('{name}', {options}))")
    };
    let page = browse(WIDE);
    chapter(&page);
    let arrow = send("[data-testid=step]", "KeyboardEvent", "keydown", "ArrowRight");
    assert_eq!(
        look(&page, "first", &arrow),
        false,
        "the browser doesn't act on the key"
    );
    assert_eq!(page.script("return window.turned"), 0, "nor does the book");

    let tag = "<kvs-zoo id=puzzle src=/book/scenes/raft/late_append.kvs></kvs-zoo>";
    look(&page, "first", &format!("it.outerHTML = '{tag}'"));
    let read_on = "(find('[data-testid=scene-next]')?.click(), find('[data-offer]') !== null)";
    until(&page, "puzzle", "it takes moves", read_on);
    for (moves, kind, name) in [(1, "MouseEvent", "click"), (2, "KeyboardEvent", "keydown")] {
        look(&page, "puzzle", &send("[data-offer]", kind, name, "Enter"));
        until(
            &page,
            "puzzle",
            name,
            &format!("find('.board-moves ol').children.length === {moves}"),
        );
    }
}

#[test]
fn an_element_and_its_page_do_not_affect_each_other() {
    let page = browse(WIDE);
    chapter(&page);
    let size = "parseFloat(getComputedStyle(find('[data-testid=step]')).fontSize)";
    assert!(
        look(&page, "first", size).as_f64().expect("a size") < 20.0,
        "the book's styles stay outside"
    );
    let inherited = "['.stage', '.transport'].map(find).filter((part) => part !== null).every((part) => {
        const { letterSpacing, textTransform, textAlign } = getComputedStyle(part);
        return letterSpacing === 'normal' && textTransform === 'none' && textAlign === 'start';
    })";
    assert_eq!(
        look(&page, "first", inherited),
        json!(true),
        "it inherits nothing from the book's text"
    );
    let color = "getComputedStyle(it.querySelector('p')).color === getComputedStyle(document.body).color";
    assert_eq!(
        look(&page, "first", color),
        json!(true),
        "the text between the tags is the book's"
    );
    look(&page, "first", "find('[data-testid=step]').focus()");
    let before = look(&page, "first", "run.now");
    page.press(key::RIGHT);
    until(&page, "first", "an arrow is a step", &format!("run.now > {before}"));
    assert_eq!(page.script("return window.turned"), json!(0), "and no turned page");
    page.script("document.getElementById('cut').focus(); return true");
    page.press(key::RIGHT);
    page.until("outside it is the book's", "return window.turned === 1");
    // The element is as high as its content.
    let height = "[it.getBoundingClientRect().height, find('.root').getBoundingClientRect().height]";
    let heights = look(&page, "first", height);
    assert_eq!(heights[0], heights[1]);
    look(&page, "first", "find('details').open = true");
    let taller = format!("{height}[0] > {} && {height}[0] === {height}[1]", heights[0]);
    until(&page, "first", "it makes room for what was opened", &taller);
    look(&page, "first", "find('.more:last-of-type').open = true");
    let has_styles = "find('.verdicts') !== null && getComputedStyle(find('.verdicts')).listStyleType === 'none'";
    until(&page, "first", "the guarantees are shown with their styles", has_styles);
}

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
    let shown = "it.querySelector('p').checkVisibility()";
    assert_eq!(look(&page, "wrong", shown), json!(true), "what is left of it");
    assert_eq!(look(&page, "first", shown), json!(false), "it is alive instead");
    // An author can reserve more height than the element needs. On paper, that would leave a gap.
    look(&page, "first", "it.style.minHeight = '3000px'");
    if has_devtools() {
        page.on_paper(true);
        assert_eq!(
            look(&page, "first", "it.offsetHeight < 1000"),
            json!(true),
            "no gap on paper"
        );
        assert_eq!(
            look(&page, "first", &format!("[{shown}, find('.stage').checkVisibility()]")),
            json!([true, false])
        );
        let live = "['.scene .stage', '.scene-verbs'].map((part) => find(part).checkVisibility())";
        assert_eq!(
            look(&page, "second", live),
            json!([true, false]),
            "a picture without buttons"
        );
        page.on_paper(false);
    }
    assert_eq!(look(&page, "first", shown), json!(false));
    // A text that controls the broken element reports the same error.
    let control = "const text = document.getElementById('cut');
         text.dataset.kvsFor = 'wrong'; text.click(); return true";
    page.script(control);
    let reports = "return document.getElementById('cut').dataset.kvsTrouble?.includes('no store `elephant`')";
    page.until("the text reports it", reports);
    page.script("document.getElementById('wrong').setAttribute('store', 'local'); return true");
    alive(&page, "wrong");
    assert_eq!(
        look(&page, "wrong", "find('[data-testid=trouble]').hidden"),
        json!(true)
    );
    let theme = "const it = document.createElement('kvs-zoo');
         Object.assign(it, { id: 'sepia', store: 'local', theme: 'sepia' });
         document.body.append(it); it.load().catch(() => {}); return true";
    page.script(theme);
    until(
        &page,
        "sepia",
        "the theme is rejected",
        "find('[data-testid=trouble]').innerText.includes('not `sepia`')",
    );
    look(&page, "sepia", "it.theme = 'dark'");
    alive(&page, "sepia");
}

#[test]
fn text_can_highlight_nodes_and_control_the_element() {
    let page = browse(WIDE);
    chapter(&page);
    let words = "document.getElementById('light')";
    page.script(&format!(
        "{words}.dispatchEvent(new PointerEvent('pointerover', {{ bubbles: true }})); return true"
    ));
    until(
        &page,
        "first",
        "Tokyo is lit",
        "find('.node.lit')?.dataset.node === 'Tokyo'",
    );
    page.script(&format!(
        "{words}.dispatchEvent(new PointerEvent('pointerout', {{ bubbles: true }})); return true"
    ));
    until(&page, "first", "nothing is", "find('.lit') === null");

    // Controls in the text before the first playground refer to the first one.
    page.click("#cut");
    until(&page, "first", "both links are cut", "run.state().cuts.length === 4");
    page.script("document.getElementById('seek').focus(); return true");
    page.press(key::ENTER);
    until(&page, "first", "two seconds have passed", "run.now === 2000");
    page.click("#named");
    until(
        &page,
        "second",
        "Berlin of the second is down",
        "run.state().nodes[0].isUp === false",
    );
    assert_eq!(look(&page, "first", "run.state().nodes[0].isUp"), json!(true));
    page.click("#nonsense");
    page.until(
        "it is said",
        "return document.getElementById('nonsense').dataset.kvsTrouble?.startsWith('Line 1, column 1')",
    );
}

#[test]
fn a_scene_goes_on_after_its_element_was_moved_and_ends_with_another_run() {
    let page = browse(WIDE);
    chapter(&page);
    // Time passes only in view.
    look(&page, "second", "it.scrollIntoView()");
    alive(&page, "second");
    let phase = "find('[data-testid=scene]')?.dataset.phase";
    until(
        &page,
        "second",
        "the question is shown",
        &format!("{phase} === 'asking'"),
    );
    look(&page, "second", "find('[data-testid=scene-answer]').click()");
    until(&page, "second", "the outcome has played", &format!("{phase} === 'end'"));
    look(&page, "second", "it.parentElement.append(it)");
    until(
        &page,
        "second",
        "the reasons are still shown",
        "find('[data-testid=scene-reasons]') !== null",
    );
    look(&page, "second", &format!("run.load({{ schedule: {} }})", json!(STORY)));
    until(
        &page,
        "second",
        "the scene begins again",
        &format!("{phase} === 'playing'"),
    );
    look(&page, "second", "run.load({ store: 'replicated' })");
    until(&page, "second", "the scene is gone", &format!("{phase} === undefined"));
}

#[test]
fn a_removed_element_is_freed_in_chromium() {
    let page = browse(WIDE);
    chapter(&page);
    let remove = "const it = document.getElementById('first'); window.removed = new WeakRef(it); it.remove(); \
                  return true";
    page.script(remove);
    for _ in 0..20 {
        page.collect_garbage();
        if page.script("return window.removed.deref() === undefined") == json!(true) {
            return;
        }
        std::thread::sleep(std::time::Duration::from_millis(200));
    }
    panic!("something still refers to the element");
}

#[test]
fn a_frame_fits_its_content_and_ignores_forged_sizes() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/frames.html", site()));
    let inside = "document.getElementById('frame').contentDocument";
    page.until(
        "it is alive",
        &format!("return {inside}.querySelector('kvs-zoo')?.shadowRoot.querySelector('[data-node]') != null"),
    );
    let fits = format!(
        "return document.getElementById('frame').clientHeight === \
        Math.ceil({inside}.documentElement.getBoundingClientRect().height) && \
        document.getElementById('frame').clientHeight > 300"
    );
    page.until("it has room", &fits);
    page.script("window.forge('https://elsewhere.example'); return true");
    assert_eq!(page.script(&fits), json!(true), "from elsewhere it does not count");
    page.script("window.forge(location.origin); return true");
    assert_eq!(
        page.script("return document.getElementById('frame').style.height"),
        json!("999px")
    );
    let stranger = "return document.getElementById('stranger').style.height === '4000px'";
    page.until("the other one has what it asked for, within reason", stranger);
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
fn a_script_can_give_an_element_a_task_and_do_it() {
    let page = browse(WIDE);
    chapter(&page);
    look(
        &page,
        "first",
        &format!("[it.store = it.seed = null, it.schedule = {}]", json!(TASK)),
    );
    until(
        &page,
        "first",
        "the task is shown",
        "find('[data-phase=turn]') !== null",
    );
    let solution = "isolate Berlin; put x=2 -> Berlin expect ok; Bob: get x -> Tokyo expect 1";
    look(&page, "first", &format!("run.input('{solution}')"));
    until(&page, "first", "it is won", "find('[data-success=reader]') !== null");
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

#[test]
fn the_page_and_an_element_work_offline_after_the_first_visit() {
    let page = browse(WIDE);
    let own = Site::open(built());
    page.go(&own.address);
    page.until("it is shown", "return document.querySelector('[data-node]') !== null");
    page.until(
        "all of it is kept",
        "return navigator.serviceWorker.controller !== null",
    );
    // The script of the code is kept only once a reader has needed it.
    let show_code = || {
        page.go("about:blank");
        page.go(&format!("{}#raft?seed=2", own.address));
        page.until(
            "a run is shown",
            "return document.querySelector('[data-node=Berlin]') !== null",
        );
        page.click("[data-testid=open-code]");
        page.until(
            "its code is shown",
            "return document.querySelector('kvs-code .source') !== null",
        );
    };
    show_code();
    own.close();
    show_code();
    page.go(&format!("{}embed.html?store=local", own.address));
    page.until(
        "so is a store",
        "return document.querySelector('kvs-zoo')?.shadowRoot?.querySelector('[data-node]') != null",
    );
}

#[test]
fn elements_work_in_an_mdbook_and_in_print() {
    let folder = std::env::var("KVS_ZOO_BOOK").expect("KVS_ZOO_BOOK names the book; `scripts/test e2e` builds it");
    assert!(
        std::path::Path::new(&folder).join("print.html").exists(),
        "the book was not built"
    );
    let page = browse(WIDE);
    page.go(&format!("{}other/copies.html", site()));
    page.script("document.getElementById('stale').scrollIntoView(); return true");
    alive(&page, "stale");
    page.click("[data-kvs-do]");
    until(&page, "stale", "the links are cut", "run.state().cuts.length === 4");
    look(&page, "stale", "find('[data-testid=step]').focus()");
    page.press(key::RIGHT);
    until(&page, "stale", "an arrow is a step", "run.now > 0");
    assert!(
        page.address().ends_with("/other/copies.html"),
        "and the book's page is the same"
    );
    page.go(&format!("{}other/deeper/leader.html", site()));
    alive(&page, "leader");
    // Its schedule is in a file, with a path from the top folder of the book.
    let load = "document.getElementById('crash').load().catch(() => {}); return true";
    page.script(load);
    alive(&page, "crash");
    page.go(&format!("{}other/deeper/blocks.html", site()));
    page.script("document.querySelector('kvs-zoo').id = 'block'; return true");
    alive(&page, "block");
    // mdBook prints this page at once, and Firefox then waits for an answer to its dialog.
    if !has_devtools() {
        return;
    }
    page.go(&format!("{}other/print.html", site()));
    page.until(
        "all chapters are there",
        "return document.querySelectorAll('kvs-zoo').length === 7",
    );
    page.until(
        "the element is defined",
        "return customElements.get('kvs-zoo') !== undefined",
    );
    page.script(load);
    alive(&page, "crash");
    let text = "return document.querySelector('#stale img') !== null && document.querySelector('#stale em') !== null";
    assert_eq!(
        page.script(text),
        json!(true),
        "what is between the tags was read as Markdown"
    );
}

#[test]
fn an_authors_own_store_has_a_hole_and_no_link_brings_code_for_it() {
    let page = browse(WIDE);
    page.go(&format!("{}other/own/store.html", site()));
    page.script("document.querySelector('kvs-zoo').id = 'hole'; return true");
    until(
        &page,
        "hole",
        "the puzzle is drawn",
        "run !== undefined && find('.bench-scene svg') !== null",
    );
    for (button, result) in [
        ("fix-it", "[data-testid=show-attack]"),
        ("show-attack", "[data-verdict=fails]"),
        ("suggestions", "[data-testid=show-code]"),
        ("show-code", "[data-verdict=alike]"),
    ] {
        look(&page, "hole", &format!("find('[data-testid={button}]').click()"));
        until(&page, "hole", result, &format!("find('{result}') !== null"));
    }
    look(&page, "finished", "it.scrollIntoView()");
    alive(&page, "finished");
    look(&page, "finished", "run.input('put x=1 expect ok')");
    until(
        &page,
        "finished",
        "her line is marked",
        "/PutOk/.test(find('.marked')?.textContent)",
    );
    assert_eq!(look(&page, "finished", "find('[data-testid=open-page]')"), Value::Null);

    page.go(&format!("{}other/kvs/embed.html?schedule=zoo+own/chain.rs", site()));
    page.script("document.querySelector('kvs-zoo').id = 'frame'; return true");
    until(
        &page,
        "frame",
        "it refuses",
        "/files of this site/.test(it.shadowRoot?.textContent)",
    );
}

#[test]
fn elements_and_text_that_a_framework_adds_later_work() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/stranger.html", site()));
    // The properties are set before the element is defined, and the page loads the script from two addresses.
    let add = "window.warnings = []; console.warn = window.onerror = (text) => { window.warnings.push(text); };
         const element = document.createElement('kvs-zoo');
         Object.assign(element, { id: 'late', run: 'replicated?v=1&seed=7', autoplay: false });
         for (const name of ['draggable', 'itemprop', 'stroe']) element.setAttribute(name, 'x');
         document.body.append(element);
         for (const address of ['kvs/kvs-zoo.js', 'kvs/kvs-zoo.js?again']) {
             const script = document.createElement('script');
             script.type = 'module'; script.src = address; document.head.append(script);
         }
         return true";
    page.script(add);
    alive(&page, "late");
    let attributes = "[it.getAttribute('run'), it.hasAttribute('autoplay')]";
    assert_eq!(look(&page, "late", attributes), json!(["replicated?v=1&seed=7", false]));
    let warning = "kvs-zoo: there is no attribute \"stroe\". Did you mean \"store\"?";
    assert_eq!(page.script("return window.warnings"), json!([warning]));

    let write = "const text = document.createElement('span');
         text.id = 'text'; text.dataset.kvsDo = 'put x=1 -> Berlin'; text.append('Write');
         document.body.prepend(text); return true";
    page.script(write);
    page.until(
        "it is a button",
        "return document.getElementById('text').getAttribute('role') === 'button'",
    );
    page.script("document.getElementById('text').focus(); return true");
    page.press(key::ENTER);
    until(&page, "late", "the write is sent once", "run.history().length === 1");

    look(&page, "late", "[it.run = null, it.src = 'story.kvs']");
    until(
        &page,
        "late",
        "the scene replaces the run",
        "find('[data-testid=scene]') !== null",
    );
}

#[test]
fn a_click_on_a_text_does_not_scroll_it_away() {
    let page = browse(WIDE);
    chapter(&page);
    let add = "const link = document.createElement('a');
         Object.assign(link, { id: 'link', href: '#', textContent: 'Crash Berlin' });
         Object.assign(link.dataset, { kvsFor: 'first', kvsDo: 'crash Berlin' });
         document.querySelector('.far').after(link); return true";
    page.script(add);
    page.click("#link");
    until(&page, "first", "Berlin is down", "run.state().nodes[0].isUp === false");
    let is_visible = "const { top, bottom } = document.getElementById('link').getBoundingClientRect(); return \
        top >= 0 && bottom <= innerHeight";
    assert_eq!(page.script(is_visible), json!(true));
}

#[test]
fn the_address_of_a_frame_cannot_run_a_script() {
    let page = browse(WIDE);
    page.go(&format!(
        "{}embed.html?store=local&onclick=alert(1)&utm_source=x",
        site()
    ));
    let is_alive = "return document.querySelector('kvs-zoo')?.shadowRoot?.querySelector('[data-node]') != null";
    page.until("the store is shown", is_alive);
    assert_eq!(
        page.script("return document.querySelector('kvs-zoo').onclick"),
        Value::Null
    );
}

#[test]
#[ignore = "`scripts/test docusaurus` builds the site first"]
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
#[ignore = "`scripts/test docusaurus` builds the site first"]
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
