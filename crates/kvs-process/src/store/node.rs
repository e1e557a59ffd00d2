//! A node of a cluster: a server or a client.

use alloc::vec::Vec;

use serde::Serialize;

use crate::client::ClientNode;
use crate::message::{Message, Timer};
use crate::process::{Event, Host, Server};
use crate::status::ServerStatus;

/// A node of any store.
#[derive(Clone, Debug, Serialize)]
#[expect(clippy::large_enum_variant, reason = "nodes are behind `Arc`, and few are copied")]
pub enum Node {
    /// A server, whatever its role.
    Server(Server),
    /// A client, which sends requests.
    Client(ClientNode),
}

/// The kind of work that a message causes for its receiver. [`LoadOptions`](crate::store::LoadOptions) sets how long
/// each kind takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkKind {
    /// Handling the message takes no time.
    None,
    /// A client's request.
    Request,
    /// Any other message.
    Message,
}

impl Node {
    /// Handles one event.
    pub fn step(&mut self, event: Event, host: Host<'_>) {
        match self {
            Self::Server(server) => server.step(event, host),
            Self::Client(client) => client.run(event, host),
        }
    }

    /// Returns the kind of work that a message causes for this node.
    pub fn work(&self, message: &Message) -> WorkKind {
        match self {
            Self::Client(_) => WorkKind::None,
            Self::Server(_) if message.as_request().is_some() => WorkKind::Request,
            Self::Server(_) => WorkKind::Message,
        }
    }

    /// Returns the node if it is a server that stores values.
    pub fn as_server(&self) -> Option<&Server> {
        match self {
            Self::Server(server) if server.stores_values() => Some(server),
            _ => None,
        }
    }

    /// Returns the node's process if it is a `P`. None while the node is down.
    pub fn get<P: 'static>(&self) -> Option<&P> {
        match self {
            Self::Server(server) => server.get(),
            Self::Client(_) => None,
        }
    }

    /// Returns the node's status. It is empty unless the node is a server that is up.
    pub fn status(&self) -> ServerStatus<'_> {
        match self {
            Self::Server(server) => server.status(),
            Self::Client(_) => ServerStatus::default(),
        }
    }

    /// Returns the [actions](crate::process::Process::actions) that the node offers now.
    pub fn actions(&self) -> Vec<Timer> {
        match self {
            Self::Server(server) => server.actions(),
            Self::Client(_) => Vec::new(),
        }
    }

    /// Returns the client, if the node is one.
    pub fn as_client(&self) -> Option<&ClientNode> {
        match self {
            Self::Client(client) => Some(client),
            Self::Server(_) => None,
        }
    }
}

impl From<Server> for Node {
    fn from(server: Server) -> Self {
        Self::Server(server)
    }
}
