//! Runs thousands of random clusters with every safety option on: no guarantee and no invariant may break. Unlike those
//! of the default search, these runs have random options and damaged disks.
//!
//! `KVS_EFFORT=long` makes ten times as many runs. `KVS_SEED=4711 KVS_RUNS=100` adds 100 runs from that seed on, before
//! the usual ones. Those always take place, because the tests also check what they cover.

mod abd;
mod consensus;
mod coverage;
mod pairs;
mod primary_backup;
mod regressions;
mod replicated;
mod sharded;
mod sharded_logs;
mod single_server;
mod stores;

use std::panic::{AssertUnwindSafe, catch_unwind};

use kvs_process::process::Mark;
use kvs_search::explore::RequestMix;

use crate::effort::effort;
use crate::rig::{Coverage, Mix, Variety, report, simulate};

/// The mixes repeat after this many seeds.
const MIX_PERIOD: u64 = 16;

/// The random runs of one store.
struct Run {
    /// The name in the report.
    name: &'static str,
    kind: &'static str,
    /// Options with fixed values instead of random ones. Runs use the listed values in turn.
    options: &'static [(&'static str, &'static [&'static str])],
    /// Returns the mix of a seed.
    mix: fn(u64) -> Mix,
    /// Changes the requests of the mix.
    requests: fn(RequestMix) -> RequestMix,
    /// The usual number of runs.
    count: u64,
    /// The marks that the runs must reach.
    marks: &'static [Mark],
    /// Whether some read must return siblings.
    has_siblings: bool,
    /// Whether a full queue must lose some message.
    has_full_queues: bool,
}

impl Run {
    const fn of(name: &'static str, kind: &'static str) -> Self {
        Self {
            name,
            kind,
            options: &[],
            mix: mix_of,
            requests: |usual| usual,
            count: 160,
            marks: &[],
            has_siblings: false,
            has_full_queues: false,
        }
    }

    /// A combination of options that the random ones rarely have, but that some rules need. All clients use one key.
    const fn rare(name: &'static str, kind: &'static str) -> Self {
        Self {
            requests: |usual| RequestMix { keys: 1, ..usual },
            count: 100,
            ..Self::of(name, kind)
        }
    }

    /// Makes the runs, and returns what they have reached. Fails if one breaks something, or if they reach too little.
    fn check(&self) -> Result<Coverage, String> {
        let name = self.name;
        let mut coverage = Coverage::default();
        for seed in seeds(self.count) {
            self.simulate(seed, &mut coverage)
                .map_err(|failure| format!("{name} ({}), KVS_SEED={seed}: {failure}", self.kind))?;
        }

        // A search for an order of many concurrent operations can take too long, in about one run of 200. A small
        // sample may have two of those.
        if coverage.undecided.len() > seeds(self.count).count().div_ceil(200).max(2) {
            return Err(format!(
                "{name}: with these seeds, a check ran out of its budget: {:?}",
                coverage.undecided
            ));
        }

        let missing = self.missing_events(&coverage);
        if !missing.is_empty() {
            return Err(format!("{name}: no run had: {missing:#?}"));
        }
        Ok(coverage)
    }

    fn simulate(&self, seed: u64, coverage: &mut Coverage) -> Result<(), String> {
        let fixed = in_turn(self.options, seed / MIX_PERIOD);
        let mix = ((self.mix)(seed), Variety::All);
        let run = || simulate(self.kind, seed, &fixed, mix, self.requests, coverage);
        // A panic in a store wouldn't name the seed.
        let result = catch_unwind(AssertUnwindSafe(run)).map_err(|_| "the run panicked")?;
        result.map_err(|broken| report(&broken))
    }

    /// Returns the expected events that no run had. All stores must lose messages in each usual way.
    fn missing_events(&self, coverage: &Coverage) -> Vec<&'static str> {
        let marks = self
            .marks
            .iter()
            .map(|mark| mark.0)
            .filter(|mark| !coverage.marks.contains(mark));
        let losses = ["Random", "Cut", "Down", "Dropped"]
            .into_iter()
            .filter(|loss| !coverage.losses.contains(*loss));
        let mut missing: Vec<_> = marks.chain(losses).collect();
        if self.has_siblings && !coverage.siblings {
            missing.push("a read that returns siblings");
        }
        if self.has_full_queues && !coverage.losses.contains("Overload") {
            missing.push("a full queue");
        }
        missing
    }
}

fn all_runs() -> impl Iterator<Item = &'static Run> {
    let tables = [
        abd::RUNS,
        consensus::RUNS,
        pairs::RUNS,
        primary_backup::RUNS,
        replicated::RUNS,
        sharded::RUNS,
        sharded_logs::RUNS,
        single_server::RUNS,
    ];
    tables.into_iter().flatten()
}

/// Returns the usual mix. Three quarters are `Races`, which take a tenth of the time of the others, because they
/// have no final phase without faults.
fn mix_of(seed: u64) -> Mix {
    match seed % MIX_PERIOD {
        1 => Mix::Large,
        0 | 2 | 3 => Mix::Usual,
        _ => Mix::Races,
    }
}

fn number(name: &str) -> Option<u64> {
    let value = std::env::var(name).ok()?;
    Some(
        value
            .parse()
            .unwrap_or_else(|_| panic!("{name} must be a number, not `{value}`")),
    )
}

/// Returns the seeds that the environment asks for, and then the usual ones.
fn seeds(usual: u64) -> impl Iterator<Item = u64> {
    let seed = number("KVS_SEED");
    let runs = number("KVS_RUNS");
    let first = seed.unwrap_or(usual + 1);
    (first..first + runs.unwrap_or(seed.is_some().into())).chain(1..=effort(usual, 10 * usual))
}

/// Returns the combination of these values of options that has this place among all.
fn in_turn(options: &[(&'static str, &[&'static str])], mut place: u64) -> Vec<(&'static str, &'static str)> {
    let mut fixed = Vec::new();
    for (option, values) in options {
        let count = values.len() as u64;
        fixed.push((*option, values[usize::try_from(place % count).expect("few")]));
        place /= count;
    }
    fixed
}
