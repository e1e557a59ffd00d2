//! The server of replicated logs: the servers agree on an order of requests, and execute them in this order.
//!
//! A retry is answered from the client table. All other requests go to the protocol ([`Agreement::submit`]). When a
//! request is decided, the protocol executes it on the machine through a [`ReplicaContext`], and the server that the
//! client contacted replies.

mod mover;

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

use self::mover::Mover;
use super::notifier::Notifier;
use super::{Message, Node, OUTDATED, REPEATED, ServerProgram, Timer};
use crate::command::KVStoreError;
use crate::consensus::paxos::Replica;
use crate::consensus::primary_backup::PrimaryBackup;
use crate::consensus::rabia::Rabia;
use crate::consensus::raft::Raft;
use crate::consensus::vr::Vr;
use crate::consensus::{ReplicaContext, Reply, ServerStatus};
use crate::op::{ClientId, KVSOperation, KVSResponse, Key, RequestId};
use crate::process::{Context, Event, EventOf, NodeId};
use crate::request::{Request, Response, Seen};
use crate::routing::view::View;
use crate::sharding;
use crate::sorted::SortedMap;
use crate::storage::smr::SubscriptionId;
use crate::storage::{Known, Machine, MachineState, Sessions, StorageRef};

/// The protocol by which servers agree on an order of requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Agreement {
    /// Raft: a leader replicates its log.
    Raft(Box<Raft>),
    /// Rabia: replicas agree on each slot without a leader.
    Rabia(Box<Rabia>),
    /// A Multi-Paxos replica: executes the commands that the acceptors have chosen.
    MultiPaxos(Box<Replica>),
    /// Viewstamped Replication: a primary orders requests; a view change replaces it when it fails.
    Vr(Box<Vr>),
    /// Primary-backup or chain replication: requests are executed on all servers of a view before the client gets a
    /// reply.
    PrimaryBackup(Box<PrimaryBackup>),
}

/// Evaluates an expression with the protocol, whichever it is.
macro_rules! with_protocol {
    ($agreement:expr, |$protocol:ident| $expression:expr) => {
        match $agreement {
            Agreement::Raft($protocol) => $expression,
            Agreement::Rabia($protocol) => $expression,
            Agreement::MultiPaxos($protocol) => $expression,
            Agreement::Vr($protocol) => $expression,
            Agreement::PrimaryBackup($protocol) => $expression,
        }
    };
}

impl Agreement {
    /// Takes a client's request. Returns the replies to clients that result.
    fn submit(&mut self, request: &Arc<Request>, machine: &mut Machine, cx: &mut Context<'_, Node>) -> Vec<Reply> {
        with_protocol!(self, |protocol| ReplicaContext::run(cx.part(), machine, |cx| protocol.submit(request, cx)))
    }

    /// Handles an event, unless it is for another protocol. Returns the replies to clients that result.
    fn step(&mut self, event: EventOf<Node>, machine: &mut Machine, cx: &mut Context<'_, Node>) -> Vec<Reply> {
        with_protocol!(self, |protocol| match event.unwrapped() {
            Some(event) => ReplicaContext::run(cx.part(), machine, |cx| protocol.step(event, cx)),
            None => Vec::new(),
        })
    }

    /// Handles views that an administrator announces: new members for Raft, new roles for primary-backup. Returns the
    /// replies to clients that result.
    fn announce(&mut self, views: &[Arc<View>], machine: &mut Machine, cx: &mut Context<'_, Node>) -> Vec<Reply> {
        match (self, views.last()) {
            (Self::Raft(raft), Some(newest)) => ReplicaContext::run(cx.part(), machine, |cx| raft.ask_for(newest, cx)),
            (Self::PrimaryBackup(server), _) => {
                ReplicaContext::run(cx.part(), machine, |cx| server.announce(views, cx))
            }
            _ => Vec::new(),
        }
    }

    /// Whether the server puts requests in order itself. Otherwise it redirects clients.
    fn orders_requests(&self) -> bool {
        match self {
            Self::Raft(raft) => raft.leads(),
            Self::Vr(vr) => vr.leads(),
            Self::PrimaryBackup(server) => server.is_in_place(),
            Self::Rabia(_) | Self::MultiPaxos(_) => true,
        }
    }

    /// Whether the server hands keys over to other groups. Its machine has executed only what is decided: in a chain,
    /// it is the tail.
    fn hands_over(&self) -> bool {
        match self {
            Self::PrimaryBackup(server) => server.completes(),
            _ => self.orders_requests(),
        }
    }

    /// Whether the server is neither primary nor backup, so that its machine executes nothing.
    pub fn is_idle(&self) -> bool {
        matches!(self, Self::PrimaryBackup(server) if !server.is_member())
    }

    /// Returns how many slots the machine has executed, which is also the number of the first slot not yet executed if
    /// slots count from 0. None with primary-backup, where a backup executes requests before they are decided.
    pub fn applied(&self) -> Option<u64> {
        match self {
            Self::Raft(raft) => Some(raft.applied()),
            Self::Rabia(rabia) => Some(rabia.applied()),
            Self::MultiPaxos(replica) => Some(replica.applied()),
            Self::Vr(vr) => Some(vr.applied()),
            Self::PrimaryBackup(_) => None,
        }
    }

    /// Returns the protocol's status.
    pub fn status(&self) -> ServerStatus {
        with_protocol!(self, |protocol| protocol.status())
    }
}

/// A server that executes requests in an agreed order. A crash loses everything but what the protocol keeps on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ReplicatedLog {
    machine: Machine,
    agreement: Agreement,
    /// For each client, the pending request and the node that gets the reply.
    asked: SortedMap<ClientId, (RequestId, NodeId)>,
    /// The subscriptions to changes.
    subscribers: Notifier,
    #[serde(skip_serializing_if = "Mover::is_idle")]
    mover: Mover,
}

impl ServerProgram for ReplicatedLog {
    fn step(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>) {
        match event {
            Event::Receive { from, message: Message::Request(request) } => self.on_request(from, &request, cx),
            Event::Receive { from, message: Message::Subscription(message) } => {
                if let MachineState::Smr(store) = &mut self.machine.state {
                    self.subscribers.on_message(from, message, Arc::make_mut(store), cx);
                }
            }
            Event::Receive { message: Message::Sharding(sharding::Message::View { views }), .. }
                if self.machine.group().is_some() =>
            {
                self.mover.learn(&views);
            }
            Event::Receive { from, message: Message::Response(response) } => self.on_handed_over(from, &response, cx),
            Event::Receive { from, message: Message::Redirect { to: Some(to), .. } } => self.on_redirect(from, to, cx),
            Event::Timer(Timer::Sharding(sharding::Timer::Handoff)) => self.move_keys(true, cx),
            Event::Receive { from: NodeId::OUTSIDE, message: Message::Sharding(sharding::Message::View { views }) } => {
                let replies = self.agreement.announce(&views, &mut self.machine, cx);
                self.send_replies(replies, cx);
            }
            event => {
                let replies = self.agreement.step(event, &mut self.machine, cx);
                self.send_replies(replies, cx);
            }
        }
        self.move_keys(false, cx);
        if let MachineState::Smr(store) = &mut self.machine.state
            && !self.subscribers.is_empty()
        {
            self.subscribers.notify(Arc::make_mut(store), cx);
        }
    }

    fn storage(&self) -> StorageRef<'_> {
        self.machine.storage()
    }

    fn sessions(&self) -> Option<&Sessions> {
        Some(&self.machine.served)
    }

    fn status(&self) -> Option<ServerStatus> {
        Some(self.agreement.status())
    }
}

impl ReplicatedLog {
    /// Creates a server that has not started.
    pub fn new(machine: Machine, agreement: Agreement) -> Self {
        Self { machine, agreement, asked: SortedMap::new(), subscribers: Notifier::default(), mover: Mover::default() }
    }

    /// Returns the state machine: the values and the client table.
    pub fn machine(&self) -> &Machine {
        &self.machine
    }

    /// Returns the subscriptions: the client, the key prefix, the ID, and whether the last notice is still
    /// unacknowledged.
    pub fn subscribers(&self) -> impl Iterator<Item = (NodeId, &Key, SubscriptionId, bool)> {
        self.subscribers.iter()
    }

    /// Returns the protocol's state.
    pub fn agreement(&self) -> &Agreement {
        &self.agreement
    }

    fn on_request(&mut self, from: NodeId, request: &Arc<Request>, cx: &mut Context<'_, Node>) {
        let is_server = self.machine.group().is_some_and(|group| group.is_server(from));
        if matches!(request.op, KVSOperation::Move(_)) && !is_server {
            let result = KVSResponse::Refused(KVStoreError::Unsupported);
            return cx.send(from, Message::Response(Response { id: request.id, result, seen: Seen::default() }.into()));
        }
        // The parts of a multi-key read have the same request ID, so they can't be told from retries. And if requests
        // are executed before they are decided, only the protocol knows which ones it may answer again.
        if !request.op.is_asked_in_parts() && self.agreement.applied().is_some() {
            match self.machine.known(request) {
                Known::New => {}
                Known::Outdated => return cx.mark(OUTDATED, u64::from(request.id.sequence)),
                Known::Repeated(response) => {
                    cx.mark(REPEATED, u64::from(request.id.sequence));
                    return cx.durably().send(from, Message::Response(response));
                }
            }
        }
        self.asked.insert(request.id.client, (request.id, from));
        self.submit(request, cx);
    }

    /// Has a request ordered.
    fn submit(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Node>) {
        let replies = self.agreement.submit(request, &mut self.machine, cx);
        self.send_replies(replies, cx);
    }

    fn send_replies(&mut self, replies: Vec<Reply>, cx: &mut Context<'_, Node>) {
        replies.into_iter().for_each(|reply| self.reply(reply, cx));
    }

    /// Replies to the client if it has asked this server. With most protocols, only that server replies.
    fn reply(&mut self, reply: Reply, cx: &mut Context<'_, Node>) {
        let (Reply::Answer(_, line) | Reply::Redirect { line, .. }) = reply;
        let (id, message) = match reply {
            Reply::Answer(response, _) if response.result == KVSResponse::Refused(KVStoreError::WrongShard) => {
                let Some(view) = self.machine.group().map(|group| group.map().view().clone()) else { return };
                cx.mark(sharding::WRONG_SHARD, u64::from(response.id.sequence));
                (response.id, sharding::Message::WrongShard { id: response.id, epoch: view.epoch, hint: view }.into())
            }
            Reply::Answer(response, _) => (response.id, Message::Response(response)),
            Reply::Redirect { id, to, .. } => (id, Message::Redirect { id, to }),
        };
        if let Some((_, to)) = self.asked.get(&id.client).copied().filter(|(asked, _)| *asked == id) {
            self.asked.remove(&id.client);
            // Wait for the disk: a crash must not undo what the reply shows.
            cx.durably().send_for(line, to, message);
            return;
        }
        match &self.agreement {
            // No need to wait for the disk: the acceptors have stored the decision.
            Agreement::MultiPaxos(replica) => {
                replica.proxies().iter().for_each(|proxy| cx.send_for(line, *proxy, message.clone()));
            }
            Agreement::PrimaryBackup(server) if server.answers_for_others() => {
                cx.durably().send_for(line, id.client.node, message);
            }
            _ => {}
        }
    }
}
