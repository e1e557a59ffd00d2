//! Invariants of ABD registers.
//!
//! - **monotonic tags**: a replica never returns to an older tag than it has shown to others, even across crashes.
//! - **unique tags**: no two values share a tag.
//! - **one tag per write**: a write has one tag, however often its client sends it.
//! - **write quorum**: when a client gets its reply, a write quorum has the value that was read or written, or a newer
//!   one.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{KVSOperation, Key, Request, RequestId, Response, Value};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, RunFacts, WorldEvent, check, violated,
};

use super::{Abd, Message, Options, Register, RegisterList, Round, Tag};

#[derive(Clone, Default)]
pub(super) struct AbdInvariants {
    /// The newest tag of each key that each replica has reported or acknowledged to a coordinator.
    reported: SortedMap<NodeId, SortedMap<Key, Tag>>,
    /// The value of each tag. None is a deletion.
    values: SortedMap<(Key, Tag), Option<Value>>,
    /// The tag of each write.
    tags: SortedMap<RequestId, Tag>,
    /// The content of each `Update`, by coordinator and round. An `UpdateAck` names only the round.
    updates: SortedMap<(NodeId, Round), RegisterList>,
    /// The number of replicas that must have a value before a client gets it.
    quorum: usize,
    /// The replies to clients in the current step.
    replies: Vec<CoordinatorReply>,
}

#[derive(Clone)]
struct CoordinatorReply {
    server: NodeId,
    op: KVSOperation,
    response: Arc<Response>,
}

impl Invariant for AbdInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, facts: &RunFacts) -> InvariantResult {
        // A message reveals its sender's state even if the network loses it.
        let (WorldEvent::Sent { from, to, message, .. } | WorldEvent::Lost { from, to, message, .. }) = event else {
            return Ok(());
        };
        let Some(message) = message.get() else { return Ok(()) };
        match message {
            Message::Query { .. } => {}
            Message::QueryReply { entries, .. } => self.record_reported(*from, entries),
            Message::Update { round, id, entries } => {
                self.updates.insert((*from, *round), entries.clone());
                entries.iter().try_for_each(|entry| self.check_value(entry))?;
                if facts.requests.get(id).is_some_and(|request| request.op.is_write()) {
                    entries.iter().try_for_each(|entry| self.check_tag(*id, entry))?;
                }
            }
            Message::UpdateAck { round } => {
                if let Some(entries) = self.updates.get(&(*to, *round)).cloned() {
                    self.record_reported(*from, &entries);
                }
            }
        }
        Ok(())
    }

    fn on_reply(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> InvariantResult {
        self.replies.push(CoordinatorReply {
            server,
            op: request.op.clone(),
            response: response.clone(),
        });
        Ok(())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        for reply in core::mem::take(&mut self.replies) {
            self.check_reply(&reply, cluster)
                .map_err(|violated| violated.at(reply.server))?;
        }
        Ok(())
    }

    /// Checks that none of a replica's tags is older than a tag that the replica has reported before.
    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(abd) = step.server().and_then(Server::get::<Abd>) else {
            return Ok(());
        };
        let mut reported = self.reported.get(&step.node).into_iter().flatten();
        match reported.find(|(key, tag)| abd.tags().get(*key) < Some(*tag)) {
            None => Ok(()),
            Some((key, tag)) => {
                let now = abd
                    .tags()
                    .get(key)
                    .map_or_else(|| "none".into(), |tag| format!("{tag}"));
                violated(
                    "monotonic tags",
                    format!("its tag of {key} went back from {tag} to {now}"),
                )
            }
        }
    }
}

impl AbdInvariants {
    pub(super) fn new(options: &Options, replicas: u32) -> Self {
        Self {
            quorum: options.quorum_sizes(replicas).write as usize,
            ..Self::default()
        }
    }

    fn record_reported(&mut self, replica: NodeId, entries: &[Register]) {
        let reported = self.reported.entry(replica).or_default();
        for Register { key, tag, .. } in entries {
            let newest = reported.entry(key.clone()).or_insert(*tag);
            *newest = (*newest).max(*tag);
        }
    }

    /// Checks that a write quorum has the value that the client just wrote or read, or a newer value.
    fn check_reply(&self, reply: &CoordinatorReply, cluster: &dyn ClusterView) -> InvariantResult {
        let Some(key) = reply.op.key() else { return Ok(()) };
        let Some(coordinator) = cluster.server(reply.server).and_then(Server::get::<Abd>) else {
            return Ok(());
        };
        let Some(tag) = self.tag_of_response(key, &reply.response) else {
            return Ok(());
        };

        // The coordinator sends no messages to itself, so its tags come straight from its state.
        let copies = self
            .reported
            .iter()
            .filter(|(replica, _)| **replica != reply.server)
            .map(|(_, tags)| tags)
            .chain([coordinator.tags()])
            .filter(|tags| tags.get(key).is_some_and(|newest| *newest >= tag))
            .count();
        check(copies >= self.quorum, "write quorum", || {
            format!(
                "{} was answered, but only {copies} replicas have {key} v{tag}",
                reply.op
            )
        })
    }

    /// Returns the tag that a response refers to. For a write, that is the write's own tag. For a read, it is the
    /// oldest tag under which the returned value was stored, or `None` if the read found nothing.
    fn tag_of_response(&self, key: &Key, response: &Response) -> Option<Tag> {
        let Some([read, ..]) = response.result.values() else {
            return self.tags.get(&response.id).copied();
        };
        let lowest = Tag {
            number: 0,
            replica: NodeId(0),
        };
        self.values
            .range((key.clone(), lowest)..)
            .take_while(|((other, _), _)| other == key)
            .find(|(_, value)| value.as_ref() == Some(read))
            .map(|((_, tag), _)| *tag)
    }

    /// Checks that no two values share a tag.
    fn check_value(&mut self, entry: &Register) -> InvariantResult {
        let known = self
            .values
            .entry((entry.key.clone(), entry.tag))
            .or_insert_with(|| entry.value.clone());
        check(*known == entry.value, "unique tags", || {
            format!("{entry} has the tag of another value")
        })
    }

    /// Checks that a write has one tag, however often its client has sent it.
    fn check_tag(&mut self, id: RequestId, entry: &Register) -> InvariantResult {
        let known = *self.tags.entry(id).or_insert(entry.tag);
        check(known == entry.tag, "one tag per write", || {
            format!("{id} is stored as {entry}, but already had the tag {known}")
        })
    }
}
