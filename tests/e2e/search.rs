//! The search of the site, on the playground's pages and in the book.

use crate::harness::axe::assert_clean;
use crate::harness::navigation::search;
use crate::harness::{WIDE, browse, site};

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
