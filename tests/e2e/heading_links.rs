//! A link to a heading of the book lands there, although the interactive scenes above it load later.

use crate::harness::{LAPTOP, Page, browse, site};

/// Headings that have several scenes above them.
const HEADINGS: [&str; 10] = [
    "raft-log.html#not-every-server-may-lead",
    "copies.html#in-real-systems",
    "time-vectors.html#is-it-right-now",
    "merge-lattices.html#removing-and-tombstones",
    "quorums-abd.html#abd-quorums-that-are-linearizable",
    "paxos.html#which-value",
    "shards.html#hot-keys",
    "disk.html#is-it-right-now",
    "transactions.html#write-skew-why-both-doctors-go-home",
    "one-server-crashes.html#is-it-right-now",
];

/// How far below the top of the window a heading may end up.
const MAX_OFFSET_PX: f64 = 100.0;

/// Waits for the scenes near the viewport, and gives them time to move the text or to start loading others.
fn wait_for_scenes_to_settle(page: &Page) {
    let loading_scene = "kvs-zoo:is([aria-busy], :not(:defined))";
    page.wait_until_gone(loading_scene);
    page.sleep_ms(2_000);
    page.wait_until_gone(loading_scene);
}

#[test]
fn links_into_the_book_land_on_their_headings() {
    let page = browse(LAPTOP);

    let mut missed = Vec::new();
    for link in HEADINGS {
        page.go("about:blank");
        page.go(&format!("{}book/{link}", site()));
        wait_for_scenes_to_settle(&page);

        let top = page.number("return document.querySelector(location.hash).getBoundingClientRect().top");
        if !(0.0..MAX_OFFSET_PX).contains(&top) {
            missed.push(format!("{link} is at {top} px"));
        }
    }

    assert!(missed.is_empty(), "{missed:#?}");
}
