//! The ranking of the site's full-text search.

use crate::harness::axe::assert_accessible;
use crate::harness::navigation::search;
use crate::harness::{WIDE, browse, site};

/// Queries, each with the section of the book that must be its first result.
const BEST_RESULTS: [(&str, &str); 16] = [
    // Questions, goals and abbreviations.
    ("how does consistent hashing work", "shards.html#consistent-hashing"),
    (
        "difference between linearizable and serializable",
        "consistency.html#isnt-that-serializability",
    ),
    ("why did my read return old data", "copies.html#replication-lag"),
    (
        "Does a Raft leader step down if it loses all its followers?",
        "raft-proof.html#raft-in-production",
    ),
    (
        "What happens if gossip stops before all nodes have the message?",
        "merge.html#a-rumor",
    ),
    ("2PC", "two-phase-commit.html"),
    ("embed in my blog", "reference/embedding.html"),
    (
        "test my own raft implementation",
        "reference/api.html#your-own-protocol",
    ),
    // Technical terms.
    ("CAP", "copies.html#the-cap-theorem"),
    ("fsync", "one-server-crashes.html#durability"),
    ("exactly once delivery", "one-server.html#idempotence"),
    ("exactly-once semantics", "one-server.html#idempotence"),
    ("vector clock", "time-vectors.html#vector-clocks"),
    // Misspelled or unfinished words.
    ("slopy quorum", "quorums.html#sloppy-quorums"),
    ("fencing tok", "consensus.html#fencing-tokens"),
    ("metastabil", "load.html#retry-storms"),
];

#[test]
fn search_lists_the_most_relevant_section_first() {
    let page = browse(WIDE);
    page.go(&format!("{}book/reference/cli.html", site()));

    let mut misranked = Vec::new();
    for (query, section) in BEST_RESULTS {
        let results = search(&page, query);
        let best = results.first().expect("a result");
        if !best.starts_with(&format!("/book/{section}")) {
            misranked.push(format!("{query}: expected {section} first in {results:?}"));
        }
    }

    assert!(misranked.is_empty(), "{misranked:#?}");
    assert_accessible(&page, "the list of results");
}
