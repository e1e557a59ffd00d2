//! The types of store that a reader can compose. The page has a menu for each slot of a type: its values, shards,
//! storage, router and replicas.

mod menus;

use kvs_player::Command;
use kvs_process::model::Outcome;
use kvs_process::store::ClusterConfig;
use kvs_search::search::{Search, SearchVerdict, Shrinking};
use kvs_sim::{Input, Operation, OperationEnd};
use kvs_web::model::zoo::PRESETS;
use kvs_web::model::zoo::parts::{StoreType, replicas_max};

use self::menus::all_types;
use crate::page::{ALICE_PUTS, ALICE_READS, BOB_PUTS, BOB_READS, Page, SLOTS, library, offered};

fn part_names(store: &ClusterConfig) -> [String; 5] {
    let store_type = StoreType::from_config(store, library().catalog()).unwrap();
    SLOTS.map(|slot| store_type.name(slot))
}

fn requests(page: &Page) -> Vec<&Operation> {
    page.run.player.history().latest(page.run.player.now()).collect()
}

fn count_answered(page: &Page) -> usize {
    requests(page)
        .into_iter()
        .filter(|request| {
            matches!(
                request.ended,
                Some(OperationEnd {
                    outcome: Outcome::Ok(_),
                    ..
                })
            )
        })
        .count()
}

/// The zoo opens with two puts during a partition.
fn assert_keeps_the_opening_run(page: &Page, name: &str) {
    assert_eq!(requests(page).len(), 2, "{name}");
    assert_ne!(page.run.player.world().cuts().count(), 0, "{name}");
}

fn assert_answers_all_buttons_after_healing(page: &mut Page, name: &str) {
    page.act(Input::HealAll);
    let answered_before = count_answered(page);

    let replies = [ALICE_PUTS, ALICE_READS, BOB_PUTS, BOB_READS].map(|button| page.press(button));

    assert_eq!(count_answered(page), answered_before + 4, "{name}: {replies:?}");
    // Alice puts tea, and Bob rice. In a counter, the four puts of the run add up to 6.
    let new_values = ["tea", "rice", "6"];
    let reads_new_value = new_values.iter().any(|value| replies[BOB_READS].contains(value));
    assert!(reads_new_value, "{name}: {replies:?}");
    assert_eq!(page.run.player.anomaly(), None, "{name}");
}

fn assert_link_restores_the_page(page: &Page, name: &str) {
    let linked = Page::open(&page.run.link());
    assert_eq!(linked.run.player.recording(), page.run.player.recording(), "{name}");
    assert_eq!(linked.run.stage_options(), page.run.stage_options(), "{name}");
}

#[test]
fn each_type_can_replace_the_store_on_the_page() {
    let types = all_types();
    assert!(types.len() > 50, "too few types: {:?}", types.keys());
    assert!(
        types.contains_key("Causal, 2 shards, Gossip, Proxy"),
        "{:?}",
        types.keys()
    );

    for (name, store) in types {
        let mut page = Page::open("replicated");

        page.apply(Command::Reconfigure(Box::new(store)));

        assert_keeps_the_opening_run(&page, &name);
        assert_answers_all_buttons_after_healing(&mut page, &name);
        assert_link_restores_the_page(&page, &name);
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
fn the_menus_show_the_parts_of_each_preset() {
    let types = PRESETS.map(|name| {
        let page = Page::open(name);
        part_names(page.run.player.config()).join(", ")
    });
    let expected = [
        "KeyValue, no shards, Local, Sticky, 1",
        "Siblings, no shards, Gossip, Failover, 3",
        "KeyValue, 3 shards, Local, Proxy, 1",
        "Causal, 3 shards, Gossip, Failover, 3",
        "KeyValue, no shards, MultiPaxos, Sticky, 3",
    ];

    assert_eq!(types, expected);
}

#[test]
fn a_part_that_does_not_fit_says_why() {
    for (store, part, expected) in [
        ("replicated", "KeyValue", "values that merge"),
        ("raft", "Siblings", "Needs Gossip"),
        ("replicated", "Leader", "Gossip has no leader"),
        ("local", "RoundRobin", "Needs replicas"),
        ("replicated", "Proxy", "Needs shards"),
        ("sharded-raft", "Proxy", "Local or Gossip"),
        ("sharded-replicated", "UpDownCounter", "needs all data on every server"),
    ] {
        let why = offered(&library().catalog().get(store).config(), part).unwrap_err();

        assert!(why.contains(expected), "{store} with {part}: {why}");
    }
}

#[test]
fn paxos_in_three_shards_has_nine_servers() {
    let mut page = Page::open("replicated");

    page.choose("3 shards");
    page.choose("MultiPaxos");

    assert_eq!(page.run.player.config().servers, 9);
}

#[test]
fn the_most_replicas_that_the_options_name_are_the_most_that_a_store_accepts() {
    for store in library()
        .catalog()
        .stores()
        .iter()
        .filter(|store| !store.opening.is_empty())
    {
        let config = Page::open(store.name).run.player.config().clone();
        let is_accepted = |replicas: &u32| {
            let mut changed = config.clone();
            changed.set("replicas", &replicas.to_string()).is_ok() && changed.validate().is_ok()
        };

        assert_eq!(replicas_max(&config), (1..=1_001).rfind(is_accepted), "{}", store.name);
    }
}
