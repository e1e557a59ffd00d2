//! Counts the answers that a server has received after asking several others, as in "has heard from 2 of 3".
//!
//! This works for any protocol. A *question* is a message that a server sends to several nodes in one step. Its
//! *answers* are the messages that are labeled with the same round of votes or, without labels, the direct reactions to
//! the question.
//!
//! Messages and steps are indices into the [`CausalGraph`], and a [`Leg`] is one message on the path of a request.

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::status::ServerRole;

use super::graph::{CausalGraph, MessageOutcome, Transmission, Trigger};
use super::walk::{Leg, LegPurpose};

/// How many answers a server has received after asking several servers, as in "2 of 3".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AnswerCount {
    /// The number of servers that have answered so far.
    pub received: usize,
    /// The number of servers that could answer.
    pub total: usize,
    /// Whether both numbers include the asking server's own vote, for which it needs no message.
    pub includes_own: bool,
}

/// Counts the answers that the receiver of `leg.message` has once that message arrives. Returns `None` unless the
/// message answers a question that was sent to several servers.
pub(super) fn count(graph: &CausalGraph<'_>, leg: &Leg) -> Option<AnswerCount> {
    let answer = &graph.messages[leg.message];
    let MessageOutcome::Handled(step) = answer.outcome else {
        return None;
    };
    if leg.purpose == LegPurpose::Replication {
        return None;
    }

    let question = question_of(graph, answer, step)?;
    let mut asked: SortedSet<NodeId> = graph.other_receivers(question).into_iter().collect();
    if asked.is_empty() {
        return None;
    }
    asked.insert(graph.messages[question].to);

    let mut answered = SortedSet::new();
    for other in &graph.messages {
        if other.to == answer.to && is_same_round(graph, answer, other) {
            // Count every sender of an answer as asked, because a server may answer itself without sending itself the
            // question.
            asked.insert(other.from);
            if matches!(other.outcome, MessageOutcome::Handled(earlier) if earlier <= step) {
                answered.insert(other.from);
            }
        }
    }
    // Report no count if the server has only heard from itself. Its own copy of a broadcast question looks like a vote,
    // but no one has answered yet.
    if answered.iter().all(|server| *server == answer.to) {
        return None;
    }

    // A server that asks its peers has a vote of its own, as a Raft leader does. A coordinator has none.
    let has_same_role = graph.config.role(answer.from) == graph.config.role(answer.to);
    let has_vote = has_same_role && !graph.tracker.has_role(answer.to, ServerRole::Coordinator);
    let includes_own = has_vote && !asked.contains(&answer.to);
    if includes_own {
        asked.insert(answer.to);
        answered.insert(answer.to);
    }
    Some(AnswerCount {
        received: answered.len(),
        total: asked.len(),
        includes_own,
    })
}

/// Given that `leg.message` answers a question, returns the indices of the other answers to that question that arrived
/// before it.
pub(super) fn earlier_answers(graph: &CausalGraph<'_>, leg: &Leg) -> Vec<usize> {
    let answer = &graph.messages[leg.message];
    let MessageOutcome::Handled(step) = answer.outcome else {
        return Vec::new();
    };
    let is_counted = |other: &Transmission| {
        other.to == answer.to
            && matches!(other.outcome, MessageOutcome::Handled(earlier) if earlier < step)
            && is_same_round(graph, answer, other)
    };
    (0..graph.messages.len())
        .filter(|index| is_counted(&graph.messages[*index]))
        .collect()
}

/// Finds the question that `answer` responds to. The question must precede `step`, in which the answer is handled.
fn question_of(graph: &CausalGraph<'_>, answer: &Transmission, step: usize) -> Option<usize> {
    let is_from_receiver = |question: &Transmission| {
        question.from == answer.to && question.to != answer.to && question.cause.is_some_and(|cause| cause < step)
    };

    // In a leaderless protocol, servers broadcast their votes unasked. The receiver's own vote serves as the question.
    let own_vote = graph
        .messages
        .iter()
        .position(|own| is_from_receiver(own) && is_same_round(graph, answer, own));
    if own_vote.is_some() {
        return own_vote;
    }

    let round = |transmission: &Transmission| transmission.message.label().round().map(|(round, _)| round);
    if round(answer).is_some() {
        return graph
            .messages
            .iter()
            .position(|question| is_from_receiver(question) && round(question) == round(answer));
    }

    let index = trigger_of(graph, answer)?;
    let question = &graph.messages[index];
    (is_from_receiver(question) && round(question).is_none()).then_some(index)
}

/// Returns the message that `transmission` directly reacts to, skipping any waits for the disk in between.
fn trigger_of(graph: &CausalGraph<'_>, transmission: &Transmission) -> Option<usize> {
    let mut step = &graph.steps[transmission.cause?];
    while matches!(step.trigger, Trigger::Sync) {
        step = &graph.steps[step.cause?];
    }
    step.message()
}

/// Whether two messages are answers of the same kind to the same question.
fn is_same_round(graph: &CausalGraph<'_>, one: &Transmission, other: &Transmission) -> bool {
    if one.message.kind() != other.message.kind() {
        return false;
    }
    if let Some((own, _)) = one.message.label().round()
        && let Some((theirs, _)) = other.message.label().round()
    {
        return own == theirs;
    }

    // Without round labels, two answers belong together if they are equal, or if the questions that they answer were
    // sent in the same step.
    let asking_step = |answer| graph.messages[trigger_of(graph, answer)?].cause;
    one.message == other.message || (asking_step(one).is_some() && asking_step(one) == asking_step(other))
}
