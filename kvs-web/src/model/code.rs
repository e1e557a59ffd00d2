//! Finds the lines of a store's source code that the entries of a trace record.

use std::collections::BTreeMap;

use kvs_explain::describe;
use kvs_lesson::scene::Scene;
use kvs_player::Player;
use kvs_process::process::{NodeId, SourceLine};
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use kvs_sim::schedule::CodeChoice;
use kvs_sim::{Replay, Trace, TraceEntry, TraceEvent};

use super::transcript::without_markup;

/// How many steps of a new run are simulated ahead to find the first source line that is worth showing.
const LOOKAHEAD_STEPS: u64 = 300;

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
    pub(super) fn new(entry: &TraceEntry, player: &Player) -> Option<Self> {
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

pub(super) fn handler_lines(trace: &[TraceEntry], player: &Player, wanted: &str) -> Vec<ExecutedLine> {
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

/// Simulates ahead in a run that has just begun, and returns the first line that `line_of` finds. This gives the reader
/// code to look at from the start.
pub(super) fn upcoming_line(
    player: &Player,
    line_of: &dyn Fn(&[TraceEntry]) -> Option<ExecutedLine>,
) -> Option<ExecutedLine> {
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
pub(super) fn steps(trace: &[TraceEntry]) -> impl DoubleEndedIterator<Item = &[TraceEntry]> {
    use TraceEvent::{Lost, Marked, Sent, ToOutside};
    trace.chunk_by(|_, next| matches!(next.event, Sent { .. } | Lost { .. } | Marked { .. } | ToOutside { .. }))
}

/// Parts of the paths of the files that only connect a protocol to its clients and to the simulator.
const PLUMBING: [&str; 4] = ["kvs-process/", "/consensus/", "/replicated_log/mod.rs", "/proxy.rs"];

/// Whether a line only passes requests and replies between a protocol and its clients.
pub(super) fn is_plumbing(line: SourceLine) -> bool {
    let (file, _) = line.location().unwrap_or_default();
    PLUMBING.iter().any(|path| file.contains(path))
}
