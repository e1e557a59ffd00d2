//! A service worker caches the playground for use without a network.

use crate::harness::element::wait_for_cluster_in;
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
