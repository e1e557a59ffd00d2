//! Chooses the line of a store's source code to show beside the running cluster.
//!
//! Many entries of a trace belong to heartbeats and other routine work, so [`latest`] looks for a *notable* line: one
//! at which a server left a mark, changed its data, or sent something new. `code/code-element.js` then displays the
//! function around that line.

use std::fmt::Write as _;

use kvs_draw::figure::is_redundant_mark;
use kvs_lesson::playthrough::Playthrough;
use kvs_player::Player;
use kvs_process::options::OptionValue;
use kvs_process::process::NodeId;
use kvs_sim::schedule::CodeChoice;
use kvs_sim::{TraceEntry, TraceEvent};

use super::code::{ExecutedLine, handler_lines, is_plumbing, steps, upcoming_line};
use super::guide::GuidedPlayer;

/// How many of the latest trace entries are searched for a source line that is worth showing.
const LOOKBACK_ENTRIES: usize = 6_000;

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

/// Returns the first source line recorded for the latest step, if that step happened at the current instant.
fn last_step_line(player: &Player) -> Option<ExecutedLine> {
    player
        .last_step_entries()
        .iter()
        .filter(|entry| entry.time == player.now())
        .find_map(|entry| ExecutedLine::new(entry, player))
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
