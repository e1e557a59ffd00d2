//! Merges several moves of a story into one printed line, so that a report fits on a screen.
//!
//! There are two ways to merge. Moves that repeat are always *counted*: `S1 times out 3 times`. If the story is still
//! long after that, ordinary moves are *summarized* by their effects, without their messages: `S2 and S3 enter term 2`.
//! Each move comes with [`ShortForms`], which say how it may be merged.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use super::StoryStep;
use super::change::{ServerChange, Verb};
use super::repeats::{Repeatable, Repetition, find_repetitions, without_digits};
use super::words::join_clauses;
use crate::words::list;

/// Consecutive moves are only merged into summaries if the story would otherwise have more lines than this.
const SHORT_STORY_LINES: usize = 8;
/// The maximum number of characters in a summary, chosen so that it fits on one line after the step numbers.
const SUMMARY_LENGTH_MAX: usize = 112;

/// A numbered line of a printed story, which covers one or more consecutive steps.
pub(super) struct StoryLine {
    pub(super) steps: Range<usize>,
    /// The merged text, or `None` for a single step that keeps its own text.
    pub(super) text: Option<String>,
}

impl StoryLine {
    pub(super) fn single(step: usize) -> Self {
        Self {
            steps: step..step + 1,
            text: None,
        }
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

/// Shorter versions of a move's caption, which let a printed story merge several moves into one line. The default has
/// none, so the move is printed in full.
#[derive(Clone, Debug, Default)]
pub(super) struct ShortForms {
    /// The caption, split so that a count such as "3 times" can be inserted. `None` if repetitions of the move must not
    /// be merged.
    pub(super) countable: Option<Countable>,
    /// The effects of the move, such as "S2 enters term 2", for a summary of several moves. `None` if the move must not
    /// be summarized.
    pub(super) effects: Option<Vec<MoveEffect>>,
}

/// The caption of a move, split at the place where a count such as "3 times" goes if the move repeats.
#[derive(Clone, Debug)]
pub(super) struct Countable {
    /// The part before the count, such as "S2 gets `ping 7` from S1".
    pub(super) cause: String,
    /// The cause without the content of its message, such as "S2 gets `Ping` from S1".
    pub(super) generic_cause: String,
    /// The part after the count, such as ", and replies with `pong 7`."
    pub(super) rest: String,
    /// Whether the cause is a server's timer.
    pub(super) is_timer: bool,
}

impl Countable {
    fn to_repeatable(&self) -> Repeatable {
        let key = [
            &*self.generic_cause,
            &without_digits(&self.cause),
            &without_digits(&self.rest),
        ]
        .concat();
        let has_no_effect = self.rest == ".";
        Repeatable {
            key,
            is_idle: self.is_timer && has_no_effect,
        }
    }
}

/// An effect of a move that a summary mentions.
#[derive(Clone, Debug)]
pub(super) enum MoveEffect {
    /// The sentence in which a client sends a request.
    Call(String),
    /// The servers with these names change in the same way.
    Change { servers: Vec<String>, change: ServerChange },
    /// The sentence in which a client gets its reply.
    Return(String),
}

impl MoveEffect {
    /// Whether a summary line should end after this effect, which is the case for a reply to a client and for a change
    /// of leadership.
    fn ends_line(&self) -> bool {
        match self {
            Self::Call(_) => false,
            Self::Change { change, .. } => change.verb == Verb::Become,
            Self::Return(_) => true,
        }
    }

    fn has_same_subject(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Change { servers, .. }, Self::Change { servers: others, .. }) => servers == others,
            _ => false,
        }
    }
}

/// Groups the steps of a story into printed lines, merging moves that repeat or are unremarkable. `steps` and `forms`
/// both have one element per move.
pub(super) fn merge_moves(steps: &[StoryStep], forms: &[ShortForms]) -> Vec<StoryLine> {
    let events: Vec<_> = forms
        .iter()
        .map(|form| form.countable.as_ref().map(Countable::to_repeatable))
        .collect();
    let repetitions = find_repetitions(&events);
    let saved_lines: usize = repetitions.iter().map(|repetition| repetition.events.len() - 1).sum();
    let is_long = forms.len() - saved_lines > SHORT_STORY_LINES;

    let mut lines = Vec::new();
    let mut start = 0;
    while start < forms.len() {
        let next_repetition = repetitions
            .iter()
            .filter(|repetition| repetition.events.start >= start)
            .min_by_key(|repetition| repetition.events.start);
        let line = if let Some(repetition) = next_repetition
            && repetition.events.start == start
        {
            describe_repetition(forms, repetition)
        } else if is_long {
            let end = next_repetition.map_or(forms.len(), |repetition| repetition.events.start);
            summarize(steps, forms, start..end)
        } else {
            StoryLine::single(start)
        };
        start = line.steps.end;
        lines.push(line);
    }
    lines
}

/// Returns one line for a stretch of repeating moves. Each kind of move is described once, with the caption of its last
/// occurrence and a count.
fn describe_repetition(forms: &[ShortForms], repetition: &Repetition) -> StoryLine {
    let mut sentences = Vec::new();
    for group in &repetition.groups {
        let captions: Vec<&Countable> = group
            .iter()
            .filter_map(|index| forms[*index].countable.as_ref())
            .collect();
        let Some(Countable {
            cause,
            generic_cause,
            rest,
            is_timer,
        }) = captions.last()
        else {
            continue;
        };
        let cause = if captions.iter().all(|other| other.cause == *cause) {
            cause
        } else {
            generic_cause
        };
        sentences.push(match captions.len() {
            1 => format!("{cause}{rest}"),
            count if *is_timer => format!("{cause} {count} times{rest}"),
            count => format!("{cause} ({count} times){rest}"),
        });
    }
    StoryLine {
        steps: repetition.events.clone(),
        text: Some(sentences.join(" ")),
    }
}

/// Summarizes as many moves from the start of `range` as fit on one line.
///
/// The summary grows one move at a time, and `line` is the longest version so far that fits. If a summary would save no
/// space, the result is just the first move with its own caption.
fn summarize(steps: &[StoryStep], forms: &[ShortForms], range: Range<usize>) -> StoryLine {
    let mut line = StoryLine::single(range.start);
    let mut merged = Vec::new();
    let mut is_complete = false;
    for index in range.clone() {
        let Some(effects) = &forms[index].effects else { break };
        // A reply or a change of leadership completes the line. After that, only moves without any effects may join it.
        if is_complete && !effects.is_empty() {
            break;
        }
        for effect in effects {
            is_complete |= effect.ends_line();
            push_or_merge(&mut merged, effect);
        }

        let text = describe_effects(&merged);
        if text.chars().count() > SUMMARY_LENGTH_MAX {
            break;
        }
        let saves_a_line = index > range.start || steps[index].text.chars().count() > SUMMARY_LENGTH_MAX;
        if saves_a_line && !merged.is_empty() {
            line = StoryLine {
                steps: range.start..index + 1,
                text: Some(text),
            };
        }
    }
    line
}

/// Appends an effect, or merges it into the last effect if that is the same change at other servers.
fn push_or_merge(effects: &mut Vec<MoveEffect>, effect: &MoveEffect) {
    if let MoveEffect::Change { servers, change } = effect
        && let Some(MoveEffect::Change {
            servers: last_servers,
            change: last_change,
        }) = effects.last_mut()
        && last_change == change
        && !servers.iter().any(|server| last_servers.contains(server))
    {
        last_servers.extend_from_slice(servers);
    } else {
        effects.push(effect.clone());
    }
}

/// Puts effects into words. Consecutive changes of the same servers share a sentence.
fn describe_effects(effects: &[MoveEffect]) -> String {
    let mut sentences = Vec::new();
    let mut previous_object = None;
    for sentence in effects.chunk_by(MoveEffect::has_same_subject) {
        let mut clauses = Vec::new();
        for effect in sentence {
            match effect {
                MoveEffect::Call(text) | MoveEffect::Return(text) => {
                    clauses.push(text.clone());
                    previous_object = None;
                }
                MoveEffect::Change { servers, change } => {
                    // Avoid naming an entry twice in a row: "S2 stores `x=1`. S1 commits it."
                    let was_just_named = previous_object == Some(&change.object);
                    let commits_one_entry = change.verb == Verb::Commit && !change.object.contains(" and ");
                    let object = if was_just_named && commits_one_entry {
                        "it"
                    } else {
                        &change.object
                    };
                    let subject = if clauses.is_empty() {
                        list(servers.clone()) + " "
                    } else {
                        String::new()
                    };
                    clauses.push(format!("{subject}{} {object}", change.verb.conjugate(servers.len())));
                    previous_object = Some(&change.object);
                }
            }
        }
        sentences.push(join_clauses(&clauses));
    }
    sentences.join(". ") + "."
}
