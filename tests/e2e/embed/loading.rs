//! A `<kvs-zoo>` element uses resources only while they are needed.
//!
//! The test chapter has the elements `first`, `second` and `wrong` at its top, and `far` several screens below.

use serde_json::json;

use crate::harness::element::{csp_violations, open_test_chapter};
use crate::harness::text::assert_contains;
use crate::harness::{Page, WIDE, browse};

/// Returns the address of each request for a file of the playground.
fn fetched_files(page: &Page) -> Vec<String> {
    let mut files = page.strings("return performance.getEntriesByType('resource').map(({ name }) => name)");
    files.retain(|file| file.contains("/kvs/"));
    files
}

#[test]
fn elements_load_lazily_from_one_shared_program() {
    let page = browse(WIDE);
    open_test_chapter(&page);
    let second = page.live_element("second");
    let far = page.element("far");
    assert!(!far.has_run(), "an element has loaded out of view");

    // Let all elements at the top finish loading. The last one ends with an error.
    let wrong = page.element("wrong");
    wrong.scroll_into_view();
    wrong.wait_until("the error is shown", "find('.trouble').hidden === false");
    let files = fetched_files(&page);
    let programs = files.iter().filter(|file| file.ends_with(".wasm"));
    assert_eq!(programs.count(), 1, "{files:#?}");

    far.scroll_into_view();
    far.wait_until_live();
    assert_eq!(fetched_files(&page), files);
    assert_eq!(csp_violations(&page), json!([]));

    // Each element still has a run of its own.
    assert_eq!(far.eval("run.state().store"), "raft");
    assert_eq!(second.eval("run.state().nodes.length"), 6, "3 replicas and 3 clients");
    let caption = second.eval("find('[data-testid=scene-head]').innerText");
    assert_contains(&caption.to_string(), "Three replicas each keep a copy");
}

#[test]
fn playback_is_suspended_outside_the_viewport() {
    let page = browse(WIDE);
    let first = open_test_chapter(&page);
    assert_eq!(first.eval("run.isPlaying"), false, "only `far` has autoplay");
    let far = page.element("far");
    far.scroll_into_view();
    far.wait_until_live();
    far.wait_until("time passes", "run.isPlaying && run.now > 0");

    // The browser can take a while to report that the element is out of view.
    page.script("window.scrollTo(0, 0)");
    let is_suspended = "const { run } = document.getElementById('far');
        const previous = window.lastPolledTime;
        window.lastPolledTime = run.now;
        return run.isPlaying && run.now === previous";
    page.wait_until("time stands still", is_suspended);

    // Two clicks elsewhere let some real time pass.
    let suspended_at = far.eval("run.now");
    page.click("#light");
    page.click("#light");
    assert_eq!(far.eval("run.now"), suspended_at);

    far.scroll_into_view();
    far.wait_until("time passes again", &format!("run.now > {suspended_at}"));
}

#[test]
fn removed_element_is_freed_in_chromium() {
    let page = browse(WIDE);
    open_test_chapter(&page);

    page.script(
        "const element = document.getElementById('first');
         window.removed = new WeakRef(element);
         element.remove()",
    );

    for _attempt in 0..20 {
        page.collect_garbage();
        if page.script("return window.removed.deref() === undefined") == true {
            return;
        }
        std::thread::sleep(std::time::Duration::from_millis(200));
    }
    panic!("something still refers to the element");
}
