//! The interface between a consensus protocol and the server that hosts it.
//!
//! The server drives the protocol through [`Agreement`], and queries it through [`AgreementProgress`]. Below, "the
//! machine" is the server's state machine, and a "slot" is one position in the agreed order.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Debug;

use kvs_process::data::Data;
use kvs_process::message::{Label, TimerName};
use kvs_process::model::Request;
use kvs_process::process::{Event, NodeId, Protocol};
use kvs_process::routing::view::ShardView;
use kvs_process::status::{ServerStatus, Wait};
use serde::Serialize;

use super::ReplicaContext;

/// A protocol by which servers agree on an order of requests. It runs inside a
/// [`ReplicatedLog`](crate::server::ReplicatedLog), which provides the state machine, the deduplication of retries, and
/// sharding.
pub trait Agreement: Protocol<Message: Data, Timer: TimerName> + AgreementProgress + Clone + Debug + Serialize {
    /// Handles a client's request. The protocol answers or redirects it through `cx`, in this step or a later one.
    fn submit(&mut self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>);

    /// Handles one event.
    fn step(&mut self, event: Event<Self::Message, Self::Timer>, cx: &mut ReplicaContext<'_, Self>);

    /// Handles a membership change from an administrator. `views` are the announced configurations, oldest first.
    fn announce(&mut self, _views: &[Arc<ShardView>], _cx: &mut ReplicaContext<'_, Self>) {}

    /// Returns what the server `me` is waiting for, with the oldest wait first.
    fn waits(&self, me: NodeId) -> Vec<Wait>;

    /// Returns the label of a message, for diagrams and the event log.
    fn describe(message: &Self::Message) -> Label<'_>;

    /// Returns the label of a timer that fires.
    fn describe_timer(timer: &Self::Timer) -> Label<'_>;
}

/// Queries about a server's role and progress. Unlike [`Agreement`], this trait can be used as a trait object.
pub trait AgreementProgress: Send + Sync + 'static {
    /// Returns the role, the term and the log.
    fn status(&self) -> ServerStatus<'_>;

    /// Returns how many log slots the state machine has executed, or None if this protocol executes requests before
    /// they are decided.
    fn applied(&self) -> Option<u64>;

    /// Returns how many of the most recently executed slots may still be undone, or None if the server doesn't know.
    /// Subscribers aren't notified of these slots yet.
    fn undecided(&self) -> Option<u64> {
        Some(0)
    }

    /// Whether the server puts requests in order itself. Otherwise it redirects clients.
    fn orders_requests(&self) -> bool {
        true
    }

    /// Whether this server is responsible for sending keys to their new shard when the shards change. An implementation
    /// must return false while the state machine has executed anything that could still be undone.
    fn hands_over(&self) -> bool {
        self.orders_requests()
    }

    /// Returns where this server has to send the requests that it issues itself, for example to the head of a chain.
    /// None if it submits them locally.
    fn head(&self) -> Option<NodeId> {
        None
    }

    /// Whether the server currently takes no part in the protocol, so that its machine executes nothing.
    fn is_idle(&self) -> bool {
        false
    }

    /// Returns where this server sends its reply after executing a request that the client had sent to a different
    /// server.
    fn reply_route(&self) -> ReplyRoute<'_> {
        ReplyRoute::Discarded
    }
}

/// Where a server sends its reply after executing a request that the client had sent to a different server.
#[derive(Clone, Copy, Debug)]
pub enum ReplyRoute<'a> {
    /// The reply is dropped, because the server that the client contacted sends its own.
    Discarded,
    /// To the client.
    Client,
    /// The reply goes to these proxies. It is sent without waiting for a disk sync, because other nodes have already
    /// stored the decision.
    Proxies(&'a [NodeId]),
}
