//! The facts that make up the story of a timed run, and two passes that thin them out.
//!
//! A fact is one thing that has happened, such as a crash or a commit. Whether a fact is just noise often shows only at
//! the end of the run, so [`describe_rare_fields`] and [`count_repeats`] work on the complete list.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::RequestId;
use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::store::Names;

use super::data::{abridge, field_name};
use super::repeats::{Repeatable, find_repetitions, without_digits};
use crate::words::list;
use crate::world::Moment;

/// A field that changes more often than this at any one server, such as a tick counter, is left out of the story.
const FIELD_CHANGES_MAX: u32 = 8;

/// Something that has happened in a run.
pub(super) struct StoryFact {
    pub(super) kind: FactKind,
    /// A sentence without its final period, except where [`FactKind`] says otherwise.
    pub(super) text: String,
    pub(super) at: Moment,
    /// The [position in the run](crate::Replay::progress).
    pub(super) progress: u64,
}

/// What a fact is about, which decides how it combines with its neighbors into sentences and steps.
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
    /// A server stores copies of existing log entries. The fact's text is just their names, such as `entry 2`, so that
    /// several servers can share a sentence: "S2 and S3 store entry 2".
    Copy(NodeId),
    /// A server replies. If the next fact is the client getting this reply, the two share a sentence, which uses
    /// `short` (the text without the result).
    Reply { request: RequestId, short: String },
    /// A client gets the reply to its request.
    Return(RequestId),
    /// A server becomes the leader.
    Election,
    /// Fields of a server's process change. The fact has no text until [`describe_rare_fields`] writes it, because only
    /// the whole run shows which fields are worth mentioning.
    Fields {
        server: NodeId,
        /// The fields with their new values, such as `votes: 2`.
        changed: Vec<String>,
        /// The message or timer that caused the change.
        cause: Option<String>,
    },
    /// A server's data changes when one of its timers fires.
    Tick(NodeId),
    /// A disabled safety rule would have acted at `line`. The mark says what the server did without the rule.
    MissedRule {
        line: SourceLine,
        server: NodeId,
        mark: Mark,
    },
    /// Stands for several similar facts. It is the last of them, with their count added to its text.
    Repeated,
    /// Anything else.
    Change,
}

impl StoryFact {
    pub(super) fn rule_line(&self) -> Option<SourceLine> {
        match self.kind {
            FactKind::MissedRule { line, .. } => Some(line),
            _ => None,
        }
    }

    /// Returns the key by which repetitions of this fact are recognized, or `None` if the fact is too important to be
    /// merged with others.
    fn to_repeatable(&self) -> Option<Repeatable> {
        let key = match self.kind {
            FactKind::Tick(server) => format!("{} {}", server.0, without_digits(&self.text)),
            FactKind::Fault | FactKind::Call { .. } | FactKind::Fields { .. } | FactKind::Change => self.text.clone(),
            _ => return None,
        };
        Some(Repeatable { key, is_idle: false })
    }
}

/// Writes the sentences of the [`FactKind::Fields`] facts, leaving out the fields that change all the time. Removes the
/// facts that have no fields left.
pub(super) fn describe_rare_fields(facts: &mut Vec<StoryFact>, names: &Names) {
    let mut change_counts: SortedMap<(NodeId, String), u32> = SortedMap::new();
    for fact in facts.iter() {
        if let FactKind::Fields { server, changed, .. } = &fact.kind {
            for field in changed {
                *change_counts.entry((*server, field_name(field).into())).or_default() += 1;
            }
        }
    }
    let is_frequent = |field: &str| {
        change_counts
            .iter()
            .any(|((_, name), count)| *count > FIELD_CHANGES_MAX && *name == field_name(field))
    };

    facts.retain_mut(|fact| {
        let FactKind::Fields { server, changed, cause } = &fact.kind else {
            return true;
        };
        let rare: Vec<String> = changed
            .iter()
            .filter(|field| !is_frequent(field))
            .map(|field| abridge(field))
            .collect();
        if rare.is_empty() {
            return false;
        }
        fact.text = match cause {
            Some(cause) => format!("After {cause}, {} has {}", names.name(*server), list(rare)),
            None => format!("{} now has {}", names.name(*server), list(rare)),
        };
        true
    });
}

/// Replaces facts that repeat, such as retries and their refusals, with their last occurrence and a count.
pub(super) fn count_repeats(facts: &mut Vec<StoryFact>) {
    let events: Vec<_> = facts.iter().map(StoryFact::to_repeatable).collect();
    for group in find_repetitions(&events)
        .iter()
        .flat_map(|repetition| &repetition.groups)
    {
        let Some((last, earlier)) = group.split_last() else {
            continue;
        };
        // Removing facts now would shift the indices of the other groups. So only clear their texts here, and remove
        // the empty facts at the end.
        for index in earlier {
            facts[*index].text.clear();
        }

        let last = &mut facts[*last];
        let unit = if matches!(last.kind, FactKind::Tick(_)) {
            "changes"
        } else {
            "times"
        };
        last.text += &format!(" ({} {unit})", group.len());
        last.kind = FactKind::Repeated;
    }
    facts.retain(|fact| !fact.text.is_empty());
}
