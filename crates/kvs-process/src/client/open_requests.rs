//! The client side of [open traffic](crate::message::open_traffic), in which many requests are in flight at once.
//!
//! A [`ClientNode`] runs only one operation at a time. For open traffic, it therefore keeps a pool of nested clients,
//! each with its own session, and gives every new request to an idle one. The nested clients share the node's timers,
//! so their retry deadlines go into a queue that a single timer serves.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

use super::connection::library::AnyLibrary;
use super::{ClientEvent, ClientNode, ClientTimer, Connection};
use crate::data::SortedMap;
use crate::message::open_traffic::{Message, OpenTraffic};
use crate::message::{self, Call, health_check};
use crate::model::{ClientId, KVSOperation, Value};
use crate::process::{Context, Effect, Event, NodeId};
use crate::random::{Choose, Stream, StreamPurpose};
use crate::routing::ClientRouter;
use crate::time::{Instant, Span};

/// The number of the hot key, `k1`, which gets an extra share of the requests.
const HOT_KEY: u32 = 1;

/// The requests that a client has in flight for open-loop traffic. Each runs in its own session, as if it came from a
/// separate client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct OpenRequests {
    /// The settings of the traffic, and the number of clients that generate it together. None after the traffic has
    /// been stopped.
    traffic: Option<(OpenTraffic, u32)>,
    /// A separate random stream, so that the requests stay the same when something else in the run changes.
    #[serde(skip)]
    random: Stream,
    /// The number of puts so far, from which each put's value is derived. It is separate from the connection's counter,
    /// so that the client's other traffic doesn't affect these values.
    #[serde(skip)]
    put_count: u32,
    /// The nested clients, by session number.
    sessions: SortedMap<u32, Session>,
    /// The numbers of the sessions that have no request in flight and can be reused.
    idle_sessions: Vec<u32>,
    last_session: u32,
    /// Retry deadlines with their session numbers, earliest first. An entry is stale if it no longer matches the
    /// session's `retry_at`.
    retry_deadlines: VecDeque<(Instant, u32)>,
    /// The router of the nested client that was active last, among those that have failed over. New requests start with
    /// it, so that they don't all have to time out at the same dead server.
    #[serde(skip)]
    failed_over: Option<ClientRouter>,
}

/// A nested client, which runs one request at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Session {
    client: ClientNode,
    /// When to retry the request in flight, if there is one.
    retry_at: Option<Instant>,
}

impl OpenRequests {
    fn new(seed: u64, client: NodeId) -> Self {
        Self {
            traffic: None,
            random: Stream::new(seed, StreamPurpose::Requests { client: client.0 }),
            put_count: 0,
            sessions: SortedMap::new(),
            idle_sessions: Vec::new(),
            last_session: ClientId::FIRST_OPEN_SESSION - 1,
            retry_deadlines: VecDeque::new(),
            failed_over: None,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.idle_sessions.len() == self.sessions.len()
    }

    pub(super) fn has_failed_over(&self) -> bool {
        self.failed_over.is_some()
    }

    /// Sets the timer for the next request.
    fn schedule_arrival(&mut self, cx: &mut Context<'_, ClientNode>) {
        if let Some((traffic, clients)) = self.traffic {
            // All clients together send `rate` requests per second, so each sends that many in `clients` seconds.
            let gap = self.random.gap(Span::from_secs(u64::from(clients)), traffic.rate);
            cx.set_timer(ClientTimer::Arrival, gap);
        }
    }

    fn random_operation(
        &mut self,
        traffic: OpenTraffic,
        connection: &mut Connection,
        me: NodeId,
    ) -> Option<KVSOperation> {
        let is_popular = self.random.choose(100) < traffic.popular_percent;
        let random_key = self.random.choose(traffic.keys) + 1;
        let is_read = self.random.choose(100) < traffic.reads_percent;
        let key = if is_popular { HOT_KEY } else { random_key };

        match connection.generate_operation(key, is_read, me)? {
            // Replace the value that `generate_operation` has chosen. It comes from a counter that the client's other
            // traffic also advances.
            KVSOperation::Put(key, _) => {
                self.put_count += 1;
                let value = Value::abridged(&format!("{}-{}", me.0, self.put_count));
                Some(KVSOperation::Put(key, value))
            }
            op => Some(op),
        }
    }

    /// Takes an idle session from the pool and returns its number. If all sessions are busy, creates a new one with the
    /// settings of `template`.
    fn acquire_session(&mut self, template: &Connection, library: &Arc<AnyLibrary>) -> u32 {
        let number = self
            .idle_sessions
            .pop()
            .unwrap_or_else(|| self.add_session(template, library));
        if let Some(router) = &self.failed_over
            && let Some(session) = self.sessions.get_mut(&number)
        {
            session.client.connection.router = router.clone();
        }
        number
    }

    fn add_session(&mut self, template: &Connection, library: &Arc<AnyLibrary>) -> u32 {
        self.last_session += 1;
        let connection = Connection::new(template.options.clone(), template.router.clone(), template.workload);
        let client = ClientNode::from_parts(connection, library.clone()).in_session(self.last_session);
        self.sessions
            .insert(self.last_session, Session { client, retry_at: None });
        self.last_session
    }

    /// Passes an event to the nested client of session `number`. Nested clients share one retry timer, so if this one
    /// sets that timer, its deadline is added to `retry_deadlines` instead.
    pub(super) fn step(&mut self, number: u32, event: ClientEvent, cx: &mut Context<'_, ClientNode>) {
        let Some(session) = self.sessions.get_mut(&number) else {
            return;
        };
        let was_busy = session.client.is_busy();
        let mut effects = Vec::new();
        session.client.step(event, &mut cx.collecting(&mut effects));
        if session.client.has_failed_over() {
            self.failed_over = Some(session.client.router().clone());
        }

        for effect in effects {
            match effect {
                Effect::SetTimer { timer, after } if timer.get() == Some(&ClientTimer::Retry) => {
                    if self.retry_deadlines.is_empty() {
                        cx.set_timer(ClientTimer::OpenRetry, after);
                    }
                    // All sessions have the same timeout, so appending keeps the queue sorted.
                    let at = cx.now() + after;
                    session.retry_at = Some(at);
                    self.retry_deadlines.push_back((at, number));
                }
                Effect::CancelTimer(timer) if timer.get() == Some(&ClientTimer::Retry) => session.retry_at = None,
                effect => cx.request(effect),
            }
        }

        if was_busy && !session.client.is_busy() {
            if session.client.connection.session == number {
                self.idle_sessions.push(number);
            } else {
                // The request timed out, and the nested client has moved on to the next session number. Another nested
                // client may already have that number, so this one can't be reused.
                self.sessions.remove(&number);
            }
        }
    }

    /// Retries all requests that are due, and sets the timer for the next deadline.
    pub(super) fn on_retry(&mut self, cx: &mut Context<'_, ClientNode>) {
        while let Some((at, number)) = self.retry_deadlines.front().copied() {
            let is_current = self
                .sessions
                .get(&number)
                .is_some_and(|session| session.retry_at == Some(at));
            if is_current && at > cx.now() {
                cx.set_timer(ClientTimer::OpenRetry, at.since(cx.now()));
                return;
            }
            self.retry_deadlines.pop_front();
            if is_current {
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
                open.schedule_arrival(cx);
            }
            Message::Stop => {
                cx.cancel_timer(ClientTimer::Arrival);
                if let Some(open) = &mut self.open {
                    open.traffic = None;
                }
            }
        }
    }

    /// Sends a random request in an idle session, and sets the timer for the next request.
    pub(super) fn on_arrival(&mut self, cx: &mut Context<'_, ClientNode>) {
        let Some(open) = &mut self.open else { return };
        let Some((traffic, _)) = open.traffic else { return };
        let op = open.random_operation(traffic, &mut self.connection, cx.me());
        open.schedule_arrival(cx);

        let Some(op) = op else { return };
        let session = open.acquire_session(&self.connection, &self.initial_library);
        let message = message::Message::Invoke(Arc::new(Call { op, to: None }));
        open.step(
            session,
            Event::Receive {
                from: NodeId::OUTSIDE,
                message,
            },
            cx,
        );
    }
}

/// If the event is a reply to a request of open-loop traffic, returns the number of the session that sent the request.
pub(super) fn addressed_session(event: &ClientEvent) -> Option<u32> {
    let Event::Receive { message, .. } = event else {
        return None;
    };
    let id = match message {
        message::Message::HealthCheck(health_check::Message::Healthy(id)) => *id,
        _ => message.replied_to()?,
    };
    let session = id.client.session;
    (session >= ClientId::FIRST_OPEN_SESSION).then_some(session)
}
