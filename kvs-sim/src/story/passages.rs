//! Tells several moves in one line, so that a report fits on a screen.
//!
//! Moves that repeat are counted. If the story is still long, ordinary moves are told only by what they change.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use super::StoryStep;
use super::change::{Change, Verb, series};
use super::repeats::{Routine, Stretch, stretches, without_digits};
use crate::words::list;

/// A story with up to this many passages tells each message.
const SHORT: usize = 8;
/// The most characters of a summary. They fit into a line, after the numbers of its moves.
const SUMMARY_LENGTH: usize = 112;

/// Consecutive steps, and their text.
pub(super) struct Passage {
    pub(super) steps: Range<usize>,
    /// None for a single step that keeps its own text.
    pub(super) text: Option<String>,
}

impl Passage {
    pub(super) fn of_step(step: usize) -> Self {
        Self { steps: step..step + 1, text: None }
    }

    /// Returns `4` or `4-6`, counted from 1.
    pub(super) fn numbers(&self) -> String {
        let (first, last) = (self.steps.start + 1, self.steps.end);
        if first == last { format!("{first}") } else { format!("{first}-{last}") }
    }
}

/// The ways to shorten the caption of a move. By default, it is told in full.
#[derive(Clone, Debug, Default)]
pub(super) struct Outline {
    pub(super) countable: Option<Countable>,
    /// All that a summary tells of the move. None if that would not be enough.
    pub(super) effects: Option<Vec<Effect>>,
}

/// The parts of a caption, between which a count can stand.
#[derive(Clone, Debug)]
pub(super) struct Countable {
    /// `S2 gets “ping 7” from S1`
    pub(super) cause: String,
    /// `S2 gets Ping from S1`
    pub(super) kind_of_cause: String,
    /// `, and answers “pong 7”.`
    pub(super) rest: String,
    /// Whether the cause is the timer of a server.
    pub(super) is_timer: bool,
}

impl Countable {
    fn routine(&self) -> Routine {
        let key = [&*self.kind_of_cause, &without_digits(&self.cause), &without_digits(&self.rest)].concat();
        Routine { key, is_idle: self.is_timer && self.rest == "." }
    }
}

/// A part of a summary.
#[derive(Clone, Debug)]
pub(super) enum Effect {
    /// The sentence in which a client sends a request.
    Call(String),
    /// The servers with these names change in the same way.
    Change(Vec<String>, Change),
    /// The sentence in which a client gets its reply.
    Return(String),
}

/// Divides all moves into passages.
pub(super) fn passages(steps: &[StoryStep], moves: &[Outline]) -> Vec<Passage> {
    let routines: Vec<_> = moves.iter().map(|it| it.countable.as_ref().map(Countable::routine)).collect();
    let stretches = stretches(&routines);
    let is_long = moves.len() - stretches.iter().map(|it| it.events.len() - 1).sum::<usize>() > SHORT;
    let (mut passages, mut start) = (Vec::new(), 0);
    while start < moves.len() {
        let next = stretches.iter().filter(|it| it.events.start >= start).min_by_key(|it| it.events.start);
        let passage = match next {
            Some(stretch) if stretch.events.start == start => counted(moves, stretch),
            _ if is_long => summarized(steps, moves, start..next.map_or(moves.len(), |it| it.events.start)),
            _ => Passage::of_step(start),
        };
        start = passage.steps.end;
        passages.push(passage);
    }
    passages
}

/// Tells the last move of each kind, with the number of such moves.
fn counted(moves: &[Outline], stretch: &Stretch) -> Passage {
    let sentences = stretch.groups.iter().filter_map(|group| {
        let all: Vec<&Countable> = group.iter().filter_map(|index| moves[*index].countable.as_ref()).collect();
        let Countable { cause, kind_of_cause, rest, is_timer } = all.last()?;
        let cause = if all.iter().all(|other| other.cause == *cause) { cause } else { kind_of_cause };
        Some(match all.len() {
            1 => format!("{cause}{rest}"),
            count if *is_timer => format!("{cause} {count} times{rest}"),
            count => format!("{cause} ({count} times){rest}"),
        })
    });
    Passage { steps: stretch.events.clone(), text: Some(sentences.collect::<Vec<_>>().join(" ")) }
}

/// Sums up as many of the first moves of a range as fit into a line. A new leader or a reply ends the passage.
fn summarized(steps: &[StoryStep], moves: &[Outline], range: Range<usize>) -> Passage {
    let (mut passage, mut told) = (Passage::of_step(range.start), Vec::new());
    let mut is_complete = false;
    for index in range.clone() {
        let Some(effects) = moves[index].effects.as_ref().filter(|it| !is_complete || it.is_empty()) else { break };
        for effect in effects {
            is_complete |= matches!(effect, Effect::Return(_) | Effect::Change(_, Change { verb: Verb::Become, .. }));
            match (told.last_mut(), effect) {
                (Some(Effect::Change(servers, last)), Effect::Change(more, change))
                    if last == change && !more.iter().any(|it| servers.contains(it)) =>
                {
                    servers.extend_from_slice(more);
                }
                _ => told.push(effect.clone()),
            }
        }
        let text = summary(&told);
        if text.chars().count() > SUMMARY_LENGTH {
            break;
        }
        let saves_a_line = index > range.start || steps[index].text.chars().count() > SUMMARY_LENGTH;
        if saves_a_line && !told.is_empty() {
            passage = Passage { steps: range.start..index + 1, text: Some(text) };
        }
    }
    passage
}

/// Puts effects into sentences. Consecutive changes of the same servers share one.
fn summary(effects: &[Effect]) -> String {
    let (mut sentences, mut previous) = (Vec::new(), None::<&Change>);
    let have_same_subject =
        |one: &Effect, next: &Effect| matches!((one, next), (Effect::Change(a, _), Effect::Change(b, _)) if a == b);
    for sentence in effects.chunk_by(have_same_subject) {
        let mut clauses = Vec::new();
        for effect in sentence {
            match effect {
                Effect::Call(text) | Effect::Return(text) => {
                    clauses.push(text.clone());
                    previous = None;
                }
                Effect::Change(servers, change) => {
                    let is_named = previous.replace(change).is_some_and(|it| it.object == change.object);
                    let is_one_entry = change.verb == Verb::Commit && !change.object.contains(" and ");
                    let object = if is_named && is_one_entry { "it" } else { &change.object };
                    let subject = if clauses.is_empty() { list(servers.clone()) + " " } else { String::new() };
                    clauses.push(format!("{subject}{} {object}", change.verb.form(servers.len())));
                }
            }
        }
        sentences.push(series(&clauses));
    }
    sentences.join(". ") + "."
}
