//! The IDs of client sessions and their requests.
//!
//! Servers use a [`RequestId`] to address the reply, and to recognize the retry of a request that they have already
//! executed.

use core::fmt;

use serde::{Deserialize, Serialize};

use crate::node_id::NodeId;

/// Identifies a session of a client. A client starts a new session when the outcome of an operation stays unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClientId {
    /// The client's node.
    pub node: NodeId,
    /// The session's number, from 0.
    pub session: u32,
}

impl ClientId {
    /// Session numbers from this one up are reserved for [open traffic](crate::message::open_traffic), in which a
    /// client has many requests in flight, each in a separate session.
    pub const FIRST_OPEN_SESSION: u32 = (1 << 16) + 1;

    /// Returns the `Sender` under which servers keep track of this session's requests. A client's ordinary sessions run
    /// one after another, so they all share one `Sender`. Sessions of open-loop traffic run concurrently, so each gets
    /// its own.
    pub fn sender(self) -> Sender {
        let open_session = if self.session >= Self::FIRST_OPEN_SESSION {
            self.session
        } else {
            0
        };
        Sender((u64::from(open_session) << u32::BITS) | u64::from(self.node.0))
    }
}

/// Identifies a source of requests that has at most one in flight: either a client, or one of the concurrent sessions
/// that a client uses for open-loop traffic. Servers use it as the key of their per-client state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Sender(u64);

/// Identifies a client's request, and says where the reply goes. A retry has the same ID.
///
/// A client sends one request at a time, with increasing IDs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId {
    /// The client's session.
    pub client: ClientId,
    /// The operation's number within the session, from 1.
    pub sequence: u32,
}

/// Writes `n3#2` for request 2 of node 3, or `n3#1.2` if the request belongs to session 1. Reports replace the node
/// with its name, as in `C1#2`.
impl fmt::Debug for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.client {
            ClientId { node, session: 0 } => write!(f, "{node}#{}", self.sequence),
            ClientId { node, session } => write!(f, "{node}#{session}.{}", self.sequence),
        }
    }
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { client, sequence } = self;
        write!(f, "request {sequence} of {}", client.node)?;
        if client.session > 0 {
            write!(f, ", session {}", client.session)?;
        }
        Ok(())
    }
}
