//! The page explains the effect when a reader changes a part of the store in the middle of a run.

use kvs_draw::keyspace::Keyspace;
use kvs_process::store::Guarantee;
use kvs_sim::Input;
use kvs_web::model::zoo::agreement;

use crate::page::{ALICE_READS, BOB_READS, Page};

#[test]
fn healing_merges_the_cart_as_its_values_say() {
    for (parts, merged) in [
        (
            &[][..],
            "`cart` is `eggs` and `milk`. They keep concurrent writes as **siblings**.",
        ),
        (&["LastWriteWins"], "`cart` is `eggs`."),
        (&["SetUnion<Value>"], "`set` is `eggs` and `milk`."),
        (&["UpDownCounter"], "`counter` is `3`."),
        (
            &["UpDownCounter", "Local", "Gossip", "5", "3 shards", "LastWriteWins"],
            "`cart` is `eggs`.",
        ),
    ] {
        let mut page = Page::open("zoo");
        parts.iter().for_each(|part| page.choose(part));
        let before = agreement(&page.run.player).unwrap();
        assert!(before.starts_with("The replicas differ"), "{parts:?}: {before}");

        page.act(Input::HealAll);
        page.press(BOB_READS);
        assert_eq!(
            agreement(&page.run.player).unwrap(),
            format!("The replicas agree that {merged}")
        );
        assert_eq!(page.run.player.anomaly(), None, "{parts:?}");
        assert_eq!(page.numbers().stale_reads, 0, "{parts:?}");
    }
}

#[test]
fn the_gray_numbers_are_those_of_the_same_clicks_in_the_store_before() {
    let mut gossip = Page::open("zoo");
    let mut raft = Page::open("zoo");
    raft.choose("Raft");
    assert_eq!([gossip.press(ALICE_READS), raft.press(ALICE_READS)], ["milk", "milk"]);
    assert_eq!(
        raft.run.previous_store.as_mut().unwrap().stats(&raft.run.player),
        Some(gossip.numbers())
    );

    for (page, answered, stale_reads) in [(&gossip, 3, 1), (&raft, 2, 0)] {
        let store = page.run.player.config().name();
        let stats = page.numbers();

        assert_eq!(stats.requests, 3, "{store}");
        assert_eq!(stats.answered, answered, "{store}");
        assert_eq!(stats.reads, 1, "{store}");
        assert_eq!(stats.stale_reads, stale_reads, "{store}");
        assert_eq!(
            page.holds(Guarantee::Linearizability),
            Some(stale_reads == 0),
            "{store}"
        );
    }

    let write_ms = gossip.numbers().write_ms.unwrap();
    assert!(
        (40..=120).contains(&write_ms),
        "{write_ms} ms for two messages of 20 to 60 ms each"
    );
}

const MILK_IS_LOST: &str = "**Alice's confirmed milk lost to Bob's eggs.** With `Siblings`, it was kept.";

#[test]
fn a_swap_says_which_write_is_now_lost() {
    let mut page = Page::open("zoo");
    page.act(Input::HealAll);
    page.choose("LastWriteWins");

    assert_eq!(
        page.run.headline(),
        format!("{MILK_IS_LOST} Without faults, a put still waits for 2 messages.")
    );
}

#[test]
fn a_swap_reports_a_lost_write_only_after_the_wall_is_healed() {
    let mut page = Page::open("zoo");
    page.choose("LastWriteWins");
    let headline = page.run.headline();
    assert!(!headline.contains("lost"), "{headline}");

    page.act(Input::HealAll);
    assert_eq!(page.run.headline(), MILK_IS_LOST);
}

#[test]
fn a_swap_says_which_request_now_gets_no_reply() {
    let mut page = Page::open("zoo");
    page.choose("Raft");
    let headline = page.run.headline();
    assert!(
        headline.starts_with("Bob's `put cart=eggs` now gets no reply. With `Gossip`, it got"),
        "{headline}"
    );
}

#[test]
fn a_swap_does_not_report_an_overwritten_write_as_lost() {
    let mut page = Page::open("zoo");
    page.choose("Raft");

    // Only in Paxos does Bob's put go through after the wall is gone. It replaces the milk, as it should.
    page.act(Input::HealAll);
    page.choose("MultiPaxos");
    assert!(!page.run.headline().contains("lost"), "{}", page.run.headline());
}

#[test]
fn a_new_shard_takes_some_keys_and_later_ones_have_not_moved() {
    let mut page = Page::open("sharded");
    let oslo = page.run.player.names().node("Oslo").unwrap();
    let join = page.run.player.sim().membership_change(&[oslo], true).unwrap();
    page.act(join);
    let told = "The store began with 3 shards, and now has 4. That moves **2 of 5 keys**: `name` and `pin`. \
         The others stay put.";

    assert_eq!(page.run.headline(), told);

    let server = page.run.player.world().node(oslo).as_server().unwrap();
    assert_eq!(server.lines(), ["name = Ada", "pin = 1234"]);

    page.act(Input::Fill(20));
    assert_eq!(Keyspace::new(&page.run.player).unwrap().describe_moves(), None);
}
