//! A chapter shows all the code that a reader needs to build its store.
//!
//! That code is the chapter's listing. The chapter includes it in pieces, which `// ANCHOR` comments mark.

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

/// Returns the functions that are in no anchor but `all`, which spans the whole program.
fn functions_outside_of_anchors(code: &str) -> Vec<&str> {
    let mut is_in_anchor = false;
    let mut functions = Vec::new();
    for line in code.lines().map(str::trim) {
        if let Some(anchor) = line.strip_prefix("// ANCHOR: ") {
            is_in_anchor = anchor != "all";
        } else if line.starts_with("// ANCHOR_END: ") {
            is_in_anchor = false;
        } else if !is_in_anchor && let Some(signature) = line.strip_prefix("fn ") {
            let (name, _) = signature.split_once('(').unwrap();
            functions.push(name);
        }
    }
    functions
}

#[test]
fn each_chapter_shows_each_anchor_of_its_listing() {
    for (listing, chapter) in LISTINGS {
        let text = with_parts(chapter);
        let code = read("src", listing);

        let anchors: Vec<&str> = code.lines().filter_map(|line| line.trim().strip_prefix("// ANCHOR: ")).collect();

        assert!(!anchors.is_empty(), "{listing} has no anchors");
        for anchor in anchors {
            let end_of_include = format!("{listing}:{anchor}") + "}}";
            assert!(text.contains(&end_of_include), "{chapter} lacks {listing}:{anchor}");
        }
    }
}

#[test]
fn anchors_of_the_gossip_store_leave_out_only_its_helpers() {
    let code = read("src", "merge.rs");

    let left_out = functions_outside_of_anchors(&code);

    assert_eq!(left_out, ["status", "values", "describe", "describe_timer", "random_others"]);
}

#[test]
fn no_listing_uses_the_rest_of_this_crate() {
    // The adapter isn't a whole program: two releases of noraft share it.
    for (listing, _) in LISTINGS.into_iter().filter(|(listing, _)| *listing != "noraft/adapter.rs") {
        let code = read("src", listing);

        assert!(!code.contains("super::"), "{listing} uses `super::`");
        assert!(!code.contains("crate::"), "{listing} uses `crate::`");
        if code.contains("mod show;") {
            let submodule = listing.replace(".rs", "/show.rs");
            assert!(!read("src", &submodule).contains("crate::"), "{submodule} uses `crate::`");
        }
    }
}
