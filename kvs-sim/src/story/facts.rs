//! The facts that make up the [story](super) of a timed run.
//!
//! A fact is one thing that has happened, such as a crash or a commit. It has a sentence that can stand alone, and a
//! [`FactKind`] with the details that [`steps`](super::steps) needs to combine it with its neighbors.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::RequestId;
use kvs_process::process::{Mark, NodeId, SourceLine};

use super::fields::FieldChanges;
use super::repeats::{Repeatable, find_repetitions};
use crate::world::Moment;

/// Identifies an event of a run by the [number of events](crate::Replay::progress) up to and including it. Inputs, such
/// as a crash, count as events.
pub(super) type EventNumber = u64;

/// Something that has happened in a run.
pub(super) struct StoryFact {
    pub(super) kind: FactKind,
    /// The fact as a sentence, without the final period: "S1 crashes".
    pub(super) text: String,
    pub(super) at: Moment,
    pub(super) event_number: EventNumber,
}

/// The kind of a fact, which decides how it combines with its neighbors into sentences and steps.
pub(super) enum FactKind {
    /// A fault, a recovery, or any other input that is not a request.
    Fault,
    /// A client starts a request. `to` is the first server that it asks.
    Call { request: RequestId, to: Option<NodeId> },
    /// A server appends a client's request to its log. If this fact directly follows the client's call, the two share a
    /// sentence, which uses `short` ("appends it as entry 2") instead of the full text.
    Append {
        request: RequestId,
        server: NodeId,
        short: String,
    },
    /// A server stores copies of existing log entries. Consecutive facts about the same entries share a sentence:
    /// "S2 and S3 store entry 2".
    Copy {
        server: NodeId,
        /// The words after "stores", such as "entry 2".
        entries: String,
    },
    /// A server replies. If the next fact is the client getting this reply, the two share a sentence, which uses
    /// `short` (the text without the result).
    Reply { request: RequestId, short: String },
    /// A client gets the reply to its request.
    Return(RequestId),
    /// A server becomes the leader.
    Election,
    /// Fields of a server's process change.
    Fields(FieldChanges),
    /// A server's data changes when one of its timers fires.
    Tick {
        server: NodeId,
        /// The new data without its digits, so that `count = 7` and `count = 8` are repeats of the same change.
        pattern: String,
    },
    /// A disabled safety rule would have acted at `line`. The mark says what the server did without the rule.
    Unguarded {
        line: SourceLine,
        server: NodeId,
        mark: Mark,
    },
    /// Several similar facts that [`collapse_repeats`] has turned into one.
    Repeated,
    /// Anything else.
    Change,
}

impl StoryFact {
    /// If the fact is about a disabled safety rule, returns the source line at which the rule would have acted.
    pub(super) fn rule_line(&self) -> Option<SourceLine> {
        match self.kind {
            FactKind::Unguarded { line, .. } => Some(line),
            _ => None,
        }
    }

    /// Returns the key by which repetitions of this fact are recognized, or `None` if the fact is too important to be
    /// merged with others.
    fn to_repeatable(&self) -> Option<Repeatable> {
        let key = match &self.kind {
            FactKind::Tick { server, pattern } => format!("{} {pattern}", server.0),
            FactKind::Fault | FactKind::Call { .. } | FactKind::Fields(_) | FactKind::Change => self.text.clone(),
            _ => return None,
        };
        Some(Repeatable { key, is_idle: false })
    }

    /// Makes this fact stand for `count` similar ones, including itself.
    fn mark_repeated(&mut self, count: usize) {
        let unit = match self.kind {
            FactKind::Tick { .. } => "changes",
            _ => "times",
        };
        self.text += &format!(" ({count} {unit})");
        self.kind = FactKind::Repeated;
    }
}

/// Replaces facts that repeat, such as retries and their refusals, with their last occurrence and a count.
pub(super) fn collapse_repeats(mut facts: Vec<StoryFact>) -> Vec<StoryFact> {
    let repeatables: Vec<_> = facts.iter().map(StoryFact::to_repeatable).collect();
    let mut is_omitted = vec![false; facts.len()];
    for repetition in find_repetitions(&repeatables) {
        for indices in &repetition.groups {
            let Some((&last, earlier)) = indices.split_last() else {
                continue;
            };
            facts[last].mark_repeated(indices.len());
            for &index in earlier {
                is_omitted[index] = true;
            }
        }
    }
    facts
        .into_iter()
        .zip(is_omitted)
        .filter_map(|(fact, is_omitted)| (!is_omitted).then_some(fact))
        .collect()
}
