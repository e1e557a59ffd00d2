//! Snapshot tests: compares the classes, positions and texts in pictures of every store with reviewed ones.
//!
//! `INSTA_UPDATE=always cargo test -p kvs-lesson stills` regenerates them. Read the diff before you commit it.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::stage::{StageOptions, to_bare_svg};

use crate::support::parse_schedule;

/// The name of each snapshot, and the schedule at whose end its picture is taken.
const STILLS: [(&str, &str); 14] = [
    ("local_fresh", "zoo local"),
    (
        "local_asking",
        "zoo local
        put x=1
        C2: get x
        run 30ms",
    ),
    (
        "replicated_spreading",
        "zoo replicated
        put x=1 expect ok
        C2: put x=2 expect ok
        run 530ms",
    ),
    (
        "replicated_cut_and_down",
        "zoo replicated
        put x=1 expect ok
        cut R1 | R2
        cut R2 -> R3
        crash R3
        hold *->*
        get x
        run 200ms",
    ),
    (
        "sharded_handing_over",
        "zoo sharded routing=sticky
        fill 12
        run 1s
        hold Handoff
        join S4
        run 30ms",
    ),
    (
        "sharded_replicated",
        "zoo sharded-replicated values=mv-register
        put x=1 expect ok
        C2: put y=2 expect ok
        run 600ms",
    ),
    (
        "sharded_paxos",
        "zoo sharded-raft ordering=multi-paxos shards=2 spares=1
        put x=1 expect ok
        run 500ms
        put y=2
        run 45ms",
    ),
    (
        "sharded_chain",
        "zoo sharded-raft ordering=chain shards=2
        put x=1 expect ok
        put y=2
        run 45ms",
    ),
    (
        "sharded_causal_waiting",
        "zoo sharded-causal replicas=2
        cut B1 | B2
        put x=1 -> B1 expect ok
        get x -> B2
        run 100ms",
    ),
    (
        "versioned_unknown",
        "zoo versioned
        put y=7 @0 expect ok
        drop next Response S1->C1
        put x=1 @0 expect unknown-closed
        C2: get x expect 1
        put x=2 @1
        run 15ms",
    ),
    (
        "versioned_unsynced",
        "zoo versioned engine=flat-file flat-file=rewrite-in-place write-back=10s
        put x=1 @0 expect ok
        put x=2 @1
        run 60ms",
    ),
    (
        "raft_learner",
        "zoo raft spares=2
        fire Election S1
        run 300ms
        put x=1 expect ok
        hold AppendReply S4->S1
        join S4
        run 130ms",
    ),
    (
        "replicated_many",
        "zoo replicated replicas=12 clients=3 fanout=3
        traffic every 100ms
        run 900ms",
    ),
    (
        "chain",
        "zoo primary-backup form=chain backups=2
        put x=1 expect ok
        run 100ms
        put x=2
        run 70ms",
    ),
];

fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    rest.split('"').next()
}

/// Describes an SVG group, such as a node, link or message, in one line: its classes, position, label and texts.
fn outline_group(group: &str) -> String {
    let (tag, content) = group.split_once('>').expect("the tag ends");
    let mut fields = Vec::new();
    for name in ["class", "transform", "aria-label"] {
        fields.extend(attribute(tag, name));
    }
    for element in content.split('<') {
        if let Some((_, text)) = element.split_once('>')
            && !text.is_empty()
        {
            fields.push(text);
        }
    }
    fields.join(" | ") + "\n"
}

/// Plays a schedule, and returns its last picture as SVG.
fn last_picture(text: &str) -> String {
    let outcome = parse_schedule(text).expect(text).run(&mut ());
    assert_eq!(outcome.failure, None, "{text}");

    let mut player = Player::new(outcome.recording);
    let _changes = player.apply(Command::Seek(outcome.end)).expect("a seek");
    to_bare_svg(&player, &StageOptions::for_free_play(&player), 850.0, 500.0)
}

#[test]
fn pictures_match_the_approved_ones() {
    for (name, text) in STILLS {
        let svg = last_picture(text);

        let picture: String = svg.split("<g").skip(1).map(outline_group).collect();
        insta::assert_snapshot!(name, picture);
    }
}
