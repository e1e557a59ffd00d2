//! The client, which runs one operation at a time and retries it with the same request ID until a response arrives or
//! the retries are used up.
//!
//! [`ClientNode`] receives the events. Its [`Connection`] provides the building blocks that all clients share, such as
//! sending and retrying, and its [`ClientLibrary`] decides how to combine them. A store whose clients do more than send
//! requests brings its own library.
//!
//! Operations come from the user (the person or test that drives the client), or the client generates them. Random
//! [`Traffic`] waits for each operation to end, whereas [open traffic](crate::message::open_traffic) starts requests
//! regardless of how many are in flight.

mod connection;
mod open_requests;
mod options;
mod server_transactions;

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

pub use self::connection::library::ClientLibrary;
use self::connection::library::{AnyLibrary, Plain};
pub use self::connection::{
    Connection, FAILED_OVER, GAVE_UP, PendingOperation, REDIRECTED, REROUTED, RETRIED, SECOND_ROUND,
};
use self::open_requests::OpenRequests;
pub use self::options::ClientOptions;
pub(crate) use self::server_transactions::ServerTransactions;
use crate::message::{Call, Fill, Label, Message, Timer, Traffic, health_check, sharding};
use crate::model::{KVSOperation, Request, Value, Workload};
use crate::process::{Context, DetachedNode, Event, Host, NodeId, Protocol};
use crate::routing::ClientRouter;
use crate::time::Span;

/// The timers of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientTimer {
    /// The pending request has timed out.
    Retry,
    /// It is time to generate the next random request for `Traffic`.
    NextRequest,
    /// It is time to start the next request of open-loop traffic, which doesn't wait for earlier requests to end.
    Arrival,
    /// A request of open-loop traffic has timed out.
    OpenRetry,
    /// A timer of the client's library.
    Library {
        /// The name by which schedules refer to the timer.
        name: &'static str,
        /// Describes what the client does when the timer fires, as in "renews its subscription".
        words: &'static str,
    },
}

impl ClientTimer {
    /// The names of the timers that all clients have.
    pub const NAMES: &[&str] = &["Retry", "NextRequest", "Arrival", "OpenRetry"];

    fn label(&self) -> Label<'_> {
        match *self {
            Self::Retry => Label::action("Retry", "reaches the retry timeout").because("No reply has arrived in time."),
            Self::NextRequest => Label::action("NextRequest", "is due to send another request"),
            Self::Arrival => Label::action("Arrival", "is due to send another request"),
            Self::OpenRetry => Label::action("OpenRetry", "checks for unanswered requests"),
            Self::Library { name, words } => Label::action(name, words),
        }
    }
}

type ClientEvent = Event<Message, ClientTimer>;

impl Protocol for ClientNode {
    type Message = Message;
    type Timer = ClientTimer;
}

/// A node that sends its user's operations to the servers and reports their outcomes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ClientNode {
    connection: Connection,
    #[serde(skip_serializing_if = "AnyLibrary::is_plain")]
    library: AnyLibrary,
    /// The library in its initial state. To run many requests at once for open-loop traffic, the client creates nested
    /// clients, and gives each a copy of this.
    #[serde(skip)]
    initial_library: Arc<AnyLibrary>,
    /// The random traffic that the client generates, if any.
    traffic: Option<Traffic>,
    /// The state of open-loop traffic, in which the client starts new requests without waiting for earlier ones to end.
    #[serde(skip_serializing_if = "Option::is_none")]
    open: Option<Box<OpenRequests>>,
}

impl ClientNode {
    /// Creates a plain client that has not started.
    pub(crate) fn new(options: ClientOptions, router: ClientRouter, workload: Workload) -> Self {
        Self::from_parts(
            Connection::new(options, router, workload),
            AnyLibrary::new(Plain).into(),
        )
    }

    fn from_parts(connection: Connection, initial_library: Arc<AnyLibrary>) -> Self {
        Self {
            connection,
            library: AnyLibrary::clone(&initial_library),
            initial_library,
            traffic: None,
            open: None,
        }
    }

    /// Replaces the client's library.
    #[must_use]
    pub fn with_library(self, library: impl ClientLibrary) -> Self {
        Self::from_parts(self.connection, AnyLibrary::new(library).into())
    }

    /// Tells the client that a reply can come from a different server than the one it sent the request to.
    #[must_use]
    pub fn answered_by_others(mut self) -> Self {
        self.connection.router = self.connection.router.ignoring_responder();
        self
    }

    /// Sets the number of the first session. A client process that restarts needs a new number. Otherwise it would
    /// reuse the request IDs of its previous run.
    #[must_use]
    pub fn in_session(mut self, session: u32) -> Self {
        self.connection.session = session;
        self
    }

    /// Puts a prefix before the keys of the client's random requests, so that they leave other keys alone.
    #[must_use]
    pub fn with_key_prefix(mut self, prefix: &'static str) -> Self {
        self.connection.key_prefix = prefix;
        self
    }

    /// Makes the client contact only the servers that are up, starting with `first`. If all servers of a shard are
    /// down, the client keeps all of them.
    #[must_use]
    pub fn restricted_to(mut self, first: NodeId, is_up: impl Fn(NodeId) -> bool) -> Self {
        self.connection.router = self.connection.router.restricted_to(first, is_up);
        self
    }

    /// Returns the client's library if it is an `L`.
    pub fn library<L: ClientLibrary>(&self) -> Option<&L> {
        self.library.downcast_ref()
    }

    /// Returns the request in progress and the server it was sent to, or the first server if there are several.
    pub fn pending(&self) -> Option<(&Request, NodeId)> {
        let pending = self.connection.pending.as_ref()?;
        let server = pending.server()?;
        Some((&pending.request, server))
    }

    /// Whether the user has begun a transaction that has not ended.
    pub fn is_in_transaction(&self) -> bool {
        self.library.is_in_transaction()
    }

    /// Returns the user's call for the operation in progress: see [`Connection::call`].
    pub fn call(&self) -> Option<Call> {
        self.library.call(&self.connection)
    }

    /// Converts the randomly generated requests that the client has just started into explicit calls, so that an edited
    /// run can repeat the same operations.
    pub fn calls_of_traffic(&self, announced: &[Arc<Request>]) -> Vec<Call> {
        self.library.calls_of_traffic(announced, &self.connection)
    }

    /// Returns the router with the client's shard map.
    pub fn router(&self) -> &ClientRouter {
        &self.connection.router
    }

    /// Whether the client has ever [failed over](ClientRouter::move_on), with any of its requests.
    pub fn has_failed_over(&self) -> bool {
        self.router().has_failed_over() || self.open.as_ref().is_some_and(|open| open.has_failed_over())
    }

    /// Whether all requests of this client have ended.
    pub fn is_idle(&self) -> bool {
        !self.is_busy()
            && self.connection.waiting_calls.is_empty()
            && self.open.as_ref().is_none_or(|open| open.is_idle())
    }

    /// Returns the number of operations that wait for the current one to end.
    pub fn waiting_count(&self) -> usize {
        self.connection.waiting_calls.len()
    }

    fn is_busy(&self) -> bool {
        self.connection.pending.is_some()
    }

    /// Handles one event from the simulator or a real process, by creating a [`Context`] for [`Self::step`].
    pub(crate) fn run(&mut self, event: Event, mut host: Host<'_>) {
        let event = match event {
            Event::Boot => Event::Boot,
            Event::Receive { from, message } => Event::Receive { from, message },
            Event::Timer(timer) => match timer.get() {
                Some(timer) => Event::Timer(*timer),
                None => return debug_assert!(false, "{timer:?} is no timer of a client"),
            },
        };

        let rules_off = Vec::new();
        let mut detached = DetachedNode::new(rules_off);
        let mut cx = detached.context(
            host.reborrow(),
            |message, _| message,
            |timer| Timer::new(timer, ClientTimer::label),
        );
        self.step(event, &mut cx);
    }

    fn step(&mut self, event: ClientEvent, cx: &mut Context<'_, ClientNode>) {
        if let Some(open) = &mut self.open
            && let Some(session) = open_requests::addressed_session(&event)
        {
            open.step(session, event, cx);
        } else {
            match event {
                Event::Receive { from, message } => self.on_message(from, message, cx),
                Event::Timer(timer) => self.on_timer(timer, cx),
                Event::Boot => {}
            }
        }
        self.start_waiting_calls(cx);
    }

    /// Starts waiting calls until a request is pending. Several calls can start in one step, because a library may
    /// complete an operation without sending a request.
    fn start_waiting_calls(&mut self, cx: &mut Context<'_, ClientNode>) {
        while !self.is_busy() && self.waiting_count() > 0 {
            let waiting_before = self.waiting_count();
            self.library.start(&mut self.connection, cx);
            // Don't loop forever if the library leaves the call in the queue.
            if self.waiting_count() >= waiting_before {
                break;
            }
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, ClientNode>) {
        let connection = &mut self.connection;
        match message {
            Message::Invoke(call) => connection.waiting_calls.push_back(call),
            Message::Response(response) => self.library.on_response(from, &response, connection, cx),
            Message::Redirect { id, to } => connection.on_redirect(from, id, to, cx),
            Message::HealthCheck(health_check::Message::Healthy(id)) => {
                connection.on_healthy(from, id, &mut *self.library, cx);
            }
            Message::Sharding(sharding::Message::WrongShard { id, epoch, hint }) => {
                connection.on_wrong_shard(from, id, epoch, &hint, cx);
            }
            Message::Sharding(sharding::Message::View { views }) => {
                for view in &*views {
                    connection.router.install(view);
                }
            }
            Message::Traffic(traffic) => self.on_traffic(traffic, cx),
            Message::OpenTraffic(message) => self.on_open_traffic(message, cx),
            Message::Fill(fill) => self.on_fill(fill, cx.me()),
            other => self.library.on_message(from, &other, connection, cx),
        }
    }

    fn on_timer(&mut self, timer: ClientTimer, cx: &mut Context<'_, ClientNode>) {
        match timer {
            ClientTimer::Retry => self.library.on_timeout(&mut self.connection, cx),
            ClientTimer::NextRequest => self.on_next_request(cx),
            ClientTimer::Arrival => self.on_arrival(cx),
            ClientTimer::OpenRetry => {
                if let Some(open) = &mut self.open {
                    open.on_retry(cx);
                }
            }
            ClientTimer::Library { name, .. } => self.library.on_timer(name, &mut self.connection, cx),
        }
    }

    fn on_traffic(&mut self, traffic: Option<Traffic>, cx: &mut Context<'_, ClientNode>) {
        self.traffic = traffic;
        match traffic {
            // Start at a random time, so that clients don't all send at once.
            Some(Traffic { every, .. }) => {
                let every_us = u32::try_from(every.as_us()).unwrap_or(u32::MAX);
                let phase = Span::from_us(u64::from(cx.random_below(every_us)));
                cx.set_timer(ClientTimer::NextRequest, phase);
            }
            None => cx.cancel_timer(ClientTimer::NextRequest),
        }
    }

    fn on_next_request(&mut self, cx: &mut Context<'_, ClientNode>) {
        let Some(traffic) = self.traffic else { return };
        cx.set_timer(ClientTimer::NextRequest, traffic.every);
        // Skip this request if the last operation is still in progress.
        if self.is_busy() {
            return;
        }
        for op in self.library.random_operations(traffic, &mut self.connection, cx) {
            self.connection.waiting_calls.push_back(Arc::new(Call { op, to: None }));
        }
    }

    /// Queues this client's share of the puts that fill the store with `keys` keys. The keys are divided among the
    /// clients round-robin.
    fn on_fill(&mut self, Fill { keys, clients, index }: Fill, me: NodeId) {
        for number in (1..=keys).filter(|number| (number - 1) % clients.max(1) == index) {
            let value = Value::abridged(&format!("{}.{number}", me.0));
            let op = KVSOperation::Put(self.connection.traffic_key(number), value);
            self.connection.waiting_calls.push_back(Arc::new(Call { op, to: None }));
        }
    }
}
