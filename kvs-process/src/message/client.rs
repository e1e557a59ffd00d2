//! The messages between a user and clients.

use core::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{KVSOperation, Outcome, RequestId};
use crate::node_id::NodeId;
use crate::options::OptionValue;
use crate::random::Probability;
use crate::time::Span;

/// A user's order to a client: run an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The operation.
    pub op: KVSOperation,
    /// The server to contact. If None, the client's router chooses.
    pub to: Option<NodeId>,
}

/// A client's report that an operation has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Return {
    /// The request ID.
    pub id: RequestId,
    /// The outcome.
    pub outcome: Outcome,
}

/// Random requests that a client sends by itself: reads and writes of a few keys. Every written value is unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Traffic {
    /// The interval between requests of a client.
    pub every: Span,
    /// The number of keys: `k1`, `k2` and so on.
    pub keys: u32,
    /// The percentage of reads.
    pub reads_percent: u32,
}

impl Traffic {
    /// The maximum of [`Self::keys`].
    pub const KEYS_MAX: u32 = 1_000;
    /// In stores with transactions, each key is an account. This is the balance of one that has no value.
    pub const FIRST_BALANCE: u32 = 100;
}

/// An order to store a value under each of the keys `k1`, `k2` and so on. Several clients can share the work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fill {
    /// The number of keys.
    pub keys: u32,
    /// The number of clients that share the work.
    pub clients: u32,
    /// The index of this client among them, from 0.
    pub index: u32,
}

/// The loss rates at both endpoints.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PacketLoss {
    /// The probability that a client drops a request before sending it.
    pub requests: Probability,
    /// The probability that a server drops its response after executing the request.
    pub replies: Probability,
}

impl fmt::Display for PacketLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (requests, replies) = (OptionValue::Percent(self.requests), OptionValue::Percent(self.replies));
        write!(f, "clients drop {requests} of requests, servers drop {replies} of replies")
    }
}
