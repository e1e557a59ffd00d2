//! Chooses the line of a store's source code to show beside the running cluster.
//!
//! Trace entries record the line that caused them. Many of them belong to heartbeats and other routine work, so
//! [`latest`] looks for a *notable* line: one at which a server left a mark, changed its data, or sent something new.
//! `code/code-element.js` then displays the function around that line.

use std::collections::BTreeMap;
use std::fmt::Write;

use kvs_draw::figure::is_redundant_mark;
use kvs_explain::describe;
use kvs_lesson::playthrough::Playthrough;
use kvs_lesson::scene::Scene;
use kvs_player::Player;
use kvs_process::options::OptionValue;
use kvs_process::process::{NodeId, SourceLine};
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use kvs_sim::schedule::CodeChoice;
use kvs_sim::{Replay, Trace, TraceEntry, TraceEvent};

use super::guide::GuidedPlayer;
use super::transcript::without_markup;

/// How many of the latest trace entries are searched for a source line that is worth showing.
const LOOKBACK_ENTRIES: usize = 6_000;
/// How many steps of a new run are simulated ahead to find the first source line that is worth showing.
const LOOKAHEAD_STEPS: u64 = 300;
/// Parts of the paths of the files that only connect a protocol to its clients and to the simulator.
const PLUMBING: [&str; 4] = ["kvs-process/", "/consensus/", "/replicated_log/mod.rs", "/proxy.rs"];

/// A line of code, and what it has done.
#[derive(Clone, Debug, PartialEq)]
pub struct ExecutedLine {
    /// The line.
    pub line: SourceLine,
    /// When it ran.
    pub time: Time,
    /// Its effect, in the words of the event log.
    pub description: String,
    /// Whether the line has not run yet, and was found by simulating ahead.
    pub is_upcoming: bool,
}

impl ExecutedLine {
    fn new(entry: &TraceEntry, player: &Player) -> Option<Self> {
        if !entry.line.is_known() {
            return None;
        }
        let description = without_markup(&describe(entry, player.names())?);
        Some(Self {
            line: entry.line,
            time: entry.time,
            description,
            is_upcoming: false,
        })
    }
}

/// Returns the line that sent a message, if the message is in flight or was sent at the current instant.
pub fn sending_line(player: &Player, id: Sequence) -> Option<ExecutedLine> {
    let in_flight = player.world().in_flight();
    if let Some((_, _, envelope)) = in_flight.iter().find(|(other, ..)| *other == id) {
        // The envelope records its source line, so rebuild the trace entry instead of searching for it.
        let event = TraceEvent::Sent {
            id,
            from: envelope.from,
            to: envelope.to,
            due: envelope.sent,
            message: envelope.message.clone(),
        };
        return ExecutedLine::new(
            &TraceEntry {
                time: envelope.sent,
                event,
                line: envelope.line,
            },
            player,
        );
    }

    let mut current_entries = player
        .trace()
        .iter()
        .rev()
        .take_while(|entry| entry.time == player.now());
    current_entries.find_map(|entry| match entry.event {
        TraceEvent::Sent { id: other, .. } | TraceEvent::Lost { id: other, .. } if other == id => {
            ExecutedLine::new(entry, player)
        }
        _ => None,
    })
}

/// Returns the source line to show at the current instant. This is usually the last line that did something notable, as
/// opposed to routine work such as heartbeats. At the start of a run, it is the first such line that will run.
pub fn latest(run: &GuidedPlayer) -> Option<ExecutedLine> {
    let player = &run.player;

    // While the user steps through a paused run, show the source line of every step, even of routine ones.
    let is_stepping = !player.is_playing() && run.playthrough().is_none() && !run.display.shows_code;
    if is_stepping && let Some(line) = last_step_line(player) {
        return Some(line);
    }

    let trace = player.trace();
    let recent = &trace[trace.len().saturating_sub(LOOKBACK_ENTRIES)..];
    if let Some(scene) = run.playthrough().map(Playthrough::scene)
        && let Some(CodeChoice::Handler(kind)) = &scene.header.code
        && let Some(line) = handler_lines(recent, player, kind)
            .pop()
            .or(run.display.chosen_code.clone())
    {
        return Some(line);
    }

    let find = |is_wanted: fn(&ExecutedLine) -> bool| {
        let line_of = |step: &[TraceEntry]| notable_line(step, run).filter(is_wanted);
        steps(recent)
            .rev()
            .find_map(line_of)
            .or_else(|| upcoming_line(player, &line_of))
    };
    find(|executed| !is_plumbing(executed.line))
        .or_else(|| find(|_executed| true))
        .or_else(|| recent.iter().rev().find_map(|entry| ExecutedLine::new(entry, player)))
}

/// If the author of a scene has chosen a handler, returns the first of its lines that will run.
pub(super) fn chosen_in(scene: &Scene) -> Option<ExecutedLine> {
    let Some(CodeChoice::Handler(kind)) = &scene.header.code else {
        return None;
    };
    let (recording, end) = scene.first_run();
    let mut player = Player::at(recording.clone(), end);
    player.finish_seek();
    let first = handler_lines(player.trace(), &player, kind).into_iter().next()?;
    Some(ExecutedLine {
        is_upcoming: true,
        ..first
    })
}

/// Returns the kinds of messages whose handlers a scene of this run can show, in the order of their first arrival.
pub(super) fn handled_kinds(player: &Player) -> Vec<String> {
    let mut kinds = Vec::new();
    for (kind, _) in handlings(player.trace(), player) {
        if !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }
    kinds
}

fn handler_lines(trace: &[TraceEntry], player: &Player, wanted: &str) -> Vec<ExecutedLine> {
    let handlings = handlings(trace, player).into_iter().filter(|(kind, _)| kind == wanted);
    handlings
        .filter_map(|(_, entry)| ExecutedLine::new(entry, player))
        .collect()
}

/// Returns, for each message that a server has reacted to, its kind and the entry of the first reaction.
fn handlings<'a>(trace: &'a [TraceEntry], player: &Player) -> Vec<(String, &'a TraceEntry)> {
    // A reply that waits for the disk only leaves in a later step.
    let mut unanswered: BTreeMap<NodeId, String> = BTreeMap::new();
    let mut handlings = Vec::new();
    for entry in trace {
        let node = match &entry.event {
            TraceEvent::Delivered { to, message, .. } if player.config().is_server(*to) && !message.label().is_idle => {
                unanswered.insert(*to, message.kind().into());
                *to
            }
            TraceEvent::Delivered { to: node, .. } | TraceEvent::Fired { node, .. } => {
                unanswered.remove(node);
                continue;
            }
            TraceEvent::Sent { from: node, .. } | TraceEvent::Marked { node, .. } => *node,
            _ => continue,
        };
        if entry.line.is_known()
            && !is_plumbing(entry.line)
            && let Some(kind) = unanswered.remove(&node)
        {
            handlings.push((kind, entry));
        }
    }
    handlings
}

/// Whether a line only passes requests and replies between a protocol and its clients.
fn is_plumbing(line: SourceLine) -> bool {
    let (file, _) = line.location().unwrap_or_default();
    PLUMBING.iter().any(|path| file.contains(path))
}

/// Returns the first source line recorded for the latest step, if that step happened at the current instant.
fn last_step_line(player: &Player) -> Option<ExecutedLine> {
    player
        .last_step_entries()
        .iter()
        .filter(|entry| entry.time == player.now())
        .find_map(|entry| ExecutedLine::new(entry, player))
}

/// Simulates ahead in a run that has just begun, and returns the first line that `line_of` finds. This gives the reader
/// code to look at from the start.
fn upcoming_line(player: &Player, line_of: &dyn Fn(&[TraceEntry]) -> Option<ExecutedLine>) -> Option<ExecutedLine> {
    if player.progress() > LOOKAHEAD_STEPS {
        return None;
    }

    let recording = player.recording();
    let mut replay = Replay::new(recording, &mut ());
    let mut trace = Trace::default();
    while replay.progress() < LOOKAHEAD_STEPS && replay.step(recording, &mut trace) {
        if let Some(line) = steps(trace.entries()).find_map(line_of) {
            return Some(ExecutedLine {
                is_upcoming: true,
                ..line
            });
        }
        trace.truncate(0);
    }
    None
}

/// Splits a trace into steps. A step is one cause, such as a delivery or a timer, followed by its effects.
fn steps(trace: &[TraceEntry]) -> impl DoubleEndedIterator<Item = &[TraceEntry]> {
    use TraceEvent::{Lost, Marked, Sent, ToOutside};
    trace.chunk_by(|_, next| matches!(next.event, Sent { .. } | Lost { .. } | Marked { .. } | ToOutside { .. }))
}

/// Returns the source line to show for `step`: one at which a server left a mark, changed its data, or sent a message
/// that isn't routine. Ignores hidden nodes and messages.
fn notable_line(step: &[TraceEntry], run: &GuidedPlayer) -> Option<ExecutedLine> {
    let is_hidden = |name: &str| run.display.hidden.iter().any(|hidden| hidden == name);
    let is_shown = |node: NodeId| run.player.config().is_server(node) && !is_hidden(run.player.names().name(node));

    // The reply to a periodic message, such as a heartbeat, is routine too.
    let routine_from = match &step.first()?.event {
        TraceEvent::Delivered { from, message, .. } if message.is_periodic() => Some(*from),
        _ => None,
    };
    let is_notable = |entry: &&TraceEntry| match &entry.event {
        TraceEvent::Sent { from, to, message, .. } | TraceEvent::Lost { from, to, message, .. } => {
            let is_routine = message.is_periodic() || routine_from == Some(*to);
            !is_routine && is_shown(*from) && !is_hidden(run.player.names().name(*to)) && !is_hidden(&message.kind())
        }
        TraceEvent::Marked { node, mark, .. } => is_shown(*node) && !is_redundant_mark(run.player.config(), *mark),
        TraceEvent::Delivered { to: node, .. } | TraceEvent::Fired { node, .. } => is_shown(*node),
        _ => false,
    };

    // Search the step's marks before its other entries, because a mark shows a decision of the server, such as skipping
    // a rule that is switched off.
    let marks = step
        .iter()
        .filter(|entry| matches!(entry.event, TraceEvent::Marked { .. }));
    marks
        .chain(step)
        .filter(is_notable)
        .find_map(|entry| ExecutedLine::new(entry, &run.player))
}

/// Returns a line of text for each safety rule that is switched off: `option=value`, a space, and the option's help.
pub fn rules_off(run: &GuidedPlayer) -> String {
    // Naming the rule would give away the answer to a question that the scene has yet to ask.
    if run.playthrough().is_some_and(Playthrough::has_unanswered_question) {
        return String::new();
    }

    let mut lines = String::new();
    for (option, value) in run.player.config().changes() {
        if option.is_safety() && value != OptionValue::Switch(true) {
            // Writing to a string does not fail.
            let _ = writeln!(lines, "{}={value} {}", option.name, option.help);
        }
    }
    lines
}
