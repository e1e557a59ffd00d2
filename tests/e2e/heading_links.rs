//! Links to headings of the book, while the scenes above them load.

use crate::harness::{LAPTOP, browse, site};

/// Headings that have several scenes above them.
const HEADINGS: [&str; 10] = [
    "raft-log.html#not-every-server-may-lead",
    "copies.html#in-real-systems",
    "time.html#is-it-right-now",
    "merge.html#removing-and-tombstones",
    "quorums.html#abd-quorums-that-are-linearizable",
    "paxos.html#which-value",
    "shards.html#hot-keys",
    "disk.html#is-it-right-now",
    "transactions.html#write-skew-why-both-doctors-go-home",
    "one-server.html#is-it-right-now",
];
#[test]
fn links_into_the_book_land_on_their_headings() {
    let page = browse(LAPTOP);
    for link in HEADINGS {
        page.go("about:blank");
        page.go(&format!("{}book/{link}", site()));
        let is_loaded = "return !document.querySelector('kvs-zoo:is([aria-busy], :not(:defined))')";
        page.until("the scenes nearby are loaded", is_loaded);
        page.script("return new Promise((done) => setTimeout(done, 2000))");
        page.until("the scenes nearby are loaded", is_loaded);

        let top = page.script("return document.querySelector(location.hash).getBoundingClientRect().top");
        assert!(
            (0.0..100.0).contains(&top.as_f64().expect("a number")),
            "{link} is at {top} px"
        );
    }
}
