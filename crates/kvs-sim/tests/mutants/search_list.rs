//! Reads and updates `searches.txt`, which records how soon the default search detects each disabled safety option.

use std::fmt::Write;
use std::fs;

use kvs_search::explore::CheckTarget;
use kvs_search::search::{Limits, Search, SearchVerdict, Shrinking};

use crate::support::parse_schedule;

const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/mutants/searches.txt");

/// The runs of `kvs hunt`.
pub(super) const RUNS: u32 = 10_000;
/// The runs within which the web page says that most mistakes are found.
pub(super) const PROMISED_RUNS: u32 = 1_000;

/// Safety options that the default search doesn't find. A schedule shows what each is for.
const TOO_RARE: [&str; 5] = [
    // It takes a lost disk, which ends the store's guarantee anyway.
    "generations",
    // These take one message that is held across two or more changes of the leader or of the shard map.
    "change-after-own-entry",
    "move-responses",
    "reads-start-round",
    "replies-by-term",
];

/// What a search checks.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Checks {
    ClientsOnly,
    WithInvariants,
}

/// A line of the list: a store with a safety option off, and the first run that detects that.
pub(super) struct Entry {
    /// The name of the store and its options. The last option is the one that is off.
    pub(super) store: String,
    /// With the checks of clients only, within [`PROMISED_RUNS`].
    pub(super) by_clients: Option<u32>,
    /// With internal invariants, too.
    pub(super) by_invariants: Option<u32>,
}

impl Entry {
    fn parse(line: &str) -> Self {
        let columns: Vec<&str> = line.split(" | ").collect();
        let [store, by_clients, by_invariants] = columns[..] else {
            panic!("expected three columns: {line}")
        };
        Self {
            store: store.to_owned(),
            by_clients: by_clients.parse().ok(),
            by_invariants: by_invariants.parse().ok(),
        }
    }

    pub(super) fn option_names(&self) -> Vec<&str> {
        self.store.split(' ').skip(1).map(option_name).collect()
    }

    pub(super) fn disabled_option(&self) -> &str {
        self.option_names().pop().expect("an option")
    }

    pub(super) fn is_too_rare(&self) -> bool {
        TOO_RARE.contains(&self.disabled_option())
    }

    /// Returns the default search, which stops at its first failure.
    pub(super) fn search(&self, checks: Checks) -> Search {
        let schedule = parse_schedule(&format!("zoo {}", self.store)).unwrap_or_else(|error| panic!("{error}"));
        let mut search = Search::new(schedule.config, CheckTarget::Claims, &[]);
        search.settings.checks_invariants = checks == Checks::WithInvariants;
        Search {
            shrinking: Shrinking::Off,
            runs_after_stall: 0,
            ..search
        }
    }

    fn first_failure(&self, checks: Checks, runs: u32) -> Option<u32> {
        let limits = Limits {
            runs: Some(runs),
            ..Limits::default()
        };
        match self.search(checks).run_on_threads(limits, &mut |_| {}) {
            SearchVerdict::Failed { runs, .. } => Some(runs),
            SearchVerdict::Passed(_) | SearchVerdict::Invalid(_) => None,
        }
    }
}

/// Returns the name in `name=value`.
pub(super) fn option_name(setting: &str) -> &str {
    setting.split_once('=').map_or(setting, |(name, _)| name)
}

pub(super) fn entries() -> Vec<Entry> {
    let text = fs::read_to_string(PATH).expect("the list");
    let entries: Vec<_> = text
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(Entry::parse)
        .collect();
    assert!(!entries.is_empty(), "{PATH} has no entries");
    entries
}

/// If `KVS_BLESS` is set, searches again for all entries, or for those that contain `KVS_MUTANT`.
pub(super) fn update_if_requested() {
    if std::env::var_os("KVS_BLESS").is_none() {
        return;
    }
    let filter = std::env::var("KVS_MUTANT").unwrap_or_default();
    let old = fs::read_to_string(PATH).expect("the list");
    let mut text: String = old.split_inclusive('\n').filter(|line| line.starts_with('#')).collect();
    for mut entry in entries() {
        if entry.store.contains(&filter) && !entry.is_too_rare() {
            entry.by_invariants = entry.first_failure(Checks::WithInvariants, RUNS);
            // Invariants only make a run fail sooner.
            entry.by_clients = match entry.by_invariants {
                Some(run) if run <= PROMISED_RUNS => entry.first_failure(Checks::ClientsOnly, PROMISED_RUNS),
                _ => None,
            };
        }
        let by_clients = column(entry.by_clients);
        let by_invariants = column(entry.by_invariants);
        writeln!(text, "{} | {by_clients} | {by_invariants}", entry.store).unwrap();
    }
    fs::write(PATH, text).expect("the list can be written");
}

fn column(run: Option<u32>) -> String {
    run.map_or_else(|| "-".into(), |run| run.to_string())
}
