//! Pages that are open during a release, and pages opened after it. Each must get all its files from one build.

use std::time::Duration;

use crate::harness::element::{alive, look, until};
use crate::harness::release::{Folder, release};
use crate::harness::{Page, Site, WIDE, browse};

/// The releases of all files that a window has fetched.
const FETCHED: &str = ".performance.getEntriesByType('resource')
    .map(({ name }) => /-([ab])[0-9a-f]{7,}[._]/.exec(name)?.[1])
    .filter((it, place, all) => it && all.indexOf(it) === place).join()";

fn fetched(page: &Page) -> String {
    page.script(&format!("return window{FETCHED}"))
        .as_str()
        .expect("text")
        .to_owned()
}

/// Leaves the page and returns, each time after a longer pause. Returns whether the cache then has only release `b`.
///
/// A browser activates a new service worker some time after the last page of the old one has closed. A page that opens
/// before that keeps the old one for as long as it is open.
fn return_until_clean(page: &Page, site: &Site) -> bool {
    let is_clean = "return caches.keys().then((names) => names.length === 1 && /playground-b/.test(names[0]))";
    for seconds in [1, 2, 4, 8, 16, 32, 64] {
        page.go("about:blank");
        std::thread::sleep(Duration::from_secs(seconds));
        page.go(&site.address);
        if page.script(is_clean) == true {
            return true;
        }
    }
    false
}

#[test]
fn a_chapter_opened_before_a_release_keeps_working() {
    let page = browse(WIDE);
    let folder = Folder::new("chapter");
    release(b'a', &folder.path);
    let book = Site::open(folder.path.clone());
    let chapter = format!("{}a/chapter/chapter.html", book.address);
    page.go(&chapter);
    alive(&page, "first");
    release(b'b', &folder.path);

    // Another element, a scene, and a worker, which starts when there is much to check.
    page.script("document.getElementById('far').scrollIntoView(); return true");
    alive(&page, "far");
    look(
        &page,
        "far",
        "[it.store = null, it.autoplay = false, it.src = 'story.kvs']",
    );
    until(
        &page,
        "far",
        "the scene is shown",
        "find('[data-testid=scene]') !== null",
    );
    look(&page, "first", "run.input('put x=1 -> Berlin; run 10ms\\n'.repeat(20))");
    look(&page, "first", "find('.more:last-of-type').open = true");
    let is_checked =
        "find('[data-guarantee]') !== null && !find('[data-testid=checked]')?.innerText.startsWith('Checking')";
    until(&page, "first", "the worker has checked the run", is_checked);
    assert_eq!(fetched(&page), "a");

    // A user who has been here before may get the old release from the browser's cache, but all of it.
    let before = page.go_in_new_tab(&chapter);
    alive(&page, "first");
    assert_eq!(fetched(&page).len(), 1);

    // The frame's page is new to this browser, while `kvs-zoo.js` is cached.
    page.go(&format!("{}a/chapter/frames.html", book.address));
    let frame = "document.getElementById('frame').contentWindow";
    let is_alive =
        format!("return {frame}.document.querySelector('kvs-zoo')?.shadowRoot?.querySelector('[data-node]') != null");
    page.until("the frame is alive", &is_alive);
    assert_eq!(page.script(&format!("return {frame}{FETCHED}")), "b");
    page.show_tab(&before);
    assert_eq!(fetched(&page), "a");
}

#[test]
fn the_page_never_mixes_two_releases() {
    let page = browse(WIDE);
    let folder = Folder::new("page");
    release(b'a', &folder.path);
    let own = Site::open(folder.path.clone());
    let is_shown = "return document.querySelector('[data-node]') !== null";
    page.go(&format!("{}#replicated", own.address));
    page.until("the page is shown", is_shown);
    page.until(
        "its files are kept",
        "return navigator.serviceWorker.controller !== null",
    );
    release(b'b', &folder.path);

    // The front page fetches its texts.
    page.click("[data-testid=home]");
    page.shows(".stores .chip");
    assert_eq!(fetched(&page), "a");

    let before = page.go_in_new_tab(&format!("{}#raft", own.address));
    page.until("the page is shown again", is_shown);
    assert_eq!(fetched(&page), "b", "the browser's cache still has the old index.html");

    let is_waiting = "return navigator.serviceWorker.getRegistration().then((registration) => \
        registration.waiting !== null)";
    page.until("the new release is kept, too", is_waiting);
    page.go("about:blank");
    page.show_tab(&before);
    assert!(return_until_clean(&page, &own), "the old release is still in the cache");

    own.close();
    page.go("about:blank");
    page.go(&format!("{}#raft", own.address));
    page.until("the page opens without a network", is_shown);
    page.click("[data-testid=to-workshop]");
    page.until(
        "the editor is there, too",
        "return customElements.get('kvs-editor') !== undefined",
    );
    assert_eq!(fetched(&page), "b");
}
