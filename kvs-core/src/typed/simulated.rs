//! Runs a [`Process`] as a node of the simulator.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::time::Duration;
use core::{fmt, mem};

use super::host::{Hosted, Input, Output};
use super::{Process, RequestId, Setting, StateMachine, decode, fail, from_op, span, to_answer, to_bytes};
use crate::command::KVStoreError;
use crate::custom::{Encoded, Part};
use crate::key::{self, ClientId};
use crate::op::KVSResponse as Answer;
use crate::process::{Context, Event, EventOf, NodeId};
use crate::request::{Response, Seen};
use crate::server::{CustomServer, Message, Node, ProgramMessage, Timer};
use crate::sorted::SortedSet;
use crate::storage::journal::Journal;
use crate::time::Instant;

/// When runs begin: 2026-01-01, in µs since 1970, as on the page.
const EPOCH_US: u64 = 1_767_225_600_000_000;

#[derive(Clone)]
struct Server<P: Process<M>, M: StateMachine> {
    hosted: Hosted<P, M>,
    /// Each checkpoint is what the process has saved.
    journal: Journal<Vec<u8>, ()>,
    /// When the simulator's timer is due.
    wakes_at: Option<Duration>,
    /// The requests since the boot, to drop the copies that the network makes. None if clients retry.
    requests: Option<SortedSet<key::RequestId>>,
    /// Whether it names each timer that fires, for the report of a user's run.
    prints_timers: bool,
}

/// The settings of a store that its servers depend on.
pub(crate) struct Setup<'a> {
    pub(crate) servers: u32,
    pub(crate) settings: &'a [(&'static str, Setting)],
    pub(crate) clients_retry: bool,
    pub(crate) prints_timers: bool,
}

/// Creates a server that runs `P`.
pub(crate) fn new_server<P: Process<M>, M: StateMachine>(setup: &Setup<'_>) -> Part<dyn CustomServer> {
    let Setup { servers, settings, clients_retry, prints_timers } = *setup;
    let mut hosted = Hosted::new(NodeId(0), servers);
    hosted.host.settings = settings.into();
    let requests = (!clients_retry).then(SortedSet::new);
    Part(Arc::new(Server::<P, M> { hosted, journal: Journal::default(), wakes_at: None, requests, prints_timers }))
}

/// Returns the process of a server. None if it has not started, or if it is no `P`.
pub fn process_of<P: Process<M>, M: StateMachine>(server: &dyn CustomServer) -> Option<&P> {
    (server as &dyn Any).downcast_ref::<Server<P, M>>()?.hosted.process.as_ref()
}

impl<P: Process<M>, M: StateMachine> Server<P, M> {
    /// Returns what an event means for the process; None if it doesn't concern it.
    fn input(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>) -> Option<Input<P::Message, M::Command>> {
        match event {
            Event::Boot => match self.journal.recover(cx.disk()) {
                Ok(recovered) => {
                    self.hosted.host.me = cx.me();
                    self.hosted.host.saved = recovered.map(|(saved, _)| saved);
                    // The next checkpoint removes all but one earlier file, and the newest one may be torn.
                    self.hosted.host.has_saved = self.hosted.host.saved.is_some();
                    Some(Input::Boot)
                }
                Err(damaged) => {
                    cx.refuse_to_start(damaged.fault);
                    None
                }
            },
            Event::Receive { message: Message::Request(request), .. } => {
                if self.requests.as_mut().is_some_and(|seen| !seen.insert(request.id)) {
                    return None;
                }
                let command = from_op::<M>(&request.op);
                if command.is_none() {
                    cx.send(request.id.client.node, response(request.id, Answer::Refused(KVStoreError::Unsupported)));
                }
                Some(Input::Request(request.id.into(), command?))
            }
            Event::Receive { from, message: Message::Program(ProgramMessage::Typed(message)) } => {
                Some(Input::Message(from, decode(&message.bytes)))
            }
            Event::Timer(Timer::Wake) => {
                self.wakes_at = None;
                let (_, timer) = self.hosted.next_timer()?;
                if self.prints_timers {
                    let line = format!("the timer {timer:?} fires");
                    cx.send(NodeId::OUTSIDE, Message::Program(ProgramMessage::Printed(line.into())));
                }
                Some(Input::Wake)
            }
            Event::Receive { .. } | Event::Timer(_) => None,
        }
    }
}

impl<P: Process<M>, M: StateMachine> CustomServer for Server<P, M> {
    fn step(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>) {
        let seed = cx.choose(u32::MAX).into();
        self.hosted.prepare(cx.now().since(Instant::START).as_us(), cx.wall_clock().as_us() + EPOCH_US, seed);
        let Some(input) = self.input(event, cx) else { return };
        for (output, is_durable, line) in self.hosted.step(input) {
            let (to, message) = match output {
                Output::Send(to, message) => {
                    let encoded = Encoded { bytes: to_bytes(&message).into(), text: P::describe(&message).into() };
                    (to, Message::Program(ProgramMessage::Typed(encoded)))
                }
                Output::Reply(id, reply) => {
                    let answer = reply.as_ref().map_or(Ok(Answer::Refused(KVStoreError::Declined)), to_answer::<M>);
                    (id.client, response(id.into(), answer.unwrap_or_else(|why| fail(format!("{why}")))))
                }
            };
            cx.durably_if(is_durable).send_for(line, to, message);
        }
        let host = &mut self.hosted.host;
        if let (true, Some(saved)) = (mem::take(&mut host.has_saved), &host.saved) {
            self.journal.checkpoint(cx.disk(), saved);
        }
        let wakes_at = self.hosted.next_timer().map(|(due, _)| *due);
        if mem::replace(&mut self.wakes_at, wakes_at) != wakes_at {
            match wakes_at {
                Some(due) => cx.set_timer(Timer::Wake, span(due.saturating_sub(self.hosted.host.now))),
                None => cx.cancel_timer(Timer::Wake),
            }
        }
    }

    fn values(&self) -> Vec<(&str, &str)> {
        self.hosted.process.as_ref().map(P::values).unwrap_or_default()
    }

    fn is_leader(&self) -> Option<bool> {
        self.hosted.process.as_ref()?.is_leader()
    }

    fn duplicate(&self) -> Arc<dyn CustomServer> {
        Arc::new(self.clone())
    }
}

impl<P: Process<M>, M: StateMachine> fmt::Debug for Server<P, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.hosted.process.as_ref().map_or(Ok(()), |process| process.fmt(f))
    }
}

fn response(id: key::RequestId, result: Answer) -> Message {
    Message::Response(Arc::new(Response { id, result, seen: Seen::default() }))
}

#[doc(hidden)]
impl From<key::RequestId> for RequestId {
    fn from(key::RequestId { client, sequence }: key::RequestId) -> Self {
        Self { client: client.node, number: u64::from(client.session) << 32 | u64::from(sequence) }
    }
}

#[doc(hidden)]
impl From<RequestId> for key::RequestId {
    #[expect(clippy::cast_possible_truncation, reason = "the number has the session and the sequence as its halves")]
    fn from(RequestId { client, number }: RequestId) -> Self {
        Self { client: ClientId { node: client, session: (number >> 32) as u32 }, sequence: number as u32 }
    }
}
