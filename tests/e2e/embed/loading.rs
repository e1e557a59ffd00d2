//! When an element loads, plays and is freed, and what it shows until then.

use serde_json::json;

use crate::harness::element::{alive, chapter, look, until};
use crate::harness::release::{Folder, release};
use crate::harness::{Page, Site, WIDE, browse, built};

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

/// The height of the element, and the middle of each node, relative to the element.
fn measure(page: &Page, id: &str) -> Vec<f64> {
    let measures = "(() => {
        const box = it.getBoundingClientRect();
        const nodes = [...it.shadowRoot.querySelectorAll('.server > .body, .person .body')]
            .filter((body) => body.checkVisibility());
        return [box.height, ...nodes.flatMap((body) => {
            const { left, right, top, bottom } = body.getBoundingClientRect();
            return [(left + right) / 2 - box.left, (top + bottom) / 2 - box.top];
        })];
    })()";
    serde_json::from_value(look(page, id, measures)).expect("a list of numbers")
}

#[test]
fn a_still_picture_is_shown_until_the_program_replaces_it_in_place() {
    let page = browse(WIDE);
    chapter(&page);
    until(
        &page,
        "far",
        "the picture is shown",
        "find('.still .node')?.checkVisibility() === true",
    );
    assert_eq!(look(&page, "far", "run === undefined"), json!(true));
    let before = measure(&page, "far");

    page.script("document.getElementById('far').scrollIntoView(); return true");
    alive(&page, "far");
    let after = measure(&page, "far");
    assert_eq!(before.len(), after.len(), "{before:?} became {after:?}");
    for (still, live) in before.iter().zip(&after) {
        assert!((still - live).abs() < 10.0, "{before:?} became {after:?}");
    }

    assert_picture_stays_without_the_program(&page);
}

fn assert_picture_stays_without_the_program(page: &Page) {
    let folder = Folder::new("no_program");
    release(b'a', &folder.path);
    let program = std::fs::read_dir(&folder.path)
        .expect("the build")
        .map(|file| file.expect("a file").path());
    for file in program.filter(|file| file.extension().is_some_and(|ending| ending == "wasm")) {
        std::fs::remove_file(file).expect("it is removed");
    }

    let poor = Site::open(folder.path.clone());
    page.go(&format!("{}a/chapter/chapter.html", poor.address));
    until(
        page,
        "first",
        "an error is shown",
        "find('[data-testid=trouble]')?.hidden === false",
    );
    until(
        page,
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
fn the_page_and_an_element_work_offline_after_the_first_visit() {
    let page = browse(WIDE);
    let own = Site::open(built());
    page.go(&own.address);
    page.shows("[data-node]");
    page.until(
        "all of it is kept",
        "return navigator.serviceWorker.controller !== null",
    );

    // The script of the code is kept only once a reader has needed it.
    let show_code = || {
        page.go("about:blank");
        page.go(&format!("{}#raft?seed=2", own.address));
        page.shows("[data-node=Berlin]");
        page.click("[data-testid=open-code]");
        page.shows("kvs-code .source");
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
