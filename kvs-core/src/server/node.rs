//! The enums of all nodes, messages and timers.

use alloc::string::{String, ToString};
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray, VariantNames};

use super::client::{Call, ClerkMessage, Client, Fill, Return, Traffic};
use super::packet_loss::PacketLoss;
use super::program::{ProgramMessage, ProgramServer};
use super::subscriptions::{Noticed, Watch};
use super::{Server, TimestampServer, abd, open_traffic, subscriptions};
use crate::consensus::primary_backup::ViewService;
use crate::consensus::{ServerStatus, paxos, primary_backup, rabia, raft, vr};
use crate::op::{KVSOperation, KVSResponse, RequestId};
use crate::process::{Context, Event, EventOf, NodeId, Process, Protocol, Work};
use crate::request::{Request, Response, Seen, Write};
use crate::transaction::{Answer, TransactionOp};
use crate::{gossip, sharding};

/// A node of any kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Node {
    /// A server, which stores values.
    Server(Server),
    /// A client, which sends requests.
    Client(Client),
    /// The view service of primary-backup, which names the primary.
    ViewService(ViewService),
    /// A Multi-Paxos proxy, which accepts requests from clients and has them ordered.
    Proxy(paxos::Proxy),
    /// A Multi-Paxos proposer.
    Proposer(paxos::Proposer),
    /// A Multi-Paxos acceptor.
    Acceptor(paxos::Acceptor),
    /// A server whose program comes from outside.
    Program(ProgramServer),
    /// The timestamp server of a store with transactions.
    Timestamps(TimestampServer),
}

/// Declares [`Message`] and [`Timer`], with a variant for each protocol between servers.
///
/// A protocol is a module with a `Message` and a `Timer`. Both derive the names of their variants. A message also
/// implements `Display` and has a method `carries`; a timer has a method `words`.
macro_rules! messages_and_timers {
    (
        $(#[$about_messages:meta])*
        pub enum Message { $($messages:tt)* }
        $(#[$about_timers:meta])*
        pub enum Timer { $($(#[$about_timer:meta])* $Timer:ident,)* }
        protocols { $($(#[$about_protocol:meta])* $Protocol:ident($protocol:ident),)* }
    ) => {
        $(#[$about_messages])*
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
        pub enum Message {
            $($messages)*
            $($(#[$about_protocol])* $Protocol($protocol::Message),)*
        }

        $(#[$about_timers])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, IntoStaticStr)]
        pub enum Timer {
            $($(#[$about_timer])* $Timer,)*
            $($(#[$about_protocol])* $Protocol($protocol::Timer),)*
        }

        impl Message {
            /// The types of messages between nodes. Share links refer to them by index.
            pub const KINDS: [&'static str; WITH_CLIENTS.len() $(+ $protocol::Message::VARIANTS.len())*] =
                joined(&[&WITH_CLIENTS, $($protocol::Message::VARIANTS),*]);

            /// Returns the name of the message type, as used in schedules and diagrams.
            pub fn kind(&self) -> &'static str {
                match self {
                    $(Self::$Protocol(message) => message.into(),)*
                    Self::Clerk(message) => message.into(),
                    Self::Subscription(message) => message.into(),
                    message => message.into(),
                }
            }

            /// Describes a protocol's message in a few words. For other messages, returns the type.
            pub fn words(&self) -> String {
                match self {
                    $(Self::$Protocol(message) => message.to_string(),)*
                    message => message.kind().into(),
                }
            }

            /// Whether the message contains this write.
            pub fn carries(&self, write: &Write) -> bool {
                match self {
                    $(Self::$Protocol(message) => message.carries(write),)*
                    Self::Program(message) => message.carries(write),
                    message => message.as_request().is_some_and(|request| write.is_among(core::slice::from_ref(request))),
                }
            }
        }

        impl Timer {
            /// All timers.
            pub const ALL: [Self; [$(Self::$Timer),*].len() $(+ $protocol::Timer::VARIANTS.len())*] = {
                let mut all = [Self::Retry; _];
                let mut count = 0;
                $(
                    all[count] = Self::$Timer;
                    count += 1;
                )*
                $(
                    let (timers, mut index) = ($protocol::Timer::VARIANTS, 0);
                    while index < timers.len() {
                        all[count] = Self::$Protocol(timers[index]);
                        (count, index) = (count + 1, index + 1);
                    }
                )*
                all
            };

            /// Returns the timer's name, as used in schedules.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$Protocol(timer) => timer.into(),)*
                    timer => timer.into(),
                }
            }

            /// Describes in a few words what happens when a protocol's timer fires. For other timers, returns the name.
            pub fn words(self) -> &'static str {
                match self {
                    $(Self::$Protocol(timer) => timer.words(),)*
                    timer => timer.name(),
                }
            }
        }

        $(
            carries!(Message: $Protocol($protocol::Message));
            carries!(Timer: $Protocol($protocol::Timer));
        )*
    };
}

/// Converts the messages or timers of a protocol into those of all nodes, and back.
macro_rules! carries {
    ($Whole:ident: $Variant:ident($Part:ty)) => {
        impl From<$Part> for $Whole {
            fn from(part: $Part) -> Self {
                Self::$Variant(part)
            }
        }

        impl TryFrom<$Whole> for $Part {
            type Error = NotMine;

            fn try_from(whole: $Whole) -> Result<Self, NotMine> {
                match whole {
                    $Whole::$Variant(part) => Ok(part),
                    _ => Err(NotMine),
                }
            }
        }
    };
}

/// The error for a message or timer of another protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotMine;

messages_and_timers! {
    /// All messages, between nodes and between nodes and the user.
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
        /// User to client: store a value for each of these keys.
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
        Noticed(Arc<Noticed>),
        /// Messages between subscribers and replicas.
        Subscription(subscriptions::Message),
        /// Messages between a clerk and a server of versioned values.
        Clerk(ClerkMessage),
        /// User to clerks and servers of versioned values: drop messages at these rates.
        PacketLoss(PacketLoss),
        /// Between servers whose program comes from outside, and from them to the user.
        #[strum(serialize = "Message")]
        Program(ProgramMessage),
    }

    /// All timers.
    pub enum Timer {
        /// Client: the retry timeout.
        Retry,
        /// Client: send the next random request.
        NextRequest,
        /// Server with [`Pipeline::Split`](super::Pipeline::Split): take the next snapshot.
        Batch,
        /// Client: renew its subscriptions.
        Renew,
        /// Server of versioned values: store the values whose versions have been checked.
        Insert,
        /// Server with a program from outside: the program's next timer is due.
        Wake,
    }

    protocols {
        /// Replicas that gossip.
        Gossip(gossip),
        /// Sharded servers: shard maps, handoffs and forwarded requests.
        Sharding(sharding),
        /// Raft servers.
        Raft(raft),
        /// Rabia replicas.
        Rabia(rabia),
        /// The roles of Multi-Paxos.
        Paxos(paxos),
        /// Replicas of Viewstamped Replication.
        Vr(vr),
        /// The primary, the backups and the view service.
        PrimaryBackup(primary_backup),
        /// Replicas of ABD registers.
        Abd(abd),
        /// User to client: open traffic.
        OpenTraffic(open_traffic),
    }
}

impl From<subscriptions::Message> for Message {
    fn from(message: subscriptions::Message) -> Self {
        Self::Subscription(message)
    }
}

impl From<ClerkMessage> for Message {
    fn from(message: ClerkMessage) -> Self {
        Self::Clerk(message)
    }
}

/// The types of messages that belong to no protocol: those between clients and servers, and `Message`, which servers
/// with a program from outside send to each other.
const WITH_CLIENTS: [&str; 7] = ["Request", "Response", "Redirect", "Subscribe", "Unsubscribe", "Notify", "Message"];

/// Joins lists of names.
const fn joined<const N: usize>(lists: &[&[&'static str]]) -> [&'static str; N] {
    let (mut all, mut count, mut list) = ([""; N], 0, 0);
    while list < lists.len() {
        let mut index = 0;
        while index < lists[list].len() {
            all[count] = lists[list][index];
            (count, index) = (count + 1, index + 1);
        }
        list += 1;
    }
    all
}

impl Message {
    /// Returns the client's request, if the message sends one to a server.
    pub fn as_request(&self) -> Option<&Arc<Request>> {
        match self {
            Self::Request(request) | Self::Clerk(ClerkMessage::Ask { request, .. }) => Some(request),
            _ => None,
        }
    }

    /// Returns the response to a client, if the message contains one.
    pub fn as_response(&self) -> Option<&Arc<Response>> {
        match self {
            Self::Response(response) | Self::Clerk(ClerkMessage::Answer { response, .. }) => Some(response),
            _ => None,
        }
    }

    /// Returns the ID of the request to which a server replies.
    pub(super) fn replied_to(&self) -> Option<RequestId> {
        match self {
            Self::Response(response) | Self::Clerk(ClerkMessage::Answer { response, .. }) => Some(response.id),
            Self::Redirect { id, .. } | Self::Sharding(sharding::Message::WrongShard { id, .. }) => Some(*id),
            _ => None,
        }
    }
}

impl Protocol for Node {
    type Message = Message;
    type Timer = Timer;
}

impl Process for Node {
    fn step(&mut self, event: EventOf<Self>, cx: &mut Context<'_, Self>) {
        match self {
            Self::Server(server) => server.step(event, cx),
            Self::Client(client) => client.step(event, cx),
            Self::Program(server) => server.step(event, cx),
            Self::Timestamps(server) => step_timestamp_server(server, &event, cx),
            Self::ViewService(service) => step_view_service(service, event, cx),
            Self::Proxy(proxy) => step_proxy(proxy, event, cx),
            Self::Proposer(proposer) => {
                if let Some(event) = event.unwrapped() {
                    proposer.step(event, &mut cx.part());
                }
            }
            Self::Acceptor(acceptor) => {
                if let Some(event) = event.unwrapped() {
                    acceptor.step(event, &mut cx.part());
                }
            }
        }
    }

    fn work(&self, message: &Message) -> Work {
        match self {
            Self::Client(_) => Work::None,
            _ if message.as_request().is_some() => Work::Request,
            _ => Work::Message,
        }
    }
}

impl Node {
    /// Returns the server, if the node is one.
    pub fn as_server(&self) -> Option<&Server> {
        match self {
            Self::Server(server) => Some(server),
            _ => None,
        }
    }

    /// Returns the node's status, if it takes part in a protocol.
    pub fn status(&self) -> Option<ServerStatus> {
        match self {
            Self::Server(server) => server.status(),
            Self::ViewService(service) => Some(service.status()),
            Self::Proxy(proxy) => Some(proxy.status()),
            Self::Proposer(proposer) => Some(proposer.status()),
            Self::Acceptor(acceptor) => Some(acceptor.status()),
            Self::Timestamps(server) => Some(server.status()),
            Self::Client(_) | Self::Program(_) => None,
        }
    }

    /// Returns the server with a program from outside, if the node is one.
    pub fn as_program(&self) -> Option<&ProgramServer> {
        match self {
            Self::Program(server) => Some(server),
            _ => None,
        }
    }

    /// Returns the client, if the node is one.
    pub fn as_client(&self) -> Option<&Client> {
        match self {
            Self::Client(client) => Some(client),
            _ => None,
        }
    }

    /// Returns the view service, if the node is one.
    pub fn as_view_service(&self) -> Option<&ViewService> {
        match self {
            Self::ViewService(service) => Some(service),
            _ => None,
        }
    }
}

/// Handles an event of the view service. A client that sends it a request is redirected to the primary.
fn step_view_service(service: &mut ViewService, event: EventOf<Node>, cx: &mut Context<'_, Node>) {
    if let Event::Receive { from, message: Message::Request(request) } = event {
        let to = service.view().primary.map(|primary| primary.node);
        cx.send(from, Message::Redirect { id: request.id, to });
    } else if let Some(event) = event.unwrapped() {
        service.step(&event, &mut cx.part());
    }
}

/// Handles an event of the timestamp server.
fn step_timestamp_server(server: &mut TimestampServer, event: &EventOf<Node>, cx: &mut Context<'_, Node>) {
    match event {
        Event::Boot => server.boot(cx),
        Event::Receive { from, message: Message::Request(request) }
            if request.op == KVSOperation::Transaction(TransactionOp::Timestamp) =>
        {
            let result = KVSResponse::Transaction(Answer::Timestamp(server.next(cx)));
            let response = Response { id: request.id, result, seen: Seen::default() };
            cx.durably().send(*from, Message::Response(response.into()));
        }
        Event::Receive { .. } | Event::Timer(_) => {}
    }
}

/// Handles an event of a Multi-Paxos proxy, which relays between clients and replicas.
fn step_proxy(proxy: &mut paxos::Proxy, event: EventOf<Node>, cx: &mut Context<'_, Node>) {
    match event {
        Event::Receive { message: Message::Request(request), .. } => proxy.on_request(&request, &mut cx.part()),
        // Replicas may have missed the announcement of a shard map. Clients and other groups know only the proxies.
        Event::Receive { message: message @ Message::Sharding(sharding::Message::View { .. }), .. } => {
            proxy.replicas().iter().for_each(|replica| cx.send(*replica, message.clone()));
        }
        Event::Receive { message, .. } if let Some(id) = message.replied_to() => {
            if let Some(client) = proxy.on_reply(id) {
                cx.send(client, message);
            }
        }
        event => {
            if let Some(event) = event.unwrapped() {
                proxy.step(event, &mut cx.part());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sorted::SortedSet;

    #[test]
    fn message_kinds_and_timers_have_unique_names() {
        assert_eq!(Message::KINDS.iter().collect::<SortedSet<_>>().len(), Message::KINDS.len());
        assert_eq!(Timer::ALL.iter().map(|timer| timer.name()).collect::<SortedSet<_>>().len(), Timer::ALL.len());
    }
}
