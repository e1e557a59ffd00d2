//! The methods of [`Collector`] that describe the requests of clients.
//!
//! A request leads to up to three kinds of facts: the client's *call*, a server's *reply*, and the *return*, in which
//! the client gets that reply or gives up.

use kvs_process::model::{KVSResponse, KVStoreError, Outcome, Request, RequestId, Response};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;

use super::Collector;
use crate::story::facts::{FactKind, StoryFact};
use crate::{Operation, Runner, TraceEntry, TraceEvent};

impl Collector<'_> {
    /// Describes a call. `effects` are the later entries of the client's step, which show where the request goes.
    pub(super) fn on_call(&mut self, client: NodeId, request: &Request, effects: &[TraceEntry]) {
        let to = effects.iter().find_map(|entry| match &entry.event {
            TraceEvent::Sent { to, message, .. } | TraceEvent::Lost { to, message, .. } => {
                (message.as_request()?.id == request.id).then_some(*to)
            }
            _ => None,
        });
        let name = self.names.name(client);
        let text = match to {
            Some(to) => format!("{name} sends `{}` to {}", request.op, self.names.name(to)),
            None => format!("{name} calls `{}`", request.op),
        };
        self.add_fact(
            FactKind::Call {
                request: request.id,
                to,
            },
            text,
        );
    }

    /// Describes a server's reply, unless it repeats the previous reply to the same request.
    pub(super) fn on_reply(&mut self, id: Sequence, server: NodeId, response: &Response, runner: &Runner) {
        let Some((_, operation)) = find_operation(runner, response.id) else {
            return;
        };
        let was_sent_before = self.messages.origin(id).is_some();
        if was_sent_before || self.replies.get(&response.id) == Some(&response.result) {
            return;
        }
        self.replies.insert(response.id, response.result.clone());
        // If the reply had to wait for the disk, an earlier step created it. Record that this earlier step has had an
        // effect that the story shows.
        if let Some(event_number) = self.unguarded_steps.parked_by(id) {
            self.unguarded_steps.note_visible_effect(event_number);
        }

        let name = self.names.name(server);
        let op = operation.op();
        if response.result == KVSResponse::Refused(KVStoreError::Declined) {
            self.add_fact(FactKind::Change, format!("{name} refuses `{op}`"));
        } else {
            let short = format!("{name} answers `{op}`");
            let text = format!("{short} with {}", response.result);
            self.add_fact(
                FactKind::Reply {
                    request: response.id,
                    short,
                },
                text,
            );
        }
    }

    /// Adds a fact about a client getting its reply or giving up. This is only mentioned if the request is part of the
    /// evidence for the violation, or if another call began while the reply was in flight.
    pub(super) fn on_return(&mut self, client: NodeId, request: RequestId, outcome: &Outcome, runner: &Runner) {
        let Some((index, operation)) = find_operation(runner, request) else {
            return;
        };
        let violation = &self.counterexample.violation;
        let is_evidence = match violation.property.guarantee() {
            Some(_) => violation.operations.contains(&index),
            None => self.is_at_violation(),
        };

        let name = self.names.name(client);
        if let Outcome::Ok(response) = outcome {
            if is_evidence || self.has_call_since_reply(request) {
                self.add_fact(FactKind::Return(request), format!("{name} gets {response}"));
            }
        } else if is_evidence {
            self.add_fact(FactKind::Change, format!("{name} gives up on `{}`", operation.op()));
        }
    }

    /// Whether any client has started a call while the reply to this request was in flight. If not, it doesn't matter
    /// when exactly the reply arrives.
    fn has_call_since_reply(&self, id: RequestId) -> bool {
        let is_reply = |fact: &StoryFact| matches!(fact.kind, FactKind::Reply { request, .. } if request == id);
        let Some(reply) = self.draft.facts.iter().rposition(is_reply) else {
            return false;
        };
        self.draft.facts[reply..]
            .iter()
            .any(|fact| matches!(fact.kind, FactKind::Call { .. }))
    }

    /// Appends a remark such as ", which Alice never gets" to each fact about a reply whose client ended the request
    /// without a response.
    pub(super) fn point_out_lost_replies(&mut self, runner: &Runner) {
        for fact in &mut self.draft.facts {
            if let FactKind::Reply { request, .. } = fact.kind
                && let Some((_, operation)) = find_operation(runner, request)
                && operation
                    .ended
                    .as_ref()
                    .is_some_and(|ended| !matches!(ended.outcome, Outcome::Ok(_)))
            {
                fact.text += &format!(", which {} never gets", self.names.name(operation.client()));
            }
        }
    }
}

/// Finds a request and its index in the clients' history. Returns `None` for a request that a server has made.
fn find_operation(runner: &Runner, id: RequestId) -> Option<(usize, &Operation)> {
    runner
        .history()
        .operations()
        .iter()
        .enumerate()
        .rfind(|(_, operation)| operation.id == id)
}
