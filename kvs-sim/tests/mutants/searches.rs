//! The usual search finds each safety option that is off. What the page promises follows from `searches.txt`.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;

use kvs_sim::explore::CheckTarget;
use kvs_sim::search::{self, Limits, SearchVerdict, Shrinking};

use crate::known_seed::find_from;
use crate::support::{catalog, parse_schedule};

const LIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/mutants/searches.txt");

/// The runs of `kvs hunt`.
const RUNS: u32 = 10_000;
/// The runs within which the page says that most mistakes are found.
const SOON: u32 = 1_000;

/// Safety options that change costs, and no guarantee.
const HARMLESS: [&str; 2] = ["misrouted", "lease"];

/// Safety options that the usual search doesn't find. A schedule shows what each is for.
const TOO_RARE: [&str; 5] = [
    // It takes a lost disk, which ends the store's guarantee anyway.
    "generations",
    // These take one message that is held across two or more changes of the leader or of the shard map.
    "change-after-own-entry",
    "move-responses",
    "reads-start-round",
    "replies-by-term",
];

/// A line of the list: a store with a safety option off, and the first run that finds that.
struct Search {
    store: String,
    /// With the checks of clients only, within [`SOON`] runs.
    by_clients: Option<u32>,
    /// With internal invariants, too.
    by_invariants: Option<u32>,
}

impl Search {
    fn of(line: &str) -> Self {
        let mut parts = line.split(" | ");
        let store = parts.next().expect("a store").to_owned();
        let mut run = || parts.next().expect("a run, or a hyphen").parse().ok();
        Self {
            store,
            by_clients: run(),
            by_invariants: run(),
        }
    }

    /// The last option is the one that is off.
    fn option(&self) -> &str {
        self.store
            .rsplit(' ')
            .next()
            .and_then(|option| option.split('=').next())
            .unwrap_or_default()
    }

    /// Returns the usual search, which stops at its first failure.
    fn search(&self, watches_inside: bool) -> search::Search {
        let schedule = parse_schedule(&format!("zoo {}", self.store)).unwrap_or_else(|error| panic!("{error}"));
        let mut search = search::Search::new(schedule.config, CheckTarget::Claims, &[]);
        search.settings.checks_invariants = watches_inside;
        search::Search {
            shrinking: Shrinking::Off,
            runs_after_stall: 0,
            ..search
        }
    }

    fn first_failure(&self, watches_inside: bool, runs: u32) -> Option<u32> {
        let limits = Limits {
            runs: Some(runs),
            ..Limits::default()
        };
        match self.search(watches_inside).run_on_threads(limits, &mut |_| {}) {
            SearchVerdict::Failed { runs, .. } => Some(runs),
            SearchVerdict::Passed(_) | SearchVerdict::Invalid(_) => None,
        }
    }
}

fn list() -> (String, Vec<Search>) {
    let text = fs::read_to_string(LIST).expect("the list");
    let (head, searches): (Vec<_>, Vec<_>) = text.lines().partition(|line| line.starts_with('#'));
    (head.join("\n"), searches.into_iter().map(Search::of).collect())
}

/// Searches again for the lines that have `KVS_MUTANT` in them, or for all.
fn bless() {
    let (head, mut searches) = list();
    let named = std::env::var("KVS_MUTANT").unwrap_or_default();
    let mut text = head + "\n";
    for search in &mut searches {
        if search.store.contains(&named) && !TOO_RARE.contains(&search.option()) {
            search.by_invariants = search.first_failure(true, RUNS);
            // Invariants only make a run fail sooner.
            let may_be_soon = search.by_invariants.is_some_and(|run| run <= SOON);
            search.by_clients = may_be_soon.then(|| search.first_failure(false, SOON)).flatten();
        }
        let [by_clients, by_invariants] =
            [search.by_clients, search.by_invariants].map(|run| run.map_or_else(|| "-".into(), |run| run.to_string()));
        writeln!(text, "{} | {by_clients} | {by_invariants}", search.store).expect("text grows");
    }
    fs::write(LIST, text).expect("the list can be written");
}

#[test]
fn the_usual_search_finds_each_option() {
    if std::env::var_os("KVS_BLESS").is_some() {
        bless();
    }
    let mut missed = Vec::new();
    for search in list().1.iter().filter(|search| !TOO_RARE.contains(&search.option())) {
        let hunt = search.search(true).settings;
        let known = search.by_invariants.unwrap_or(1).into();
        if find_from(&search.store, known, 1..=RUNS.into(), |seed| hunt.run(seed)).is_none() {
            missed.push(search.store.clone());
        }
    }
    assert_eq!(missed, [""; 0], "not found in {RUNS} runs");
}

/// The hint beside the page's search says that it mostly takes less than 1,000 runs if internal invariants are checked,
/// too, and that clients notice about two thirds of the mistakes that soon.
#[test]
fn search_keeps_the_promise_of_the_page() {
    let about_two_thirds = 58..=75;
    let most = 75;
    let (_, searches) = list();
    let percent = |first: fn(&Search) -> Option<u32>| {
        searches.iter().filter_map(first).filter(|run| *run <= SOON).count() * 100 / searches.len()
    };
    let by_clients = percent(|search| search.by_clients);
    let by_invariants = percent(|search| search.by_invariants);

    assert!(about_two_thirds.contains(&by_clients), "clients notice {by_clients}%");
    assert!(by_invariants >= most, "invariants notice only {by_invariants}%");
}

fn safety_options() -> impl Iterator<Item = &'static str> {
    catalog()
        .options()
        .into_iter()
        .filter(|option| option.group == "Safety")
        .map(|option| option.name)
}

#[test]
fn every_safety_option_is_in_the_list() {
    let (_, searches) = list();
    let listed: BTreeSet<&str> = searches
        .iter()
        .flat_map(|search| search.store.split(' ').skip(1))
        .filter_map(|option| option.split('=').next())
        .collect();

    // Without a journal, a store claims less, so the search has nothing to find.
    let safety = safety_options().filter(|name| *name != "journal");
    let missing: BTreeSet<&str> = safety
        .filter(|name| !listed.contains(name) && !HARMLESS.contains(name))
        .collect();
    assert!(missing.is_empty(), "add a line to searches.txt for each of {missing:?}");
}

#[test]
fn every_line_of_the_list_names_a_store() {
    let (_, searches) = list();
    for search in searches {
        let is_known = catalog()
            .stores()
            .iter()
            .any(|store| search.store.starts_with(store.name));
        assert!(is_known, "unknown store: {}", search.store);
    }
}

/// The list also has options that the search never finds. Another test must catch these.
#[test]
fn every_safety_option_is_caught_by_a_test() {
    let name = |setting: &str| setting.split('=').next().unwrap_or_default().to_owned();
    let (_, searches) = list();
    let found = searches.iter().filter(|search| search.by_invariants.is_some());
    let mut caught: BTreeSet<String> = found.map(|search| search.option().into()).collect();
    caught.extend(
        super::MUTANTS
            .into_iter()
            .flatten()
            .map(|mutant| mutant.off.0.to_owned()),
    );
    caught.extend(super::rules::RULES.into_iter().filter_map(|(_, off)| off).map(name));
    // A known run expects what breaks before its fix, and tests play all of them.
    for text in crate::known::schedules().values() {
        caught.extend(text.lines().filter_map(|line| line.strip_prefix("fix ")).map(name));
    }

    let missing: BTreeSet<&str> = safety_options().filter(|name| !caught.contains(*name)).collect();
    assert_eq!(
        missing,
        HARMLESS.into(),
        "add a mutant or a schedule for each option that changes a guarantee"
    );
}
