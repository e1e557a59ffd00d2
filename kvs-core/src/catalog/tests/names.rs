//! Tests of the names of nodes. A node has an ID (`n0`) and a standard name (`S1`). The playground shows a plain name
//! (`Berlin`) instead, unless the option `names` gives the node another name.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::{GivenNames, Names, OptionError};

use crate::catalog;

#[test]
fn ids_are_replaced_only_where_they_name_a_node() {
    let config = catalog::built_in().get("replicated").config();
    let names = Names::new(&config);
    // The cluster has no node 9, and `in3` and `n` are not IDs.
    let text = "n0 has request 1 of n3, session 2, but n2 lacks it: n9, in3, n, no “n1”";
    assert_eq!(
        names.replace_ids(text),
        "R1 has request 1 of C1, session 2, but R3 lacks it: n9, in3, n, no “R2”"
    );
}

/// Returns the names that the playground shows for a store such as `raft replicas=5`.
fn playground_names(text: &str) -> Names {
    let mut words = text.split(' ');
    let mut config = catalog::built_in()
        .get(words.next().expect("a store"))
        .with_plain_names()
        .config();
    for (option, value) in words.filter_map(|word| word.split_once('=')) {
        assert_eq!(config.set(option, value), Ok(()));
    }
    Names::new(&config)
}

#[test]
fn nodes_without_a_given_name_get_unused_plain_names() {
    for (store, names) in [
        ("raft", "Berlin Tokyo Lima Alice Bob"),
        (
            "raft replicas=5 clients=3",
            "Berlin Tokyo Lima Oslo Cairo Alice Bob Carol",
        ),
        ("raft names=S1:Home,C1:Shop", "Home Tokyo Lima Shop Bob"),
        ("raft names=S1:Tokyo,C2:alice", "Tokyo Berlin Lima Bob alice"),
        ("primary-backup", "Berlin Tokyo Lima Views Alice Bob"),
        ("paxos roles=together", "Berlin Tokyo Lima Alice Bob"),
        (
            "paxos replicas=2 proposers=2",
            "Berlin Tokyo Proposer1 Proposer2 Acceptor1 Acceptor2 Acceptor3 Proxy Alice Bob",
        ),
        (
            "gossip replicas=13",
            "R1 R2 R3 R4 R5 R6 R7 R8 R9 R10 R11 R12 R13 Alice Bob",
        ),
    ] {
        assert_eq!(
            playground_names(store).iter().collect::<Vec<_>>().join(" "),
            names,
            "{store}"
        );
    }
}

/// Whether a word is a name such as `S1`, `AL2`, `KV` or `BVS`.
fn looks_standard(word: &str) -> bool {
    let letters = word.trim_end_matches(|character: char| character.is_ascii_digit());
    let is_numbered = letters.len() < word.len() && (1..=2).contains(&letters.len());
    is_numbered || word == "KV" || (word.len() <= 3 && word.ends_with("VS"))
}

#[test]
fn every_store_has_plain_names_in_the_playground() {
    for store in catalog::built_in().stores() {
        let names = Names::new(&store.with_plain_names().config());

        for word in names.iter() {
            assert!(!looks_standard(word), "{} still shows {word}", store.name);
        }
    }
}

#[test]
fn node_is_found_by_its_standard_and_its_plain_name() {
    for names in [
        playground_names("raft"),
        Names::new(&catalog::built_in().get("raft").config()),
    ] {
        assert_eq!(names.node("s2"), Some(NodeId(1)));
        assert_eq!(names.node("Tokyo"), Some(NodeId(1)));
        assert_eq!(names.node("Oslo"), None);
        assert_eq!(names.node(""), None);
    }
}

#[test]
fn standard_names_in_a_text_become_plain_names() {
    assert_eq!(
        playground_names("raft").replace_standard("Crash S1, then S12 (S2)."),
        "Crash Berlin, then S12 (Tokyo)."
    );
}

#[test]
fn short_words_can_be_given_as_names() {
    for name in ["Al", "EU", "DC1", "Node2", "Zoë"] {
        assert_eq!(GivenNames::default().give("S1", name), Ok(()), "{name}");
    }
}

#[test]
fn standard_or_malformed_names_cannot_be_given() {
    for name in ["A", "S2", "n0", "AL1", "VS", "bvs", "KV", "2nd", "a-b", "Thirteenchars"] {
        let result = GivenNames::default().give("S1", name);
        assert!(
            matches!(result, Err(OptionError::BadValue { .. })),
            "{name}: {result:?}"
        );
    }
}

#[test]
fn code_and_data_in_an_authors_text_keep_their_spelling() {
    let names = playground_names("raft");

    let shown = names.replace_standard_in_prose("S1 gives `S2` the seat C1.", &["C1".into()]);

    assert_eq!(shown, "Berlin gives `S2` the seat C1.");
    assert_eq!(names.protect_standard("S1, `S2` and S99"), "`S1`, `S2` and S99");
}
