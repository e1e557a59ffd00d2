//! The prepared comparisons. Each sets up a fault for two stores that cope with it differently, and suggests the
//! requests that show it.

use std::rc::Rc;

use kvs_process::store::Catalog;
use kvs_sim::Recording;
use kvs_sim::schedule::Schedule;

use super::second_run;
use crate::model::start::Start;
use crate::model::zoo::opening::Opening;

/// The address of the first opening. The others add a slash and their name.
pub const PAGE_NAME: &str = "compare";

/// The buttons of all openings, and the write that they begin with.
const SETUP: &str = r#"
seed 3
button "put milk" Alice: put cart=milk
button "read cart" Alice: get cart
button "put eggs" Bob: put cart=eggs
button "read cart" Bob: get cart
run 3s
Alice: put cart=milk
run 3s
"#;

/// A prepared comparison.
pub struct ComparisonOpening {
    /// The name in its address.
    pub name: &'static str,
    /// The fault, as the menu shows it.
    pub title: &'static str,
    /// The two stores, as the menu shows them.
    pub pair: &'static str,
    /// Each store, with its options.
    stores: [&'static str; 2],
    /// The rest of the first store's [opening](Opening): the fault, the caption and the task.
    schedule: &'static str,
}

/// All openings, in the order of the menu.
pub const OPENINGS: [ComparisonOpening; 7] = [
    ComparisonOpening {
        name: "partition",
        title: "A partition",
        pair: "Replicated and Raft",
        stores: ["replicated", "raft"],
        schedule: r#"
            cut Berlin Lima Alice | Tokyo Bob
            run 2s
            say "Tokyo and Bob are behind a wall in both stores."
            say "Each request goes to both. Like Linearizable, Raft needs a majority, and Tokyo alone isn't one."
            task "Can Bob see what Alice puts?"
            goal Bob milk
            done "That is the CAP theorem. Behind a wall, a store risks a stale read, or gives no answer."
            Alice: put cart=tea  expect ok
            Bob: get cart  expect milk"#,
    },
    ComparisonOpening {
        name: "calm",
        title: "No fault yet",
        pair: "Replicated and Linearizable",
        stores: ["replicated", "linearizable"],
        schedule: r#"
            say "Each request and each fault goes to both stores."
            task "Which one is faster?"
            goal Bob ok
            Bob: put cart=eggs  expect ok"#,
    },
    ComparisonOpening {
        name: "conflict",
        title: "Concurrent writes",
        pair: "Siblings and last write wins",
        stores: ["replicated", "replicated values=lww"],
        schedule: r#"
            cut Berlin Lima Alice | Tokyo Bob
            Alice: put cart=tea
            run 100ms
            Bob: put cart=eggs
            run 1s
            say "Alice and Bob have written on both sides of a wall."
            task "What will each store keep?"
            goal agree
            heal
            run 10s"#,
    },
    ComparisonOpening {
        name: "crash",
        title: "One server down",
        pair: "Sharded, without and with replicas",
        stores: ["sharded", "sharded-replicated"],
        schedule: r#"
            crash Lima
            say "A server that has the cart has crashed in both stores."
            task "Is the cart still there?"
            goal Alice unavailable
            Alice: get cart  expect unavailable"#,
    },
    ComparisonOpening {
        name: "crashes",
        title: "Most servers down",
        pair: "Replicated and Raft",
        stores: ["replicated", "raft"],
        schedule: r#"
            crash Tokyo
            crash Lima
            say "Two of three servers have crashed in both stores."
            task "Is one server enough?"
            goal Alice ok
            Alice: put cart=tea  expect ok"#,
    },
    ComparisonOpening {
        name: "slow",
        title: "A slow server",
        pair: "Primary-backup and Raft",
        stores: ["primary-backup", "raft"],
        schedule: r#"
            slow Tokyo 100ms
            say "Tokyo needs 100 ms for each message in both stores."
            task "Which one has to wait for Tokyo?"
            goal Alice ok
            Alice: put cart=tea  expect ok"#,
    },
    ComparisonOpening {
        name: "lossy",
        title: "Lossy links",
        pair: "Replicated and Raft",
        stores: ["replicated", "raft"],
        schedule: r#"
            links loss=15%
            say "Both stores lose 15% of their messages."
            say "Put and read a few times, and compare the times.""#,
    },
];

/// Returns the opening with this name, or the first one if the name is empty. Returns `None` if there is no such
/// opening, or if the catalog lacks one of its stores.
pub(super) fn start(name: &str, catalog: &Catalog) -> Option<Start> {
    let opening = OPENINGS
        .iter()
        .find(|opening| opening.name == name || name.is_empty())?;
    opening.start(catalog)
}

/// Finds the opening that two runs have begun with, so that a link keeps its task.
pub(super) fn recognize(first: &Recording, second: &Recording, catalog: &Catalog) -> Option<Rc<Opening>> {
    let has_same_stores = |opening: &&ComparisonOpening| {
        let names = opening.stores.map(|store| store.split(' ').next());
        names == [first, second].map(|run| Some(run.config.name()))
    };
    let is_continued = |start: &Start| {
        let has_same_options = start.recording.config == first.config
            && start.second.as_ref().is_some_and(|run| run.config == second.config);
        has_same_options && first.inputs().starts_with(start.recording.inputs())
    };
    let mut starts = OPENINGS
        .iter()
        .filter(has_same_stores)
        .filter_map(|opening| opening.start(catalog));
    starts.find(is_continued)?.opening
}

impl ComparisonOpening {
    fn start(&self, catalog: &Catalog) -> Option<Start> {
        let [first, second] = self.stores;
        let text = format!("zoo {first}{SETUP}{}", self.schedule);
        let opening = Opening::from_schedule(Schedule::parse(&text, catalog).ok()?).ok()?;
        let start = Start::with_own_opening(opening);
        let store = Schedule::parse(&format!("zoo {second}"), catalog).ok()?.config;
        let second = second_run(&start.recording, store).ok()?;
        Some(start.versus(second))
    }
}
