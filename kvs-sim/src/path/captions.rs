//! Chooses what the caption of each step of a path tells, and has the [`Narrator`] word it.
//!
//! A `step` is a [`PathStep`]: one message on the path, with the delay before it. Its [`Leg`] locates that message in
//! the [`CausalGraph`].

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::{Color, Message};
use kvs_process::model::KVSOperation;
use kvs_process::time::Span;

use super::graph::CausalGraph;
use super::walk::{Delay, Leg, LegPurpose};
use super::{PathStep, Urgency};
use crate::events::{Change, MessageOutcome, Obstacle, Step, Trigger};
use crate::narrator::{Narrator, Paragraph, changes, messages, waits};
use crate::words::{counted, span};

/// Explains logs to the reader. It is shown once, in the step in which the request first enters one.
const LOG_DEFINITION: &str = "The **log** is the order in which requests are executed, with one entry in each \
                              **slot**. An entry is outlined until its server knows that it is committed.";

/// Writes the texts of one step.
pub(super) struct Caption<'a> {
    pub(super) graph: &'a CausalGraph<'a>,
    pub(super) narrator: &'a Narrator<'a>,
    pub(super) leg: &'a Leg,
    pub(super) step: &'a PathStep,
}

impl Caption<'_> {
    /// Says what the sender has waited for, and what it sends.
    pub(super) fn departure(&self) -> Paragraph<'_> {
        let mut text = self.narrator.paragraph();
        if let Some(delay) = self.leg.delay {
            self.add_delay(delay, &mut text);
        }
        self.add_sending(&mut text);
        if self.graph.log.duplicates().any(|copy| copy.id == self.step.id) {
            text.sentence("The network delivers it twice.".into());
        }
        text
    }

    /// Tells of the message's departure, and of what becomes of it.
    pub(super) fn sentence(&self) -> String {
        let mut text = self.departure();

        match self.graph.log.messages[self.leg.message].outcome {
            MessageOutcome::Handled(index) => self.add_effects(index, &mut text),
            MessageOutcome::Outstanding => text.sentence(format!(
                "The message to {} is held up.",
                self.narrator.name(self.step.to)
            )),
            MessageOutcome::Lost(..) => {}
        }

        // A copy that arrives before the reply has no step on the path, so it would otherwise go unmentioned.
        if let Some(copy) = self.graph.write_sent_with(self.leg.message) {
            let sent = &self.graph.log.messages[copy];
            let copies = self.graph.log.broadcast_of(copy);
            let receivers = self.narrator.receivers(&copies);
            text.clause(sent.from, self.narrator.sending(sent, &receivers, false));
            self.narrator.add_losses(&copies, &mut text);
        }
        text.finish()
    }

    /// Says what the message is for, and why the store has waited.
    pub(super) fn detail(&self) -> String {
        let Self { graph, step, .. } = *self;
        let mut text = self.narrator.paragraph();
        if let Some(obstacle) = self.obstacle() {
            text.sentence(obstacle.reason().into());
        }
        if let Some(definition) = definition(&step.message) {
            text.sentence(definition);
        }
        if let Some(request) = step.message.as_request()
            && let KVSOperation::PutIf(key, _, version) = &request.op
        {
            text.sentence(format!(
                "{} accepts this put only if `{key}` is still at v{version}, and then increments the version. So no \
                 client overwrites a value that it hasn't seen.",
                self.narrator.name(step.to)
            ));
        }
        if let Some(index) = graph.log.messages[self.leg.message].handled_in() {
            if graph.progress.iter().position(|progress| progress.entry.is_some()) == Some(index) {
                text.sentence(LOG_DEFINITION.into());
            }
            if let Some(wait) = &graph.log.steps[index].completed_wait {
                text.sentence(wait.reason.into());
            }
        }
        text.finish()
    }

    /// Iterates over the steps of all nodes during the delay.
    fn meanwhile(&self) -> impl DoubleEndedIterator<Item = &Step> {
        let PathStep { start, ready, .. } = *self.step;
        self.graph
            .log
            .steps
            .iter()
            .filter(move |other| start < other.at.time && other.at.time <= ready)
    }

    /// Returns what has kept the request waiting during the delay.
    fn obstacle(&self) -> Option<Obstacle> {
        // If there is no reply at all, the conclusion says why.
        self.graph.log.steps[self.graph.end.as_ref()?.step].message()?;
        let own = self.meanwhile().filter(|other| other.node == self.graph.client);
        let obstacle = Obstacle::weightiest(own.filter_map(|other| other.obstacle.as_ref()))?;
        // The previous step has already told of a message that couldn't arrive.
        (matches!(obstacle, Obstacle::Wait(_)) && self.step.urgency != Urgency::Background).then_some(obstacle)
    }

    fn add_delay(&self, delay: Delay, text: &mut Paragraph<'_>) {
        let Self {
            graph, narrator, step, ..
        } = *self;
        let time = span(step.wait());
        if graph.root == Some(delay.ended_by) {
            let is_timeout = matches!(graph.log.steps[delay.ended_by].trigger, Trigger::Timer(_));
            let end = if is_timeout { "time out" } else { "finish" };
            return text.clause(graph.client, format!("waits {time} for an earlier request to {end}"));
        }
        if step.wait() == Span::ZERO {
            return;
        }

        if let Some(obstacle) = self.obstacle() {
            text.sentence(waits::obstacle(&obstacle, narrator));
        }
        if let Some(other) = self.meanwhile().rfind(|other| other.is_intervention()) {
            text.begin_with("Then".into());
            narrator.add_trigger(other, text);
            narrator.add_decisions(other, &[], text);
        }
        if let Some(other) = self
            .meanwhile()
            .rfind(|other| other.changes.iter().any(Change::is_election))
        {
            text.begin_with("Meanwhile,".into());
            narrator.add_changes(other.node, &elections(other), text);
        }

        let ending = &graph.log.steps[delay.ended_by];
        text.begin_with(match delay.hidden_attempts {
            count @ 1.. if ending.node == graph.client => {
                format!("After {time} and {},", counted(count, "more attempt"))
            }
            0 if ending.node == graph.client && step.start > graph.called => format!("After another {time},"),
            _ => format!("After {time},"),
        });
        if ending.message() != Some(self.leg.message) && !matches!(ending.trigger, Trigger::Boot) {
            narrator.add_trigger(ending, text);
        }
    }

    fn add_sending(&self, text: &mut Paragraph<'_>) {
        let Self {
            graph,
            narrator,
            leg,
            step,
        } = *self;
        let sent = &graph.log.messages[leg.message];
        if sent.sent < step.start {
            // The message was already on its way during the previous step.
            return text.clause(
                step.to,
                messages::arrival(&sent.message, narrator.name(sent.from), None, narrator.quoting),
            );
        }

        let copies = if leg.purpose == LegPurpose::Replication {
            Vec::from([leg.message])
        } else {
            graph.log.broadcast_of(leg.message)
        };
        let mut receivers = narrator.receivers(&copies);
        if copies.len() == 1 && sent.from != sent.to && sent.carries_request() {
            receivers += &sent
                .handled_in()
                .and_then(|index| self.why_there(index))
                .unwrap_or_default();
        }
        text.clause(
            sent.from,
            narrator.sending(sent, &receivers, step.disk_wait() > Span::ZERO),
        );
        narrator.add_losses(&copies, text);
        if step.has_timer && step.urgency == Urgency::Critical && !sent.is_retry && graph.repeats(leg.message) {
            text.sentence(format!(
                "{} gets two copies, and its answer to the second one arrives first.",
                narrator.name(sent.to)
            ));
        }
    }

    /// Says why a request goes to the server that handles it in this step, as in ", the leader".
    fn why_there(&self, index: usize) -> Option<String> {
        let progress = &self.graph.progress[index];
        if let Some(role) = progress.leading_role {
            return Some(format!(", {}", changes::with_article(role)));
        }
        let PathStep { from, to, .. } = *self.step;
        let config = self.graph.config;
        let is_within_shard = config.is_server(from) && config.home_shard(from) == config.home_shard(to);
        let key = self.graph.tracker.key()?;
        (progress.owns_key && !is_within_shard).then(|| format!(", because `{key}` hashes to its shard"))
    }

    /// Says what the message does for the request at its receiver, which handles it in the step at `index`.
    fn add_effects(&self, index: usize, text: &mut Paragraph<'_>) {
        let handling = &self.graph.log.steps[index];
        let progress = &self.graph.progress[index];
        let changes = [elections(handling), progress.changes()].concat();
        self.narrator.add_decisions(handling, &changes, text);

        if self.step.urgency == Urgency::Background
            && let Some(replicas) = self.graph.tracker.replica_count()
        {
            let noun = self.graph.tracker.replica_noun(handling.node);
            text.sentence(format!("That makes **{} of {replicas}** {noun}s.", progress.copies));
        }
    }
}

fn elections(step: &Step) -> Vec<Change> {
    step.changes
        .iter()
        .filter(|change| change.is_election())
        .cloned()
        .collect()
}

/// Explains what a kind of message is for. Returns `None` for requests and replies, and for kinds that the store
/// doesn't document.
fn definition(message: &Message) -> Option<String> {
    let label = message.label();
    let look = label.look();
    let is_described = look.name == label.kind && !matches!(look.color, Color::Request | Color::Response);
    is_described.then(|| format!("This message is **{}**: {}.", look.name, look.meaning))
}
