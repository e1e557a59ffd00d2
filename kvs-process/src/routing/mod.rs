//! The routing component: to which server does a client send a request?
//!
//! First the router finds the shard that owns the key: [`view`] lists the shards, [`map`] assigns keys to them. Then it
//! picks one of the shard's servers. A store without sharding has one shard.

pub mod hash;
pub mod map;
pub mod ring;
pub mod view;

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

use self::hash::HashOf;
use self::map::ShardMap;
use self::view::{Shard, ShardName, ShardView};
use crate::data::{CustomPart, SortedMap};
use crate::model::{KVSOperation, Key, Request, RequestId};
use crate::node_id::NodeId;
use crate::options::choices;

choices! {
    /// How a client picks a server of a shard, unless the user names one.
    pub enum RoutingOptions {
        /// Each client stays with one server: the n-th client with the n-th server of each shard, which together are
        /// its site. If servers order requests, the client moves on to the next server after a timeout.
        Sticky = ("sticky", "Always the same one"),
        /// Each request goes to the next server.
        RoundRobin = ("round-robin", "Round robin"),
        /// Requests go to the last server that responded or that a redirect named. After a timeout, the next server is
        /// tried.
        Leader = ("leader", "The leader"),
        /// All requests go to a proxy in front of the shards. It forwards those of the n-th client to the n-th server
        /// of the key's shard.
        Proxy = ("proxy", "Through a proxy"),
    }
}

/// Where a client may retry a request that got no reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum Retries {
    /// At the same server, because another one would execute the request again.
    #[default]
    SameServer,
    /// A read may go to any server. A write stays with its server, which remembers it.
    ReadsAnywhere,
    /// At the next server.
    Anywhere,
}

/// A user's way to choose a server.
pub trait CustomRouter: Send + Sync {
    /// Returns the server for the first attempt of a request. `servers` store its key, and there is at least one.
    fn route(&self, id: RequestId, op: &KVSOperation, servers: &[NodeId]) -> NodeId;
}

/// The routing component of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ClientRouter {
    options: RoutingOptions,
    hashed: HashOf,
    map: Arc<ShardMap>,
    next: u32,
    /// If there are several shards: the servers of some of them to which the next requests go.
    #[serde(skip_serializing_if = "SortedMap::is_empty")]
    kept: SortedMap<ShardName, NodeId>,
    retries: Retries,
    /// Whether the next request should go to the server that responded last.
    #[serde(skip)]
    heeds_answers: bool,
    /// A user's router, which chooses the server for the first attempt of each request.
    #[serde(skip)]
    custom: Option<CustomPart<dyn CustomRouter>>,
    /// The node that routes the requests instead.
    #[serde(skip)]
    proxy: Option<NodeId>,
    /// The number of sites, if the client stays at one even when servers join or leave.
    #[serde(skip)]
    sites: Option<u32>,
}

impl ClientRouter {
    /// Creates a router. Its first request goes to the server with index `first` in the shard, modulo the number of
    /// servers.
    pub fn new(options: RoutingOptions, hashed: HashOf, map: Arc<ShardMap>, first: u32, retries: Retries) -> Self {
        Self {
            options,
            hashed,
            map,
            next: first,
            kept: SortedMap::new(),
            retries,
            heeds_answers: true,
            custom: None,
            proxy: None,
            sites: None,
        }
    }

    pub(crate) fn with_proxy(self, proxy: Option<NodeId>) -> Self {
        Self { proxy, ..self }
    }

    pub(crate) fn at_one_of(self, sites: u32) -> Self {
        Self { sites: Some(sites), ..self }
    }

    /// Returns the proxy that gets all requests, if there is one.
    pub fn proxy(&self) -> Option<NodeId> {
        self.proxy
    }

    pub(crate) fn with_custom(self, custom: Option<CustomPart<dyn CustomRouter>>) -> Self {
        Self { custom, ..self }
    }

    /// Makes the router ignore which server responded. For stores in which the contacted server lets another one
    /// respond.
    #[must_use]
    pub(crate) fn answered_by_others(self) -> Self {
        Self { heeds_answers: false, ..self }
    }

    /// Makes the router use only these servers, unless a shard has none of them. The next request goes to `first`, if
    /// it serves the key.
    #[must_use]
    pub fn among(mut self, first: NodeId, is_up: impl Fn(NodeId) -> bool) -> Self {
        let view = self.map.view();
        let shards = view.shards.iter().map(|shard| {
            let nodes: Vec<NodeId> = shard.nodes.iter().copied().filter(|node| is_up(*node)).collect();
            if nodes.is_empty() { shard.clone() } else { Shard { nodes: nodes.into(), ..shard.clone() } }
        });
        let view = ShardView { epoch: view.epoch, shards: shards.collect() };
        self.map = Arc::new(self.map.of(view.into()));
        if self.sites.is_some() {
            return Self { next: first.0, ..self };
        }
        let index = self.map.view().shards.iter().find_map(|shard| shard.nodes.iter().position(|node| *node == first));
        self.next = index.and_then(|index| u32::try_from(index).ok()).unwrap_or(self.next);
        self
    }

    /// Handles a response from a server.
    pub fn answered(&mut self, by: NodeId) {
        if self.heeds_answers {
            self.follow(by);
        }
    }

    /// Returns the current shard map.
    pub fn map(&self) -> &Arc<ShardMap> {
        &self.map
    }

    /// Switches to a newer view. Returns false if the view is not newer.
    pub fn install(&mut self, view: &Arc<ShardView>) -> bool {
        let is_newer = view.epoch > self.map.view().epoch;
        if is_newer {
            self.map = Arc::new(self.map.of(view.clone()));
        }
        is_newer
    }

    /// Returns the index of the shard that owns a key, according to this router.
    pub fn shard(&self, key: &Key) -> usize {
        self.map.owner_by(key, self.hashed)
    }

    /// Returns the server for the first attempt of a request to a shard; None if there is none.
    pub(crate) fn server_for(&self, request: &Request, shard: usize) -> Option<NodeId> {
        let usual = self.server(shard)?;
        let servers = &self.map.view().shards[shard].nodes;
        Some(self.custom.as_ref().map_or(usual, |custom| custom.route(request.id, &request.op, servers)))
    }

    /// Returns the server for the next request to a shard; None if there is none.
    pub fn server(&self, shard: usize) -> Option<NodeId> {
        let shard @ Shard { name, nodes } = self.map.view().shards.get(shard)?;
        if let Some(sites) = self.sites {
            return shard.server_at(self.next, sites);
        }
        if let Some(kept) = self.kept.get(name).filter(|kept| nodes.contains(kept)) {
            return Some(*kept);
        }
        let count = u32::try_from(nodes.len()).ok().filter(|&count| count > 0)?;
        Some(nodes[(self.next % count) as usize])
    }

    /// With [`RoutingOptions::Leader`]: sends the next requests to this server.
    pub fn follow(&mut self, leader: NodeId) {
        if self.options == RoutingOptions::Leader {
            self.keep_to(leader);
        }
    }

    /// Sends the next request to this server, if it is for this server's shard.
    pub fn keep_to(&mut self, server: NodeId) {
        let Some(shard) = self.map.view().shard_of(server) else { return };
        if self.map.view().shards.len() > 1 {
            self.kept.insert(shard.name.clone(), server);
            return;
        }
        let index = shard.nodes.iter().position(|node| *node == server).and_then(|index| u32::try_from(index).ok());
        self.next = index.unwrap_or(self.next);
    }

    /// Whether neither answers nor timeouts influence which servers the client contacts.
    pub fn keeps_to_servers(&self) -> bool {
        self.retries == Retries::SameServer && self.options != RoutingOptions::Leader
    }

    /// Returns the server for a retry after `silent` has not replied: the next server if [`Retries`] allows it,
    /// otherwise the same one. If the user has named the server, only [`Retries::Anywhere`] allows another one.
    pub fn after(&self, silent: NodeId, is_named: bool, is_write: bool) -> NodeId {
        let may_change = match self.retries {
            Retries::Anywhere => true,
            Retries::ReadsAnywhere => !is_write && !is_named,
            Retries::SameServer => !is_named && self.options == RoutingOptions::Leader,
        };
        if may_change { self.next_to(silent) } else { silent }
    }

    /// Handles a request that has timed out. If its client had to stay with the server, the next requests go to another
    /// one.
    pub fn timed_out(&mut self, silent: NodeId) {
        let moves_on = match self.retries {
            Retries::ReadsAnywhere => true,
            Retries::SameServer => self.options == RoutingOptions::Leader,
            Retries::Anywhere => false,
        };
        if moves_on {
            self.keep_to(self.next_to(silent));
        }
    }

    /// Handles a server that has declined a request. With [`RoutingOptions::Leader`], the next ones go to another one.
    pub fn declined(&mut self, by: NodeId) {
        self.follow(self.next_to(by));
    }

    fn next_to(&self, server: NodeId) -> NodeId {
        let shards = self.map.view().shards.iter();
        let index = |nodes: &[NodeId]| nodes.iter().position(|node| *node == server);
        let next = shards.filter_map(|shard| Some(shard.nodes[(index(&shard.nodes)? + 1) % shard.nodes.len()])).next();
        // The server is in no shard if clients normally use a proxy and the user has named a replica.
        next.or_else(|| self.server(0)).unwrap_or(server)
    }

    /// With [`RoutingOptions::RoundRobin`]: moves on to the next server.
    pub fn turn(&mut self) {
        if self.options == RoutingOptions::RoundRobin {
            self.kept.clear();
            self.next = self.next.wrapping_add(1);
        }
    }
}
