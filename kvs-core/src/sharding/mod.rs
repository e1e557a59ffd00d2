//! Sharding: which keys a server owns, and how keys move when the shard map changes.
//!
//! [`Sharding`] is a part of a server. The server asks it where a request belongs ([`admit`](Sharding::admit)), passes
//! it the events of sharding ([`step`](Sharding::step)), and keeps its state on disk ([`durable`](Sharding::durable)).
//!
//! Each version of the shard map is a *view*, numbered by its epoch. A server goes through all views in order:
//! - When a server enters a view, it sends all keys that it keeps but no longer owns to their new owners. This is a
//!   *handoff*. The server keeps its copy until the new owners have acknowledged it.
//! - It waits for a handoff from each shard that owned some of its new keys before.
//! - It enters the next view when these handoffs have arrived and, in each shard, another server has acknowledged the
//!   handoff to it.
//!
//! A new owner serves a key only after it has received the handoff. So **the handoff is the fence**: without
//! replication, two servers never serve the same key at the same time. A server that sees a higher epoch in a message
//! asks the sender for the missing views.
//!
//! **Guarantee**: a view change never loses or duplicates a key, even if messages are lost, delayed or duplicated and
//! links are cut.
//!
//! If the servers of each shard agree on an order, keys move through their logs instead: see
//! [`Group`](crate::storage::Group).
//!
//! **Limits**: data that only a crashed server had is not restored. If all servers of a shard are gone forever, view
//! changes stop until an administrator declares the shard [lost](Message::Lost). From then on, the other servers
//! neither wait for it nor send it anything. Keys that it was to receive but has not acknowledged go to their owners in
//! the next view. If its servers come back after all, they serve nothing until a later view includes them.

mod handoff;
mod requests;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet, to_bytes};
use kvs_process::message::sharding::{Message, Parcel, RESEND, Timer};
use kvs_process::model::{ClientId, Key, Request};
use kvs_process::process::{Context, Mark, NodeId, Protocol};
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use kvs_process::status::{ShardStatus, StorageRef};
use kvs_process::store::component::sharding::{ShardingOptions, UNFENCED};
pub use requests::Admission;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use crate::gossip::{self, EpidemicGossip};
use crate::storage::Entries;

/// Its messages are common to all stores. It passes those of gossip on.
impl Protocol for Sharding {
    type Message = gossip::Message;
    type Timer = Timer;
}

/// With [`HandoffEnds::AfterRetries`]: the number of attempts.
const TRIES: u32 = 3;

/// A request for another shard's key was refused.
pub const WRONG_SHARD: Mark = Mark("wrong shard: request rejected");
/// A request was forwarded to the shard that owns its key.
pub const FORWARDED: Mark = Mark("wrong shard: request forwarded");
/// A request waits for a key that has not been handed over yet.
pub const COMING: Mark = Mark("request waits: its key has not arrived yet");
/// A server has entered a new view.
pub const INSTALLED: Mark = Mark("installs a new shard map");
/// A server has deleted keys after handing them over.
pub const HANDED_OVER: Mark = Mark("keys handed over: deletes its own copy");
/// A server has deleted keys that it could not hand over.
pub const GAVE_AWAY: Mark = Mark("could not hand over the keys: deletes its copy anyway");
/// Gossip contained another shard's key.
pub const STRAY: Mark = Mark("gossip about another shard's key: forwarded");

/// Where a key belongs, from a server's point of view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// This server owns the key and has it.
    Here,
    /// This server owns the key but still waits for the handoff.
    Coming,
    /// Another shard owns the key.
    Elsewhere,
}

/// A forwarded request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Forwarded {
    /// The request, with the epoch in which it was forwarded.
    pub request: Arc<Request>,
    /// The server that got it.
    to: NodeId,
    /// The client that gets the response.
    pub client: NodeId,
}

/// The parts of the server on which sharding acts.
#[derive(Debug)]
pub struct HostState<'a> {
    entries: &'a mut Entries,
    gossip: Option<&'a mut EpidemicGossip>,
    /// Whether something has changed that must survive a crash. Then the server writes it to disk in the same step.
    pub is_changed: bool,
}

impl<'a> HostState<'a> {
    /// Borrows the server's stored keys and, if its shard has replicas, its gossip component.
    pub fn new(entries: &'a mut Entries, gossip: Option<&'a mut EpidemicGossip>) -> Self {
        Self { entries, gossip, is_changed: false }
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
    map: Arc<ShardMap>,
    /// All known shard maps, from the first epoch. Cached, because building a hash ring for every request is too
    /// expensive.
    #[serde(skip)]
    known: Vec<Arc<ShardMap>>,
    /// The shards whose handoffs have not arrived yet.
    waiting_for: SortedSet<ShardName>,
    /// The servers that have not acknowledged their handoff, and how often it was sent to each.
    unacknowledged: SortedMap<NodeId, u32>,
    /// The keys that this server keeps but does not own.
    leaving: Entries,
    /// The shards that were declared lost, each with the last epoch to which this applies.
    lost: SortedMap<ShardName, u32>,
    /// Whether values can be merged.
    #[serde(skip)]
    merges: bool,
    /// For each client, the last request that was forwarded. A retry must go to the same server as the first copy.
    forwarded: SortedMap<ClientId, Forwarded>,
}

/// The part of the state that survives a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Durable {
    epoch: u32,
    known: Vec<Arc<ShardView>>,
    waiting_for: SortedSet<ShardName>,
    unacknowledged: Vec<NodeId>,
    leaving: Vec<(Key, Parcel)>,
    lost: SortedMap<ShardName, u32>,
    forwarded: SortedMap<ClientId, Forwarded>,
}

impl Durable {
    pub(crate) fn remember(&mut self, forwarded: Forwarded) {
        self.forwarded.insert(forwarded.request.id.client, forwarded);
    }
}

impl Sharding {
    /// Creates the state of a server in the first view. `empty` is an empty store of the right kind.
    pub fn new(options: Arc<ShardingOptions>, map: Arc<ShardMap>, me: NodeId, empty: Entries) -> Self {
        let known = Vec::from([map.clone()]);
        Self {
            options,
            me,
            map,
            known,
            waiting_for: SortedSet::new(),
            unacknowledged: SortedMap::new(),
            merges: matches!(empty, Entries::Lattice(_)),
            leaving: empty,
            lost: SortedMap::new(),
            forwarded: SortedMap::new(),
        }
    }

    /// Returns the current shard map.
    pub fn map(&self) -> &Arc<ShardMap> {
        &self.map
    }

    /// Returns the newest known shard map, which this server may not have entered yet.
    fn newest(&self) -> &Arc<ShardMap> {
        debug_assert!(!self.known.is_empty(), "the first shard map is always known");
        self.known.last().unwrap_or(&self.map)
    }

    fn map_of(&self, epoch: u32) -> Option<&Arc<ShardMap>> {
        self.known.iter().find(|map| map.view().epoch == epoch)
    }

    fn before(&self) -> Option<&Arc<ShardMap>> {
        self.map_of(self.epoch().saturating_sub(1))
    }

    fn epoch(&self) -> u32 {
        self.map.view().epoch
    }

    /// Returns the shards whose handoffs have not arrived yet.
    pub(crate) fn waiting_for(&self) -> impl Iterator<Item = &ShardName> {
        self.waiting_for.iter()
    }

    /// Returns the keys that this server keeps but does not own.
    pub fn leaving(&self) -> StorageRef<'_> {
        self.leaving.as_storage()
    }

    /// Returns the shard map and the state of the handoffs.
    pub fn status(&self) -> ShardStatus<'_> {
        ShardStatus {
            map: &self.map,
            group: None,
            waits_for: self.waiting_for.first(),
            is_handing_over: !self.leaving().keys().is_empty(),
            leaving: Some(self.leaving()),
            is_settled: self.is_settled(),
        }
    }

    pub(crate) fn ownership(&self, key: &Key) -> Ownership {
        if !self.map.owns(self.me, key) {
            return Ownership::Elsewhere;
        }
        let is_coming = self.before().is_some_and(|before| {
            let giver = before.shard_of(key);
            !giver.nodes.contains(&self.me) && self.waiting_for.contains(&giver.name)
        });
        if is_coming || self.is_gone(self.me) { Ownership::Coming } else { Ownership::Here }
    }

    /// Returns the servers of this server's shard; only this server if it has no shard.
    fn members(&self) -> Arc<[NodeId]> {
        self.map.view().shard_of(self.me).map_or_else(|| Arc::from([self.me]), |shard| shard.nodes.clone())
    }

    /// Returns a shard's server at the site of this one. In the first view, each shard has one server at each site.
    fn server_at_site(&self, shard: &Shard) -> Option<NodeId> {
        let sites = self.known.first()?.view().shards.first()?.nodes.len();
        shard.server_at(self.me.0, u32::try_from(sites).ok()?)
    }

    /// Returns the servers of the other shards at this server's site.
    pub(crate) fn others_at_site(&self) -> impl Iterator<Item = NodeId> {
        let others = self.map.view().shards.iter().filter(|shard| !shard.nodes.contains(&self.me));
        others.filter_map(|shard| self.server_at_site(shard))
    }

    /// Adds the views that follow the newest known one. Returns true if there were any.
    fn learn_views(&mut self, views: &[Arc<ShardView>]) -> bool {
        let count = self.known.len();
        for view in views {
            if view.epoch == self.newest().view().epoch + 1 {
                self.known.push(self.map.of(view.clone()).into());
            }
        }
        self.known.len() > count
    }

    /// Whether this server can enter the next view: all handoffs to it have arrived, and in each shard at least one
    /// other server has acknowledged the handoff from this server, or needs none.
    pub fn is_settled(&self) -> bool {
        let has_got_it = |shard: &Shard| {
            let mut others = shard.nodes.iter().filter(|node| **node != self.me).peekable();
            let is_lost = self.is_lost(&shard.name, self.epoch());
            is_lost || others.peek().is_none() || others.any(|node| !self.unacknowledged.contains_key(node))
        };
        self.waiting_for.is_empty() && self.map.view().shards.iter().all(has_got_it)
    }

    /// Whether the servers that kept a shard in this epoch were declared lost.
    fn is_lost(&self, shard: &ShardName, epoch: u32) -> bool {
        self.lost.get(shard).is_some_and(|until| epoch <= *until)
    }

    /// Whether the shard that `node` keeps in the current view was declared lost.
    fn is_gone(&self, node: NodeId) -> bool {
        let shard = self.map.view().shard_of(node);
        !self.lost.is_empty() && shard.is_some_and(|shard| self.is_lost(&shard.name, self.epoch()))
    }

    /// Returns the shards that hand over keys to this server in the current view.
    fn sources(&self) -> SortedSet<ShardName> {
        let Some(before) = self.before() else { return SortedSet::new() };
        let mut sources = self.map.sources(before, self.me);
        sources.retain(|shard| !self.is_lost(shard, before.view().epoch));
        sources
    }

    /// Enters the next view. Moves keys that this server no longer owns out of the store.
    fn enter(&mut self, next: Arc<ShardMap>, host: &mut HostState<'_>) {
        let before = core::mem::replace(&mut self.map, next);
        self.waiting_for = self.sources();
        self.unacknowledged.clear();
        if let Some(mine) = before.view().shard_of(self.me).map(|shard| shard.name.clone()) {
            let receivers: Vec<NodeId> = self.map.view().nodes().collect();
            for node in receivers {
                if node != self.me && self.map.sources(&before, node).contains(&mine) {
                    self.unacknowledged.insert(node, 0);
                }
            }
        }
        let entries = &mut *host.entries;
        if let (Entries::Lattice(store), Some(gossip)) = (&mut *entries, &mut host.gossip) {
            gossip.awaken_if(|key| !self.map.owns(self.me, key), store);
        }
        for key in entries.as_storage().keys() {
            if !self.map.owns(self.me, &key) {
                transfer(&key, entries, &mut self.leaving);
            }
        }
        for key in self.leaving().keys() {
            if self.map.owns(self.me, &key) {
                transfer(&key, &mut self.leaving, entries);
            } else {
                self.mark_receivers(&key);
            }
        }
    }

    fn mark_receivers(&mut self, key: &Key) {
        for node in self.map.shard_of(key).nodes.iter().filter(|node| **node != self.me) {
            self.unacknowledged.entry(*node).or_insert(0);
        }
    }

    /// Packs the keys that this server keeps but does not own, if `is_wanted`.
    fn parcels<C: FromIterator<(Key, Parcel)>>(&self, is_wanted: impl Fn(&Key) -> bool) -> C {
        let pack = |key: Key| self.leaving.pack(&key).map(|parcel| (key, parcel));
        self.leaving().keys().into_iter().filter(is_wanted).filter_map(pack).collect()
    }

    fn parcels_for(&self, node: NodeId) -> Arc<[(Key, Parcel)]> {
        self.parcels(|key| self.map.owns(node, key))
    }

    fn handoff_to(&self, node: NodeId) -> Message {
        let shard = self.before().and_then(|before| before.view().shard_of(self.me));
        Message::Handoff {
            epoch: self.epoch(),
            shard: shard.map(|shard| shard.name.clone()),
            parcels: self.parcels_for(node),
        }
    }

    /// Deletes the keys that all their owners have acknowledged. Returns true if there were any.
    fn drop_handed_over(&mut self) -> bool {
        let is_safe = |key: &Key| {
            let owners = &self.map.shard_of(key).nodes;
            owners.iter().all(|node| !self.unacknowledged.contains_key(node))
        };
        let safe: Vec<Key> = self.leaving().keys().into_iter().filter(|key| is_safe(key)).collect();
        for key in &safe {
            self.leaving.forget(key);
        }
        !safe.is_empty()
    }

    /// Returns the state that must survive a crash. The keys to hand over and the forwarded requests are included only
    /// if `keeps_values`.
    pub fn durable(&self, keeps_values: bool) -> Durable {
        Durable {
            epoch: self.epoch(),
            known: self.known.iter().map(|map| map.view().clone()).collect(),
            waiting_for: self.waiting_for.clone(),
            unacknowledged: self.unacknowledged.keys().copied().collect(),
            leaving: self.parcels(|_| keeps_values),
            lost: self.lost.clone(),
            forwarded: if keeps_values { self.forwarded.clone() } else { SortedMap::new() },
        }
    }

    /// Restores the state after a crash. If the values were lost, the server asks for all handoffs of this view again.
    pub fn recover(&mut self, durable: Durable, keeps_values: bool) {
        self.forwarded = durable.forwarded;
        self.learn_views(&durable.known);
        let Some(map) = self.map_of(durable.epoch) else { return };
        self.map = map.clone();
        self.lost = durable.lost;
        self.waiting_for = if keeps_values { durable.waiting_for } else { self.sources() };
        self.unacknowledged = durable.unacknowledged.into_iter().map(|node| (node, 0)).collect();
        for (key, parcel) in &durable.leaving {
            self.leaving.unpack(key, parcel);
        }
    }
}

/// Returns a hash of the keys in a handoff.
pub fn digest(parcels: &[(Key, Parcel)]) -> u64 {
    xxh64(&to_bytes(&parcels), 0)
}

fn transfer(key: &Key, from: &mut Entries, to: &mut Entries) {
    if let Some(parcel) = from.pack(key) {
        to.unpack(key, &parcel);
        from.forget(key);
    }
}
