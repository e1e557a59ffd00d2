use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Label, Message as Common, sharding};
use kvs_process::model::{Request, RequestId, Sender};
use kvs_process::process::{Context, Inspect, NodeId, Process, StoreContext};
use kvs_process::replication::ReadMode;
use kvs_process::status::{ServerRole, ServerStatus};
use serde::Serialize;

use super::{Ballot, Instance, Message, PaxosConfig, PaxosNodes, Timer};
use crate::storage::{Known, Machine};

/// The proxy: takes requests from clients, finds the leader, and returns the first reply. Keeps no state on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Proxy {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    #[serde(skip)]
    cluster: Arc<PaxosNodes>,
    /// The open request of each client; a client has one at a time.
    pending: SortedMap<Sender, Arc<Request>>,
    /// The highest ballot seen. Its proposer is assumed to lead.
    leader: Ballot,
    /// If that proposer does not reply, the proxy sends requests to the one this many positions after it.
    turn: u32,
    /// How often the proxy has retried. Unlike `turn`, it is not reset when a proposer names a leader. So the search
    /// does not start over if that leader is down.
    tries: u32,
    /// The round-robin position that picks the replica for the next read without a leader.
    reader: u32,
}

impl Process for Proxy {
    type Message = Message;
    type Timer = Timer;
    type Options = Instance;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self::new(cx.options())
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        self.take(&Arc::new(request), cx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            // Forwarded by a replica that a client contacted directly.
            Message::Propose { request } => self.take(&request, cx),
            Message::NotLeader { id, ballot } => self.on_not_leader(from, id, ballot, cx),
            // Messages for other roles.
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        debug_assert_eq!(timer, Timer::ProxyRetry);
        self.on_retry(cx);
    }

    fn on_common_message(&mut self, _from: NodeId, message: Common, cx: &mut Context<'_, Self>) {
        if let Common::Sharding(sharding::Message::View { .. }) = message {
            // Replicas may have missed the announcement of a shard map. Clients and other groups know only the proxies.
            for replica in &*self.cluster.replicas {
                cx.send_common(*replica, message.clone());
            }
        } else if let Some(id) = message.replied_to()
            && let Some(client) = self.on_reply(id)
        {
            cx.send_common(client, message);
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus { term: self.leader.as_term(), ..ServerStatus::new(ServerRole::Proxy) }
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn describe(message: &Message) -> Label<'_> {
        message.label()
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}

impl Proxy {
    pub(super) fn new(instance: &Instance) -> Self {
        let (config, cluster) = (instance.config.clone(), instance.cluster.clone());
        Self { config, cluster, pending: SortedMap::new(), leader: Ballot::default(), turn: 0, tries: 0, reader: 0 }
    }

    /// Takes a client's request. It replaces the client's previous request, for which the client no longer waits.
    pub(super) fn take(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        let sender = request.id.client.sender();
        let is_older = |pending: &Arc<Request>| pending.id >= request.id;
        if self.pending.get(&sender).is_some_and(is_older) {
            // A retry: the request is in progress, and the timer will forward it again.
            return;
        }
        if self.pending.is_empty() {
            cx.set_timer(Timer::ProxyRetry, self.config.i_am_leader_check_timeout);
        }
        self.pending.insert(sender, request.clone());
        self.forward(sender, cx);
    }

    fn forward(&mut self, sender: Sender, cx: &mut Context<'_, Self>) {
        let Some(request) = self.pending.get(&sender).cloned() else {
            debug_assert!(false, "only a pending request is forwarded");
            return;
        };
        match (request.op.is_write(), self.config.reads) {
            (false, ReadMode::Local) => {
                if let Some(replica) = super::next_in_turn(&self.cluster.replicas, &mut self.reader) {
                    cx.send(replica, Message::ReadAt { slot: 0, request });
                }
            }
            (true, _) | (false, ReadMode::Log | ReadMode::ReadIndex | ReadMode::Lease) => {
                cx.send(self.target(), Message::Propose { request });
            }
        }
    }

    /// Returns the proposer that probably leads, or the next one after a timeout.
    fn target(&self) -> NodeId {
        let proposers = &self.cluster.proposers;
        let index = self.leader.proposer_id.saturating_sub(1).wrapping_add(self.turn) as usize;
        proposers[index % proposers.len()]
    }

    /// Handles the reply of a proposer that does not lead. It names the highest ballot that it has seen.
    fn on_not_leader(&mut self, from: NodeId, id: RequestId, ballot: Ballot, cx: &mut Context<'_, Self>) {
        if ballot < self.leader {
            return;
        }
        (self.leader, self.turn) = (ballot, 0);
        let sender = id.client.sender();
        let waits = self.pending.get(&sender).is_some_and(|pending| pending.id == id);
        // If the ballot belongs to the sender itself, the proxy waits for the retry timer.
        if waits && ballot != Ballot::default() && self.target() != from {
            self.forward(sender, cx);
        }
    }

    fn on_retry(&mut self, cx: &mut Context<'_, Self>) {
        if self.pending.is_empty() {
            return;
        }
        let all_asked = |tries: u32| (tries as usize).is_multiple_of(self.cluster.proposers.len());
        self.tries = self.tries.wrapping_add(1);
        if self.turn == 0 && all_asked(self.tries) {
            // The assumed leader was asked just now, because another proposer named it. Skip it.
            self.tries = self.tries.wrapping_add(1);
        }
        self.turn = self.tries;
        self.forward_all(cx);
        cx.set_timer(Timer::ProxyRetry, self.config.i_am_leader_check_timeout);
    }

    /// Handles a heartbeat that another role of this server has received. A new leader gets the open requests at once.
    pub(super) fn on_i_am_leader(&mut self, ballot: Ballot, cx: &mut Context<'_, Self>) {
        if ballot > self.leader {
            (self.leader, self.turn) = (ballot, 0);
            self.forward_all(cx);
        }
    }

    fn forward_all(&mut self, cx: &mut Context<'_, Self>) {
        for sender in self.pending.keys().copied().collect::<Vec<_>>() {
            self.forward(sender, cx);
        }
    }

    /// Drops the open requests that this machine has executed. One that came in a snapshot gets no reply.
    pub(super) fn drop_executed(&mut self, machine: &Machine) {
        self.pending.retain(|_, request| matches!(machine.known(request), Known::New));
    }

    /// Handles a replica's reply to a request. Returns the client to send it to, or None if the client no longer waits
    /// for it.
    pub(super) fn on_reply(&mut self, id: RequestId) -> Option<NodeId> {
        let sender = id.client.sender();
        if self.pending.get(&sender)?.id != id {
            return None;
        }
        self.pending.remove(&sender);
        Some(id.client.node)
    }
}
