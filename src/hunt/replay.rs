//! Saves a run that fails as text, and checks it again.
//!
//! The first line has the seed, the end and the options that a search has changed. Each further line has an input with
//! its moment. The last line is for a later version of the store, in which these inputs mean something else. All are
//! JSON.

use std::fmt::Display;

use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::edit::PacedScript;
use kvs_sim::explore::{Counterexample, Tally, first_found, stall_after};
use kvs_sim::search::Search;
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Runner, TraceHash};
use serde::{Deserialize, Serialize};

use crate::blueprint::ErasedStore;
use crate::guard::catch;
use crate::{Error, Failure, Replayed, Summary};

#[derive(Serialize, Deserialize)]
struct Head {
    seed: u64,
    until: Time,
    options: Vec<(String, String)>,
}

/// The last line of a saved run.
#[derive(Serialize, Deserialize)]
struct Tail {
    /// The hash of all events, which shows whether the run still happens.
    trace: u64,
    script: PacedScript,
}

struct SavedRun {
    recording: Recording,
    until: Time,
    tail: Tail,
}

/// How many runs are tried near one that no longer happens as it was saved.
const NEARBY_RUNS: u64 = 300;

pub(super) fn to_text(counterexample: &Counterexample, config: &ClusterConfig) -> serde_json::Result<String> {
    let Counterexample { recording, at, .. } = counterexample;
    let changes = recording.config.changes_since(config);
    let options = changes.map(|(option, value)| (option.name.into(), value.to_string())).collect();
    let mut text = serde_json::to_string(&Head { seed: recording.seed, until: *at, options })? + "\n";
    for input in recording.inputs() {
        text += &(serde_json::to_string(input)? + "\n");
    }
    let tail = Tail { trace: trace_hash(recording, *at), script: PacedScript::new(recording, *at) };
    Ok(text + &serde_json::to_string(&tail)? + "\n")
}

fn parse(text: &str, mut config: ClusterConfig) -> Result<SavedRun, Box<dyn std::error::Error>> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let head: Head = serde_json::from_str(lines.next().unwrap_or_default())?;
    let tail: Tail = serde_json::from_str(lines.next_back().unwrap_or_default())?;
    for (name, value) in &head.options {
        config.set(name, value)?;
    }
    config.validate()?;
    let inputs: Vec<(Moment, Input)> = lines.map(serde_json::from_str).collect::<Result<_, _>>()?;
    let mut recording = Recording::new(config, head.seed);
    recording.swap_tail(0, inputs);
    Ok(SavedRun { recording, until: head.until, tail })
}

fn trace_hash(recording: &Recording, until: Time) -> u64 {
    // A run that has failed because it never ends must not hang here.
    const STEPS_MAX: u32 = 100_000;
    let mut hash = TraceHash::default();
    let mut runner = Runner::new(recording.clone(), &mut hash);
    for _ in 0..STEPS_MAX {
        if !runner.has_step_by(until) {
            break;
        }
        runner.step(&mut hash);
    }
    hash.digest()
}

pub(super) fn check(text: &str, search: &Search, store: &ErasedStore) -> Result<Summary, Error> {
    let invalid = |why: &dyn Display| Error::Invalid(format!("this is no saved run of this store: {why}"));
    let SavedRun { recording, until, tail } = parse(text, search.hunt.config.clone()).map_err(|why| invalid(&why))?;
    let mut search = search.clone();
    search.hunt.config = recording.config.clone();
    let mut tally = Tally::default();
    check_run(&recording, until, &search, store, &mut tally)?;
    let is_as_saved = trace_hash(&recording, until) == tail.trace;
    if !is_as_saved {
        // With other latencies and timeouts, the same steps can take longer.
        let until = until + until.since(Time::ZERO).max(Span::from_secs(1));
        for offset in 0..NEARBY_RUNS {
            let play = || tail.script.play(&recording.config, recording.seed.wrapping_add(offset), until);
            check_run(&catch(play).map_err(|why| invalid(&why))?, until, &search, store, &mut tally)?;
        }
    }
    let mut summary = Summary::new(&search.hunt, &tally);
    summary.replayed = Some(if is_as_saved { Replayed::AsSaved } else { Replayed::Nearby });
    Ok(summary)
}

/// Checks one run, and counts it if it passes.
fn check_run(
    recording: &Recording,
    until: Time,
    search: &Search,
    store: &ErasedStore,
    tally: &mut Tally,
) -> Result<(), Error> {
    let mut checks = search.hunt.checks();
    if let Some(mut found) = first_found(&mut checks, recording, until) {
        found.recording.truncate(found.at.into());
        return Err(Failure::told(&found, search.allows_moves(), store));
    }
    if search.hunt.checks_progress
        && let Some(stall) = stall_after(recording, tally)
    {
        return Err(Failure::happened(&stall, store));
    }
    tally.add(&Runner::until(recording.clone(), until), &checks, &search.hunt.guarantees());
    Ok(())
}
