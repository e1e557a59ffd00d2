//! The messages between clients and the user, which is the person or test that drives the simulation.
//!
//! The user starts a single operation with a [`Call`], and learns its outcome from a [`Return`]. [`Traffic`] and
//! [`Fill`] make a client generate requests by itself.

use core::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{KVSOperation, Outcome, RequestId};
use crate::node_id::NodeId;
use crate::options::OptionValue;
use crate::random::Probability;
use crate::time::Span;

/// Tells a client to run an operation.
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
    /// The balance of an account that has never been written. In stores with transactions, random traffic treats each
    /// key as a bank account.
    pub const FIRST_BALANCE: u32 = 100;
}

/// Tells a client to store a value under each of the keys `k1`, `k2` and so on. Clients can share the work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fill {
    /// The number of keys.
    pub keys: u32,
    /// The number of clients that share the work.
    pub clients: u32,
    /// The index of this client, in `0..clients`.
    pub index: u32,
}

/// The rates at which clients and servers deliberately drop their own messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PacketLoss {
    /// The probability that a client drops a request before sending it.
    pub requests: Probability,
    /// The probability that a server drops its response after executing the request.
    pub replies: Probability,
}

impl fmt::Display for PacketLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let requests = OptionValue::Percent(self.requests);
        let replies = OptionValue::Percent(self.replies);
        write!(
            f,
            "clients drop {requests} of requests, servers drop {replies} of replies"
        )
    }
}
