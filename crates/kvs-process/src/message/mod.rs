//! The messages that nodes send and receive.
//!
//! [`Message`] covers the traffic that all stores have in common: between clients and servers, between shards, and
//! between clients and the *user*, which is the person or test that drives the simulation. Each protocol defines its
//! own messages between servers, and these travel as a type-erased [`PeerMessage`].
//!
//! Figures and reports know nothing about protocols. They learn about a message from its [`Label`].

mod client;
pub mod health_check;
mod kind;
mod label;
pub mod open_traffic;
mod peer;
mod round;
pub mod sharding;
mod subscriptions;
mod wording;

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::sync::Arc;
use core::{fmt, slice};

pub use client::{Call, Fill, PacketLoss, Return, Traffic};
pub use kind::{Color, MessageKind, Routine};
pub use label::{Label, Payload};
pub use open_traffic::OpenTraffic;
pub use peer::{Codec, PeerMessage, PlainMessage, Timer, TimerName};
pub use round::{RoundId, RoundStep};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;
pub use subscriptions::{Notice, NoticeReport, Watch};
pub use wording::{Caption, Grouping, Pill, RoundContext, Tone, Wording};

use crate::data::Data;
use crate::model::{KVSResponse, Request, RequestId, Response, Seen, Write};
use crate::node_id::NodeId;

/// A message between nodes, or between a node and the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
pub enum Message {
    /// User to client: start an operation.
    Invoke(Arc<Call>),
    /// User to client: start or stop sending random requests.
    Traffic(Option<Traffic>),
    /// Client to user: an operation has started.
    Called(Arc<Request>),
    /// Client to user: an operation has ended.
    Returned(Arc<Return>),
    /// Client to server: a request.
    Request(Arc<Request>),
    /// Server to client: a response.
    Response(Arc<Response>),
    /// User to client: fill the store by writing a value to each of the keys `k1`, `k2` and so on.
    Fill(Fill),
    /// Server to client: send the request to another server.
    Redirect {
        /// The request's ID.
        id: RequestId,
        /// The server to contact, if it is known.
        to: Option<NodeId>,
    },
    /// User to client: subscribe to changes, or unsubscribe.
    Watch(Arc<Watch>),
    /// Client to user: a notification has arrived.
    Noticed(Arc<NoticeReport>),
    /// Between a [client library](crate::client::ClientLibrary) and a server: a store-specific message.
    Library(PeerMessage),
    /// User to clients and servers: drop messages at these rates. Only for stores that [support
    /// it](crate::store::StoreProtocol::packet_loss).
    PacketLoss(PacketLoss),
    /// A message of a sharded store, such as a new shard map, a handoff of keys or a forwarded request.
    Sharding(sharding::Message),
    /// User to client: start, change or stop open-loop traffic, in which requests are sent without waiting for earlier
    /// replies.
    OpenTraffic(open_traffic::Message),
    /// Server to server: a message of the store's own protocol.
    Peer(PeerMessage),
    /// Between a client and a server: a check whether the server is up, or its reply.
    HealthCheck(health_check::Message),
}

const COMMON_KINDS: &[MessageKind] = &[
    MessageKind::new("Request", Color::Request, "a client's request"),
    MessageKind::new("Response", Color::Response, "a server's reply"),
    MessageKind::new("Redirect", Color::Rejection, "sends the client to another server"),
    MessageKind::new("HealthCheck", Color::Query, "asks whether a server is up"),
    MessageKind::new("Healthy", Color::Answer, "the server is up"),
    MessageKind::new("View", Color::Election, "a new shard map"),
    MessageKind::new("ViewRequest", Color::Election, "asks for a newer shard map"),
    MessageKind::new("Handoff", Color::Transfer, "keys that move to their new owner"),
    MessageKind::new("HandoffAck", Color::Transfer, "the keys were received"),
    MessageKind::new("HandoffRequest", Color::Transfer, "asks the old owner for keys"),
    MessageKind::new(
        "WrongShard",
        Color::Rejection,
        "wrong shard: another server owns the key",
    ),
    MessageKind::new("Proxy", Color::Request, "a forwarded request"),
    MessageKind::new("Lost", Color::Rejection, "a shard is gone with its data"),
    MessageKind::new(
        "DepCheck",
        Color::Query,
        "asks whether a write's dependencies are at this site",
    )
    .routine(Routine::Always),
    MessageKind::new("DepReply", Color::Answer, "the versions that a shard has at this site").routine(Routine::Always),
];

impl Message {
    /// Returns the kinds of node-to-node messages that aren't specific to one protocol, such as `Request` and
    /// `Redirect`.
    pub fn common_kinds() -> &'static [MessageKind] {
        COMMON_KINDS
    }

    /// Creates a response without causal metadata: its [`Seen`] is empty.
    pub fn response(id: RequestId, result: KVSResponse) -> Self {
        Self::Response(Arc::new(Response {
            id,
            result,
            seen: Seen::default(),
        }))
    }

    /// Wraps a message between a client library and a server. `describe` returns its label.
    pub fn from_library<T: Data>(message: T, describe: fn(&T) -> Label<'_>) -> Self {
        Self::Library(PeerMessage::new(message, describe))
    }

    /// Unwraps a message between a client library and a server, and decodes it if it came from a real network. Returns
    /// `None` if it is not a `T`.
    pub fn to_library<T: Data>(&self) -> Option<T> {
        match self {
            Self::Library(message) => message.clone().take(Some(Codec::new::<T>())),
            _ => None,
        }
    }

    /// Describes the message.
    pub fn label(&self) -> Label<'_> {
        let label = match self {
            Self::Peer(message) | Self::Library(message) => return message.label(),
            Self::Sharding(message) => Label::lazy(message.into(), message).worded_by(message),
            Self::HealthCheck(message) => Label::lazy(message.into(), message).worded_by(message),
            _ => Label::lazy(self.into(), self),
        };
        label.among(COMMON_KINDS)
    }

    /// Returns the name of the message's type in schedules and diagrams.
    pub fn kind(&self) -> Cow<'static, str> {
        self.label().kind
    }

    /// Returns the store-specific message inside, if there is one and it is a `T`.
    pub fn get<T: 'static>(&self) -> Option<&T> {
        match self {
            Self::Peer(message) | Self::Library(message) => message.get(),
            _ => None,
        }
    }

    /// Whether the message travels between nodes, and not from or to the user.
    pub fn is_between_nodes(&self) -> bool {
        matches!(
            self,
            Self::Request(_)
                | Self::Response(_)
                | Self::Redirect { .. }
                | Self::Library(_)
                | Self::Sharding(_)
                | Self::Peer(_)
                | Self::HealthCheck(_)
        )
    }

    /// Whether servers send the message periodically, whether or not clients make requests.
    pub fn is_periodic(&self) -> bool {
        matches!(self.label().look().routine, Routine::Always | Routine::OnceKnown)
    }

    /// Returns the client's request, if the message sends one to a server.
    pub fn as_request(&self) -> Option<&Arc<Request>> {
        match self {
            Self::Request(request) => Some(request),
            Self::Library(message) => message.label().request(),
            _ => None,
        }
    }

    /// Returns the response to a client, if the message contains one.
    pub fn as_response(&self) -> Option<&Arc<Response>> {
        match self {
            Self::Response(response) => Some(response),
            Self::Library(message) => message.label().response(),
            _ => None,
        }
    }

    /// If the message is a server's reply to a request, returns that request's ID. Redirects and "wrong shard" refusals
    /// count as replies.
    pub fn replied_to(&self) -> Option<RequestId> {
        match self {
            Self::Redirect { id, .. } | Self::Sharding(sharding::Message::WrongShard { id, .. }) => Some(*id),
            _ => self.as_response().map(|response| response.id),
        }
    }
}

/// Summarizes the content in a few words: `put k=x`, `k = {x, y}`.
impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Invoke(call) => call.op.fmt(f),
            Self::Called(request) | Self::Request(request) => request.op.fmt(f),
            Self::Response(response) => response.result.fmt(f),
            Self::Fill(fill) => write!(f, "put {} keys", fill.keys),
            Self::Traffic(Some(_)) => f.write_str("random traffic on"),
            Self::Traffic(None) => f.write_str("random traffic off"),
            Self::PacketLoss(loss) => loss.fmt(f),
            Self::Returned(returned) => returned.outcome.fmt(f),
            Self::Redirect { to: Some(_), .. } => f.write_str("ask another server"),
            Self::Redirect { to: None, .. } => f.write_str("not the leader"),
            Self::Watch(watch) => f.write_str(if watch.is_on { "subscribe" } else { "unsubscribe" }),
            Self::Noticed(noticed) => noticed.notice.fmt(f),
            Self::Sharding(message) => message.fmt(f),
            Self::OpenTraffic(message) => message.fmt(f),
            Self::HealthCheck(message) => message.fmt(f),
            Self::Peer(message) | Self::Library(message) => message.label().fmt(f),
        }
    }
}

impl Payload for Message {
    fn carries(&self, write: &Write) -> bool {
        match self {
            Self::Peer(message) | Self::Library(message) => message.label().carries(write),
            Self::Sharding(message) => message.carries(write),
            _ => self
                .as_request()
                .is_some_and(|request| write.is_among(slice::from_ref(request))),
        }
    }

    fn brief(&self) -> Option<String> {
        match self {
            // The arrow of a redirect shows only the message's name.
            Self::Redirect { .. } => Some(String::new()),
            _ => None,
        }
    }

    fn request(&self) -> Option<&Arc<Request>> {
        self.as_request()
    }

    fn response(&self) -> Option<&Arc<Response>> {
        self.as_response()
    }
}

impl From<open_traffic::Message> for Message {
    fn from(message: open_traffic::Message) -> Self {
        Self::OpenTraffic(message)
    }
}

impl From<sharding::Message> for Message {
    fn from(message: sharding::Message) -> Self {
        Self::Sharding(message)
    }
}
