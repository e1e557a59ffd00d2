//! The methods of [`Collector`] that handle a *step* of a server: its reaction to a message, a timer or a restart.
//!
//! Most sentences come from the [`ServerTracker`](crate::story::servers::ServerTracker), which compares the server's
//! state before and after the step. The methods here also record what may only matter later, such as a disk write that
//! a crash could lose.

use kvs_process::model::Request;
use kvs_process::process::NodeId;

use super::{Collector, DiskPosition, StepWrite};
use crate::story::facts::FactKind;
use crate::story::messages::{Quoting, StepCause};
use crate::story::rules::UnguardedStep;
use crate::story::servers::StepFacts;
use crate::world::{MessageStatus, World};
use crate::{TraceEntry, TraceEvent};

impl Collector<'_> {
    /// Handles a step that `node` has just taken. `effects` are the trace entries that the step has produced.
    pub(super) fn on_step(
        &mut self,
        node: NodeId,
        cause: &StepCause,
        effects: &[TraceEntry],
        disks_before: &[DiskPosition],
        world: &World,
    ) {
        // The story shows the requests of a client, but not its steps.
        if !self.config().is_server(node) {
            return;
        }

        let step = if world.first_panic().is_some() {
            self.describe_panic(node, cause)
        } else if world.is_up(node) {
            let changes = self.servers.after_step(world, node, cause);
            self.with_duplicate_remark(changes, node, cause)
        } else {
            StepFacts::default()
        };

        // If this step shows up in the story, then the step that sent its message has had a visible effect, too.
        let is_visible = !step.facts.is_empty() || effects.iter().any(sends_reply) || self.is_at_violation();
        if is_visible && let StepCause::Message(received) = cause {
            self.unguarded_steps.note_visible_effect(received.origin.event_number);
        }

        self.add_to_draft(step, node, cause);
        self.note_unguarded_steps(node, cause, effects, world);
        self.note_write(node, cause, &disks_before[node.index()], world);
    }

    fn describe_panic(&self, server: NodeId, cause: &StepCause) -> StepFacts {
        let name = self.names.name(server);
        let cause = cause.clause(self.names, Quoting::Content);
        StepFacts {
            facts: vec![(FactKind::Change, format!("{name} fails{cause}"))],
            is_unusual: true,
        }
    }

    /// If a request changes the server although it was already answered, starts `step` with a fact that says so.
    fn with_duplicate_remark(&self, mut step: StepFacts, server: NodeId, cause: &StepCause) -> StepFacts {
        if !step.facts.is_empty()
            && let Some(request) = self.already_answered(cause)
        {
            let name = self.names.name(server);
            let text = format!("{name} gets a copy of `{}`, which was already answered", request.op);
            step.facts.insert(0, (FactKind::Change, text));
        }
        step
    }

    /// If `cause` is the arrival of a request that has already been answered, returns that request. A refusal doesn't
    /// count as an answer.
    fn already_answered<'c>(&self, cause: &'c StepCause) -> Option<&'c Request> {
        let StepCause::Message(received) = cause else {
            return None;
        };
        let request = received.message.as_request()?;
        let reply = self.replies.get(&request.id)?;
        reply.refusal().is_none().then_some(request)
    }

    /// Adds the facts of a step to the [draft](super::StoryDraft), and updates its messages and fallback ending.
    fn add_to_draft(&mut self, step: StepFacts, server: NodeId, cause: &StepCause) {
        let name = self.names.name(server);
        let is_election = step.facts.iter().any(|(kind, _)| matches!(kind, FactKind::Election));
        let shows_message = step.is_unusual || (self.is_at_violation() && !is_election);

        if matches!(cause, StepCause::Boot) {
            self.add_fact(FactKind::Fault, format!("{name} restarts"));
        }
        for (kind, text) in step.facts {
            self.add_fact(kind, text);
        }
        if shows_message && let Some(line) = cause.debug_line(server, self.at.time, self.names) {
            self.draft.unusual_messages.push(line);
        }
        if self.is_at_violation() {
            let cause = cause.clause(self.names, Quoting::Content);
            self.draft.fallback_ending = Some(format!("{name} takes a step{cause}"));
        }
    }

    /// Records an [`UnguardedStep`] for each disabled safety rule that would have acted in this step. Such a rule
    /// leaves a mark among the `effects`.
    fn note_unguarded_steps(&mut self, server: NodeId, cause: &StepCause, effects: &[TraceEntry], world: &World) {
        for entry in effects {
            if let TraceEvent::Marked { node, mark, .. } = entry.event
                && node == server
                && let Some(rule) = self.config().rule_of(mark)
            {
                self.unguarded_steps.add(UnguardedStep {
                    rule_name: rule.name,
                    mark,
                    server,
                    cause: cause.describe(self.names, Quoting::Kind),
                    line: entry.line,
                    at: self.at,
                    event_number: self.event_number,
                    is_undone: false,
                });
                // Messages that wait for the disk leave later, but their effects must be traced back to this step.
                for (id, status, envelope) in world.in_flight() {
                    if status == MessageStatus::Parked && envelope.from == server && envelope.sent == self.at.time {
                        self.unguarded_steps.note_parked(id, self.event_number);
                    }
                }
            }
        }
    }

    /// Remembers the step's last disk write, if any, so that the story can mention it if a crash loses it.
    fn note_write(&mut self, server: NodeId, cause: &StepCause, disk_before: &DiskPosition, world: &World) {
        let number = world.disk(server).last_write();
        if number > disk_before.last_write && !matches!(cause, StepCause::Boot) {
            self.writes.push(StepWrite {
                server,
                number,
                time: self.at.time,
                event_number: self.event_number,
            });
        }
    }
}

fn sends_reply(entry: &TraceEntry) -> bool {
    matches!(&entry.event, TraceEvent::Sent { message, .. } if message.as_response().is_some())
}
