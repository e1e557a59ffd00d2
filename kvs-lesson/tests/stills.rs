//! Snapshot tests: compares the classes, positions and texts in pictures of every store with reviewed ones.
//!
//! `INSTA_UPDATE=always cargo test -p kvs-lesson stills` regenerates them. Read the diff before you commit it.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::stage::{StageOptions, to_bare_svg};

use crate::support::parse_schedule;

const STILLS: [(&str, &str); 14] = [
    ("local_fresh", "zoo local"),
    ("local_asking", "zoo local\nput x=1\nC2: get x\nrun 30ms"),
    (
        "replicated_spreading",
        "zoo replicated\nput x=1 expect ok\nC2: put x=2 expect ok\nrun 530ms",
    ),
    (
        "replicated_cut_and_down",
        "zoo replicated\nput x=1 expect ok\ncut R1 | R2\ncut R2 -> R3\ncrash R3\nhold *->*\nget x\nrun 200ms",
    ),
    (
        "sharded_handing_over",
        "zoo sharded routing=sticky\nfill 12\nrun 1s\nhold Handoff\njoin S4\nrun 30ms",
    ),
    (
        "sharded_replicated",
        "zoo sharded-replicated values=mv-register\nput x=1 expect ok\nC2: put y=2 expect ok\nrun 600ms",
    ),
    (
        "sharded_paxos",
        "zoo sharded-raft ordering=multi-paxos shards=2 spares=1\nput x=1 expect ok\nrun 500ms\nput y=2\nrun 45ms",
    ),
    (
        "sharded_chain",
        "zoo sharded-raft ordering=chain shards=2\nput x=1 expect ok\nput y=2\nrun 45ms",
    ),
    (
        "sharded_causal_waiting",
        "zoo sharded-causal replicas=2\ncut B1 | B2\nput x=1 -> B1 expect ok\nget x -> B2\nrun 100ms",
    ),
    (
        "versioned_unknown",
        "zoo versioned\nput y=7 @0 expect ok\ndrop next Response S1->C1\nput x=1 @0 expect unknown-closed\nC2: get x \
         expect 1\nput x=2 @1\nrun 15ms",
    ),
    (
        "versioned_unsynced",
        "zoo versioned engine=flat-file flat-file=rewrite-in-place write-back=10s\nput x=1 @0 expect ok\nput x=2 @1\n\
         run 60ms",
    ),
    (
        "raft_learner",
        "zoo raft spares=2\nfire Election S1\nrun 300ms\nput x=1 expect ok\nhold AppendReply S4->S1\njoin S4\nrun \
         130ms",
    ),
    (
        "replicated_many",
        "zoo replicated replicas=12 clients=3 fanout=3\ntraffic every 100ms\nrun 900ms",
    ),
    (
        "chain",
        "zoo primary-backup form=chain backups=2\nput x=1 expect ok\nrun 100ms\nput x=2\nrun 70ms",
    ),
];

/// Returns a line for each group of a picture, such as a node, link or message: its classes, its position, its label
/// and its texts.
fn outline(svg: &str) -> String {
    let line = |group: &str| {
        let (tag, content) = group.split_once('>').expect("the tag ends");
        let attribute = |name| tag.split_once(&format!(" {name}=\""))?.1.split('"').next();
        let attributes = ["class", "transform", "aria-label"].into_iter().filter_map(attribute);
        let texts = content
            .split('<')
            .filter_map(|element| Some(element.split_once('>')?.1));
        attributes
            .chain(texts.filter(|text| !text.is_empty()))
            .collect::<Vec<_>>()
            .join(" | ")
            + "\n"
    };
    svg.split("<g").skip(1).map(line).collect()
}

#[test]
fn pictures_match_the_approved_ones() {
    for (name, text) in STILLS {
        let outcome = parse_schedule(text)
            .unwrap_or_else(|error| panic!("{name}: {error}"))
            .run(&mut ());

        assert_eq!(outcome.failure, None, "{name}");
        let mut player = Player::new(outcome.recording.clone());
        let _changes = player.apply(Command::Seek(outcome.end)).expect("a seek");
        let picture = outline(&to_bare_svg(
            &player,
            &StageOptions::for_free_play(&player),
            850.0,
            500.0,
        ));
        insta::assert_snapshot!(name, picture);
    }
}
