//! The server of replicated logs: the servers agree on an order of requests, and execute them in this order.
//!
//! A retry is answered from the *client table*, in which the [`Machine`] keeps its last response to each client. All
//! other requests go to the protocol ([`Agreement::submit`]). When a request is decided, the protocol executes it on
//! the machine through a [`ReplicaContext`], and the server that the client contacted replies.
//!
//! Read this file first, from `serve` to `reply`. `mover.rs` moves keys between shards, and display is in `show.rs`.
//! Recovery is up to the protocol.

mod mover;
mod show;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Label, Message, sharding};
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, KVStoreError, Request, RequestId};
use kvs_process::process::{Context, Event, Inspect, NodeId, Process, StoreContext};
use kvs_process::status::{ServerStatus, ServerValues, Wait};
use serde::Serialize;

use self::mover::{MoveAttempt, Mover};
use super::{OUTDATED, REPEATED};
use crate::consensus::{Agreement, AgreementProgress, ReplicaContext, Reply, ReplyRoute};
use crate::sharding::WRONG_SHARD;
use crate::storage::smr::subscriptions::Notifier;
use crate::storage::{Machine, RequestStatus};

/// A server that executes requests in an agreed order. A crash loses everything but what the protocol keeps on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ReplicatedLog<A: ?Sized = dyn AgreementProgress> {
    machine: Machine,
    /// For each client, the pending request and the node that gets the reply.
    awaiting_reply: SortedMap<ClientId, (RequestId, NodeId)>,
    /// The clients that have subscribed to changes at this server.
    subscribers: Notifier,
    /// The progress in moving keys between shards.
    #[serde(skip_serializing_if = "Mover::is_idle")]
    mover: Mover,
    agreement: A,
}

/// The timers of a [`ReplicatedLog`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogTimer<T> {
    /// A timer of the protocol.
    Protocol(T),
    /// Time to retry the unfinished steps of moving keys between shards.
    Handoff,
}

impl<T> From<T> for LogTimer<T> {
    fn from(timer: T) -> Self {
        Self::Protocol(timer)
    }
}

impl<A: Agreement> Process for ReplicatedLog<A> {
    type Message = A::Message;
    type Timer = LogTimer<A::Timer>;
    /// The initial state of the server. Each boot starts from a copy of it, and then recovers from the disk.
    type Options = Self;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut server = cx.options().clone();
        server.step(Event::Boot, cx);
        server
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        self.serve(&Arc::new(request), cx);
        self.end_step(cx);
    }

    fn on_message(&mut self, from: NodeId, message: A::Message, cx: &mut Context<'_, Self>) {
        self.step(Event::Receive { from, message }, cx);
    }

    fn on_timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self>) {
        match timer {
            LogTimer::Protocol(timer) => self.step(Event::Timer(timer), cx),
            LogTimer::Handoff => {
                self.move_keys(MoveAttempt::Retry, cx);
                self.end_step(cx);
            }
        }
    }

    fn on_common_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            // A message from a subscriber.
            Message::Library(_) => {
                if let Some(message) = message.to_library()
                    && let Some(store) = self.machine.state.get_mut()
                {
                    self.subscribers.on_message(from, message, store, cx);
                }
            }
            Message::Sharding(sharding::Message::View { views }) if self.machine.group().is_some() => {
                self.mover.learn(&views);
            }
            // In a store without shards, an administrator uses the same message to change which servers take part in
            // the protocol.
            Message::Sharding(sharding::Message::View { views }) if from == NodeId::OUTSIDE => {
                self.with_agreement(cx, |agreement, cx| agreement.announce(&views, cx));
            }
            // To move keys between shards, this server sends requests as if it were a client. These are the replies to
            // those requests.
            Message::Response(response) => self.on_move_response(from, &response, cx),
            Message::Redirect { to: Some(to), .. } => self.on_redirect(from, to, cx),
            _ => {}
        }
        self.end_step(cx);
    }

    fn status(&self) -> ServerStatus<'_> {
        self.server_status()
    }

    fn waits(&self, me: NodeId, _servers: &[NodeId], _options: &Self) -> Vec<Wait> {
        let mut waits = self.agreement.waits(me);
        waits.extend(self.handoff_waits());
        waits
    }

    fn values(&self) -> ServerValues<'_> {
        ServerValues::Storage(self.machine.storage())
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn describe(message: &A::Message) -> Label<'_> {
        A::describe(message)
    }

    fn describe_timer(timer: &Self::Timer) -> Label<'_> {
        match timer {
            LogTimer::Protocol(timer) => A::describe_timer(timer),
            LogTimer::Handoff => sharding::Timer::Handoff.label(),
        }
    }
}

impl<A: ?Sized> ReplicatedLog<A> {
    /// Returns the state machine, which holds the stored values and the last response to each client.
    pub fn machine(&self) -> &Machine {
        &self.machine
    }

    /// Returns the protocol's state.
    pub fn agreement(&self) -> &A {
        &self.agreement
    }
}

impl<A: Agreement> ReplicatedLog<A> {
    /// Creates a server that has not started.
    pub fn new(machine: Machine, agreement: A) -> Self {
        Self {
            machine,
            agreement,
            awaiting_reply: SortedMap::new(),
            subscribers: Notifier::default(),
            mover: Mover::default(),
        }
    }

    /// Passes an event to the protocol.
    fn step(&mut self, event: Event<A::Message, A::Timer>, cx: &mut Context<'_, Self>) {
        self.with_agreement(cx, |agreement, cx| agreement.step(event, cx));
        self.end_step(cx);
    }

    /// Does the work that is due after every step: continues moving keys between shards, and notifies subscribers of
    /// changes.
    fn end_step(&mut self, cx: &mut Context<'_, Self>) {
        self.move_keys(MoveAttempt::First, cx);
        if !self.subscribers.is_empty()
            && let Some(undecided) = self.agreement.undecided()
            && let Some(store) = self.machine.state.get_mut()
        {
            self.subscribers.notify(store, undecided, cx);
        }
    }

    /// Answers a retry with the response that was saved for its client, and submits any other request to the consensus
    /// protocol.
    fn serve(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        let from = request.id.client.node;
        // Only servers may move keys between shards.
        let is_server = self.machine.group().is_some_and(|group| group.is_server(from));
        if matches!(request.op, KVSOperation::Move(_)) && !is_server {
            return cx.reply(request.id, KVSResponse::UNSUPPORTED);
        }

        // Check whether the request is a retry, except in two cases. A multi-key read is split into requests with the
        // same ID, which would be mistaken for retries. And if the protocol executes requests before they are decided,
        // only the protocol knows which saved responses are safe to send.
        let executes_undecided = self.agreement.applied().is_none();
        if !request.op.is_splittable() && !executes_undecided {
            match self.machine.request_status(request) {
                RequestStatus::New => {}
                RequestStatus::Outdated => return cx.mark(OUTDATED, u64::from(request.id.sequence)),
                RequestStatus::Repeated(response) => {
                    cx.mark(REPEATED, u64::from(request.id.sequence));
                    return cx.durably().send_common(from, Message::Response(response));
                }
            }
        }

        self.awaiting_reply.insert(request.id.client, (request.id, from));
        self.submit(request, cx);
    }

    /// Asks the protocol to order a request.
    fn submit(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        self.with_agreement(cx, |agreement, cx| agreement.submit(request, cx));
    }

    /// Calls `act` with the consensus protocol and a context that gives it access to the state machine. Then sends the
    /// client replies that the call produced.
    fn with_agreement(&mut self, cx: &mut Context<'_, Self>, act: impl FnOnce(&mut A, &mut ReplicaContext<'_, A>)) {
        let replies = ReplicaContext::run(cx.part(), &mut self.machine, |cx| act(&mut self.agreement, cx));
        for reply in replies {
            self.reply(reply, cx);
        }
    }

    /// Returns a refusal that carries the current shard map, so that the client can find the right shard. None if the
    /// store isn't sharded.
    fn wrong_shard_message(&self, id: RequestId) -> Option<Message> {
        let hint = self.machine.group()?.map().view().clone();
        let epoch = hint.epoch;
        Some(sharding::Message::WrongShard { id, epoch, hint }.into())
    }

    /// Sends a reply to the client if the client has contacted this server. Otherwise the protocol's [`ReplyRoute`]
    /// decides where the reply goes.
    fn reply(&mut self, reply: Reply, cx: &mut Context<'_, Self>) {
        let (id, message, source_line) = match reply {
            Reply::Answer(response, line) if response.result == KVSResponse::Refused(KVStoreError::WrongShard) => {
                let Some(refusal) = self.wrong_shard_message(response.id) else {
                    debug_assert!(false, "only the machine of a shard refuses a key");
                    return;
                };
                cx.mark(WRONG_SHARD, u64::from(response.id.sequence));
                (response.id, refusal, line)
            }
            Reply::Answer(response, line) => (response.id, Message::Response(response), line),
            Reply::Redirect { id, to, line } => (id, Message::Redirect { id, to }, line),
        };

        if let Some(&(pending, to)) = self.awaiting_reply.get(&id.client)
            && pending == id
        {
            self.awaiting_reply.remove(&id.client);
            // Send the reply only after the disk is synced, so that a crash can't undo anything that the client has
            // been told.
            cx.durably().send_common_for(source_line, to, message);
            return;
        }
        match self.agreement.reply_route() {
            ReplyRoute::Discarded => {}
            ReplyRoute::Client => cx.durably().send_common_for(source_line, id.client.node, message),
            ReplyRoute::Proxies(proxies) => {
                for proxy in proxies {
                    cx.send_common_for(source_line, *proxy, message.clone());
                }
            }
        }
    }
}
