//! Describes a failing run in a few numbered steps, which we call its *story*.
//!
//! A story mentions the faults, what clients see, how servers change, and where a safety rule that is switched off
//! would have acted. It works for any protocol, because it only reads the [status](kvs_process::status::ServerStatus)
//! and the data of servers. **Each sentence says what happens, and none says why the run fails.** A [`Report`] adds
//! what is wrong and what prevents it. Shrink a run first, or its story will be long.
//!
//! There are two kinds of stories:
//!
//! - For an ordinary timed run, `collector` replays the run and gathers `facts`, and `steps` joins these into steps.
//!   Heartbeats, acknowledgments and elections without a winner are left out.
//! - For a run of [moves](crate::moves), `moves` makes one step per move, with a text from `caption`. When the story is
//!   printed, `lines` merges the steps that are repetitive or unremarkable.

mod caption;
mod change;
mod collector;
mod data;
mod display;
mod facts;
mod fields;
mod lines;
mod logs;
mod messages;
mod moves;
mod naming;
mod repeats;
mod report;
mod rules;
mod servers;
mod snapshot;
mod steps;
mod words;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, SourceLine};
use kvs_process::store::Names;
use kvs_process::time::Time;
use serde::{Deserialize, Serialize};

use self::collector::CollectedFacts;
pub use self::data::contents;
use self::facts::{FactKind, StoryFact};
use self::lines::ShortForms;
use self::moves::MoveNarration;
use self::naming::Naming;
pub use self::report::Report;
use self::servers::ServerTracker;
pub use self::words::{entry_label, field_words};
use crate::check::explain::is_small;
use crate::explore::{Counterexample, first_violation};
use crate::moves::{Play, ReportedRun};
use crate::world::Moment;

/// The maximum number of steps that [`Story::if_short`] accepts.
const STEPS_MAX: usize = 100;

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
    /// Shorter versions of each step's text, which let `Display` merge several steps into one line. `None` if the story
    /// describes a timed run rather than a list of moves.
    short_forms: Option<Vec<ShortForms>>,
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
    /// The time of the step's first event.
    pub started_at: Time,
    /// The moment at which the step ends. Inputs of the next step can have the same moment, so use `progress` to replay
    /// exactly up to here.
    pub at: Moment,
    /// The number of events and inputs up to the end of the step: see [`Replay::progress`](crate::Replay::progress).
    pub progress: u64,
    /// The source line at which a disabled safety rule would have acted in this step.
    pub missed_rule_line: Option<SourceLine>,
}

impl Story {
    /// Describes the timed run of a counterexample, up to its violation.
    pub fn new(counterexample: &Counterexample) -> Self {
        let naming = Naming::new(&counterexample.recording);
        let names = Names::new(&counterexample.recording.config);
        let CollectedFacts {
            facts,
            messages,
            servers,
        } = collector::collect(counterexample, &names);
        let steps = steps::from_facts(&facts, &names);
        let culprit = find_culprit(&facts, &steps, counterexample);

        let mut story = Self {
            steps,
            messages,
            servers,
            culprit,
            short_forms: None,
            naming,
        };
        story.replace_node_ids();
        story
    }

    /// Like [`Self::new`], but returns `None` unless the run [is small](is_small) and its story has few steps. Use this
    /// for runs that may not have been shrunk.
    pub fn if_short(counterexample: &Counterexample) -> Option<Self> {
        if !is_small(&counterexample.recording, counterexample.at) {
            return None;
        }
        let story = Self::new(counterexample);
        (story.steps.len() <= STEPS_MAX).then_some(story)
    }

    /// Describes the run of a search, whether it is timed or made of moves.
    pub fn from_reported(run: &ReportedRun) -> Self {
        match run.play() {
            Some(play) => Self::from_checked_moves(&play, 0, Some(run.counterexample.at)),
            None => Self::new(&run.counterexample),
        }
    }

    /// Describes a run of moves. Replays the run with the store's checks to find the move at which it fails, if any.
    ///
    /// In a puzzle, the first `setup_len` moves are made before the reader takes over, so the story prefers to blame a
    /// later move. For other runs, pass 0.
    pub fn from_moves(play: &Play, setup_len: usize) -> Self {
        let checks_invariants = true;
        let found = first_violation(play.runner().recording(), play.runner().now(), checks_invariants);
        Self::from_checked_moves(play, setup_len, found.map(|found| found.at))
    }

    /// Like `from_moves`, but doesn't check the run. The caller passes the time of the failure as `fails_at`, or `None`
    /// if the run doesn't fail.
    pub fn from_checked_moves(play: &Play, setup_len: usize, fails_at: Option<Time>) -> Self {
        let config = play.runner().config();
        let naming = Naming::new(play.runner().recording());
        let names = Names::new(config);
        let MoveNarration {
            steps,
            short_forms,
            culprit,
            messages,
        } = moves::narrate(play, setup_len, fails_at, &names);

        let world = play.runner().world();
        let tracker = ServerTracker::new(world, config, &names);
        let running = config.server_ids().filter(|server| world.is_up(*server));
        let servers = running
            .map(|server| format!("{}: {}", names.name(server), tracker.summary(server)))
            .collect();

        let mut story = Self {
            steps,
            messages,
            servers,
            culprit,
            short_forms: Some(short_forms),
            naming,
        };
        story.replace_node_ids();
        story
    }

    /// Replaces node IDs such as `NodeId(0)` in `text` with the names that the story uses for those nodes.
    pub fn with_names(&self, text: &str) -> String {
        self.naming.apply(text)
    }

    fn replace_node_ids(&mut self) {
        let step_texts = self.steps.iter_mut().map(|step| &mut step.text);
        for text in step_texts.chain(&mut self.messages).chain(&mut self.servers) {
            *text = self.naming.apply(text);
        }
    }
}

/// Blames the last step of a timed run in which a disabled rule would have acted. Without such a step, blames the final
/// step, provided that the violation names a node.
fn find_culprit(facts: &[StoryFact], steps: &[StoryStep], counterexample: &Counterexample) -> Option<Culprit> {
    for fact in facts.iter().rev() {
        if let FactKind::Unguarded { server, mark, .. } = fact.kind
            && let Some(step) = steps.iter().position(|step| step.progress >= fact.event_number)
        {
            return Some(Culprit {
                step,
                node: server,
                action: Some(mark.0.into()),
            });
        }
    }
    let last_step = steps.len().checked_sub(1)?;
    Some(Culprit {
        step: last_step,
        node: counterexample.violation.node?,
        action: None,
    })
}
