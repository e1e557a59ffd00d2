//! Checks how servers treat requests for keys of another shard.
//!
//! A server either refuses such a request with `WrongShard`, or forwards it to the owner in a `Proxy` message. It has
//! to remember what it did, or else a retry could make the request take effect at two servers. An *epoch* is the number
//! of a shard map.

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::message::sharding::Message as ShardingMessage;
use kvs_process::model::{ClientId, Request, RequestId};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{ClusterView, InvariantResult, ObservedStep, PreviousStates, WorldEvent, violated};

use crate::sharding::Sharding;
use crate::storage::Sessions;

#[derive(Clone, Default)]
pub(super) struct RequestChecks {
    /// For each server and request, the highest epoch among the copies of the request that have reached the server.
    arrived: SortedMap<(NodeId, RequestId), u32>,
    /// For each server and request, the epoch up to which the server has promised not to apply the request.
    refused: SortedMap<(NodeId, RequestId), u32>,
    has_journal: bool,
    /// For each server and client, the last write that the server has forwarded, unless the receiver refused it. Stays
    /// empty if servers have no journal, because they can't be expected to remember these writes after a crash.
    forwarded: SortedMap<(NodeId, ClientId), RequestId>,
    /// The servers that have crashed and not started again.
    down: SortedMap<NodeId, DiskState>,
    previous_sessions: PreviousStates<Sessions>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum DiskState {
    Kept,
    Lost,
}

impl RequestChecks {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        Self {
            has_journal: config.server.journal,
            ..Self::default()
        }
    }

    pub(super) fn on_event(&mut self, event: &WorldEvent<'_>) {
        match event {
            WorldEvent::Crashed { node } => {
                self.down.insert(*node, DiskState::Kept);
            }
            WorldEvent::Sent {
                from,
                message: Message::Sharding(message),
                ..
            } => self.on_sent(*from, message),
            WorldEvent::Delivered { to, message, .. } => self.on_delivered(*to, message),
            WorldEvent::Lost {
                from,
                message: Message::Sharding(ShardingMessage::WrongShard { id, epoch, .. }),
                ..
            } => self.record_refusal(*from, *id, *epoch),
            _ => {}
        }
    }

    /// Finds the crashed servers whose disks are empty, and no longer expects them to remember their refusals. Call
    /// this after every step, because a disk can be wiped at any time while its server is down.
    pub(super) fn detect_lost_disks(&mut self, cluster: &dyn ClusterView) {
        for (node, disk) in self.down.iter_mut().filter(|(_, disk)| **disk == DiskState::Kept) {
            if cluster.disk(*node).files().next().is_none() {
                *disk = DiskState::Lost;
                self.refused.retain(|(server, _), _| server != node);
            }
        }
    }

    /// Checks what a server has recovered from its disk when it starts.
    pub(super) fn on_start(&mut self, node: NodeId, sharding: &Sharding) -> InvariantResult {
        // A server that has lost its disk can't know what it forwarded, so drop its entries. This can't be done
        // earlier: while the server is down, duplicates of its messages could add the entries again.
        let disk = self.down.remove(&node);
        if disk == Some(DiskState::Lost) {
            self.forwarded.retain(|(server, _), _| *server != node);
        }
        self.check_forwarded(node, sharding)
    }

    /// Checks that a server applies no request that it has refused, since the client may have sent it to another server
    /// by now. The requests applied in this step are the new entries of `sessions`, the server's client table.
    pub(super) fn check_refusals(&mut self, step: &ObservedStep<'_>, sessions: &Sessions) -> InvariantResult {
        let before = self
            .previous_sessions
            .replace(step, sessions.clone())
            .unwrap_or_default();
        let is_new = |id: &RequestId| before.last_sequence(id.client) != id.sequence;
        for id in sessions.iter().map(|served| served.id).filter(is_new) {
            if let Some(refused) = self.refused.get(&(step.node, id))
                && let Some(arrived) = self.arrived.get(&(step.node, id))
                && arrived <= refused
            {
                return violated("refusals are final", format!("it applies {id}, which it had refused"));
            }
        }
        Ok(())
    }

    /// Checks that a server still knows after a crash which writes it has forwarded. Otherwise a retry could go to
    /// another server.
    fn check_forwarded(&self, node: NodeId, sharding: &Sharding) -> InvariantResult {
        for (_, &id) in self.forwarded.iter().filter(|((server, _), _)| *server == node) {
            // The server must remember this write or a later one. `has_forwarded_after` is exclusive, so pass it the
            // preceding request ID.
            let preceding = RequestId {
                sequence: id.sequence.saturating_sub(1),
                ..id
            };
            if !sharding.has_forwarded_after(preceding) {
                return violated(
                    "durable forwarding",
                    format!("it has forwarded {id}, and has forgotten that in a crash"),
                );
            }
        }
        Ok(())
    }

    fn on_sent(&mut self, from: NodeId, message: &ShardingMessage) {
        match message {
            ShardingMessage::Proxy(request) if self.has_journal && request.op.is_write() => {
                let last = self.forwarded.entry((from, request.id.client)).or_insert(request.id);
                *last = request.id.max(*last);
            }
            ShardingMessage::WrongShard { id, epoch, .. } => self.record_refusal(from, *id, *epoch),
            _ => {}
        }
    }

    fn on_delivered(&mut self, to: NodeId, message: &Message) {
        match message {
            Message::Request(request) | Message::Sharding(ShardingMessage::Proxy(request)) => {
                self.record_arrival(to, request);
            }
            Message::Sharding(ShardingMessage::WrongShard { id, .. }) => {
                self.forwarded.retain(|(server, _), last| *server != to || last != id);
            }
            _ => {}
        }
    }

    fn record_arrival(&mut self, server: NodeId, request: &Request) {
        let newest = self.arrived.entry((server, request.id)).or_default();
        *newest = request.epoch.max(*newest);
    }

    /// Records a server's promise that it has not applied a request, and will never apply a copy from `epoch` or an
    /// earlier epoch.
    fn record_refusal(&mut self, server: NodeId, id: RequestId, epoch: u32) {
        let newest = self.refused.entry((server, id)).or_default();
        *newest = epoch.max(*newest);
    }
}
