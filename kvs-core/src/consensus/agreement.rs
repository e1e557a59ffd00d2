use alloc::sync::Arc;
use core::fmt::Debug;

use kvs_process::data::Data;
use kvs_process::message::{Label, TimerName};
use kvs_process::model::Request;
use kvs_process::process::{Event, NodeId, Protocol};
use kvs_process::routing::view::ShardView;
use kvs_process::status::ServerStatus;
use serde::Serialize;

use super::ReplicaContext;

/// A protocol by which servers agree on an order of requests. A [`ReplicatedLog`](crate::server::ReplicatedLog) adds
/// the state machine, the client table and shards.
pub trait Agreement: Protocol<Message: Data, Timer: TimerName> + AgreementProgress + Clone + Debug + Serialize {
    /// Takes a client's request.
    fn submit(&mut self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>);

    /// Handles one event.
    fn step(&mut self, event: Event<Self::Message, Self::Timer>, cx: &mut ReplicaContext<'_, Self>);

    /// Handles the views that an administrator has announced, oldest first.
    fn announce(&mut self, _views: &[Arc<ShardView>], _cx: &mut ReplicaContext<'_, Self>) {}

    /// Describes a message.
    fn describe(message: &Self::Message) -> Label<'_>;

    /// Describes a timer that fires.
    fn describe_timer(timer: &Self::Timer) -> Label<'_>;
}

/// A server's part in the agreement.
pub trait AgreementProgress: Send + Sync + 'static {
    /// Returns the role, the term and the log.
    fn status(&self) -> ServerStatus<'_>;

    /// Returns how many slots the machine has executed. None if it executes requests before they are decided.
    fn applied(&self) -> Option<u64>;

    /// Returns how many of the slots that the machine has executed last may still be undone. None if the server can't
    /// tell. Subscribers don't hear of these slots yet.
    fn undecided(&self) -> Option<u64> {
        Some(0)
    }

    /// Whether the server puts requests in order itself. Otherwise it redirects clients.
    fn orders_requests(&self) -> bool {
        true
    }

    /// Whether the server hands keys over to other groups. Its machine must have executed only what is decided.
    fn hands_over(&self) -> bool {
        self.orders_requests()
    }

    /// Returns the server that orders this one's own requests, if that is another one.
    fn head(&self) -> Option<NodeId> {
        None
    }

    /// Whether the server takes no part at present, so that its machine executes nothing.
    fn is_idle(&self) -> bool {
        false
    }

    /// Says who gets the reply to a request that another server has taken.
    fn unasked(&self) -> ReplyRoute<'_> {
        ReplyRoute::Discarded
    }
}

/// Where a server sends the reply to a request that another server has taken.
#[derive(Clone, Copy, Debug)]
pub enum ReplyRoute<'a> {
    /// Nowhere: the other server replies.
    Discarded,
    /// To the client.
    Client,
    /// To these proxies. The reply doesn't wait for the disk, because other nodes have stored the decision.
    Proxies(&'a [NodeId]),
}
