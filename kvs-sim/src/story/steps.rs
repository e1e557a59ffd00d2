//! Turns the facts of a timed run into the numbered steps of its story.
//!
//! Closely related facts share a sentence, such as a server's reply and its arrival at the client. The sentences about
//! one simulator event always stay together, and consecutive events share a step for as long as its text stays short.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::Names;
use kvs_process::time::Span;

use super::StoryStep;
use super::facts::{FactKind, StoryFact};
use crate::words::list;

/// An event starts a new step if it would make the current step's text longer than this many bytes.
const STEP_LENGTH_MAX: usize = 105;
/// If two facts are further apart than this, the second starts a new step. A step only shows its start time, so a pause
/// inside it would be invisible.
const PAUSE_MAX: Span = Span::from_secs(2);

/// Groups facts, which must be in chronological order, into steps.
pub(super) fn from_facts(facts: &[StoryFact], names: &Names) -> Vec<StoryStep> {
    let mut steps: Vec<StoryStep> = Vec::new();
    let mut start = 0;
    while start < facts.len() {
        let (step, fact_count) = describe_first_event(&facts[start..], names);
        if let Some(current) = steps.last_mut()
            && may_share_step(&facts[start - 1], &facts[start])
            && let Some(merged) = merge(current, &step, names)
        {
            *current = merged;
        } else {
            steps.push(step);
        }
        start += fact_count;
    }
    steps
}

/// Returns a step for the first event in `facts`, and the number of facts that the step covers.
fn describe_first_event(facts: &[StoryFact], names: &Names) -> (StoryStep, usize) {
    let mut text = String::new();
    let mut end = 0;
    loop {
        let (sentence, fact_count) = first_sentence(&facts[end..], names);
        text = join_sentences(&text, &(sentence + "."), names);
        end += fact_count;
        if end == facts.len() || !is_same_event(&facts[end - 1], &facts[end]) {
            break;
        }
    }

    let rule = facts[..end].iter().find_map(StoryFact::rule_line);
    let last = &facts[end - 1];
    let step = StoryStep {
        text,
        started_at: facts[0].at.time,
        at: last.at,
        progress: last.event_number,
        missed_rule_line: rule,
    };
    (step, end)
}

fn is_same_event(fact: &StoryFact, next: &StoryFact) -> bool {
    // A client can start a call in the very event that ends its previous call. We treat these as two events.
    fact.event_number == next.event_number && fact.at == next.at && !matches!(next.kind, FactKind::Call { .. })
}

/// Whether `next` may join the step of the previous fact. Faults, calls and elections usually start a new step.
fn may_share_step(previous: &StoryFact, next: &StoryFact) -> bool {
    use FactKind::{Append, Call, Election, Fault, Repeated};

    if next.at.time.since(previous.at.time) > PAUSE_MAX {
        return false;
    }
    match next.kind {
        Fault => matches!(previous.kind, Fault | Election | Call { .. } | Append { .. }),
        Call { .. } => matches!(previous.kind, Fault | Election | Call { .. }),
        Election => matches!(previous.kind, Fault),
        Repeated => matches!(previous.kind, Repeated),
        _ => true,
    }
}

/// Merges two consecutive steps. Returns `None` if they have to stay separate.
fn merge(first: &StoryStep, second: &StoryStep, names: &Names) -> Option<StoryStep> {
    // Don't extend a step in which a disabled rule would have acted. Pictures show the state at the end of a step, and
    // should show that very moment.
    if first.missed_rule_line.is_some() {
        return None;
    }
    let text = join_sentences(&first.text, &second.text, names);
    if text.len() > STEP_LENGTH_MAX {
        return None;
    }
    Some(StoryStep {
        text,
        started_at: first.started_at,
        ..*second
    })
}

/// Appends the sentences in `more` to `text`. If the last sentence of `text` and the first of `more` are both simple
/// and about the same node, they are joined: `S1 commits entry 1, and answers …`.
fn join_sentences(text: &str, more: &str, names: &Names) -> String {
    let Some(unfinished) = text.strip_suffix('.') else {
        return more.into();
    };
    let last = unfinished.rsplit(". ").next().unwrap_or(unfinished);
    let next = more.split(". ").next().unwrap_or(more);
    if let Some((subject, _)) = last.split_once(' ')
        && let Some((next_subject, rest)) = more.split_once(' ')
        && subject == next_subject
        && names.node(subject).is_some()
        && is_simple(last)
        && is_simple(next)
    {
        format!("{unfinished}, and {rest}")
    } else {
        format!("{text} {more}")
    }
}

/// Whether a sentence has neither a comma nor a compound subject such as `S1 and S2`.
fn is_simple(sentence: &str) -> bool {
    !sentence.contains(", ") && sentence.split(' ').nth(1) != Some("and")
}

/// Returns the sentence that starts with the first fact, and the number of facts that the sentence covers.
fn first_sentence(facts: &[StoryFact], names: &Names) -> (String, usize) {
    let first = &facts[0];
    if let FactKind::Copy { entries, .. } = &first.kind {
        let servers: Vec<String> = facts
            .iter()
            .map_while(|fact| match &fact.kind {
                FactKind::Copy { server, entries: other } if other == entries => Some(names.name(*server).into()),
                _ => None,
            })
            .collect();
        let count = servers.len();
        if count > 1 {
            return (format!("{} store {entries}", list(servers)), count);
        }
    }

    match facts.get(1).and_then(|second| combine(first, second)) {
        Some(sentence) => (sentence, 2),
        None => (first.text.clone(), 1),
    }
}

/// Combines two facts into one sentence if they describe the sending and the arrival of a request or of its reply.
fn combine(first: &StoryFact, second: &StoryFact) -> Option<String> {
    match (&first.kind, &second.kind) {
        (
            FactKind::Call { request, to },
            FactKind::Append {
                request: appended,
                server,
                short,
            },
        ) if request == appended && *to == Some(*server) => Some(format!("{}, which {short}", first.text)),
        (FactKind::Reply { request, short }, FactKind::Return(returned)) if request == returned => {
            Some(format!("{short}, and {}", second.text))
        }
        _ => None,
    }
}
