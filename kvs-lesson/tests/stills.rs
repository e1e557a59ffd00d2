//! Snapshot tests: compares the classes, positions and texts in pictures of every store with reviewed ones.
//!
//! `INSTA_UPDATE=always cargo test -p kvs-lesson stills` regenerates them. Read the diff before you commit it.

use kvs_draw::stage::{StageOptions, to_bare_svg};
use kvs_player::{Command, Player};

use crate::support::parse_schedule;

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

/// Plays a schedule, and returns an outline of its last picture.
fn last_picture(text: &str) -> String {
    let outcome = parse_schedule(text).expect(text).run(&mut ());
    assert_eq!(outcome.failure, None, "{text}");

    let mut player = Player::new(outcome.recording);
    let _changes = player.apply(Command::Seek(outcome.end)).expect("a seek");
    let svg = to_bare_svg(&player, &StageOptions::for_free_play(&player), 850.0, 500.0);
    svg.split("<g").skip(1).map(outline_group).collect()
}

#[test]
fn new_server_is_empty() {
    let picture = last_picture("zoo local");

    insta::assert_snapshot!("local_fresh", picture);
}

#[test]
fn requests_are_on_their_way() {
    let picture = last_picture(
        "zoo local
        put x=1
        C2: get x
        run 30ms",
    );

    insta::assert_snapshot!("local_asking", picture);
}

#[test]
fn gossip_spreads_a_write() {
    let picture = last_picture(
        "zoo replicated
        put x=1 expect ok
        C2: put x=2 expect ok
        run 530ms",
    );

    insta::assert_snapshot!("replicated_spreading", picture);
}

#[test]
fn gossip_store_has_a_partition_and_a_crash() {
    let picture = last_picture(
        "zoo replicated
        put x=1 expect ok
        cut R1 | R2
        cut R2 -> R3
        crash R3
        hold *->*
        get x
        run 200ms",
    );

    insta::assert_snapshot!("replicated_cut_and_down", picture);
}

#[test]
fn shards_hand_keys_over() {
    let picture = last_picture(
        "zoo sharded routing=sticky
        fill 12
        run 1s
        hold Handoff
        join S4
        run 30ms",
    );

    insta::assert_snapshot!("sharded_handing_over", picture);
}

#[test]
fn replicas_are_grouped_by_shard() {
    let picture = last_picture(
        "zoo sharded-replicated values=mv-register
        put x=1 expect ok
        C2: put y=2 expect ok
        run 600ms",
    );

    insta::assert_snapshot!("sharded_replicated", picture);
}

#[test]
fn each_shard_has_its_own_paxos() {
    let picture = last_picture(
        "zoo sharded-raft ordering=multi-paxos shards=2 spares=1
        put x=1 expect ok
        run 500ms
        put y=2
        run 45ms",
    );

    insta::assert_snapshot!("sharded_paxos", picture);
}

#[test]
fn each_shard_has_its_own_chain() {
    let picture = last_picture(
        "zoo sharded-raft ordering=chain shards=2
        put x=1 expect ok
        put y=2
        run 45ms",
    );

    insta::assert_snapshot!("sharded_chain", picture);
}

#[test]
fn causal_write_waits_for_its_dependency() {
    let picture = last_picture(
        "zoo sharded-causal replicas=2
        cut B1 | B2
        put x=1 -> B1 expect ok
        get x -> B2
        run 100ms",
    );

    insta::assert_snapshot!("sharded_causal_waiting", picture);
}

#[test]
fn versioned_put_has_an_unknown_outcome() {
    let picture = last_picture(
        "zoo versioned
        put y=7 @0 expect ok
        drop next Response S1->C1
        put x=1 @0 expect unknown-closed
        C2: get x expect 1
        put x=2 @1
        run 15ms",
    );

    insta::assert_snapshot!("versioned_unknown", picture);
}

#[test]
fn versioned_put_is_not_on_disk_yet() {
    let picture = last_picture(
        "zoo versioned engine=flat-file flat-file=rewrite-in-place write-back=10s
        put x=1 @0 expect ok
        put x=2 @1
        run 60ms",
    );

    insta::assert_snapshot!("versioned_unsynced", picture);
}

#[test]
fn new_raft_server_is_a_learner() {
    let picture = last_picture(
        "zoo raft spares=2
        fire Election S1
        run 300ms
        put x=1 expect ok
        hold AppendReply S4->S1
        join S4
        run 130ms",
    );

    insta::assert_snapshot!("raft_learner", picture);
}

#[test]
fn large_cluster_fits_the_stage() {
    let picture = last_picture(
        "zoo replicated replicas=12 clients=3 fanout=3
        traffic every 100ms
        run 900ms",
    );

    insta::assert_snapshot!("replicated_many", picture);
}

#[test]
fn write_moves_down_a_chain() {
    let picture = last_picture(
        "zoo primary-backup form=chain backups=2
        put x=1 expect ok
        run 100ms
        put x=2
        run 70ms",
    );

    insta::assert_snapshot!("chain", picture);
}
