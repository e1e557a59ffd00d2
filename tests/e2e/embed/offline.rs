//! A service worker caches the playground for use without a network.

use crate::harness::element::wait_for_cluster_in;
use crate::harness::release::Folder;
use crate::harness::{Page, Site, WIDE, browse, built};

fn open_store_with_its_code(page: &Page, server: &Site) {
    page.go("about:blank");
    page.go(&format!("{}#raft?seed=2", server.address));
    page.wait_for("[data-node=Berlin]");
    page.click("[data-testid=open-code]");
    page.wait_for("kvs-code .source");
}

#[test]
fn playground_works_offline_after_the_first_visit() {
    let page = browse(WIDE);
    let server = Site::open(built());
    page.go(&server.address);
    page.wait_for("[data-node]");
    page.wait_for_service_worker();
    // The code panel is cached only once a reader has opened it.
    open_store_with_its_code(&page, &server);

    server.close();

    open_store_with_its_code(&page, &server);
    page.go(&format!("{}embed.html?store=local", server.address));
    wait_for_cluster_in(&page, "document");
}

/// Opens the front page, and waits until its service worker is in control.
fn install_service_worker(page: &Page, server: &Site) {
    page.go(&server.address);
    page.wait_for_service_worker();
}

#[test]
fn book_works_if_the_storage_is_full_in_chromium() {
    let page = browse(WIDE);
    let server = Site::open(built());
    install_service_worker(&page, &server);
    page.fill_storage();

    page.go(&format!("{}book/merge.html", server.address));

    let scene = page.assign_id("kvs-zoo", "scene");
    scene.scroll_into_view();
    scene.wait_until_live();
}

#[test]
fn service_worker_shares_no_files_with_other_sites_of_its_origin() {
    let folder = Folder::new("neighbors");
    folder.link_built_files("", |_| true);
    let notes = "blog/notes-20240101.txt";
    let ours = "page-0123456789abcdef.txt";
    folder.write(notes, "first");
    folder.write(ours, "ours");
    let page = browse(WIDE);
    install_service_worker(&page, &Site::open(folder.path.clone()));
    let fetch = |path: &str| {
        page.string(&format!(
            "return fetch('{path}', {{ cache: 'no-store' }}).then((response) => response.text())"
        ))
    };

    assert_eq!(fetch(notes), "first");
    folder.write(notes, "second");
    assert_eq!(fetch(notes), "second");

    page.script(&format!(
        "return caches.open('blog').then((cache) => cache.put('{ours}', new Response('theirs')))"
    ));
    assert_eq!(fetch(ours), "ours");
}
