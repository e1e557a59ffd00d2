//! The types of store that a reader can compose from the menus.

use std::collections::BTreeMap;

use kvs_draw::command::Command;
use kvs_process::store::ClusterConfig;
use kvs_sim::Input;
use kvs_sim::search::{Search, SearchVerdict, Shrinking};
use kvs_web::model::zoo::PRESETS;
use kvs_web::model::zoo::parts::StoreType;

use crate::page::{ALICE_PUTS, ALICE_READS, BOB_PUTS, BOB_READS, Page, SLOTS, library, offered};

/// Returns a store of each type that the menus lead to, by name. Other sizes don't count as other types.
fn all_types() -> BTreeMap<String, ClusterConfig> {
    let mut found = BTreeMap::new();
    let mut open = vec![library().catalog().default_store().config()];
    while let Some(store) = open.pop() {
        let own = StoreType::from_config(&store, library().catalog()).unwrap();
        for slot in SLOTS {
            for choice in own.choices(slot) {
                let other = match choice.store {
                    Ok(other) => other,
                    Err(why) => {
                        assert!(
                            !why.to_string().contains("This playground doesn't include"),
                            "Rust can compose {store:?} with {}",
                            choice.name
                        );
                        continue;
                    }
                };
                let its = StoreType::from_config(&other, library().catalog()).unwrap();
                assert_eq!(its.name(slot), choice.name);
                let [parts @ .., _replicas] = SLOTS.map(|slot| its.name(slot));
                let name = parts.join(", ");
                if its.parts.shards.is_none_or(|shards| shards == 2) && !found.contains_key(&name) {
                    found.insert(name, other.clone());
                    open.push(other);
                }
            }
        }
    }
    found
}

#[test]
fn each_type_takes_over_the_story_answers_its_buttons_and_has_a_link() {
    let all = all_types();
    assert!(all.len() > 50, "too few types: {:?}", all.keys());
    assert!(all.contains_key("Causal, 2 shards, Gossip, Proxy"), "{:?}", all.keys());

    for (name, store) in all {
        let mut page = Page::open("zoo");
        page.apply(Command::Reconfigure(Box::new(store)));
        assert_eq!(page.numbers().requests, 2, "{name}");
        assert!(
            page.run.player.world().cuts().next().is_some(),
            "{name}: the wall is gone"
        );
        page.act(Input::HealAll);
        let before = page.numbers().answered;
        let replies = [ALICE_PUTS, ALICE_READS, BOB_PUTS, BOB_READS].map(|button| page.press(button));
        assert_eq!(page.numbers().answered, before + 4, "{name}: {replies:?}");
        assert!(
            ["tea", "rice", "6"]
                .iter()
                .any(|cart| replies[BOB_READS].contains(cart)),
            "{name}: {replies:?}"
        );
        assert_eq!(page.run.player.anomaly(), None, "{name}");

        let linked = Page::open(&page.run.link());
        assert_eq!(linked.run.player.recording(), page.run.player.recording(), "{name}");
        assert_eq!(linked.run.stage_options(), page.run.stage_options(), "{name}");
    }
}

#[test]
fn each_type_keeps_its_own_guarantees_in_a_short_search() {
    for (name, store) in all_types() {
        let search = Search {
            runs: 4,
            shrinking: Shrinking::Off,
            ..Search::new(store, None.into(), &[])
        };
        match search.run(&mut |_| true) {
            SearchVerdict::Passed(_) => {}
            SearchVerdict::Failed { run, .. } => panic!("{name}: {}", run.counterexample.describe()),
            SearchVerdict::Invalid(why) => panic!("{name}: {why}"),
        }
    }
}

#[test]
fn the_presets_have_the_types_of_the_original_zoo() {
    let types = PRESETS.map(|name| {
        let page = Page::open(name);

        SLOTS
            .map(|slot| {
                StoreType::from_config(page.run.player.config(), library().catalog())
                    .unwrap()
                    .name(slot)
            })
            .join(", ")
    });
    let expected = [
        "KeyValue, no shards, Local, Sticky, 1",
        "Siblings, no shards, Gossip, Sticky, 3",
        "KeyValue, 3 shards, Local, Proxy, 1",
        "Causal, 3 shards, Gossip, Sticky, 3",
        "KeyValue, no shards, MultiPaxos, Sticky, 3",
    ];

    assert_eq!(types, expected);
}

#[test]
fn a_part_that_does_not_fit_says_why() {
    for (store, part, words) in [
        ("replicated", "KeyValue", "values that merge"),
        ("raft", "Siblings", "Needs Gossip"),
        ("replicated", "Leader", "Gossip has no leader"),
        ("local", "RoundRobin", "Needs replicas"),
        ("replicated", "Proxy", "Needs shards"),
        ("sharded-raft", "Proxy", "Local or Gossip"),
        ("sharded-replicated", "UpDownCounter", "needs all data on every server"),
    ] {
        let why = offered(&library().catalog().get(store).config(), part).unwrap_err();
        assert!(why.contains(words), "{store} with {part}: {why}");
    }
}

#[test]
fn paxos_in_three_shards_has_nine_servers() {
    let mut page = Page::open("zoo");
    page.choose("3 shards");
    page.choose("MultiPaxos");
    assert_eq!(page.run.player.config().servers, 9);
}
