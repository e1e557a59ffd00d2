//! Sharding: which keys a server owns, and how keys move when the shard map changes.
//!
//! [`Sharding`] is a part of a server. The server asks it where a request belongs ([`admit`](Sharding::admit)), passes
//! it the events of sharding ([`step`](Sharding::step)), and keeps its state on disk ([`durable`](Sharding::durable)).
//!
//! Each version of the shard map is a *view*, numbered by its epoch. A server goes through all views in order:
//! - When a server enters a view, it sends the keys that it no longer owns to their new owners. This is a *handoff*.
//!   The server keeps its copy until the new owners have acknowledged the handoff.
//! - The server waits for a handoff from each shard from which it takes over keys.
//! - The server enters the next view once all incoming handoffs have arrived, and at least one server of each receiving
//!   shard has acknowledged the outgoing ones.
//!
//! A new owner serves a key only after it has received the handoff. So **the handoff is the fence**: without
//! replication, two servers never serve the same key at the same time. A server that sees a higher epoch in a message
//! asks the sender for the missing views.
//!
//! **Guarantee**: a view change never loses or duplicates a key, even if messages are lost, delayed or duplicated and
//! links are cut.
//!
//! Shards whose servers share a replicated log don't use these handoffs. They move keys through their logs: see
//! [`Group`](crate::storage::Group).
//!
//! **Limits**: data that only a crashed server had is not restored. If all servers of a shard are gone forever, view
//! changes stop until an administrator declares the shard [lost](Message::Lost). From then on, the other servers
//! neither wait for it nor send it anything. Keys that it was to receive but has not acknowledged go to their owners in
//! the next view. If the lost shard's servers come back after all, they serve nothing until a later view includes them.

mod disk;
mod handoff;
mod lost;
mod requests;
mod show;
mod views;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::sharding::{Message, Timer};
use kvs_process::model::{ClientId, Key, Request};
use kvs_process::process::{Context, Event, Mark, NodeId, Protocol};
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::{Shard, ShardName};
use kvs_process::status::StorageRef;
use kvs_process::store::component::sharding::ShardingOptions;
use serde::{Deserialize, Serialize};

pub use self::disk::Durable;
use self::handoff::MissingHandoffs;
pub use self::handoff::digest;
pub use self::requests::{RequestSource, ShardAdmission};
pub(crate) use self::show::{incoming_keys_wait, outgoing_keys_wait};
use crate::gossip::{self, EpidemicGossip};
use crate::storage::Entries;

/// A request for another shard's key was refused.
pub const WRONG_SHARD: Mark = Mark("refuses the request, because its shard can't serve it");
/// A request was forwarded to the shard that owns its key.
pub const FORWARDED: Mark = Mark("sees that another shard owns the key");
/// A request waits for a key that has not been handed over yet.
pub const AWAITS_HANDOFF: Mark = Mark("holds the request, because the data has not been handed over yet");
/// A server has entered a new view.
pub const INSTALLED: Mark = Mark("installs a new shard map");
/// A server has deleted keys after handing them over.
pub const HANDED_OVER: Mark = Mark("deletes its copy of the keys, because the new owner has them");
/// Gossip contained another shard's key.
pub const STRAY: Mark = Mark("passes a write on, because another shard owns its key");

/// Where a key belongs, from a server's point of view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// This server owns the key and has it.
    Here,
    /// This server owns the key but still waits for the handoff.
    Incoming,
    /// Another shard owns the key.
    Elsewhere,
}

/// A forwarded request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Forwarded {
    /// The request, with the epoch in which it was forwarded.
    pub request: Arc<Request>,
    /// The server to which the request was forwarded.
    to: NodeId,
    /// The client that gets the response.
    pub client: NodeId,
}

/// The parts of the server on which sharding acts.
#[derive(Debug)]
pub struct HostState<'a> {
    entries: &'a mut Entries,
    gossip: Option<&'a mut EpidemicGossip>,
    /// Whether something has changed that must survive a crash. If so, the server writes a checkpoint in the same step.
    pub needs_checkpoint: bool,
}

impl<'a> HostState<'a> {
    /// Borrows the server's stored keys and, if its shard has replicas, its gossip component.
    pub fn new(entries: &'a mut Entries, gossip: Option<&'a mut EpidemicGossip>) -> Self {
        Self {
            entries,
            gossip,
            needs_checkpoint: false,
        }
    }
}

type Cx<'a> = Context<'a, Sharding>;

/// A server's shard maps and the state of its handoffs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Sharding {
    #[serde(skip)]
    options: Arc<ShardingOptions>,
    #[serde(skip)]
    me: NodeId,
    /// The shard map of the view that this server is in.
    map: Arc<ShardMap>,
    /// All known shard maps, from the first epoch. Cached, because building a hash ring for every request is too
    /// expensive.
    #[serde(skip)]
    known_maps: Vec<Arc<ShardMap>>,
    /// The shards whose handoffs have not arrived yet.
    waiting_for: SortedSet<ShardName>,
    /// The servers that have not acknowledged their handoff.
    unacknowledged: SortedSet<NodeId>,
    /// The keys that this server doesn't own, but keeps until they have been handed over to their owners.
    leaving: Entries,
    /// The shards that an administrator has declared gone for good, each with the last epoch in which it counts as
    /// lost.
    lost: SortedMap<ShardName, u32>,
    /// The servers whose handoffs have arrived while this server waits for the keys of a lost shard.
    heard_from: SortedSet<NodeId>,
    /// Whether the values are CRDTs, so that a late or repeated handoff can be merged without overwriting newer writes.
    #[serde(skip)]
    can_merge: bool,
    /// For each client, the last request that was forwarded. A retry must go to the same server as the first copy.
    forwarded: SortedMap<ClientId, Forwarded>,
}

/// The `Message` type is unused, because sharding sends only the messages that all stores have in common. It is set to
/// the server's message type because [`Context::part`] needs a type that converts into the server's.
impl Protocol for Sharding {
    type Message = gossip::Message;
    type Timer = Timer;
}

impl Sharding {
    /// Creates the state of a server in the first view. `empty` is an empty store of the same kind as the server's,
    /// which will hold the keys that wait to be handed over.
    pub fn new(options: Arc<ShardingOptions>, map: Arc<ShardMap>, me: NodeId, empty: Entries) -> Self {
        let known_maps = Vec::from([map.clone()]);
        Self {
            options,
            me,
            map,
            known_maps,
            waiting_for: SortedSet::new(),
            unacknowledged: SortedSet::new(),
            can_merge: matches!(empty, Entries::Lattice(_)),
            leaving: empty,
            lost: SortedMap::new(),
            heard_from: SortedSet::new(),
            forwarded: SortedMap::new(),
        }
    }

    /// Handles an event. If another server has refused a request that this server forwarded, returns the request, to be
    /// handled again.
    pub fn step(
        &mut self,
        event: Event<Message, Timer>,
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) -> Option<Forwarded> {
        match event {
            Event::Boot => {
                self.limit_gossip(host);
                self.give_up_lost_sources(host);
                self.send_handoffs(MissingHandoffs::Request, cx);
                None
            }
            Event::Timer(Timer::Handoff) => {
                self.send_handoffs(MissingHandoffs::Request, cx);
                None
            }
            // The server handles dependency checks itself.
            Event::Timer(Timer::DepCheck) => None,
            Event::Receive { from, message } => {
                let refused = self.on_message(from, message, host, cx);
                self.give_up_lost_sources(host);
                // The message may have brought a new view, or finished the last handoff of the current one.
                self.enter_next_views(host, cx);
                refused
            }
        }
    }

    /// Handles a message. If the message is another server's final refusal of a request that this server forwarded,
    /// returns that request.
    fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) -> Option<Forwarded> {
        match message {
            Message::View { views } => self.on_views(from, &views, host, cx),
            Message::ViewRequest { epoch } => self.on_view_request(from, epoch, cx),
            Message::Handoff { epoch, shard, parcels } => {
                self.on_handoff(from, epoch, shard.as_ref(), &parcels, host, cx);
            }
            Message::HandoffAck { epoch, digest } => self.on_handoff_ack(from, epoch, digest, host, cx),
            Message::HandoffRequest { epoch } => self.on_handoff_request(from, epoch, cx),
            Message::Lost { shard, until } => self.on_lost(&shard, until, host),
            Message::WrongShard { id, epoch, hint } => return self.on_wrong_shard(from, id, epoch, &hint, host, cx),
            // The server handles forwarded requests and dependency checks itself.
            Message::Proxy(_) | Message::DepCheck | Message::DepReply(_) => {}
        }
        None
    }

    /// Returns the current shard map.
    pub fn map(&self) -> &Arc<ShardMap> {
        &self.map
    }

    /// Returns the newest known shard map, which this server may not have entered yet.
    fn newest_map(&self) -> &Arc<ShardMap> {
        debug_assert!(!self.known_maps.is_empty(), "the first shard map is always known");
        self.known_maps.last().unwrap_or(&self.map)
    }

    fn map_of(&self, epoch: u32) -> Option<&Arc<ShardMap>> {
        self.known_maps.iter().find(|map| map.view().epoch == epoch)
    }

    /// Returns the shard map of the previous view. None in the first view.
    fn previous_map(&self) -> Option<&Arc<ShardMap>> {
        self.map_of(self.epoch().saturating_sub(1))
    }

    fn epoch(&self) -> u32 {
        self.map.view().epoch
    }

    /// Returns the keys that this server doesn't own, but keeps until they have been handed over.
    pub fn leaving(&self) -> StorageRef<'_> {
        self.leaving.as_storage()
    }

    /// Returns where a key belongs. A server whose shard was declared lost must not serve its keys, so it treats them
    /// as not yet arrived.
    pub(crate) fn ownership(&self, key: &Key) -> Ownership {
        if !self.map.owns(self.me, key) {
            return Ownership::Elsewhere;
        }
        let is_incoming = self
            .previous_map()
            .is_some_and(|before| self.waiting_for.contains(&before.shard_of(key).name));
        if is_incoming || self.is_in_lost_shard(self.me) {
            Ownership::Incoming
        } else {
            Ownership::Here
        }
    }

    /// Returns the servers of this server's shard, or only this server if it belongs to no shard.
    fn members(&self) -> Arc<[NodeId]> {
        self.map
            .view()
            .shard_of(self.me)
            .map_or_else(|| Arc::from([self.me]), |shard| shard.nodes.clone())
    }

    /// Returns the server of `shard` that is at the same site (data center) as this server.
    fn server_at_site(&self, shard: &Shard) -> Option<NodeId> {
        // In the first view, each shard has exactly one server at each site.
        let sites = self.known_maps.first()?.view().shards.first()?.nodes.len();
        shard.server_at(self.me.0, u32::try_from(sites).ok()?)
    }

    /// Returns the servers of the other shards at this server's site.
    pub(crate) fn others_at_site(&self) -> impl Iterator<Item = NodeId> {
        let others = self
            .map
            .view()
            .shards
            .iter()
            .filter(|shard| !shard.nodes.contains(&self.me));
        others.filter_map(|shard| self.server_at_site(shard))
    }

    /// Whether this server can enter the next view, because its incoming and outgoing handoffs are done.
    pub fn is_settled(&self) -> bool {
        self.waiting_for.is_empty() && self.map.view().shards.iter().all(|shard| self.is_handoff_done(shard))
    }

    /// Whether this server's handoff to `shard` is done: at least one of the shard's servers has acknowledged it, or no
    /// acknowledgment is needed.
    fn is_handoff_done(&self, shard: &Shard) -> bool {
        if self.is_lost(&shard.name, self.epoch()) {
            return true;
        }
        let mut others = shard.nodes.iter().filter(|node| **node != self.me).peekable();
        others.peek().is_none() || others.any(|node| !self.unacknowledged.contains(node))
    }
}
