//! The proxy in front of the shards: forwards each request to the shard that owns its key, and returns the reply.
//!
//! A retry must reach the same server as the original request, because only that server knows whether it has executed
//! the request. So the proxy routes each request by the shard map of the epoch that the request names, and the client
//! switches to a newer epoch only after that server has refused it. As a result, the proxy doesn't need to keep
//! anything on disk.
//!
//! **Limit**: there is one proxy. No request is served while it is down.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Message, sharding};
use kvs_process::model::{ClientId, Request, RequestId};
use kvs_process::process::{Context, Inspect, NodeId, Process, StoreContext};
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::ShardView;
use kvs_process::status::{ServerRole, ServerStatus};
use kvs_process::store::Shards;
use serde::Serialize;

/// A server that stores nothing, and routes the requests of all clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct ShardProxy {
    /// The number of sites (data centers). Each shard starts with one replica at each site.
    #[serde(skip)]
    sites: u32,
    /// The known shard maps. Never empty: it starts with the map of epoch 1.
    maps: Vec<Arc<ShardMap>>,
    /// The request of each client that was forwarded last.
    forwarded: SortedMap<ClientId, Arc<Request>>,
}

impl Process for ShardProxy {
    type Message = ();
    type Timer = ();
    /// The initial state of the proxy.
    type Options = Self;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.options().clone()
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let request = Arc::new(request);
        let me = cx.me();
        let Some(parts) = self.route(&request, me) else {
            // The request's shard map is unknown. Drop the request and fetch the map, so that a retry can be routed.
            // Servers reply with the maps that come after the given epoch.
            let epoch = request.epoch.saturating_sub(1);
            for server in cx.servers().iter().filter(|server| **server != me) {
                cx.send_common(*server, sharding::Message::ViewRequest { epoch });
            }
            return;
        };

        for (server, part) in parts {
            cx.send_common(server, sharding::Message::Proxy(part));
        }
        self.forwarded.insert(request.id.client, request);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

    fn on_common_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Response(response) => cx.send_common(response.id.client.node, Message::Response(response)),
            Message::Sharding(sharding::Message::WrongShard { id, epoch, hint }) => {
                self.on_wrong_shard(from, id, epoch, hint, cx);
            }
            Message::Sharding(sharding::Message::View { views }) => {
                for view in views.iter() {
                    self.learn_view(view);
                }
            }
            // All other messages are meant for the shards.
            _ => {}
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus::new(ServerRole::Proxy)
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

impl ShardProxy {
    pub(super) fn new(shards: &Shards, first: Arc<ShardMap>) -> Self {
        Self {
            sites: shards.replicas,
            maps: vec![first],
            forwarded: SortedMap::new(),
        }
    }

    fn map_of(&self, epoch: u32) -> Option<&Arc<ShardMap>> {
        self.maps.iter().find(|map| map.view().epoch == epoch)
    }

    fn learn_view(&mut self, view: &Arc<ShardView>) {
        if self.map_of(view.epoch).is_none() {
            self.maps.push(self.maps[0].with_view(view.clone()).into());
        }
    }

    /// Splits a request by shard, and pairs each piece with the server to send it to. Returns None if the proxy doesn't
    /// have the shard map for the request's epoch.
    fn route(&self, request: &Arc<Request>, me: NodeId) -> Option<Vec<(NodeId, Arc<Request>)>> {
        let map = self.map_of(request.epoch)?;
        // Clients are numbered right after the proxy, and are assigned to the sites round-robin.
        let first_client = me.0 + 1;
        let site = request.id.client.node.0.wrapping_sub(first_client);

        let mut parts = Vec::new();
        for (shard, part) in request.split(&|key| map.owner(key)) {
            let server = map.view().shards.get(shard)?.server_at(site, self.sites)?;
            parts.push((server, part));
        }
        Some(parts)
    }

    /// Handles a `WrongShard` message, in which the server `from` refuses every attempt of the request `id` up to
    /// `epoch`. The refusal is passed on to the client only if it covers the client's latest attempt.
    fn on_wrong_shard(
        &mut self,
        from: NodeId,
        id: RequestId,
        epoch: u32,
        hint: Arc<ShardView>,
        cx: &mut Context<'_, Self>,
    ) {
        self.learn_view(&hint);
        let Some(request) = self.forwarded.get(&id.client) else {
            return;
        };
        let was_asked = self
            .route(request, cx.me())
            .iter()
            .flatten()
            .any(|(server, _)| *server == from);
        if request.id == id && request.epoch <= epoch && was_asked {
            // Limit the refusal to the request's epoch. An attempt in a later epoch may be routed to another server,
            // which could execute it.
            cx.send_common(
                id.client.node,
                sharding::Message::WrongShard {
                    id,
                    epoch: request.epoch,
                    hint,
                },
            );
        }
    }
}
