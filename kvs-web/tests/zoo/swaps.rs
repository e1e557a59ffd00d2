//! When a reader swaps a part of the store, the page repeats the run and explains the effect. The link `zoo` opens a
//! gossip store in which Alice has put `milk`, and Bob `eggs`, on different sides of a partition.

use kvs_draw::keyspace::Keyspace;
use kvs_process::store::Guarantee;
use kvs_sim::Input;
use kvs_web::model::zoo::agreement;

use crate::page::{ALICE_READS, BOB_READS, Page};

fn zoo_with(parts: &[&str]) -> Page {
    let mut page = Page::open("zoo");
    for part in parts {
        page.choose(part);
    }
    page
}

#[test]
fn healed_replicas_merge_the_writes_by_the_rule_of_the_chosen_value_type() {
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
        let mut page = zoo_with(parts);
        let before = agreement(&page.run.player).unwrap();
        assert!(before.starts_with("The replicas differ"), "{parts:?}: {before}");

        page.act(Input::HealAll);
        page.press(BOB_READS);

        assert_eq!(
            agreement(&page.run.player).unwrap(),
            format!("The replicas agree that {merged}")
        );
        assert_eq!(page.run.player.anomaly(), None, "{parts:?}");
        assert_eq!(page.stats().stale_reads, 0, "{parts:?}");
    }
}

/// Opens the zoo, swaps in these parts, and lets Alice read her milk.
fn after_alices_read(parts: &[&str]) -> Page {
    let mut page = zoo_with(parts);
    assert_eq!(page.press(ALICE_READS), "milk");
    page
}

#[test]
fn before_a_swap_gossip_answers_all_requests_at_the_price_of_a_stale_read() {
    let page = after_alices_read(&[]);

    let stats = page.stats();
    assert_eq!(stats.requests, 3);
    assert_eq!(stats.answered, 3);
    assert_eq!(stats.reads, 1);
    assert_eq!(stats.stale_reads, 1);
    assert_eq!(page.holds(Guarantee::Linearizability), Some(false));
}

#[test]
fn before_a_swap_a_write_takes_one_round_trip() {
    let page = after_alices_read(&[]);

    // Each of the two messages takes 20 to 60 ms.
    let write_ms = page.stats().write_ms.unwrap();
    assert!((40..=120).contains(&write_ms), "{write_ms} ms");
}

#[test]
fn a_swap_to_raft_trades_the_stale_read_for_an_unanswered_request() {
    let page = after_alices_read(&["Raft"]);

    let stats = page.stats();
    assert_eq!(stats.requests, 3);
    assert_eq!(stats.answered, 2);
    assert_eq!(stats.reads, 1);
    assert_eq!(stats.stale_reads, 0);
    assert_eq!(page.holds(Guarantee::Linearizability), Some(true));
}

#[test]
fn the_statistics_of_the_previous_store_include_requests_after_the_swap() {
    let unswapped = after_alices_read(&[]);
    let mut swapped = after_alices_read(&["Raft"]);

    let previous_store = swapped.run.previous_store.as_mut().unwrap();

    assert_eq!(previous_store.stats(&swapped.run.player), Some(unswapped.stats()));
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
fn a_swap_reports_a_lost_write_only_after_the_partition_has_healed() {
    let mut page = zoo_with(&["LastWriteWins"]);
    let headline = page.run.headline();
    assert!(!headline.contains("lost"), "{headline}");

    page.act(Input::HealAll);
    assert_eq!(page.run.headline(), MILK_IS_LOST);
}

#[test]
fn a_swap_says_which_request_now_gets_no_reply() {
    let mut page = zoo_with(&["Raft"]);

    let headline = page.run.headline();
    assert!(
        headline.starts_with("Bob's `put cart=eggs` now gets no reply. With `Gossip`, it got"),
        "{headline}"
    );
}

#[test]
fn a_swap_does_not_report_an_overwritten_write_as_lost() {
    let mut page = zoo_with(&["Raft"]);

    // Only in Paxos does Bob's put go through after the partition has healed. It replaces the milk, as it should.
    page.act(Input::HealAll);
    page.choose("MultiPaxos");

    let headline = page.run.headline();
    assert!(!headline.contains("lost"), "{headline}");
}

fn with_oslo_as_a_fourth_shard() -> Page {
    let mut page = Page::open("sharded");
    let oslo = page.node("Oslo");
    let joins = true;
    let change = page.run.player.sim().membership_change(&[oslo], joins).unwrap();
    page.act(change);
    page
}

#[test]
fn adding_a_shard_names_the_keys_that_move_to_it() {
    let mut page = with_oslo_as_a_fourth_shard();

    let oslo = page.run.player.world().node(page.node("Oslo")).as_server().unwrap();
    assert_eq!(oslo.lines(), ["name = Ada", "pin = 1234"]);
    assert_eq!(
        page.run.headline(),
        "The store began with 3 shards, and now has 4. That moves **2 of 5 keys**: `name` and `pin`. \
         The others stay put."
    );
}

#[test]
fn keys_that_are_written_after_a_shard_was_added_are_not_reported_as_moved() {
    let mut page = with_oslo_as_a_fourth_shard();

    page.act(Input::Fill(20));

    assert_eq!(Keyspace::new(&page.run.player).unwrap().describe_moves(), None);
}
