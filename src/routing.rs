//! How clients choose the server for each request.
//!
//! Use a built-in strategy, such as [`Failover`] or [`Leader`], or implement [`Router`]. Both kinds implement
//! [`Routing`], which is what a store takes.

use std::sync::Arc;

use kvs_process::data::{CustomPart, fail};
use kvs_process::model::{KVSOperation as Op, Key, RequestId};
use kvs_process::routing::{CustomRouter, RoutingOptions};

use crate::NodeId;
use crate::erased_store::ErasedStore;

/// A way to choose a server: the `R` of a [`KVSServer`](crate::KVSServer), or the [routing](crate::Servers::routing) of
/// your own servers.
///
/// This trait is implemented by [`Failover`], [`Sticky`], [`RoundRobin`], [`Leader`], [`Proxy`] and any [`Router`] that
/// you write. In a sharded store, the key determines the shard, and the router chooses among that shard's servers.
#[diagnostic::on_unimplemented(
    note = "use `Failover`, `Sticky`, `RoundRobin`, `Leader` or `Proxy`, or implement `Router`"
)]
pub trait Routing: Send + Sync + 'static {
    #[doc(hidden)]
    fn add_to(self: Arc<Self>, store: &mut ErasedStore);
}

/// Declares a type for each of these variants of [`RoutingOptions`].
macro_rules! routers {
    ($($(#[$attribute:meta])* $Name:ident,)*) => {$(
        $(#[$attribute])*
        #[derive(Clone, Copy, Debug, Default)]
        pub struct $Name;

        impl Routing for $Name {
            fn add_to(self: Arc<Self>, store: &mut ErasedStore) {
                store.config = store.config.clone().routed(RoutingOptions::$Name);
            }
        }
    )*};
}

routers! {
    /// Each client starts like a [`Sticky`] one, and moves on to the next server if its own doesn't reply. A read tries
    /// every server. A write that could take effect twice stays, so its outcome is unknown, and the next request goes
    /// to a server that replies. That server may lack the client's earlier writes.
    Failover,
    /// Each client always uses the same server: the first client uses the first server, and so on. In a sharded store,
    /// this applies within each shard, so the first client uses `A1`, `B1`, and so on.
    Sticky,
    /// Each client cycles through the servers, sending each request to the next one.
    RoundRobin,
    /// Clients try to find the leader. A request goes to the server that replied last, or to the one that a redirect
    /// named. After a timeout or a [refusal](crate::Context::refuse), the client tries the next server. Use this with
    /// backends that order requests, or with your own [`Process`](crate::Process).
    Leader,
    /// All requests go through an additional proxy server, `P1`. It forwards each request to the server that [`Sticky`]
    /// would choose, and relays the reply. Use this with a [`Sharded`](crate::backend::Sharded) backend whose shards
    /// are [`Local`](crate::backend::Local) or [`Gossip`](crate::backend::Gossip).
    Proxy,
}

/// Your own way to choose a server.
///
/// It chooses where a request goes first. Retries and redirects follow the rules of the backend.
///
/// ```
/// use kvs_zoo::backend::Gossip;
/// use kvs_zoo::prelude::*;
/// use kvs_zoo::routing::{Route, Router};
/// use kvs_zoo::values::LastWriteWins;
///
/// /// Sends writes to the first replica, and reads to the last.
/// struct ReadReplica;
///
/// impl Router for ReadReplica {
///     fn route(&self, request: &Route<'_>) -> NodeId {
///         request.servers[if request.is_write { 0 } else { request.servers.len() - 1 }]
///     }
/// }
///
/// let store = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), ReadReplica);
/// let error = hunt(&store).check(Guarantee::ReadYourWrites).unwrap_err();
/// assert_eq!(error.failure().unwrap().inputs(), 2); // A put and a get.
/// ```
pub trait Router: Send + Sync + 'static {
    /// Returns one of `request.servers`. The choice must depend only on `self` and the request.
    fn route(&self, request: &Route<'_>) -> NodeId;
}

/// What a [`Router`] knows about a request.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Route<'a> {
    /// The client that sends the request.
    pub client: NodeId,
    /// The client's sequence number for the request, from 1. It restarts after a write with an unknown outcome.
    pub number: u32,
    /// The key; the first one if there are several, and empty if there is none.
    pub key: &'a str,
    /// Whether the request may change the store.
    pub is_write: bool,
    /// The servers that take requests for the key. There is at least one.
    pub servers: &'a [NodeId],
}

impl<R: Router> Routing for R {
    fn add_to(self: Arc<Self>, store: &mut ErasedStore) {
        // Failover would override the router's choice.
        store.config = store.config.clone().without_failover();
        store.config.custom.router = Some(CustomPart(Arc::new(RouterAdapter(self))));
    }
}

/// Lets the simulator call a user's [`Router`]. Fails the run if the router chooses a server that wasn't offered.
struct RouterAdapter<R>(Arc<R>);

impl<R: Router> CustomRouter for RouterAdapter<R> {
    fn route(&self, id: RequestId, op: &Op, servers: &[NodeId]) -> NodeId {
        let key = op.keys().first().map_or("", Key::as_str);
        let route = Route {
            client: id.client.node,
            number: id.sequence,
            key,
            is_write: op.is_write(),
            servers,
        };
        let server = self.0.route(&route);
        if !servers.contains(&server) {
            fail(format!("the router chose {server:?}, which is not one of {servers:?}"));
        }
        server
    }
}
