//! The server of replicated logs: the servers agree on an order of requests, and execute them in this order.
//!
//! A retry is answered from the client table. All other requests go to the protocol ([`Agreement::submit`]). When a
//! request is decided, the protocol executes it on the machine through a [`ReplicaContext`], and the server that the
//! client contacted replies.

mod mover;

use alloc::sync::Arc;

use kvs_process::data::SortedMap;
use kvs_process::message::{Label, Message, sharding};
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, KVStoreError, Request, RequestId};
use kvs_process::process::{Context, Event, Inspect, NodeId, Process, StoreContext};
use kvs_process::status::{ServerStatus, ServerValues, ShardStatus};
use serde::Serialize;

use self::mover::Mover;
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
    asked: SortedMap<ClientId, (RequestId, NodeId)>,
    subscribers: Notifier,
    #[serde(skip_serializing_if = "Mover::is_idle")]
    mover: Mover,
    agreement: A,
}

/// The timers of a [`ReplicatedLog`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogTimer<T> {
    /// A timer of the protocol.
    Protocol(T),
    /// The steps that move keys must be repeated.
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
    /// The server with its empty machine, before it has read its disk.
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
                self.move_keys(true, cx);
                self.end_step(cx);
            }
        }
    }

    fn on_common_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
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
            Message::Sharding(sharding::Message::View { views }) if from == NodeId::OUTSIDE => {
                self.run(cx, |agreement, cx| agreement.announce(&views, cx));
            }
            Message::Response(response) => self.on_handed_over(from, &response, cx),
            Message::Redirect { to: Some(to), .. } => self.on_redirect(from, to, cx),
            _ => {}
        }
        self.end_step(cx);
    }

    fn status(&self) -> ServerStatus<'_> {
        let shards = self.machine.group().map(|group| ShardStatus {
            map: group.map(),
            group: Some(group.name()),
            waits_for: group.waiting_for().first(),
            is_handing_over: !group.leaving().is_empty(),
            leaving: None,
            is_settled: !self.is_moving_keys(),
        });
        ServerStatus { shards, subscribers: self.subscribers.iter().collect(), ..self.agreement.status() }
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
    /// Returns the state machine: the values and the client table.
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
        Self { machine, agreement, asked: SortedMap::new(), subscribers: Notifier::default(), mover: Mover::default() }
    }

    /// Passes an event to the protocol.
    fn step(&mut self, event: Event<A::Message, A::Timer>, cx: &mut Context<'_, Self>) {
        self.run(cx, |agreement, cx| agreement.step(event, cx));
        self.end_step(cx);
    }

    /// Acts on what the machine has executed in this step.
    fn end_step(&mut self, cx: &mut Context<'_, Self>) {
        self.move_keys(false, cx);
        if !self.subscribers.is_empty()
            && let Some(undecided) = self.agreement.undecided()
            && let Some(store) = self.machine.state.get_mut()
        {
            self.subscribers.notify(store, undecided, cx);
        }
    }

    fn serve(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        let from = request.id.client.node;
        let is_server = self.machine.group().is_some_and(|group| group.is_server(from));
        if matches!(request.op, KVSOperation::Move(_)) && !is_server {
            return cx.reply(request.id, KVSResponse::UNSUPPORTED);
        }
        // The parts of a multi-key read have the same request ID, so they can't be told from retries. And if requests
        // are executed before they are decided, only the protocol knows which ones it may answer again.
        if !request.op.is_asked_in_parts() && self.agreement.applied().is_some() {
            match self.machine.request_status(request) {
                RequestStatus::New => {}
                RequestStatus::Outdated => return cx.mark(OUTDATED, u64::from(request.id.sequence)),
                RequestStatus::Repeated(response) => {
                    cx.mark(REPEATED, u64::from(request.id.sequence));
                    return cx.durably().send_common(from, Message::Response(response));
                }
            }
        }
        self.asked.insert(request.id.client, (request.id, from));
        self.submit(request, cx);
    }

    /// Has a request ordered.
    fn submit(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        self.run(cx, |agreement, cx| agreement.submit(request, cx));
    }

    /// Lets the protocol act on the machine, and sends its replies.
    fn run(&mut self, cx: &mut Context<'_, Self>, act: impl FnOnce(&mut A, &mut ReplicaContext<'_, A>)) {
        for reply in ReplicaContext::run(cx.part(), &mut self.machine, |cx| act(&mut self.agreement, cx)) {
            self.reply(reply, cx);
        }
    }

    /// Replies to the client if it has asked this server. With most protocols, only that server replies.
    fn reply(&mut self, reply: Reply, cx: &mut Context<'_, Self>) {
        let (Reply::Answer(_, line) | Reply::Redirect { line, .. }) = reply;
        let (id, message) = match reply {
            Reply::Answer(response, _) if response.result == KVSResponse::Refused(KVStoreError::WrongShard) => {
                let Some(group) = self.machine.group() else {
                    debug_assert!(false, "only the machine of a shard refuses a key");
                    return;
                };
                let view = group.map().view().clone();
                cx.mark(WRONG_SHARD, u64::from(response.id.sequence));
                (response.id, sharding::Message::WrongShard { id: response.id, epoch: view.epoch, hint: view }.into())
            }
            Reply::Answer(response, _) => (response.id, Message::Response(response)),
            Reply::Redirect { id, to, .. } => (id, Message::Redirect { id, to }),
        };
        if let Some((_, to)) = self.asked.get(&id.client).copied().filter(|(asked, _)| *asked == id) {
            self.asked.remove(&id.client);
            // Wait for the disk: a crash must not undo what the reply shows.
            cx.durably().send_common_for(line, to, message);
            return;
        }
        match self.agreement.unasked() {
            ReplyRoute::Discarded => {}
            ReplyRoute::Client => cx.durably().send_common_for(line, id.client.node, message),
            ReplyRoute::Proxies(proxies) => {
                for proxy in proxies {
                    cx.send_common_for(line, *proxy, message.clone());
                }
            }
        }
    }
}
