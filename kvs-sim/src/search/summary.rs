//! Says what a search without a failure has tested, and what it has not.

use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::OperationKind;
use kvs_process::process::Server;
use kvs_process::store::{Claim, ClusterConfig, Fault, Guarantee};

use crate::explore::{CheckTarget, Coverage, RandomRuns, Tally};
use crate::{Recording, Runner};

const HASH_ORDER: &str =
    "each run's seed chose the order of hash maps; a compiled test needs `BTreeMap` and `BTreeSet` to repeat its runs";

/// The runs and checks of a search that has passed. `Debug` prints the same lines as `Display`.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Summary {
    /// The guarantees that were tested, each with the number of runs that have tested it.
    pub guarantees: Vec<(Claim, u32)>,
    /// Whether invariants of the servers' states were checked.
    pub has_invariants: bool,
    /// The number of servers, whatever their role.
    pub servers: u32,
    /// The kinds of fault that have happened.
    pub faults: Vec<Fault>,
    /// The number of runs that count: each has tested a guarantee, if the search has any.
    pub runs: u32,
    /// The number of further runs, in which faults have ended all claims. They have tested only invariants, progress,
    /// and that no code panics.
    pub unclaimed: u32,
    /// The number of further runs in which a check could not decide, by the reason.
    pub undecided: BTreeMap<String, u32>,
    /// The number of requests in all runs.
    pub requests: u64,
    /// The number of those that got a reply that was no refusal.
    pub answered: u64,
    /// The number of requests in the runs without any fault.
    pub calm_requests: u64,
    /// The number of those that got no reply.
    pub calm_timeouts: u64,
    /// The number of messages that have arrived, at servers and at clients.
    pub messages: u64,
    /// The most writes in one run.
    pub most_writes: usize,
    /// The most servers that stayed down or cut off while the others made progress. None if that was not checked.
    pub served_without: Option<usize>,
    /// The number of runs in which progress was checked. In the others, the store has lost more than it must survive,
    /// or was too busy for the check.
    pub with_progress: u32,
    /// The elections, dropped entries and actions in all runs, and the rules that never applied.
    pub coverage: Coverage,
    /// The requests and checks that no run had.
    pub untested: Vec<Untested>,
    /// For a file that is interpreted: the number of its `#[test]` functions that have passed.
    pub passed_tests: usize,
    /// For such a file: whether it goes through a hash map, whose order has come from the seed of each run.
    pub has_hash_order: bool,
    /// For a saved run: whether it happened as it was saved.
    pub replayed: Option<Replayed>,
}

/// Something that a search has not tested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Untested {
    /// Its name, such as `deletes`.
    pub what: String,
    /// Why not, or how a programmer gets it tested.
    pub hint: String,
}

impl Untested {
    fn new(what: &str, hint: &str) -> Self {
        Self { what: what.into(), hint: hint.into() }
    }
}

/// Whether a saved run that passes has happened as it was saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replayed {
    /// Each event was the same as when the run was saved.
    AsSaved,
    /// The run no longer happens as it was saved, so runs near it were checked, too.
    Nearby,
}

impl Summary {
    /// Sums up the runs of a hunt.
    pub fn new(hunt: &RandomRuns, tally: &Tally) -> Self {
        let config = &hunt.config;
        let claims = if hunt.target == CheckTarget::Claims { config.own_claims() } else { Vec::new() };
        let mut guarantees = Vec::new();
        let mut untested = untested(hunt, tally);
        for guarantee in hunt.guarantees() {
            let claim = claims.iter().find(|claim| claim.guarantee == guarantee).cloned();
            match tally.tested.get(&guarantee) {
                _ if guarantee == Guarantee::Durability && hides_values(config) => {
                    untested.push(Untested::new("durability", "it needs `Process::values`"));
                }
                Some(&runs) => guarantees.push((claim.unwrap_or_else(|| Claim::new(guarantee, &[])), runs)),
                None => {
                    untested.push(Untested::new(
                        guarantee.title(),
                        "in every run, a fault voided it or the check was undecided",
                    ));
                }
            }
        }
        Self {
            guarantees,
            has_invariants: tally.has_invariants(hunt),
            servers: config.servers,
            faults: tally.faults.iter().filter(|fault| hunt.faults.contains(*fault)).collect(),
            runs: tally.counted(),
            unclaimed: tally.unclaimed,
            undecided: tally.undecided.clone(),
            calm_requests: tally.calm_requests,
            calm_timeouts: tally.calm_timeouts,
            requests: tally.requests,
            answered: tally.answered,
            messages: tally.messages,
            most_writes: tally.most_writes,
            served_without: tally.served_without,
            with_progress: tally.with_progress,
            coverage: tally.coverage.clone(),
            untested,
            passed_tests: config.custom.file.passed_tests,
            has_hash_order: config.custom.file.has_hash_order,
            replayed: None,
        }
    }

    /// Returns the clauses about an interpreted file, such as "3 tests of the file passed".
    pub fn file_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.passed_tests > 0 {
            notes.push(format!("{} of the file passed", count(self.passed_tests, "test")));
        }
        if self.has_hash_order {
            notes.push(HASH_ORDER.into());
        }
        notes
    }

    /// Lists what was checked, as in `Linearizable, invariants, progress with 1 server lost`.
    pub fn checked(&self) -> String {
        let mut checked = Vec::new();
        for (Claim { guarantee, ended_by }, runs) in &self.guarantees {
            // A search keeps the drift of clocks within what a claim allows.
            let ends = ended_by.iter().filter(|fault| self.faults.contains(fault) && **fault != Fault::Drift);
            let ends: Vec<&str> = ends.map(|fault| fault.name()).collect();
            let title = guarantee.title();
            checked.push(match ends.is_empty() {
                false => format!("{title} (in {} without {})", count(runs, "run"), ends.join(" or ")),
                true if *runs < self.runs => format!("{title} (in {})", count(runs, "run")),
                true => title.into(),
            });
        }
        checked.extend(self.has_invariants.then(|| "invariants".into()));
        if let Some(victims) = self.served_without {
            let lost =
                if victims == 0 { "all servers up".into() } else { format!("{} lost", count(victims, "server")) };
            let share = if self.with_progress < self.runs {
                format!(" (in {})", count(self.with_progress, "run"))
            } else {
                String::new()
            };
            checked.push(format!("progress with {lost}{share}"));
        }
        if checked.is_empty() { "only that no code panics".into() } else { checked.join(", ") }
    }

    /// Says that many requests have got no reply in the runs without a fault, if that is so. No guarantee forbids it.
    pub fn warning(&self) -> Option<String> {
        /// Some requests time out during the first election.
        const PERCENT_MAX: u64 = 20;
        let Self { calm_requests, calm_timeouts, .. } = *self;
        (calm_timeouts * 100 > calm_requests * PERCENT_MAX).then(|| {
            let percent = calm_timeouts * 100 / calm_requests;
            format!("{percent}% of the requests got no reply in the runs without any fault")
        })
    }

    /// Says which servers and faults the runs had.
    pub fn setting(&self) -> String {
        setting(self.servers, &self.faults.iter().map(|fault| fault.name()).collect::<Vec<_>>())
    }
}

/// Says which servers and faults a search had, as in `3 servers; faults: crash, partition`.
pub fn setting(servers: u32, faults: &[impl AsRef<str>]) -> String {
    let faults: Vec<&str> = faults.iter().map(AsRef::as_ref).collect();
    let faults = if faults.is_empty() { "none".into() } else { faults.join(", ") };
    format!("{}; faults: {faults}", count(servers, "server"))
}

fn count(number: impl fmt::Display, noun: &str) -> String {
    let number = number.to_string();
    format!("{number} {noun}{}", if number == "1" { "" } else { "s" })
}

fn untested(hunt: &RandomRuns, tally: &Tally) -> Vec<Untested> {
    let config = &hunt.config;
    let mut untested = Vec::new();
    let mut add = |what: &str, hint: &str| untested.push(Untested::new(what, hint));
    for test in &config.custom.file.skipped_tests {
        add(&test.description, &test.reason);
    }
    if tally.served_without.is_none() {
        let hint = match hunt.demanded_progress() {
            _ if !config.has_clients() && hunt.checks_progress => "see `Servers::eventually`",
            _ if config.protocol.survives(config).is_none() => "the store promises none; see `Servers::surviving`",
            Err(why) => why.as_str(),
            Ok(_) => "every run lost more than the store must survive",
        };
        add("progress", hint);
    }
    if !config.has_clients() {
        return untested;
    }
    if hunt.guarantees().is_empty() {
        add("replies", "no guarantee was checked");
    }
    if !tally.has_deletes && config.custom.specification.is_none() && config.workload().has_keys() {
        add(
            "deletes",
            if config.takes(OperationKind::Delete) {
                "none was sent"
            } else {
                "the store takes none; see `Servers::with_deletes()`"
            },
        );
    }
    if config.client.retries == 0 {
        add("retries", "see the option `retries`");
    }
    untested
}

fn hides_values(config: &ClusterConfig) -> bool {
    let runner = Runner::new(Recording::new(config.clone(), 0), &mut ());
    config.server_ids().any(|server| runner.world().node(server).as_server().is_some_and(Server::hides_values))
}

impl fmt::Debug for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.replayed {
            Some(Replayed::AsSaved) => "the run happened as it was saved: ",
            Some(Replayed::Nearby) => "the run no longer happens as it was saved, so runs near it were tried: ",
            None => "",
        })?;
        write!(f, "no failure in {}", count(self.runs, "run"))?;
        if self.requests > 0 {
            write!(f, ", in which {} of {} requests were answered", self.answered, self.requests)?;
            write!(f, "; the longest had {}", count(self.most_writes, "write"))?;
        } else {
            write!(f, ", in which {} arrived", count(self.messages, "message"))?;
        }
        if let Some(warning) = self.warning() {
            write!(f, "\n  but {warning}")?;
        }
        write!(f, "\n  checked: {}\n  {}", self.checked(), self.setting())?;
        for clause in self.coverage.clauses().into_iter().chain(self.file_notes()) {
            write!(f, "\n  {clause}")?;
        }
        if self.unclaimed > 0 {
            write!(f, "\n  not counted: {} in which a fault voided the guarantee", count(self.unclaimed, "run"))?;
        }
        for (reason, runs) in &self.undecided {
            write!(f, "\n  not counted: {} ({reason})", count(runs, "undecided run"))?;
        }
        self.untested.iter().try_for_each(|Untested { what, hint }| write!(f, "\n  not tested: {what} ({hint})"))
    }
}
