//! How often the page's search for a counterexample finds a safety option that is off. What the page promises follows
//! from the list in `searches.txt`.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;

use kvs_sim::explore::Hunt;

use crate::support::{catalog, parse_schedule};

const LIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/mutants/searches.txt");

/// The number of runs of each search in the list.
const RUNS: u64 = 1_000;

/// A search that finds something in so many of [`RUNS`] runs does so for any seeds.
const OFTEN: u64 = 10;

/// Safety options that change costs, and no guarantee.
const HARMLESS: [&str; 2] = ["misrouted", "lease"];

/// A line of the list: a store with a safety option off, and how many runs find that.
struct Search {
    store: String,
    /// With the checks of clients only, and with internal invariants.
    found: [u64; 2],
}

impl Search {
    fn of(line: &str) -> Self {
        let mut parts = line.split(" | ");
        let store = parts.next().expect("a store").to_owned();
        let mut count = || parts.next().and_then(|count| count.parse().ok()).expect("a number of runs");
        Self { store, found: [count(), count()] }
    }

    /// Returns the search as the page makes it.
    fn hunt(&self, watches_inside: bool) -> Hunt {
        let schedule = parse_schedule(&format!("zoo {}", self.store)).unwrap_or_else(|error| panic!("{error}"));
        Hunt { watches_inside, ..Hunt::new(schedule.config) }
    }
}

fn list() -> (String, Vec<Search>) {
    let text = fs::read_to_string(LIST).expect("the list");
    let (head, searches): (Vec<_>, Vec<_>) = text.lines().partition(|line| line.starts_with('#'));
    (head.join("\n"), searches.into_iter().map(Search::of).collect())
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn search_finds_what_the_list_says() {
    let (head, mut searches) = list();
    if std::env::var_os("KVS_BLESS").is_some() {
        let mut text = head + "\n";
        let named = std::env::var("KVS_MUTANT").unwrap_or_default();
        for search in searches.iter_mut().filter(|search| search.store.contains(&named)) {
            let found = |watches_inside| {
                let hunt = search.hunt(watches_inside);
                (1..=RUNS).filter(|seed| hunt.run_seen_by(*seed, &mut ()).is_some()).count() as u64
            };
            search.found = [found(false), found(true)];
        }
        for Search { store, found } in &searches {
            writeln!(text, "{store} | {} | {}", found[0], found[1]).expect("text grows");
        }
        fs::write(LIST, text).expect("the list can be written");
    }
    for search in &searches {
        for (count, watches_inside) in search.found.into_iter().zip([false, true]) {
            let hunt = search.hunt(watches_inside);
            let is_found = count < OFTEN || (1..=RUNS).any(|seed| hunt.run(seed).is_some());
            assert!(is_found, "{}: {count} of {RUNS} runs found it when the list was made", search.store);
        }
    }
}

/// The hint beside the page's search says that it mostly takes less than 1,000 runs if internal invariants are checked,
/// too, and that clients notice only about half of the mistakes that soon.
#[test]
fn search_keeps_the_promise_of_the_page() {
    let (_, searches) = list();
    let percent =
        |place: usize| searches.iter().filter(|search| search.found[place] > 0).count() * 100 / searches.len();
    let (by_clients, by_invariants) = (percent(0), percent(1));
    assert!((40..=60).contains(&by_clients) && by_invariants >= 75, "{by_clients} % and {by_invariants} %");
}

#[test]
fn every_safety_option_is_in_the_list() {
    let (_, searches) = list();
    let listed: BTreeSet<&str> = searches
        .iter()
        .flat_map(|search| search.store.split(' ').skip(1))
        .filter_map(|option| option.split('=').next())
        .collect();
    let safety = catalog().options().into_iter().filter(|option| option.group == "Safety").map(|option| option.name);
    // Without a journal, a store claims less, so the search has nothing to find.
    let safety = safety.filter(|name| *name != "journal");
    let missing: BTreeSet<&str> = safety.filter(|name| !listed.contains(name) && !HARMLESS.contains(name)).collect();
    assert!(missing.is_empty(), "add a line to searches.txt for each of {missing:?}");
    assert!(searches.iter().all(|search| catalog().stores().iter().any(|store| search.store.starts_with(store.name))));
}

/// The list also has options that the search never finds. Another test must catch these.
#[test]
fn every_safety_option_is_caught_by_a_test() {
    let name = |setting: &str| setting.split('=').next().unwrap_or_default().to_owned();
    let (_, searches) = list();
    let found = searches.iter().filter(|search| search.found[1] >= OFTEN);
    let mut caught: BTreeSet<String> = found.filter_map(|search| search.store.rsplit(' ').next()).map(name).collect();
    caught.extend(super::MUTANTS.into_iter().flatten().map(|mutant| mutant.off.0.to_owned()));
    caught.extend(super::rules::RULES.into_iter().filter_map(|(_, off)| off).map(name));
    // These tests run a schedule twice: after `{head}` alone, and with an option.
    caught.extend(include_str!("../paxos.rs").split("{head} ").skip(1).map(name));
    // A known run expects what breaks before its fix, and tests play all of them.
    for text in crate::known::schedules().values() {
        caught.extend(text.lines().filter_map(|line| line.strip_prefix("fix ")).map(name));
    }
    let safety = catalog().options().into_iter().filter(|option| option.group == "Safety").map(|option| option.name);
    let missing: BTreeSet<&str> = safety.filter(|name| !caught.contains(*name)).collect();
    assert_eq!(missing, HARMLESS.into(), "add a mutant or a schedule for each option that changes a guarantee");
}
