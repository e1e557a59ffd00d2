//! Describes a failing run in a few numbered steps, which we call its *story*.
//!
//! A story mentions the faults, what clients see, how servers change, and where a safety rule that is switched off
//! would have acted. It works for any protocol, because it only reads the [status](kvs_process::status::ServerStatus)
//! and the data of servers. **Each sentence says what happens, and none says why the run fails.** An
//! [`Explanation`](crate::anomaly::Explanation) adds what is wrong and what prevents it. Shrink a run first, or its
//! story will be long.
//!
//! A story is about an ordinary timed run, or about a run of moves, with one step per move. For both,
//! `builder` records the run's events, `select` and `suspects` choose among them, and `lines` has them worded.

mod builder;
mod display;
mod lines;
mod repeats;
mod select;
mod suspects;

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::store::Names;
use kvs_process::time::Time;
use kvs_sim::check::{Property, Violation};
use kvs_sim::words::capitalize;
use kvs_sim::world::Moment;
use kvs_sim::{Input, Operation, Recording, Runner, Trace};
use serde::{Deserialize, Serialize};

use self::builder::{StoryBuilder, record};
use self::lines::StoryLine;
use crate::describe;
use crate::narrator::Naming;

/// The violation with which a timed run ends.
pub struct Failure<'a> {
    /// When it happens.
    pub at: Time,
    /// The violation that the story leads to.
    pub violation: &'a Violation,
    /// The operations that show it, if it is about what clients see.
    pub evidence: &'a [Operation],
}

/// A run in words. `Display` writes the numbered steps, followed by the final state of the servers.
#[derive(Clone, Debug)]
pub struct Story {
    /// The steps, in order. The last one ends with the run.
    pub steps: Vec<StoryStep>,
    /// The `Debug` text of the last messages that made a server do something unusual, such as dropping log entries.
    pub messages: Vec<String>,
    /// One line for each server at the end of the run.
    pub servers: Vec<String>,
    /// The step in which the run goes wrong, if that is known.
    pub culprit: Option<Culprit>,
    /// The steps as they are printed, where several may share a line.
    lines: Vec<StoryLine>,
    /// Whether to print times. In a run of moves, time stands still.
    is_timed: bool,
    naming: Naming,
}

/// The step to blame for a failure: where a disabled safety rule would have acted, or else where a check fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Culprit {
    /// The index of the step.
    pub step: usize,
    /// The server that takes the step.
    pub node: NodeId,
    /// What the server did that the disabled rule would have prevented, as a clause in the past tense. `None` if no
    /// rule is to blame.
    pub action: Option<String>,
    /// The property that this step breaks, such as `linearizability`, if no rule is to blame.
    pub broken: Option<String>,
}

impl Culprit {
    /// If a disabled safety rule would have acted in at most this many moves, the story points out all of them, and
    /// blames the first. In a puzzle, it prefers the first of them that the reader made.
    pub const SUSPECTS_MAX: usize = 3;
}

/// One numbered step of a story. It covers the run since the end of the previous step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryStep {
    /// A few short sentences. Requests and the names of rules are in backticks.
    pub text: String,
    /// The length of `text` without the sentence about a disabled rule, in bytes.
    event_length: usize,
    /// The moment at which the step ends. Inputs of the next step can have the same moment, so use `progress` to replay
    /// exactly up to here.
    pub at: Moment,
    /// The number of events and inputs up to the end of the step: see [`Replay::progress`](kvs_sim::Replay::progress).
    pub progress: u64,
    /// The source line at which a disabled safety rule would have acted in this step.
    pub missed_rule_line: Option<SourceLine>,
    /// The decisions that nodes state in this step, if it is a move.
    pub decisions: Vec<(NodeId, Mark)>,
}

impl StoryStep {
    fn new(text: String, at: Moment, progress: u64) -> Self {
        Self {
            event_length: text.len(),
            text,
            at,
            progress,
            missed_rule_line: None,
            decisions: Vec::new(),
        }
    }

    /// Returns the text without any mention of disabled rules, whose names would give a puzzle away.
    pub fn text_without_rules(&self) -> &str {
        &self.text[..self.event_length]
    }
}

/// Tells a run up to `until`, with the time of each event. Routine messages and timers are left out, unless
/// `is_complete`.
pub fn timeline(recording: &Recording, until: Time, is_complete: bool) -> Vec<(Time, String)> {
    // Under load, nodes have thousands of timers and open requests, so finding the cause of each step takes too long.
    if recording
        .inputs()
        .iter()
        .any(|(_, input)| matches!(input, Input::OpenTraffic(_)))
    {
        return timeline_without_causes(recording, until, is_complete);
    }
    StoryBuilder::new(&record(recording, until), recording).timeline(is_complete)
}

fn timeline_without_causes(recording: &Recording, until: Time, is_complete: bool) -> Vec<(Time, String)> {
    let mut trace = Trace::default();
    let mut runner = Runner::new(recording.clone(), &mut trace);
    while runner.has_step_by(until) {
        if let Some((at, input)) = runner.next_input() {
            trace.record_input(at.time, input);
        }
        runner.step(&mut trace);
    }

    let names = Names::new(&recording.config);
    let entries = trace
        .entries()
        .iter()
        .filter(|entry| is_complete || entry.is_key_event());
    entries
        .filter_map(|entry| Some((entry.time, capitalize(describe(entry, &names)?) + ".")))
        .collect()
}

impl Story {
    /// Describes a timed run, up to its failure.
    pub fn of_timed_run(recording: &Recording, failure: &Failure<'_>) -> Self {
        let recorder = record(recording, failure.at);
        StoryBuilder::new(&recorder, recording).timed(failure)
    }

    /// Describes a run of moves. `moves` has the time and the [steps](kvs_sim::Replay::progress) of each, and `failure`
    /// says when the run violates which property, if it does.
    ///
    /// In a puzzle, the first `setup_len` moves are made before the reader takes over, so the story prefers to blame a
    /// later move. For other runs, pass 0.
    pub fn of_moves(
        runner: &Runner,
        moves: &[(Time, Range<u64>)],
        setup_len: usize,
        failure: Option<(Time, Property)>,
    ) -> Self {
        let recorder = record(runner.recording(), runner.now());
        StoryBuilder::new(&recorder, runner.recording()).of_moves(moves, setup_len, failure)
    }

    /// Returns finer steps, each of which happens at one instant: the single events of a timed run, or else the moves.
    pub fn instants(&self) -> Vec<StoryStep> {
        if self.is_timed {
            self.lines.iter().flat_map(|line| line.rows.clone()).collect()
        } else {
            self.steps.clone()
        }
    }

    /// Replaces node IDs such as `NodeId(0)` in `text` with the names that the story uses for those nodes.
    pub fn with_names(&self, text: &str) -> String {
        self.naming.apply(text)
    }
}
