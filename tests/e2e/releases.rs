//! A page gets all its files from one release, even if the site is updated while it is open.
//!
//! Each test publishes release `a`, and later `b` over it. The checksums in their file names begin with that letter.

use std::time::Duration;

use crate::harness::element::wait_for_cluster_in;
use crate::harness::release::{Folder, release};
use crate::harness::{Page, Site, WIDE, browse};

/// Returns the releases from which a window has fetched files, such as `a` or `a,b`.
fn fetched_releases(page: &Page, window: &str) -> String {
    page.string(&format!(
        "const files = {window}.performance.getEntriesByType('resource');
         const releases = files.map(({{ name }}) => /-([ab])[0-9a-f]{{7,}}[._]/.exec(name)?.[1]);
         return [...new Set(releases)].filter((release) => release).join()"
    ))
}

/// Gives the test chapter so much to check that it starts a worker.
fn start_worker(page: &Page) {
    let first = page.element("first");
    first.input(&"put x=1 -> Berlin; run 300ms\n".repeat(20));
    first.eval("find('.more:last-of-type').open = true");
}

/// Makes the test chapter fetch the files that it loads on demand: for another element, a scene, and a worker.
fn load_remaining_files(page: &Page) {
    let far = page.element("far");
    far.scroll_into_view();
    far.wait_until_live();
    far.set("{ store: null, autoplay: false, src: 'story.kvs' }");
    far.wait_for("[data-testid=scene]");

    start_worker(page);
    let is_checked =
        "find('[data-guarantee]') !== null && !find('[data-testid=checked]')?.innerText.startsWith('Checking')";
    page.element("first")
        .wait_until("the worker has checked the run", is_checked);
}

/// Leaves the page and returns, each time after a longer pause. Returns whether the cache then has only release `b`.
///
/// A browser activates a new service worker some time after the last page of the old one has closed. A page that opens
/// before that keeps the old one for as long as it is open.
fn revisit_until_only_b_is_cached(page: &Page, site: &Site) -> bool {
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
fn embedded_playground_never_mixes_two_releases() {
    let page = browse(WIDE);
    let folder = Folder::new("chapter");
    release(b'a', &folder.path);
    let book = Site::open(folder.path.clone());
    let chapter = format!("{}a/chapter/chapter.html", book.address);
    page.go(&chapter);
    page.element("first").wait_until_live();
    release(b'b', &folder.path);

    // The open page stays with the old release.
    load_remaining_files(&page);
    assert_eq!(fetched_releases(&page, "window"), "a");

    // A user who has been here before may get the old release from the browser's cache, but all of it.
    let first_tab = page.go_in_new_tab(&chapter);
    page.element("first").wait_until_live();
    let releases = fetched_releases(&page, "window");
    assert!(matches!(releases.as_str(), "a" | "b"), "{releases}");

    // The frame's page is new to this browser, while `kvs-zoo.js` is cached.
    page.go(&format!("{}a/chapter/frames.html", book.address));
    let frame = "document.getElementById('frame').contentWindow";
    wait_for_cluster_in(&page, &format!("{frame}.document"));
    assert_eq!(fetched_releases(&page, frame), "b");

    page.show_tab(&first_tab);
    assert_eq!(fetched_releases(&page, "window"), "a");
}

#[test]
fn page_offers_a_reload_if_a_release_has_deleted_its_files() {
    let page = browse(WIDE);
    let show_code = |page: &Page| page.element("first").set("{ code: true }");
    for need_file in [show_code, start_worker] {
        let folder = Folder::new("replaced");
        release(b'a', &folder.path);
        let book = Site::open(folder.path.clone());
        page.go(&format!("{}a/chapter/chapter.html", book.address));
        page.element("first").wait_until_live();
        std::fs::remove_dir_all(&folder.path).expect("the old release is there");
        release(b'b', &folder.path);

        need_file(&page);
        page.wait_for_text("#kvs-zoo-new-release", "new version");
        page.click("#kvs-zoo-new-release button");

        // The browser may cache the old `kvs-zoo.js` for a year, but must not use it again.
        page.wait_until_gone("#kvs-zoo-new-release");
        page.element("first").wait_until_live();
        assert_eq!(fetched_releases(&page, "window"), "b");
    }
}

#[test]
fn service_worker_never_mixes_two_releases() {
    let page = browse(WIDE);
    let folder = Folder::new("page");
    release(b'a', &folder.path);
    let server = Site::open(folder.path.clone());
    page.go(&format!("{}#replicated", server.address));
    page.wait_for("[data-node]");
    page.wait_for_service_worker();
    release(b'b', &folder.path);

    // The open tab fetches the texts of the front page from the old release.
    page.click("[data-testid=home]");
    page.wait_for(".stores .chip");
    assert_eq!(fetched_releases(&page, "window"), "a");

    // A new tab gets the new release, although the browser's cache has the old index.html.
    let first_tab = page.go_in_new_tab(&format!("{}#raft", server.address));
    page.wait_for("[data-node]");
    assert_eq!(fetched_releases(&page, "window"), "b");

    // Once both tabs have left, the new release replaces the old one, and is complete without a network.
    let is_waiting = "return navigator.serviceWorker.getRegistration().then(({ waiting }) => waiting !== null)";
    page.wait_until("the new release is cached", is_waiting);
    page.go("about:blank");
    page.show_tab(&first_tab);
    assert!(
        revisit_until_only_b_is_cached(&page, &server),
        "the old release is still in the cache"
    );
    server.close();
    page.go("about:blank");
    page.go(&format!("{}#raft", server.address));
    page.wait_for("[data-node]");
    page.click("[data-testid=to-workshop]");
    page.wait_until(
        "the editor is loaded",
        "return customElements.get('kvs-editor') !== undefined",
    );
    assert_eq!(fetched_releases(&page, "window"), "b");
}
