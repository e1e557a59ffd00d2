//! A server that plays all four Multi-Paxos roles, as in most deployments.
//!
//! The roles are the same types that otherwise run on separate servers. This module passes each event to the role that
//! it is for, and delivers most messages between the server's own roles without going through the network.

mod show;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Event, NodeId, Process, Protocol, SendWhen, StoreContext};
use kvs_process::status::{ServerStatus, Wait};
use serde::Serialize;

use super::{Acceptor, Message, PaxosConfig, PaxosGroup, Proposer, Proxy, Replica, Timer};
use crate::consensus::{Agreement, AgreementProgress, ReplicaContext};

/// The proxy, proposer, acceptor and replica of one server. They share its disk, and crash together.
///
/// The server that receives a client's request also sends the reply, once its own replica has executed the request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AllRoles {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    proxy: Proxy,
    pub(super) proposer: Proposer,
    pub(super) acceptor: Acceptor,
    replica: Replica,
}

impl Protocol for AllRoles {
    type Message = Message;
    type Timer = Timer;
}

impl Agreement for AllRoles {
    fn submit(&mut self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if self.config.is_local_read(request) {
            // A local read bypasses the proxy, so the proxy doesn't need to know that it was answered.
            cx.as_role(|cx| self.replica.submit(request, cx)).for_each(drop);
        } else {
            self.proxy.submit(request, &mut cx.role());
            self.handle_own_messages(cx);
        }
    }

    fn step(&mut self, event: Event<Message, Timer>, cx: &mut ReplicaContext<'_, Self>) {
        match event {
            Event::Boot => {
                self.acceptor.recover(&mut cx.role());
                self.step_replica(event, cx);
                self.proposer.on_boot(&mut cx.role());
            }
            Event::Receive { from, message } => self.on_message(from, message, cx),
            Event::Timer(Timer::Gap) => self.step_replica(event, cx),
            Event::Timer(timer @ Timer::ProxyRetry) => {
                self.proxy.drop_executed(cx.machine);
                self.proxy.on_timer(timer, &mut cx.role());
            }
            Event::Timer(timer @ (Timer::SendIAmLeader | Timer::CheckIAmLeader | Timer::Resend)) => {
                self.proposer.on_timer(timer, &mut cx.role());
            }
        }
        self.handle_own_messages(cx);
    }

    fn waits(&self, me: NodeId) -> Vec<Wait> {
        self.server_waits(me)
    }

    fn describe(message: &Message) -> Label<'_> {
        message.label()
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}

impl AgreementProgress for AllRoles {
    fn status(&self) -> ServerStatus<'_> {
        self.server_status()
    }

    fn applied(&self) -> Option<u64> {
        Some(self.replica.next_slot())
    }
}

impl AllRoles {
    /// Creates a server that has not booted.
    pub(super) fn new(group: &PaxosGroup, me: NodeId) -> Self {
        Self {
            config: group.config.clone(),
            proxy: Proxy::new(group),
            proposer: Proposer::new(group, me),
            acceptor: Acceptor::new(group),
            replica: Replica::new(group),
        }
    }

    /// Passes a message to the role that it is for.
    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut ReplicaContext<'_, Self>) {
        match message {
            Message::NotLeader { .. } => self.proxy.on_message(from, message, &mut cx.role()),
            Message::Propose { .. } | Message::P1b(_) | Message::P2b(_) | Message::Applied { .. } => {
                self.proposer.on_message(from, message, &mut cx.role());
            }
            Message::P1a { .. } | Message::P2a(_) | Message::Truncate { .. } => {
                self.acceptor.on_message(from, message, &mut cx.role());
            }
            Message::Decide { .. } | Message::Learn { .. } | Message::LearnReply { .. } | Message::LocalRead { .. } => {
                self.step_replica(Event::Receive { from, message }, cx);
            }
            Message::IAmLeader { ballot, .. } => {
                self.proposer.on_message(from, message.clone(), &mut cx.role());
                self.proxy.on_i_am_leader(ballot, &mut cx.role());
                self.step_replica(Event::Receive { from, message }, cx);
            }
        }
    }

    /// Passes an event to the replica, and tells the proxy which requests the replica has answered.
    fn step_replica(&mut self, event: Event<Message, Timer>, cx: &mut ReplicaContext<'_, Self>) {
        for answered in cx.as_role(|cx| self.replica.step(event, cx)) {
            self.proxy.on_reply(answered);
        }
    }

    /// Delivers the messages that this server's roles have sent to each other, without waiting for another step.
    /// Replies that must wait for the disk, such as the acceptor's votes, are still sent the usual way: a vote must not
    /// count while a crash can undo it.
    fn handle_own_messages(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        // `P1a` and `P2a` normally wait until the proposer's ballot is on disk. The local acceptor can have them at
        // once, because its replies wait for the same disk.
        let need_not_wait = |message: &Message, send_when| {
            send_when == SendWhen::AtOnce || matches!(message, Message::P1a { .. } | Message::P2a(_))
        };
        while let Some(message) = cx.take_back(need_not_wait) {
            self.on_message(cx.me(), message, cx);
        }
    }
}
