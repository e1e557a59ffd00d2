//! Summarizes a search that has found no failure.
//!
//! A pass only means as much as the runs have tested. So a [`Summary`] lists the checks and faults that the runs had,
//! the runs that don't count, and what was left [`Untested`].

use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::OperationKind;
use kvs_process::process::Server;
use kvs_process::store::{Claim, ClusterConfig, Fault, Guarantee};
use kvs_sim::check::can_judge;
use kvs_sim::{Recording, Runner};

use crate::explore::{CheckTarget, Coverage, RandomRuns, Tally};

const HASH_ORDER_NOTE: &str =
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
    /// The number of runs that count toward the pass. If the search checks guarantees, each of these runs has tested at
    /// least one.
    pub runs: u32,
    /// The number of runs that had faults under which the store claims no guarantee. They are not included in `runs`,
    /// and have only tested invariants, progress, and that no code panics.
    pub unclaimed: u32,
    /// The number of runs that a check could not decide, grouped by the reason. They are not included in `runs`.
    pub undecided: BTreeMap<String, u32>,
    /// The number of requests in all runs.
    pub requests: u64,
    /// The number of requests that got a reply other than a refusal.
    pub answered: u64,
    /// The number of requests in the runs without any fault.
    pub calm_requests: u64,
    /// The number of `calm_requests` that got no reply.
    pub calm_timeouts: u64,
    /// The number of messages that have arrived, at servers and at clients.
    pub messages: u64,
    /// The largest number of writes in a single run.
    pub most_writes: usize,
    /// The largest number of servers that stayed down or cut off while the others made progress. `None` if progress was
    /// not checked.
    pub served_without: Option<usize>,
    /// The number of runs in which progress was checked. In the other runs, the faults were worse than the store
    /// promises to survive, or the store was too busy for the check.
    pub with_progress: u32,
    /// What the runs have exercised inside the servers: counts of elections, dropped log entries and actions, and the
    /// safety rules that never came into play.
    pub coverage: Coverage,
    /// The kinds of request and the checks that were not part of any run.
    pub untested: Vec<Untested>,
    /// If the store is an interpreted file, the number of its `#[test]` functions that have passed.
    pub passed_tests: usize,
    /// Whether the store is an interpreted file that iterates over a hash map. The seed of each run has then chosen the
    /// iteration order.
    pub has_hash_order: bool,
    /// If a saved run was replayed, whether it still happened as it was saved.
    pub replayed: Option<Replayed>,
}

/// Something that a search has not tested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Untested {
    /// What was not tested, such as `deletes`.
    pub what: String,
    /// Why it was not tested, or how to get it tested.
    pub hint: String,
}

impl Untested {
    fn new(what: &str, hint: &str) -> Self {
        Self {
            what: what.into(),
            hint: hint.into(),
        }
    }
}

/// How a saved run was checked. After a change to the store, the same inputs may no longer lead to the same events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replayed {
    /// Each event was the same as when the run was saved.
    AsSaved,
    /// The run no longer happens as it was saved, so similar runs were checked, too.
    Nearby,
}

impl Summary {
    /// Summarizes the runs that were made with `settings` and counted in `tally`.
    pub fn new(settings: &RandomRuns, tally: &Tally) -> Self {
        let config = &settings.config;
        let mut guarantees = Vec::new();
        let mut untested = untested(settings, tally);
        for claim in settings.claims() {
            let title = claim.guarantee.title();
            let runs = tally.runs_that_tested(&claim);
            if !can_judge(claim.guarantee, config) {
                untested.push(Untested::new(title, "its check doesn't apply to this store's requests"));
            } else if claim.guarantee == Guarantee::Durability && hides_values(config) {
                untested.push(Untested::new("durability", "it needs `Process::values`"));
            } else if runs == 0 {
                let hint = "in every run, a fault voided it or the check was undecided";
                untested.push(Untested::new(title, hint));
            } else {
                guarantees.push((claim, runs));
            }
        }
        if tally.cut_short > 0 {
            let what = format!(
                "the end of {} for which the code was too slow",
                count(tally.cut_short, "run")
            );
            untested.push(Untested::new(&what, "each run has a budget of work"));
        }
        if skips_claimed_wipes(settings) {
            let hint = "a claim covers them: list `Fault::Wipe` in the claim, or add that fault to the search";
            untested.push(Untested::new("lost disks", hint));
        }
        for guarantee in settings.dropped_guarantees() {
            let hint = "with these options, the store doesn't claim it";
            untested.push(Untested::new(guarantee.title(), hint));
        }

        Self {
            guarantees,
            has_invariants: tally.has_invariants(settings),
            servers: config.servers,
            faults: tally
                .faults
                .iter()
                .filter(|fault| settings.faults.contains(*fault))
                .collect(),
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

    /// Returns the summary lines that only apply if the store is an interpreted source file, such as "3 tests of the
    /// file passed".
    pub fn file_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.passed_tests > 0 {
            notes.push(format!("{} of the file passed", count(self.passed_tests, "test")));
        }
        if self.has_hash_order {
            notes.push(HASH_ORDER_NOTE.into());
        }
        notes
    }

    /// Lists what was checked, as in `Linearizable, invariants, progress with 1 server lost`.
    pub fn checked(&self) -> String {
        let mut checked = Vec::new();
        for (claim, runs) in &self.guarantees {
            checked.push(self.describe_claim(claim, *runs));
        }
        if self.has_invariants {
            checked.push("invariants".into());
        }
        if let Some(lost_servers) = self.served_without {
            checked.push(self.describe_progress(lost_servers));
        }
        if checked.is_empty() {
            "only that no code panics".into()
        } else {
            checked.join(", ")
        }
    }

    /// Returns the title of the claimed guarantee. If only some runs could test it, adds how many, and which faults
    /// they had to be free of, as in "Linearizable (in 40 runs without crash)".
    fn describe_claim(&self, claim: &Claim, runs: u32) -> String {
        // Clock drift is not listed, because a search keeps it within what the claim allows.
        let voiding_faults: Vec<&str> = claim
            .ended_by
            .iter()
            .filter(|fault| self.faults.contains(fault) && **fault != Fault::Drift)
            .map(|fault| fault.name())
            .collect();

        let title = claim.guarantee.title();
        if !voiding_faults.is_empty() {
            format!(
                "{title} (in {} without {})",
                count(runs, "run"),
                voiding_faults.join(" or ")
            )
        } else if runs < self.runs {
            format!("{title} (in {})", count(runs, "run"))
        } else {
            title.into()
        }
    }

    fn describe_progress(&self, lost_servers: usize) -> String {
        let mut text = if lost_servers == 0 {
            "progress with all servers up".into()
        } else {
            format!("progress with {} lost", count(lost_servers, "server"))
        };
        if self.with_progress < self.runs {
            text += &format!(" (in {})", count(self.with_progress, "run"));
        }
        text
    }

    /// Returns a warning if many requests got no reply even in runs without faults. That is suspicious, although it
    /// breaks no guarantee.
    pub fn warning(&self) -> Option<String> {
        /// The share of timeouts that is tolerated, because some requests time out during the first election.
        const PERCENT_MAX: u64 = 20;

        if self.calm_timeouts * 100 <= self.calm_requests * PERCENT_MAX {
            return None;
        }
        let percent = self.calm_timeouts * 100 / self.calm_requests;
        Some(format!(
            "{percent}% of the requests got no reply in the runs without any fault"
        ))
    }

    /// Says which servers and faults the runs had.
    pub fn setting(&self) -> String {
        let faults: Vec<_> = self.faults.iter().map(|fault| fault.name()).collect();
        describe_setting(self.servers, &faults)
    }
}

/// Says which servers and faults a search had, as in `3 servers; faults: crash, partition`.
pub fn describe_setting(servers: u32, faults: &[impl AsRef<str>]) -> String {
    let faults: Vec<&str> = faults.iter().map(AsRef::as_ref).collect();
    let faults = if faults.is_empty() {
        "none".into()
    } else {
        faults.join(", ")
    };
    format!("{}; faults: {faults}", count(servers, "server"))
}

/// Formats a number with its noun, as in `1 run` or `2 runs`.
fn count(number: impl fmt::Display, noun: &str) -> String {
    let number = number.to_string();
    format!("{number} {noun}{}", if number == "1" { "" } else { "s" })
}

/// Lists what the runs have not tested, other than individual guarantees.
fn untested(settings: &RandomRuns, tally: &Tally) -> Vec<Untested> {
    let config = &settings.config;
    let mut untested = Vec::new();
    let mut add = |what: &str, hint: &str| untested.push(Untested::new(what, hint));
    for test in &config.custom.file.skipped_tests {
        add(&test.description, &test.reason);
    }
    if tally.served_without.is_none() {
        add("progress", progress_hint(settings));
    }
    if !config.has_clients() {
        return untested;
    }

    if settings.guarantees().is_empty() {
        add("replies", "no guarantee was checked");
    }
    if !tally.has_deletes && config.custom.specification.is_none() && config.workload().has_keys() {
        let hint = if config.supports(OperationKind::Delete) {
            "none was sent"
        } else {
            "the store takes none; see `Servers::with_deletes()`"
        };
        add("deletes", hint);
    }
    if config.client.retries == 0 {
        add("retries", "see the option `retries`");
    }
    untested
}

/// Whether the store claims a guarantee even after a lost disk, which most searches don't inject.
fn skips_claimed_wipes(settings: &RandomRuns) -> bool {
    // A server that loses its disk also crashes.
    let survives_wipes =
        |claim: &Claim| !claim.ended_by.contains(&Fault::Wipe) && !claim.ended_by.contains(&Fault::Crash);
    settings.target == CheckTarget::Claims
        && !settings.faults.contains(Fault::Wipe)
        && settings.claims().iter().any(survives_wipes)
}

/// Explains why no run has checked progress.
fn progress_hint(settings: &RandomRuns) -> &'static str {
    let config = &settings.config;
    if !config.has_clients() && settings.checks_progress {
        "see `Servers::eventually`"
    } else if config.protocol.survives(config).is_none() {
        "the store promises none; see `Servers::surviving`"
    } else if let Err(reason) = settings.demanded_progress() {
        reason.as_str()
    } else {
        "every run lost more than the store must survive"
    }
}

/// Whether any server doesn't expose its stored values, which the durability check needs.
fn hides_values(config: &ClusterConfig) -> bool {
    let runner = Runner::new(Recording::new(config.clone(), 0), &mut ());
    config.server_ids().any(|server| {
        runner
            .world()
            .node(server)
            .as_server()
            .is_some_and(Server::hides_values)
    })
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
            write!(
                f,
                ", in which {} of {} requests were answered",
                self.answered, self.requests
            )?;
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
            write!(
                f,
                "\n  not counted: {} in which a fault voided the guarantee",
                count(self.unclaimed, "run")
            )?;
        }
        for (reason, runs) in &self.undecided {
            write!(f, "\n  not counted: {} ({reason})", count(runs, "undecided run"))?;
        }
        for Untested { what, hint } in &self.untested {
            write!(f, "\n  not tested: {what} ({hint})")?;
        }
        Ok(())
    }
}
