//! Chooses the line of code that the page shows beside the picture. `code/code.js` shows its function.

use std::fmt::Write;

use kvs_draw::figure::is_plain;
use kvs_draw::player::Player;
use kvs_lesson::playthrough::Playthrough;
use kvs_process::options::OptionValue;
use kvs_process::process::{NodeId, SourceLine};
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use kvs_sim::{Replay, Trace, TraceEntry, TraceEvent, describe};

use super::guide::GuidedPlayer;

/// The most trace entries that are searched for a step that matters.
const ENTRIES_MAX: usize = 6_000;
/// The most steps that are simulated to find the first one that matters.
const AHEAD_MAX: u64 = 300;

/// A line of code, and what it has done.
#[derive(Clone, Debug)]
pub struct Ran {
    /// The line.
    pub line: SourceLine,
    /// When it ran.
    pub time: Time,
    /// Its effect, in the words of the event log.
    pub words: String,
    /// Whether the run has yet to get there.
    pub is_ahead: bool,
}

impl Ran {
    fn new(entry: &TraceEntry, player: &Player) -> Option<Self> {
        let words = entry.line.is_known().then(|| describe(entry, player.names()))??;
        Some(Self { line: entry.line, time: entry.time, words, is_ahead: false })
    }
}

/// Returns the line that has sent a message. None unless the message is in flight, or was sent at the present instant.
pub fn of_message(player: &Player, id: Sequence) -> Option<Ran> {
    let in_flight = player.world().in_flight();
    if let Some((_, _, envelope)) = in_flight.iter().find(|(other, ..)| *other == id) {
        let (from, to, message) = (envelope.from, envelope.to, envelope.message.clone());
        let what = TraceEvent::Sent { id, from, to, due: envelope.sent, message };
        return Ran::new(&TraceEntry { time: envelope.sent, what, line: envelope.line }, player);
    }
    let mut present = player.trace().iter().rev().take_while(|entry| entry.time == player.now());
    present.find_map(|entry| match entry.what {
        TraceEvent::Sent { id: other, .. } | TraceEvent::Lost { id: other, .. } if other == id => {
            Ran::new(entry, player)
        }
        _ => None,
    })
}

/// Returns the line of the last step that matters, or else of the first one that is still to come. A user who steps
/// through the run on its own page gets the line of each step. A figure shows a reply when it arrives.
pub fn latest(run: &GuidedPlayer) -> Option<Ran> {
    let (player, trace) = (&run.player, run.player.trace());
    let is_stepping = !player.is_playing() && run.reading.is_none() && !run.shows_code;
    let stepped = player.last_step().iter().filter(|entry| is_stepping && entry.time == player.now());
    let recent = &trace[trace.len().saturating_sub(ENTRIES_MAX)..];
    let mut present = recent.iter().rev().take_while(|entry| entry.time == player.now());
    let has_answered =
        present.any(|entry| matches!(entry.what, TraceEvent::Delivered { to, .. } if !player.config().is_server(to)));
    (stepped.filter_map(|entry| Ran::new(entry, player)).next())
        .or_else(|| last_reply(recent, run).filter(|_| run.shows_code && has_answered))
        .or_else(|| steps(recent).rev().find_map(|step| what_matters(step, run)))
        .or_else(|| ahead(run))
        .or_else(|| recent.iter().rev().find_map(|entry| Ran::new(entry, player)))
}

/// Returns the line that has sent the last message to a client.
fn last_reply(trace: &[TraceEntry], run: &GuidedPlayer) -> Option<Ran> {
    let is_reply = |entry: &&TraceEntry| match entry.what {
        TraceEvent::Sent { to, .. } => !run.player.config().is_server(to),
        _ => false,
    };
    Ran::new(trace.iter().rfind(is_reply)?, &run.player)
}

/// Returns the first line that matters in a run that has just begun, so that there is code to read from the start.
fn ahead(run: &GuidedPlayer) -> Option<Ran> {
    let recording = run.player.recording();
    if run.player.progress() > AHEAD_MAX {
        return None;
    }
    let (mut replay, mut trace) = (Replay::new(recording, &mut ()), Trace::default());
    while replay.progress() < AHEAD_MAX && replay.step(recording, &mut trace) {
        if let Some(ran) = steps(trace.entries()).find_map(|step| what_matters(step, run)) {
            return Some(Ran { is_ahead: true, ..ran });
        }
        trace.truncate(0);
    }
    None
}

/// Splits a trace into steps. Each begins with its cause.
fn steps(trace: &[TraceEntry]) -> impl DoubleEndedIterator<Item = &[TraceEntry]> {
    use TraceEvent::{Lost, Marked, Sent, Told};
    trace.chunk_by(|_, next| matches!(next.what, Sent { .. } | Lost { .. } | Marked { .. } | Told { .. }))
}

/// Returns the line at which a server leaves a mark, such as that of a rule that is off. Otherwise the first one at
/// which it changes its data or sends something new: no heartbeat, and no reply to one.
fn what_matters(step: &[TraceEntry], run: &GuidedPlayer) -> Option<Ran> {
    let is_hidden = |name: &str| run.hidden().iter().any(|hidden| hidden == name);
    let is_shown = |node: NodeId| run.player.config().is_server(node) && !is_hidden(run.player.names().name(node));
    let routine_from = match &step.first()?.what {
        TraceEvent::Delivered { from, message, .. } if message.is_periodic() => Some(*from),
        _ => None,
    };
    let matters = |entry: &&TraceEntry| match &entry.what {
        TraceEvent::Sent { from, to, message, .. } | TraceEvent::Lost { from, to, message, .. } => {
            let is_new = !message.is_periodic() && routine_from != Some(*to);
            is_new && is_shown(*from) && !is_hidden(run.player.names().name(*to)) && !is_hidden(&message.kind())
        }
        TraceEvent::Marked { node, mark, .. } => is_shown(*node) && !is_plain(run.player.config(), *mark),
        TraceEvent::Delivered { to: node, .. } | TraceEvent::Fired { node, .. } => is_shown(*node),
        _ => false,
    };
    let marks = step.iter().filter(|entry| matches!(entry.what, TraceEvent::Marked { .. }));
    marks.chain(step).filter(matters).find_map(|entry| Ran::new(entry, &run.player))
}

/// Returns a line for each safety rule that is switched off: `option=value`, a space, and the option's help. Empty
/// while finding the rule is the user's task.
pub fn rules_off(run: &GuidedPlayer) -> String {
    let mut lines = String::new();
    let is_secret = run.reading.as_ref().is_some_and(Playthrough::asks_later);
    for (option, value) in run.player.config().changes().filter(|_| !is_secret) {
        if option.group == "Safety" && value != OptionValue::Switch(true) {
            // Writing to a string does not fail.
            let _ = writeln!(lines, "{}={value} {}", option.name, option.help);
        }
    }
    lines
}
