//! When a reader swaps a part of the store, the page repeats the run and explains the effect. The link `replicated`
//! opens a gossip store in which Alice has put `milk`, and Bob `eggs`, on different sides of a partition.

use kvs_draw::keyspace::Keyspace;
use kvs_process::store::Guarantee;
use kvs_sim::Input;

use crate::page::{ALICE_READS, Page};

fn zoo_with(parts: &[&str]) -> Page {
    let mut page = Page::open("replicated");
    for part in parts {
        page.choose(part);
    }
    page
}

#[test]
fn healed_replicas_merge_the_writes_by_the_rule_of_the_chosen_value_type() {
    for (parts, merged) in [
        (&[][..], "`cart` is `eggs` and `milk`"),
        (&["LastWriteWins"], "`cart` is `eggs`"),
        (&["SetUnion<Value>"], "`set` is `eggs` and `milk`"),
        (&["UpDownCounter"], "`counter` is `3`"),
        (
            &["UpDownCounter", "Local", "Gossip", "5", "3 shards", "LastWriteWins"],
            "`cart` is `eggs`",
        ),
    ] {
        let mut page = zoo_with(parts);

        page.act(Input::HealAll);

        let text = page.run.player.narration().unwrap().to_string();
        assert!(text.contains(&format!("The replicas agree that {merged}.")), "{text}");
        let discards = parts.contains(&"LastWriteWins");
        assert_eq!(text.starts_with("A confirmed write is lost."), discards, "{text}");
        assert_eq!(page.run.player.anomaly(), None, "{parts:?}");
    }
}

#[test]
fn a_swap_to_raft_makes_the_same_requests_linearizable() {
    for (parts, is_linearizable) in [(&[][..], false), (&["Raft"], true)] {
        let mut page = zoo_with(parts);

        assert_eq!(page.press(ALICE_READS), "milk");

        assert_eq!(page.holds(Guarantee::Linearizability), Some(is_linearizable));
    }
}

#[test]
fn a_swap_says_which_values_each_type_keeps_and_why() {
    let mut page = Page::open("replicated");
    page.act(Input::HealAll);

    page.choose("LastWriteWins");

    let caption = page.run.caption();
    assert_eq!(
        caption.headline,
        "LastWriteWins: a confirmed write is lost; all replicas have `eggs` for `cart`. \
         Siblings: all replicas have `eggs` and `milk` for `cart`."
    );
    assert!(
        caption
            .reason
            .contains("Alice's `cart = milk` was confirmed, but a write with a later timestamp"),
        "{caption:?}"
    );
}

#[test]
fn a_swap_says_which_request_now_gets_no_reply() {
    let caption = zoo_with(&["Raft"]).run.caption();

    assert_eq!(
        caption.headline,
        "Raft: no answer. Replicated: `ok` after 71 ms; the replicas disagree."
    );
    assert!(caption.reason.starts_with("Bob gets no reply"), "{caption:?}");
}

#[test]
fn a_swap_names_the_part_if_the_titles_of_the_stores_would_mislead() {
    for (store, part, title) in [
        ("sharded-replicated", "Rabia", "Sharded<Rabia>"),
        ("primary-backup", "KVStoreSMR", "KVStoreSMR"),
    ] {
        let mut page = Page::open(store);
        page.press(ALICE_READS);

        page.choose(part);

        let headline = page.run.caption().headline;
        assert!(headline.contains(title), "{headline}");
    }
}

#[test]
fn a_swap_names_an_earlier_request_that_is_now_refused() {
    let mut page = Page::open("local");
    page.press(ALICE_READS);

    // A versioned store only takes a plain put for a new key.
    page.choose("FlatFile");

    let reason = page.run.caption().reason;
    assert!(
        reason.ends_with("Bob's `put cart=eggs if v0` is now refused."),
        "{reason}"
    );
}

#[test]
fn a_swap_does_not_report_an_overwritten_write_as_lost() {
    // Only in Paxos does Bob's put go through after the partition has healed. It replaces the milk, as it should.
    let mut healed = zoo_with(&["Raft"]);
    healed.act(Input::HealAll);
    // With three replicas, only a stale copy still has the value that Alice has overwritten.
    let overwritten = Page::open("sharded-causal");

    for (mut page, part) in [(healed, "MultiPaxos"), (overwritten, "5")] {
        page.choose(part);

        let caption = format!("{:?}", page.run.caption());
        assert!(!caption.contains("lost"), "{caption}");
    }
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
    let page = with_oslo_as_a_fourth_shard();

    let oslo = page.run.player.world().node(page.node("Oslo")).as_server().unwrap();
    assert_eq!(oslo.lines(), ["name = Ada", "pin = 1234"]);
    let caption = page.run.caption();
    assert_eq!(caption.headline, "Oslo joins, so the store goes from 3 to 4 shards.");
    assert_eq!(
        caption.reason,
        "That gives 2 of 5 keys a new owner: `name` and `pin`. On a hash ring, a new shard takes only its share, and \
         all other keys stay."
    );
}

fn let_lima_leave(page: &mut Page) {
    let joins = false;
    let change = page
        .run
        .player
        .sim()
        .membership_change(&[page.node("Lima")], joins)
        .unwrap();
    page.act(change);
}

#[test]
fn a_second_change_of_the_shards_is_compared_with_the_first() {
    let mut page = with_oslo_as_a_fourth_shard();

    let_lima_leave(&mut page);

    assert_eq!(
        page.run.caption().headline,
        "Lima leaves, so the store goes from 4 to 3 shards."
    );
}

#[test]
fn the_keys_of_a_crashed_server_count_when_it_leaves() {
    let mut page = Page::open("sharded");
    page.act(Input::Crash(page.node("Lima")));

    let_lima_leave(&mut page);

    assert_eq!(
        page.run.caption().reason,
        "That gives 2 of 5 keys a new owner: `cart` and `name`. No data can be fetched from Lima after the crash."
    );
}

#[test]
fn keys_that_are_written_after_a_shard_was_added_are_not_reported_as_moved() {
    let mut page = with_oslo_as_a_fourth_shard();

    page.act(Input::Fill(20));

    assert_eq!(Keyspace::new(&page.run.player).unwrap().describe_moves(), None);
}
