//! Sorts the steps of a move by their nodes, and keeps those that are worth telling.

use alloc::vec::Vec;

use kvs_process::message::{Message, Tone};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::LossReason;
use kvs_process::time::Time;
use kvs_sim::{Fate, Input};

use crate::events::{Change, ClientReport, MessageOutcome, Step, Transmission, Trigger};
use crate::rounds::lookahead::Lookahead;
use crate::rounds::pills::pill_of;

/// All that one node does in a move.
pub(super) struct Reaction<'a> {
    pub node: NodeId,
    /// There is at least one.
    pub steps: Vec<&'a Step>,
    /// The messages from other nodes that it handles.
    pub received: Vec<&'a Transmission>,
    /// The messages to other nodes that the user gets to see.
    pub sent: Vec<&'a Transmission>,
}

impl<'a> Reaction<'a> {
    /// Returns the reactions to the move at `instant`, in the order in which they begin.
    pub(super) fn find_all(lookahead: &'a Lookahead<'a>, instant: Time) -> Vec<Self> {
        let mut reactions: Vec<Self> = Vec::new();
        let steps = lookahead.log.steps.iter();
        for step in steps.filter(|step| step.at.time == instant && !step.is_intervention()) {
            let reaction = Self::of_step(step, lookahead);
            if !reaction.is_worth_telling(lookahead) {
                continue;
            }
            match reactions.iter_mut().find(|earlier| earlier.node == step.node) {
                Some(earlier) => earlier.extend(reaction),
                None => reactions.push(reaction),
            }
        }
        reactions
    }

    fn of_step(step: &'a Step, lookahead: &'a Lookahead<'a>) -> Self {
        let messages = &lookahead.log.messages;
        let received = step.message().map(|index| &messages[index]);
        let sent = step.sent.iter().map(|index| &messages[*index]);
        Self {
            node: step.node,
            steps: vec![step],
            received: Vec::from_iter(received.filter(|received| received.from != received.to)),
            sent: sent.filter(|sent| is_news(sent)).collect(),
        }
    }

    fn extend(&mut self, later: Self) {
        self.steps.extend(later.steps);
        self.received.extend(later.received);
        self.sent.extend(later.sent);
    }

    /// Whether the user has asked for the first step, or else can see what it does.
    fn is_worth_telling(&self, lookahead: &Lookahead<'_>) -> bool {
        let step = self.steps[0];
        let is_delivered = |message: &Transmission| {
            let delivery = Input::message(message.id, Fate::Deliver);
            let mut inputs = lookahead.recording.inputs().iter();
            inputs.any(|(at, input)| at.time == step.at.time && *input == delivery)
        };
        let received = step.message().map(|index| &lookahead.log.messages[index]);
        let is_wanted = step.is_forced || received.is_some_and(|sent| is_delivered(sent) || sent.carries_request());
        let decides_alone = received.is_none() && !step.decisions(lookahead.config()).is_empty();
        is_wanted || decides_alone || self.has_effect() || !step.reports.is_empty() || step.completed_wait.is_some()
    }

    /// Whether the node changes its card, or sends a message that the user gets to see.
    pub(super) fn has_effect(&self) -> bool {
        self.changes().next().is_some() || !self.sent.is_empty()
    }

    pub(super) fn changes(&self) -> impl Iterator<Item = &'a Change> {
        self.steps.iter().flat_map(|step| &step.changes)
    }

    pub(super) fn reports(&self) -> impl Iterator<Item = &'a ClientReport> {
        self.steps.iter().flat_map(|step| &step.reports)
    }

    /// Returns the step that ends a wait. Of several, the last is the news, such as that for the highest slot.
    pub(super) fn completion(&self) -> Option<&'a Step> {
        let mut steps = self.steps.iter().copied();
        steps.rfind(|step| step.completed_wait.is_some())
    }

    /// Returns the message with which the node says no, if there is one.
    pub(super) fn refusal(&self) -> Option<&'a Transmission> {
        let mut sent = self.sent.iter().copied();
        sent.find(|sent| pill_of(&sent.message).tone == Tone::No)
    }

    /// Whether the node has run out of patience, as opposed to doing something periodically.
    pub(super) fn has_timed_out(&self) -> bool {
        self.steps.iter().any(|step| match &step.trigger {
            Trigger::Timer(timer) => !timer.label().reason.is_empty() || step.changes.iter().any(Change::is_about_role),
            _ => false,
        })
    }
}

/// Whether a message is worth telling: it waits for the user, redirects a client, or is lost and no heartbeat.
fn is_news(sent: &Transmission) -> bool {
    match sent.outcome {
        MessageOutcome::Outstanding => sent.from != sent.to,
        MessageOutcome::Lost(_, why) => why != LossReason::Dropped && !sent.message.is_periodic(),
        MessageOutcome::Handled(_) => matches!(sent.message, Message::Redirect { .. }),
    }
}
