//! The proxy of Multi-Paxos, which hides from clients which proposer leads.
//!
//! The proxy forwards each request to the proposer with the highest known ballot. If that proposer names another
//! leader, the proxy follows the hint. If no reply comes, it tries the other proposers in turn.

mod show;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Label, Message as Common, sharding};
use kvs_process::model::{Request, RequestId, Sender};
use kvs_process::process::{Context, Inspect, NodeId, Process, StoreContext};
use kvs_process::status::{ServerStatus, Wait};
use serde::Serialize;

use super::{Ballot, Message, PaxosConfig, PaxosGroup, PaxosNodes, Timer};
use crate::storage::{Machine, RequestStatus};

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
    leader_ballot: Ballot,
    /// Which proposer gets the requests, as an offset from the assumed leader in the list of proposers. It is 0 until a
    /// request times out.
    target_offset: u32,
    /// How often the retry timer has moved on to another proposer. Unlike `target_offset`, this is not reset when a
    /// proposer names a leader, so the search doesn't start over if that leader is down.
    retries: u32,
    /// The round-robin position that picks the replica for the next local read.
    replica_cursor: u32,
}

impl Proxy {
    pub(super) fn new(group: &PaxosGroup) -> Self {
        Self {
            config: group.config.clone(),
            cluster: group.cluster.clone(),
            pending: SortedMap::new(),
            leader_ballot: Ballot::default(),
            target_offset: 0,
            retries: 0,
            replica_cursor: 0,
        }
    }

    /// Forwards a client's request, and keeps it for retries. This replaces any older request of that client, which is
    /// no longer waiting for it.
    pub(super) fn submit(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        let sender = request.id.client.sender();
        if self
            .pending
            .get(&sender)
            .is_some_and(|pending| pending.id >= request.id)
        {
            // This is a retry or an outdated request. The timer will forward the pending request again anyway.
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

        if !self.config.is_local_read(&request) {
            cx.send(self.target(), Message::Propose { request });
        } else if let Some(replica) = super::next_round_robin(&self.cluster.replicas, &mut self.replica_cursor) {
            cx.send(replica, Message::LocalRead { request });
        }
    }

    /// Returns the proposer that probably leads, or the next one after a timeout.
    fn target(&self) -> NodeId {
        let proposers = &self.cluster.proposers;
        let index = self
            .leader_ballot
            .proposer_id
            .saturating_sub(1)
            .wrapping_add(self.target_offset) as usize;
        proposers[index % proposers.len()]
    }

    /// Sends requests to the proposer of this ballot from now on.
    fn follow(&mut self, ballot: Ballot) {
        self.leader_ballot = ballot;
        self.target_offset = 0;
    }

    /// Handles a rejection from a proposer that isn't the leader. `ballot` is the highest ballot that this proposer has
    /// seen.
    fn on_not_leader(&mut self, from: NodeId, id: RequestId, ballot: Ballot, cx: &mut Context<'_, Self>) {
        if ballot < self.leader_ballot {
            return;
        }
        self.follow(ballot);

        let sender = id.client.sender();
        let is_pending = self.pending.get(&sender).is_some_and(|pending| pending.id == id);
        // If the proposer knows of no leader, or names its own ballot, leave the request to the retry timer.
        if is_pending && ballot != Ballot::default() && self.target() != from {
            self.forward(sender, cx);
        }
    }

    /// Forwards all unanswered requests to the next proposer.
    fn on_retry(&mut self, cx: &mut Context<'_, Self>) {
        if self.pending.is_empty() {
            return;
        }

        self.retries = self.retries.wrapping_add(1);
        let is_back_at_leader = (self.retries as usize).is_multiple_of(self.cluster.proposers.len());
        if self.target_offset == 0 && is_back_at_leader {
            // The rotation has come around to the assumed leader, but that is the proposer that just failed to answer.
            // Skip it.
            self.retries = self.retries.wrapping_add(1);
        }
        self.target_offset = self.retries;

        self.forward_all(cx);
        cx.set_timer(Timer::ProxyRetry, self.config.i_am_leader_check_timeout);
    }

    /// Handles a leader's heartbeat on a server that plays all roles. If the leader is new, forwards all pending
    /// requests to it at once.
    pub(super) fn on_i_am_leader(&mut self, ballot: Ballot, cx: &mut Context<'_, Self>) {
        if ballot > self.leader_ballot {
            self.follow(ballot);
            self.forward_all(cx);
        }
    }

    fn forward_all(&mut self, cx: &mut Context<'_, Self>) {
        for sender in self.pending.keys().copied().collect::<Vec<_>>() {
            self.forward(sender, cx);
        }
    }

    /// Drops the pending requests that the server's state machine has already executed. Without this, a request would
    /// stay pending if the replica had skipped over it by installing a snapshot, because that produces no reply.
    pub(super) fn drop_executed(&mut self, machine: &Machine) {
        self.pending
            .retain(|_, request| matches!(machine.request_status(request), RequestStatus::New));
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

impl Process for Proxy {
    type Message = Message;
    type Timer = Timer;
    type Options = PaxosGroup;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self::new(cx.options())
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        self.submit(&Arc::new(request), cx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            // Forwarded by a replica that a client contacted directly.
            Message::Propose { request } => self.submit(&request, cx),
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
            // Forward the shard map, in case the replicas have missed it. Clients and other groups know only the
            // proxies, so they can't tell the replicas directly.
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
        self.server_status()
    }

    fn waits(&self, _me: NodeId, _servers: &[NodeId], _options: &PaxosGroup) -> Vec<Wait> {
        self.server_waits()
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
