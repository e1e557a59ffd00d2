//! Each chapter prints its whole listing, piece by piece, and a reader can compile it without the rest of this crate.

use std::fs;

/// Each listing with its chapter.
const LISTINGS: [(&str, &str); 13] = [
    ("copies.rs", "copies.md"),
    ("database.rs", "transactions.md"),
    ("load.rs", "load.md"),
    ("lsm.rs", "disk.md"),
    ("merge.rs", "merge.md"),
    ("noraft/adapter.rs", "libraries.md"),
    ("one_server.rs", "one-server.md"),
    ("paxos.rs", "paxos.md"),
    ("quorums.rs", "quorums.md"),
    ("raft.rs", "raft.md"),
    ("shards.rs", "shards.md"),
    ("time.rs", "time.md"),
    ("two_phase.rs", "two-phase-commit.md"),
];

fn read(folder: &str, file: &str) -> String {
    fs::read_to_string(format!("{}/{folder}/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// Returns the text of a chapter with all its parts: `raft.md`, `raft-log.md` and so on.
fn with_parts(chapter: &str) -> String {
    let contents = read("../src", "SUMMARY.md");
    let prefix = chapter.replace(".md", "-");
    let files = contents.split(['(', ')']).filter(|file| *file == chapter || file.starts_with(&prefix));
    files.map(|file| read("../src", file)).collect()
}

#[test]
fn each_chapter_shows_each_anchor_of_its_listing() {
    for (listing, chapter) in LISTINGS {
        let text = with_parts(chapter);
        for anchor in read("src", listing).lines().filter_map(|line| line.trim().strip_prefix("// ANCHOR: ")) {
            assert!(text.contains(&format!("{listing}:{anchor}}}}}")), "{chapter} lacks {listing}:{anchor}");
        }
    }
}

#[test]
fn the_chapter_on_gossip_shows_its_protocol_before_the_whole_program() {
    let mut is_shown = false;
    let mut left_out = Vec::new();
    let listing = read("src", "merge.rs");
    for line in listing.lines().map(str::trim) {
        if let Some(anchor) = line.strip_prefix("// ANCHOR: ") {
            is_shown = anchor != "all";
        } else if line.starts_with("// ANCHOR_END: ") {
            is_shown = false;
        } else if !is_shown && let Some(signature) = line.strip_prefix("fn ") {
            left_out.push(signature.split_once('(').unwrap().0);
        }
    }
    assert_eq!(left_out, ["status", "values", "describe", "describe_timer", "random_others"]);
}

#[test]
fn no_listing_uses_the_rest_of_this_crate() {
    // The adapter is no whole program: two releases of noraft share it.
    for (listing, _) in LISTINGS.into_iter().filter(|(listing, _)| *listing != "noraft/adapter.rs") {
        assert!(!read("src", listing).contains("super::"), "{listing}");
        let show = listing.replace(".rs", "/show.rs");
        let files = if read("src", listing).contains("mod show;") { vec![listing, &show] } else { vec![listing] };
        for file in files {
            assert!(!read("src", file).contains("crate::"), "{file}");
        }
    }
}
