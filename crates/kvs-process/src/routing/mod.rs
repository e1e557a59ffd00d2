//! Routing: how a client decides which server gets a request.
//!
//! A [`ClientRouter`] first finds the shard that owns the key: [`view`] lists the shards, and [`map`] assigns keys to
//! them, using [`hash`] and [`ring`]. A store without sharding has a single shard. The router then picks one of the
//! shard's servers according to its [`RoutingOptions`], and adjusts that choice after responses and timeouts.

pub mod hash;
pub mod map;
pub mod ring;
pub mod view;

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

use self::map::ShardMap;
use self::view::{Shard, ShardName, ShardView};
use crate::data::{CustomPart, SortedMap, SortedSet};
use crate::model::{KVSOperation, Key, Request, RequestId};
use crate::node_id::NodeId;
use crate::options::choices;

choices! {
    /// How a client picks a server of a shard, unless the user names one.
    pub enum RoutingOptions {
        /// Each client stays with one server per shard: the n-th client uses the n-th server. In stores with
        /// quorums or a log, the client still moves on to the next server after a timeout.
        Sticky = ("sticky", "Always the same one"),
        /// Each request goes to the next server.
        RoundRobin = ("round-robin", "Round robin"),
        /// Requests go to the last server that responded or that a redirect named. After a timeout, the next server is
        /// tried.
        Leader = ("leader", "The leader"),
        /// All requests go to a proxy in front of the shards. The proxy forwards the n-th client's requests to the n-th
        /// server of the key's shard.
        Proxy = ("proxy", "Through a proxy"),
        /// Each client stays with one server per shard as long as that server replies. After a timeout, a read moves on
        /// to the next server. A write that could take effect twice stays, and the next request moves on.
        Failover = ("failover", "Fail over"),
    }
}

impl RoutingOptions {
    /// Whether a client keeps using its own server of each shard, at least as long as that server replies.
    pub fn keeps_server(self) -> bool {
        matches!(self, Self::Sticky | Self::Failover)
    }
}

/// Where a client may retry a request that got no reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum RetryPolicy {
    /// At the same server, because another one would execute the request again. A client still moves on to find the
    /// [leader](RoutingOptions::Leader), or to [fail over](RoutingOptions::Failover) with a read.
    #[default]
    SameServer,
    /// A read may be retried at any server. A write is retried at the same server, which can recognize the duplicate.
    ReadsAnywhere,
    /// At the next server.
    Anywhere,
}

/// A user-defined strategy for choosing a server.
pub trait CustomRouter: Send + Sync {
    /// Returns the server for the first attempt of a request. `servers` lists the servers that store the request's key,
    /// and is never empty.
    fn route(&self, id: RequestId, op: &KVSOperation, servers: &[NodeId]) -> NodeId;
}

/// Chooses the servers for one client's requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ClientRouter {
    options: RoutingOptions,
    map: Arc<ShardMap>,
    /// Selects the server for the next request. Normally, this is an index into the shard's servers, modulo their
    /// number. If `site_count` is set, it is the number of the client's site (data center) instead.
    next: u32,
    /// The preferred server of each shard, which overrides `next`. Only used with several shards, or with sites.
    #[serde(skip_serializing_if = "SortedMap::is_empty")]
    preferred: SortedMap<ShardName, NodeId>,
    retry_policy: RetryPolicy,
    /// The servers to which the client has failed over, and which haven't replied since.
    #[serde(skip_serializing_if = "SortedSet::is_empty")]
    unconfirmed: SortedSet<NodeId>,
    /// Whether the client has ever failed over.
    #[serde(skip)]
    has_failed_over: bool,
    /// Whether the next request should go to the server that responded last.
    #[serde(skip)]
    follows_responder: bool,
    /// A user's router, which chooses the server for the first attempt of each request.
    #[serde(skip)]
    custom: Option<CustomPart<dyn CustomRouter>>,
    /// The proxy that gets all requests, if the store has one.
    #[serde(skip)]
    proxy: Option<NodeId>,
    /// The number of sites (data centers). Set if the client prefers its site even when servers join or leave.
    #[serde(skip)]
    site_count: Option<u32>,
}

impl ClientRouter {
    /// Creates a router. Its first request goes to the server with index `first` in the shard, modulo the number of
    /// servers.
    pub fn new(options: RoutingOptions, map: Arc<ShardMap>, first: u32, retry_policy: RetryPolicy) -> Self {
        // A read changes nothing, so it can fail over even if a write can't.
        let retry_policy = match (options, retry_policy) {
            (RoutingOptions::Failover, RetryPolicy::SameServer) => RetryPolicy::ReadsAnywhere,
            _ => retry_policy,
        };
        Self {
            options,
            map,
            next: first,
            preferred: SortedMap::new(),
            retry_policy,
            unconfirmed: SortedSet::new(),
            has_failed_over: false,
            follows_responder: true,
            custom: None,
            proxy: None,
            site_count: None,
        }
    }

    pub(crate) fn with_proxy(self, proxy: Option<NodeId>) -> Self {
        Self { proxy, ..self }
    }

    /// Makes the client use the servers at its own site (data center). `site_count` is the total number of sites.
    pub(crate) fn pinned_to_site(self, site_count: u32) -> Self {
        Self {
            site_count: Some(site_count),
            ..self
        }
    }

    pub(crate) fn with_custom(self, custom: Option<CustomPart<dyn CustomRouter>>) -> Self {
        Self { custom, ..self }
    }

    /// Makes the router ignore which server responded. This is for stores in which one server takes a request and
    /// another server sends the response.
    #[must_use]
    pub(crate) fn ignoring_responder(self) -> Self {
        Self {
            follows_responder: false,
            ..self
        }
    }

    /// Restricts the router to the servers that are up, except in shards whose servers are all down. The next request
    /// goes to `first`, if that server stores the key.
    #[must_use]
    pub fn restricted_to(mut self, first: NodeId, is_up: impl Fn(NodeId) -> bool) -> Self {
        let view = self.map.view();
        let shards = view.shards.iter().map(|shard| {
            let nodes: Vec<NodeId> = shard.nodes.iter().copied().filter(|node| is_up(*node)).collect();
            if nodes.is_empty() {
                shard.clone()
            } else {
                Shard {
                    nodes: nodes.into(),
                    ..shard.clone()
                }
            }
        });
        let view = ShardView {
            epoch: view.epoch,
            shards: shards.collect(),
        };
        self.map = Arc::new(self.map.with_view(view.into()));

        if self.site_count.is_some() {
            // Here, `next` holds a site. The node number of `first` selects that server's site, because a site is a
            // node number modulo the number of sites.
            self.next = first.0;
        } else if let Some(index) = self.index_in_shard(first) {
            self.next = index;
        }
        self
    }

    /// Returns the proxy that gets all requests, if there is one.
    pub fn proxy(&self) -> Option<NodeId> {
        self.proxy
    }

    /// Returns the current shard map.
    pub fn map(&self) -> &Arc<ShardMap> {
        &self.map
    }

    /// Switches to a newer view. Returns false if the view is not newer.
    pub fn install(&mut self, view: &Arc<ShardView>) -> bool {
        let is_newer = view.epoch > self.map.view().epoch;
        if is_newer {
            self.map = Arc::new(self.map.with_view(view.clone()));
        }
        is_newer
    }

    /// Returns the index of the shard that owns a key, according to this router.
    pub fn shard(&self, key: &Key) -> usize {
        self.map.owner(key)
    }

    /// Returns the server for the first attempt of a request to a shard; None if there is none.
    pub(crate) fn server_for(&self, request: &Request, shard: usize) -> Option<NodeId> {
        let default = self.server(shard)?;
        let Some(custom) = &self.custom else {
            return Some(default);
        };
        let servers = &self.map.view().shards[shard].nodes;
        Some(custom.route(request.id, &request.op, servers))
    }

    /// Returns the server for the next request to a shard; None if there is none.
    pub fn server(&self, shard: usize) -> Option<NodeId> {
        let shard = self.map.view().shards.get(shard)?;
        if let Some(preferred) = self.preferred.get(&shard.name)
            && shard.nodes.contains(preferred)
        {
            return Some(*preferred);
        }
        if let Some(site_count) = self.site_count {
            return shard.server_at(self.next, site_count);
        }
        let index = (self.next as usize).checked_rem(shard.nodes.len())?;
        Some(shard.nodes[index])
    }

    /// Sends future requests to `server`, if the strategy is to seek a server that serves them. Does nothing otherwise.
    pub fn follow(&mut self, server: NodeId) {
        if matches!(self.options, RoutingOptions::Leader | RoutingOptions::Failover) {
            self.prefer(server);
        }
    }

    /// Makes `server` the target of the next request to its shard.
    pub fn prefer(&mut self, server: NodeId) {
        let Some(shard) = self.map.view().shard_of(server) else {
            return;
        };
        if self.map.view().shards.len() > 1 || self.site_count.is_some() {
            self.preferred.insert(shard.name.clone(), server);
        } else if let Some(index) = self.index_in_shard(server) {
            self.next = index;
        }
    }

    /// Whether the strategy is [`RoutingOptions::Failover`].
    pub fn fails_over(&self) -> bool {
        self.options == RoutingOptions::Failover
    }

    /// Whether the client has ever [failed over](Self::move_on).
    pub fn has_failed_over(&self) -> bool {
        self.has_failed_over
    }

    /// Whether a write has to wait until `server` has passed a health check. That is so if the client has failed over
    /// to the server without hearing from it, and couldn't take the write elsewhere if the server were down, too.
    pub(crate) fn needs_health_check(&self, server: NodeId) -> bool {
        self.retry_policy != RetryPolicy::Anywhere && self.unconfirmed.contains(&server)
    }

    /// Returns how many other servers a request may fail over to, after `server`.
    pub(crate) fn failover_attempts(&self, server: NodeId) -> u32 {
        match self.map.view().shard_of(server) {
            Some(shard) if self.fails_over() => u32::try_from(shard.nodes.len() - 1).unwrap_or(u32::MAX),
            _ => 0,
        }
    }

    /// Whether the choice of servers is independent of responses and timeouts.
    pub fn has_fixed_targets(&self) -> bool {
        self.retry_policy == RetryPolicy::SameServer && self.options != RoutingOptions::Leader
    }

    /// Returns the server for a retry after `unresponsive` has not replied: the next server if [`RetryPolicy`] allows
    /// it, and otherwise the same server.
    ///
    /// If the user chose the server explicitly, only [`RetryPolicy::Anywhere`] overrides that choice.
    pub fn retry_target(&self, unresponsive: NodeId, is_chosen_by_user: bool, is_write: bool) -> NodeId {
        let may_change = match self.retry_policy {
            RetryPolicy::Anywhere => true,
            RetryPolicy::ReadsAnywhere => !is_write && !is_chosen_by_user,
            RetryPolicy::SameServer => !is_chosen_by_user && self.options == RoutingOptions::Leader,
        };
        if may_change {
            self.successor(unresponsive)
        } else {
            unresponsive
        }
    }

    /// Sends future requests to the server after `unresponsive`. Returns true if the client thereby fails over: its
    /// strategy is [`RoutingOptions::Failover`], and the shard has another server.
    pub fn move_on(&mut self, unresponsive: NodeId) -> bool {
        let next = self.successor(unresponsive);
        self.prefer(next);

        let is_failover = self.fails_over() && next != unresponsive;
        if is_failover {
            self.unconfirmed.insert(next);
            self.has_failed_over = true;
        }
        is_failover
    }

    /// Handles a response from a server.
    pub fn on_response(&mut self, server: NodeId) {
        self.unconfirmed.remove(&server);
        if self.follows_responder {
            self.follow(server);
        }
    }

    /// Handles a request on which the client has given up. `unresponsive` has a server for each part of the request.
    /// Depending on the retry policy, later requests go to the next server. Returns true if the client thereby [fails
    /// over](Self::move_on).
    pub fn on_give_up(&mut self, unresponsive: impl IntoIterator<Item = NodeId>) -> bool {
        let moves_on = match self.retry_policy {
            RetryPolicy::ReadsAnywhere => true,
            RetryPolicy::SameServer => self.options == RoutingOptions::Leader,
            // Each retry has already moved on to the next server.
            RetryPolicy::Anywhere => false,
        };
        if !moves_on {
            return false;
        }

        let mut has_failed_over = false;
        for server in unresponsive {
            has_failed_over |= self.move_on(server);
            // Only a client that fails over must get away from every server that may be down.
            if !self.fails_over() {
                break;
            }
        }
        has_failed_over
    }

    /// Handles a server that has declined a request. If the client [follows](Self::follow) servers, later requests go
    /// to the next one.
    pub fn on_declined(&mut self, server: NodeId) {
        self.follow(self.successor(server));
    }

    /// Moves on to the next server if the strategy is [`RoutingOptions::RoundRobin`]. Does nothing otherwise.
    pub fn rotate(&mut self) {
        if self.options == RoutingOptions::RoundRobin {
            self.preferred.clear();
            self.next = self.next.wrapping_add(1);
        }
    }

    /// Returns the server that follows `server` in its shard, wrapping around at the end.
    fn successor(&self, server: NodeId) -> NodeId {
        for shard in self.map.view().shards.iter() {
            if let Some(index) = shard.nodes.iter().position(|node| *node == server) {
                return shard.nodes[(index + 1) % shard.nodes.len()];
            }
        }
        // `server` is not in the shard map. This happens if the client normally uses a proxy, but the user has sent the
        // request directly to a replica.
        self.server(0).unwrap_or(server)
    }

    /// Returns the index of `server` among the servers of its shard.
    fn index_in_shard(&self, server: NodeId) -> Option<u32> {
        let shard = self.map.view().shard_of(server)?;
        let index = shard.nodes.iter().position(|node| *node == server)?;
        u32::try_from(index).ok()
    }
}
