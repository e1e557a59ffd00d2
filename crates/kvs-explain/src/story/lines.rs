//! Words the steps of a story, and merges some of them, so that a report fits on a screen.
//!
//! There are two ways to merge. Steps that repeat are *counted*. If a story of moves is still long after that, ordinary
//! moves are *summarized* by their effects, without their messages.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::status::ServerRole;
use kvs_sim::world::Moment;

use super::StoryStep;
use super::repeats::{Repeatable, find_repetitions, without_digits};
use super::select::RecordedRun;
use crate::events::{Change, Excerpt, LogVerb, Trigger};
use crate::narrator::Narrator;

/// Moves are only summarized if the story would otherwise have more lines than this.
const SHORT_STORY_LINES: usize = 8;
/// The most characters in a summary, chosen so that it fits on one line after the step numbers.
const SUMMARY_LENGTH_MAX: usize = 112;

/// A step of a story before it is worded.
#[derive(Clone)]
pub(super) struct Draft {
    pub(super) excerpts: Vec<Excerpt>,
    /// Whether the step may be important for the failure, so that it must not be merged with others.
    pub(super) is_key: bool,
    pub(super) is_move: bool,
}

/// A numbered item of a printed story, which covers one or more consecutive steps.
#[derive(Clone, Debug)]
pub(super) struct StoryLine {
    pub(super) steps: Range<usize>,
    /// What each node does at each instant.
    pub(super) rows: Vec<StoryStep>,
}

impl Draft {
    pub(super) fn rows(&self, narrator: &Narrator<'_>) -> Vec<StoryStep> {
        let mut rows = Vec::new();
        let is_one_row = |one: &Excerpt, next: &Excerpt| {
            one.step.at.time == next.step.at.time && (self.is_move || one.step.node == next.step.node)
        };
        for excerpts in self.excerpts.chunk_by(is_one_row) {
            let text = narrator.tell(excerpts);
            if let Some(last) = excerpts.last().filter(|_| !text.is_empty()) {
                rows.push(StoryStep::new(text, last.step.at, last.step.progress));
            }
        }
        rows
    }

    /// Returns `None` if the step changes a log, a leader or a value, which is too important to be only counted.
    fn to_repeatable(&self, narrator: &Narrator<'_>) -> Option<Repeatable> {
        let mut is_idle = true;
        for Excerpt { step, .. } in &self.excerpts {
            let is_timer = matches!(step.trigger, Trigger::Timer(_));
            let is_minor = |change: &Change| match change {
                Change::LaterTerm(_) | Change::Role(..) | Change::Field(_) => true,
                Change::Value(_) => is_timer,
                _ => false,
            };
            if self.is_key || step.has_panicked || step.has_success() || !step.changes.iter().all(is_minor) {
                return None;
            }
            is_idle &= is_timer && step.changes.is_empty() && step.sent.is_empty();
        }

        // The digits in a name such as `S1` do matter.
        let nodes: Vec<u32> = self.excerpts.iter().map(|excerpt| excerpt.step.node.0).collect();
        let key = format!("{nodes:?} {}", without_digits(&narrator.tell(&self.excerpts)));
        Some(Repeatable { key, is_idle })
    }

    /// Returns the effects of a move, without its messages. Returns `None` if the move needs its full caption.
    fn summary(&self, run: RecordedRun<'_>) -> Option<Vec<Excerpt>> {
        let mut excerpts = self.excerpts.clone();
        for Excerpt {
            step, shows_trigger, ..
        } in &mut excerpts
        {
            let Some(server) = run.servers.get(step.node.index()) else {
                if step.is_intervention() {
                    return None;
                }
                continue;
            };
            let is_late = step
                .message()
                .is_some_and(|message| run.log.messages[message].lateness.is_some());
            let loses_state = step.changes.iter().any(|change| match change {
                Change::Log(change) => change.verb == LogVerb::Drop,
                _ => matches!(change, Change::EarlierTerm(_)),
            });
            // In a store without a log, only the messages show how the protocol works.
            if self.is_key || !server.has_log || step.is_intervention() || is_late || loses_state {
                return None;
            }
            *shows_trigger &= step.changes.iter().any(Change::is_election);
            step.changes
                .retain(|change| !matches!(change, Change::Role(ServerRole::PreCandidate, _)));
            step.completed_wait = None;
            step.marks.clear();
            step.sent.clear();
        }
        Some(excerpts)
    }
}

/// Returns one line for each stretch of steps that repeat, and one for every other step.
pub(super) fn count_repeats(drafts: &[Draft], narrator: &Narrator<'_>) -> Vec<StoryLine> {
    let repeatables: Vec<_> = drafts.iter().map(|draft| draft.to_repeatable(narrator)).collect();
    let repetitions = find_repetitions(&repeatables);

    let mut lines = Vec::new();
    let mut start = 0;
    while let Some(draft) = drafts.get(start) {
        let line = match repetitions.iter().find(|repetition| repetition.events.start == start) {
            Some(repetition) => StoryLine {
                steps: repetition.events.clone(),
                rows: repetition
                    .groups
                    .iter()
                    .flat_map(|group| last_of(group, drafts, narrator))
                    .collect(),
            },
            None => StoryLine {
                steps: start..start + 1,
                rows: draft.rows(narrator),
            },
        };
        start = line.steps.end;
        lines.push(line);
    }
    lines
}

/// Tells the last of some similar steps, and says how many there are.
fn last_of(similar: &[usize], drafts: &[Draft], narrator: &Narrator<'_>) -> Vec<StoryStep> {
    let mut rows = similar
        .last()
        .map(|last| drafts[*last].rows(narrator))
        .unwrap_or_default();
    if similar.len() > 1
        && let Some(row) = rows.last_mut()
    {
        row.text += &format!(" This is the last of {} such steps.", similar.len());
    }
    rows
}

/// In a long story of moves, merges as many ordinary moves as fit on one line.
pub(super) fn summarize(
    lines: Vec<StoryLine>,
    drafts: &[Draft],
    run: RecordedRun<'_>,
    narrator: &Narrator<'_>,
) -> Vec<StoryLine> {
    if lines.len() <= SHORT_STORY_LINES {
        return lines;
    }
    let summary_of = |steps: Range<usize>| {
        let summaries: Option<Vec<_>> = drafts[steps].iter().map(|draft| draft.summary(run)).collect();
        Some(narrator.tell(&summaries?.concat())).filter(|text| text.chars().count() <= SUMMARY_LENGTH_MAX)
    };

    let mut merged: Vec<StoryLine> = Vec::new();
    let mut remaining = &lines[..];
    while let Some(first) = remaining.first() {
        let mut line = first.clone();
        let mut count = 1;
        for (offset, last) in remaining.iter().take_while(|line| line.steps.len() == 1).enumerate() {
            let steps = first.steps.start..last.steps.end;
            let Some(text) = summary_of(steps.clone()) else { break };
            let saves_a_line = offset > 0 || first.text().len() > SUMMARY_LENGTH_MAX;
            if saves_a_line && !text.is_empty() {
                line = StoryLine {
                    steps,
                    rows: vec![StoryStep::new(text, Moment::default(), 0)],
                };
                count = offset + 1;
            }
        }
        merged.push(line);
        remaining = &remaining[count..];
    }
    merged
}

impl StoryLine {
    pub(super) fn text(&self) -> String {
        let texts: Vec<&str> = self.rows.iter().map(|row| row.text.as_str()).collect();
        texts.join(" ")
    }

    /// Returns the one-based step numbers, such as `4` or `4-6`.
    pub(super) fn numbers(&self) -> String {
        let first = self.steps.start + 1;
        let last = self.steps.end;
        if first == last {
            format!("{first}")
        } else {
            format!("{first}-{last}")
        }
    }
}
