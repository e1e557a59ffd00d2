//! Tells a run that fails in a few steps: its faults, what clients see, how servers change, and where a rule that is
//! switched off would have acted. Heartbeats, acknowledgements and elections without a winner are left out.
//!
//! A run that is made of [moves](crate::moves) has a step for each of them. A [`Report`] puts the steps between what
//! is wrong and what prevents it.
//!
//! A story knows no protocol: it reads the [status](kvs_process::status::ServerStatus) of servers, or else their data.
//! **Each sentence says what happens, and none says why the run fails.** Shrink a run before it is told.

mod change;
mod facts;
mod logs;
mod messages;
mod moves;
mod naming;
mod passages;
mod repeats;
mod report;
mod servers;

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::process::{NodeId, SourceLine};
use kvs_process::store::Names;
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use self::facts::{Collected, Fact, Kind};
use self::moves::Told;
pub use self::moves::{field_words, token_words};
use self::naming::Naming;
use self::passages::{Outline, Passage, passages};
pub use self::report::Report;
use self::servers::Servers;
pub use self::servers::contents;
use crate::check::explain::is_small;
use crate::explore::{Counterexample, first_violation};
use crate::moves::Play;
use crate::words::{list, time};
use crate::world::Moment;

/// A step ends before an event that would make its text longer than this.
const STEP_LENGTH: usize = 105;
/// The longest time between two facts of one step.
const PAUSE_MAX: Span = Span::from_secs(2);
/// Of a story with more numbered lines, only the beginning and the end are printed.
const PASSAGES_MAX: usize = 64;
/// The most steps of a short story.
const STEPS_MAX: usize = 100;

/// A run in words. `Display` writes its numbered steps, and the servers at its end.
///
/// It tells several moves in one line if they repeat, or if they are ordinary and the story is long. Each keeps its
/// number.
#[derive(Clone, Debug)]
pub struct Story {
    /// The steps, in order. The last one ends with the run.
    pub steps: Vec<StoryStep>,
    /// For programmers: the last messages that made a server do something unusual, such as to drop entries, as `Debug`
    /// prints them.
    pub messages: Vec<String>,
    /// One line for each server at the end of the run.
    pub servers: Vec<String>,
    /// The step in which the run goes wrong, if that is known.
    pub culprit: Option<Culprit>,
    /// One for each step, if the steps are moves. Then their times mean nothing.
    outlines: Option<Vec<Outline>>,
    naming: Naming,
}

/// The step in which a rule that is off would have acted, or else the one in which a check fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Culprit {
    /// The index of the step.
    pub step: usize,
    /// The server that takes it.
    pub node: NodeId,
    /// What the server did without the rule, as a clause in the past tense.
    pub action: Option<String>,
}

impl Culprit {
    /// If a rule would have acted in up to this many moves, all of them are told. The culprit is the first one that is
    /// not in a puzzle's set-up.
    pub const SUSPECTS_MAX: usize = 3;
}

/// A part of a run, from the end of the previous step on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryStep {
    /// A few short sentences. Requests and the names of rules stand between backticks.
    pub text: String,
    /// The time of its first event.
    pub since: Time,
    /// The moment at which it ends. Inputs of the next step can have the same one, but not the same `progress`.
    pub at: Moment,
    /// The number of events and inputs up to its end: see [`Replay::progress`](crate::Replay::progress).
    pub progress: u64,
    /// The line at which a rule that is switched off would have acted in this step.
    pub rule: Option<SourceLine>,
}

impl Story {
    /// Tells the run of a counterexample, up to its violation.
    pub fn new(counterexample: &Counterexample) -> Self {
        let (naming, names) = (Naming::of(&counterexample.recording), Names::new(&counterexample.recording.config));
        let Collected { facts, mut messages, mut servers } = facts::collect(counterexample, &names);
        let mut steps = steps(&facts, &names);
        for text in steps.iter_mut().map(|step| &mut step.text).chain(&mut messages).chain(&mut servers) {
            *text = naming.apply(text);
        }
        let culprit = facts.iter().rev().find_map(|fact| {
            let Kind::Rule(_, node, mark) = fact.kind else { return None };
            let step = steps.iter().position(|step| step.progress >= fact.progress)?;
            Some(Culprit { step, node, action: Some(mark.0.into()) })
        });
        let culprit = culprit.or_else(|| {
            Some(Culprit { step: steps.len().checked_sub(1)?, node: counterexample.violation.node?, action: None })
        });
        Self { steps, messages, servers, culprit, outlines: None, naming }
    }

    /// Like [`Self::new`], for a run that may not be shrunk. None unless it [is small](is_small), and has few steps.
    pub fn if_short(counterexample: &Counterexample) -> Option<Self> {
        if !is_small(&counterexample.recording, counterexample.at) {
            return None;
        }
        Some(Self::new(counterexample)).filter(|story| story.steps.len() <= STEPS_MAX)
    }

    /// Tells a run that is made of moves. The first `set_up` of them prepare a puzzle.
    pub fn of_moves(play: &Play, set_up: usize) -> Self {
        let found = first_violation(play.runner().recording(), play.runner().now(), true);
        Self::of_play(play, set_up, found.map(|found| found.at))
    }

    /// Tells moves, of which the one at `failing` breaks something.
    pub fn of_play(play: &Play, set_up: usize, failing: Option<Time>) -> Self {
        let (store, world) = (play.runner().config(), play.runner().world());
        let (naming, names) = (Naming::of(play.runner().recording()), Names::new(store));
        let Told { mut steps, outlines, culprit, mut messages } = moves::tell(play, set_up, failing, &names);
        let at_the_end = Servers::new(world, store, &names);
        let running = store.server_ids().filter(|server| world.is_up(*server));
        let mut servers: Vec<String> = running.map(|server| at_the_end.summary(server, "")).collect();
        for text in steps.iter_mut().map(|step| &mut step.text).chain(&mut messages).chain(&mut servers) {
            *text = naming.apply(text);
        }
        Self { steps, messages, servers, culprit, outlines: Some(outlines), naming }
    }

    /// Replaces the IDs of nodes in another text about this run, such as `NodeId(0)`, by their names.
    pub fn with_names(&self, text: &str) -> String {
        self.naming.apply(text)
    }
}

impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (mut lines, mut lines_of_rules) = (Vec::new(), Vec::new());
        let passages = match &self.outlines {
            Some(outlines) => passages(&self.steps, outlines),
            None => (0..self.steps.len()).map(Passage::of_step).collect(),
        };
        let width = passages.iter().map(|passage| passage.numbers().len()).fold(3, usize::max);
        for passage in &passages {
            let step = &self.steps[passage.steps.start];
            let mut text = passage.text.as_ref().map_or_else(|| step.text.clone(), |text| self.with_names(text));
            if let Some((file, line)) = step.rule.and_then(SourceLine::place)
                && !lines_of_rules.contains(&(file, line))
            {
                text += &format!(" ({file}:{line})");
                lines_of_rules.push((file, line));
            }
            let time = if self.outlines.is_some() { String::new() } else { format!(" {:>8} ", time(step.since)) };
            lines.push(wrapped(&format!("{:>width$}.{time}", passage.numbers()), &text));
        }
        // The failure is at the end, and a report must fit on a screen.
        if lines.len() > PASSAGES_MAX {
            let middle = PASSAGES_MAX / 16..lines.len() - PASSAGES_MAX / 8;
            let count = passages[middle.end].steps.start - passages[middle.start].steps.start;
            lines.splice(middle, [format!("{:>width$}  {count} steps are left out here.", "…")]);
        }
        for (title, items) in [("Messages in full:", &self.messages), ("At the end:", &self.servers)] {
            if !items.is_empty() {
                lines.push(title.into());
                lines.extend(items.iter().map(|item| format!("  {item}")));
            }
        }
        f.write_str(&lines.join("\n"))
    }
}

/// Returns a text after a margin, broken between words.
fn wrapped(margin: &str, text: &str) -> String {
    const WIDTH: usize = 120;
    let (mut lines, mut column) = (String::from(margin), margin.len());
    for word in text.split(' ') {
        let length = 1 + word.chars().count();
        if column + length > WIDTH && column > margin.len() {
            column = margin.len();
            lines += &format!("\n{:column$}", "");
        }
        column += length;
        lines.extend([" ", word]);
    }
    lines
}

/// Puts facts into sentences, and those into steps. The facts of one event stay together.
fn steps(facts: &[Fact], names: &Names) -> Vec<StoryStep> {
    let (mut steps, mut start, mut previous) = (Vec::<StoryStep>::new(), 0, None);
    while start < facts.len() {
        let (first, mut text, mut end) = (&facts[start], String::new(), start);
        while end < facts.len() && (end == start || is_of_same_event(&facts[end - 1], &facts[end])) {
            let (sentence, used) = sentence(&facts[end..], names);
            text = joined(&text, &(sentence + "."), names);
            end += used;
        }
        let rule = facts[start..end].iter().find_map(Fact::rule);
        let last = &facts[end - 1];
        let step = StoryStep { text, since: first.at.time, at: last.at, progress: last.progress, rule };
        match steps.last_mut() {
            // A step ends where a rule is missing, so that a picture of its end shows that moment.
            Some(open) if open.rule.is_none() && previous.is_some_and(|previous| may_follow(previous, first)) => {
                let text = joined(&open.text, &step.text, names);
                if text.len() <= STEP_LENGTH {
                    *open = StoryStep { text, since: open.since, ..step };
                } else {
                    steps.push(step);
                }
            }
            _ => steps.push(step),
        }
        (start, previous) = (end, Some(last));
    }
    steps
}

/// A client's next call can begin in the event that ends its previous one.
fn is_of_same_event(one: &Fact, next: &Fact) -> bool {
    (one.progress, one.at) == (next.progress, next.at) && !matches!(next.kind, Kind::Call(..))
}

/// Whether a fact may be in the step of the previous one. Faults, calls and elections mostly begin a step.
fn may_follow(previous: &Fact, fact: &Fact) -> bool {
    match fact.kind {
        // A step shows only the time at which it begins.
        _ if fact.at.time.since(previous.at.time) > PAUSE_MAX => false,
        Kind::Fault => {
            matches!(previous.kind, Kind::Fault | Kind::Leader | Kind::Call(..) | Kind::Append { .. })
        }
        Kind::Call(..) => matches!(previous.kind, Kind::Fault | Kind::Leader | Kind::Call(..)),
        Kind::Leader => matches!(previous.kind, Kind::Fault),
        Kind::Repeated => matches!(previous.kind, Kind::Repeated),
        _ => true,
    }
}

/// Appends sentences to a text. Two simple ones about the same node become one: `S1 commits entry 1, and answers …`.
fn joined(text: &str, more: &str, names: &Names) -> String {
    let Some(open) = text.strip_suffix('.') else { return more.into() };
    let (last, next) = (open.rsplit(". ").next().unwrap_or(open), more.split(". ").next().unwrap_or(more));
    let is_simple = |sentence: &str| !sentence.contains(", ") && sentence.split(' ').nth(1) != Some("and");
    match (last.split_once(' '), more.split_once(' ')) {
        (Some((subject, _)), Some((same, rest)))
            if subject == same && names.node(subject).is_some() && is_simple(last) && is_simple(next) =>
        {
            format!("{open}, and {rest}")
        }
        _ => format!("{text} {more}"),
    }
}

/// Returns the sentence that begins with the first fact, and how many facts it tells.
fn sentence(facts: &[Fact], names: &Names) -> (String, usize) {
    let (first, next) = (&facts[0], facts.get(1));
    match (&first.kind, next.map(|next| (&next.kind, &next.text))) {
        (Kind::Call(id, to), Some((Kind::Append { request, server, short }, _)))
            if request == id && *to == Some(*server) =>
        {
            (format!("{}, which {short}", first.text), 2)
        }
        (Kind::Reply { request, short }, Some((Kind::Return(id), text))) if request == id => {
            (format!("{short}, and {text}"), 2)
        }
        (Kind::Copy(_), _) => {
            let server = |fact: &Fact| match fact.kind {
                Kind::Copy(server) if fact.text == first.text => Some(names.name(server).into()),
                _ => None,
            };
            let servers: Vec<String> = facts.iter().map_while(server).collect();
            let (count, stores) = (servers.len(), if servers.len() == 1 { "stores" } else { "store" });
            (format!("{} {stores} {}", list(servers), first.text), count)
        }
        _ => (first.text.clone(), 1),
    }
}
