//! The search of the site, on the playground's pages and in the book.

use crate::access::assert_clean;
use crate::harness::{NARROW, Page, WIDE, browse, site};

const FIELD: &str = "kvs-search input";
/// The code of the key in WebDriver.
const ENTER: char = '\u{e007}';

/// Types a query, and returns the addresses of its results, from the top of the site.
fn search(page: &Page, query: &str) -> Vec<String> {
    page.fill(FIELD, query);
    page.shows("kvs-search a");
    let links = "return [...document.querySelectorAll('kvs-search a')].map((link) => link.pathname + link.hash)";
    serde_json::from_value(page.script(links)).expect("a list")
}

#[test]
fn a_question_a_term_or_an_abbreviation_finds_its_section_first() {
    let page = browse(WIDE);
    page.go(&format!("{}book/reference/cli.html", site()));
    for (query, section) in [
        ("how does consistent hashing work", "shards.html#consistent-hashing"),
        (
            "difference between linearizable and serializable",
            "consistency.html#isnt-that-serializability",
        ),
        ("why did my read return old data", "copies.html#replication-lag"),
        ("2PC", "two-phase-commit.html"),
        ("embed in my blog", "reference/embedding.html"),
        (
            "test my own raft implementation",
            "reference/api.html#your-own-protocol",
        ),
        ("CAP", "copies.html#the-cap-theorem"),
        ("fsync", "one-server.html#durability"),
        ("exactly once delivery", "one-server.html#idempotence"),
        ("exactly-once semantics", "one-server.html#idempotence"),
        ("vector clock", "time.html#vector-clocks"),
        ("slopy quorum", "quorums.html#sloppy-quorums"),
        ("fencing tok", "consensus.html#fencing-tokens"),
        ("metastabil", "load.html#retry-storms"),
    ] {
        let found = search(&page, query);
        assert!(found[0].starts_with(&format!("/book/{section}")), "{query}: {found:?}");
    }
    assert_clean(&page, "the results of a search");
}

#[test]
fn smoke_the_search_of_the_playground_finds_stores_and_opens_the_book() {
    let page = browse(NARROW);
    page.go(site());
    page.shows("[data-testid=front]");
    assert!(search(&page, "raft").contains(&"/#raft".into()));
    page.fill(FIELD, "elephant");
    page.says("kvs-search", "Nothing found");
    search(&page, "CAP");
    page.press(ENTER);
    page.until("the section is open", "return location.hash === '#the-cap-theorem'");
}
