//! A client's part in [open traffic](crate::message::open_traffic): many requests at the same time.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use serde::Serialize;

use super::{ClientEvent, ClientNode, ClientTimer, Connection};
use crate::data::SortedMap;
use crate::message;
use crate::message::Call;
use crate::message::open_traffic::{Message, OpenTraffic};
use crate::model::{ClientId, KVSOperation, Value};
use crate::process::{Context, Effect, Event, NodeId};
use crate::random::{Choose, Purpose, Stream};
use crate::time::{Instant, Span};

/// The open requests of a node. Each is in a session of its own, as if it came from another client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct OpenRequests {
    /// The traffic, and the number of clients that share it. None: it was stopped.
    traffic: Option<(OpenTraffic, u32)>,
    /// Its random numbers. They depend on nothing else, so that a run with a change has the same requests.
    #[serde(skip)]
    random: Stream,
    /// The number of its puts. Their values don't depend on other traffic either.
    #[serde(skip)]
    puts: u32,
    /// By session. One without an open request serves for the next request.
    sessions: SortedMap<u32, Session>,
    idle: Vec<u32>,
    last_session: u32,
    /// When to retry which session, in order of time. An entry is outdated if the session's own time differs.
    retries: VecDeque<(Instant, u32)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Session {
    client: ClientNode,
    /// When it retries, if it waits for a reply.
    retry_at: Option<Instant>,
}

impl OpenRequests {
    fn new(seed: u64, client: NodeId) -> Self {
        Self {
            traffic: None,
            random: Stream::new(seed, Purpose::Requests { client: client.0 }),
            puts: 0,
            sessions: SortedMap::new(),
            idle: Vec::new(),
            last_session: ClientId::FIRST_OPEN_SESSION - 1,
            retries: VecDeque::new(),
        }
    }

    pub(super) fn are_done(&self) -> bool {
        self.idle.len() == self.sessions.len()
    }

    /// Sets the timer for the next request.
    fn await_arrival(&mut self, cx: &mut Context<'_, ClientNode>) {
        if let Some((traffic, clients)) = self.traffic {
            let gap = self.random.gap(Span::from_secs(u64::from(clients)), traffic.rate);
            cx.set_timer(ClientTimer::Arrival, gap);
        }
    }

    /// Passes an event on to a session, and keeps the time of its retry.
    fn step(&mut self, number: u32, event: ClientEvent, cx: &mut Context<'_, ClientNode>) {
        let Some(session) = self.sessions.get_mut(&number) else { return };
        let was_open = session.client.is_busy();
        let mut effects = Vec::new();
        session.client.step(event, &mut cx.collecting(&mut effects));
        for effect in effects {
            match effect {
                Effect::SetTimer { timer, after } if timer.get() == Some(&ClientTimer::Retry) => {
                    if self.retries.is_empty() {
                        cx.set_timer(ClientTimer::OpenRetry, after);
                    }
                    // All sessions wait equally long, so this one is the last.
                    let at = cx.now() + after;
                    session.retry_at = Some(at);
                    self.retries.push_back((at, number));
                }
                Effect::CancelTimer(timer) if timer.get() == Some(&ClientTimer::Retry) => session.retry_at = None,
                effect => cx.request(effect),
            }
        }
        if was_open && !session.client.is_busy() {
            if session.client.connection.session == number {
                self.idle.push(number);
            } else {
                // The outcome is unknown, so the client has begun another session. Its number may be in use.
                self.sessions.remove(&number);
            }
        }
    }

    pub(super) fn on_retry(&mut self, cx: &mut Context<'_, ClientNode>) {
        while let Some((at, number)) = self.retries.front().copied() {
            let is_open = self.sessions.get(&number).is_some_and(|session| session.retry_at == Some(at));
            if is_open && at > cx.now() {
                cx.set_timer(ClientTimer::OpenRetry, at.since(cx.now()));
                return;
            }
            self.retries.pop_front();
            if is_open {
                self.step(number, Event::Timer(ClientTimer::Retry), cx);
            }
        }
    }
}

impl ClientNode {
    pub(super) fn on_open_traffic(&mut self, message: Message, cx: &mut Context<'_, ClientNode>) {
        match message {
            Message::Start { traffic, clients, seed } => {
                let open = self.open.get_or_insert_with(|| OpenRequests::new(seed, cx.me()).into());
                open.traffic = Some((traffic, clients));
                open.await_arrival(cx);
            }
            Message::Stop => {
                cx.cancel_timer(ClientTimer::Arrival);
                if let Some(open) = &mut self.open {
                    open.traffic = None;
                }
            }
        }
    }

    /// Sends a random request in a session that has no other, and sets the timer for the next one.
    pub(super) fn on_arrival(&mut self, cx: &mut Context<'_, ClientNode>) {
        let Some((traffic, random)) = self.open.as_mut().and_then(|open| Some((open.traffic?.0, &mut open.random)))
        else {
            return;
        };
        let is_popular = random.choose(100) < traffic.popular_percent;
        let key = random.choose(traffic.keys) + 1;
        let is_read = random.choose(100) < traffic.reads_percent;
        let op = self.connection.invent_operation(if is_popular { 1 } else { key }, is_read, cx.me());
        let Some(open) = &mut self.open else { return };
        open.await_arrival(cx);
        let Some(mut op) = op else { return };
        if let KVSOperation::Put(_, value) = &mut op {
            open.puts += 1;
            *value = Value::abridged(&format!("{}-{}", cx.me().0, open.puts));
        }
        let session = open.idle.pop().unwrap_or_else(|| {
            open.last_session += 1;
            let Connection { options, router, workload, .. } = &self.connection;
            let connection = Connection::new(options.clone(), router.clone(), *workload);
            let client = Self::of(connection, self.unused_library.clone()).in_session(open.last_session);
            open.sessions.insert(open.last_session, Session { client, retry_at: None });
            open.last_session
        });
        let call = Call { op, to: None }.into();
        open.step(session, Event::Receive { from: NodeId::OUTSIDE, message: message::Message::Invoke(call) }, cx);
    }

    /// Passes a reply to an open request on to its session. Returns other events.
    pub(super) fn take_open(&mut self, event: ClientEvent, cx: &mut Context<'_, ClientNode>) -> Option<ClientEvent> {
        if let (Some(open), Event::Receive { message, .. }) = (&mut self.open, &event)
            && let Some(id) = message.replied_to()
            && id.client.session >= ClientId::FIRST_OPEN_SESSION
        {
            open.step(id.client.session, event, cx);
            return None;
        }
        Some(event)
    }
}
