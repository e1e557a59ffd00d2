//! Dependency checks: a [`DirectServer`] shows a write only when its site has all versions that the write depends on.
//!
//! After Lloyd et al., *Don't Settle for Eventual: Scalable Causal Consistency for Wide-Area Storage with COPS*, SOSP
//! 2011, section 4. A *site* has one replica of each shard. A replica stores and gossips each write at once, but *holds
//! it back* from readers while it asks the other servers of its site for the dependencies. Two things differ from COPS:
//!
//! - COPS sends every write to every site. Gossip skips versions that were overwritten, so two writes can wait for
//!   each other: `y` depends on an old `x`, and the new `x` on `y`. Such writes are released together.
//! - Clients may change sites, so even a write that was made at this site has its dependencies checked. The session
//!   that made the write can still read it right away.
//!
//! **Guarantee**: without crashes and handoffs, a client that stays at one site never waits for another site.
//!
//! **Limits**: after a crash or a handoff, a server has no older versions to fall back on, so it makes the recovered or
//! received values visible without checking their dependencies. Reads remain causal, because they [wait](super::seen)
//! for what their session has seen, but they may then have to wait for another site.
//!
//! If a crash erases the only copy of a version, the writes that depend on it are held back until that version's key
//! gets a greater version.

mod show;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::sharding::{HeldVersion, Inventory, Message, RESEND_INTERVAL, Timer};
use kvs_process::model::{Dependencies, Key, Merge, Seen, StoredCrdt};
use kvs_process::process::{Context, Mark, NodeId, StoreContext};
use kvs_process::status::StorageRef;
use kvs_process::store::component::server::ServerRule;
use serde::Serialize;

use super::DirectServer;
use crate::crdt::Causal;
use crate::storage::{Entries, LatticeKVSCore};

/// Logged when a replica has stored a write, but hides it from readers until its dependencies have arrived.
pub const HELD_BACK: Mark = Mark("hides the write for now, because its site may lack an earlier write");

type Cx<'a> = Context<'a, DirectServer>;

/// Tracks which of a replica's versions are visible to readers, and which are held back until their dependencies
/// arrive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Visibility {
    /// The values that readers get.
    visible: LatticeKVSCore,
    /// The versions that are hidden from readers because they are still waiting for their dependencies.
    held: Vec<(Key, StoredCrdt)>,
    /// The versions that each other server at this site (data center) last reported having.
    #[serde(skip)]
    inventories: SortedMap<NodeId, Arc<Inventory>>,
    /// Whether the `DepCheck` timer is running, which periodically asks the other servers at this site which versions
    /// they have.
    is_checking: bool,
}

impl DirectServer {
    /// Checks the dependencies of the versions that a client or gossip has just added to the store, and either makes
    /// each version visible to readers or holds it back.
    pub(super) fn check_new_versions(&mut self, cx: &mut Cx<'_>) {
        let Some(visibility) = &mut self.visibility else { return };
        let Entries::Lattice(store) = &self.entries else { return };
        let new = visibility.new_versions_in(store);
        if new.is_empty() {
            return;
        }

        visibility.held.extend_from_slice(&new);
        visibility.release(cx);
        // The new versions were appended, so if any of them is still held, the last entry is one of them.
        if visibility.held.last().is_some_and(|last| new.contains(last)) {
            cx.mark(HELD_BACK, visibility.held.len() as u64);
        }
        if !visibility.is_checking {
            self.request_inventories(cx);
        }
    }

    /// Makes the versions that a recovery or a shard handoff has just added visible, without checking their
    /// dependencies. Also forgets the keys that are no longer in the store.
    pub(super) fn show_new_versions(&mut self, cx: &mut Cx<'_>) {
        let Some(visibility) = &mut self.visibility else { return };
        let Entries::Lattice(store) = &self.entries else { return };
        for (key, stored) in visibility.new_versions_in(store) {
            visibility.visible.merge(&key, &stored);
        }

        let visible_keys = visibility.as_storage().keys();
        for key in visible_keys.iter().filter(|key| store.get(key).is_none()) {
            visibility.visible.forget(key);
        }
        visibility.held.retain(|(key, _)| store.get(key).is_some());
        visibility.release(cx);
    }

    /// Asks the other servers at this site (data center) which versions they have. A timer repeats the request as long
    /// as any version here is waiting for its dependencies.
    pub(super) fn request_inventories(&mut self, cx: &mut Cx<'_>) {
        let Some(visibility) = &mut self.visibility else { return };
        let Some(sharding) = &self.sharding else { return };
        visibility.is_checking = !visibility.held.is_empty();
        if visibility.is_checking {
            for server in sharding.others_at_site() {
                cx.send_common(server, Message::DepCheck);
            }
            cx.set_timer(Timer::DepCheck.into(), RESEND_INTERVAL);
        }
    }

    pub(super) fn on_dep_check(&self, from: NodeId, cx: &mut Cx<'_>) {
        if let Some(visibility) = &self.visibility {
            cx.send_common(from, Message::DepReply(visibility.inventory().into()));
        }
    }

    /// Records another server's versions, and releases the writes and the requests that were waiting for them.
    pub(super) fn on_dep_reply(&mut self, from: NodeId, inventory: Arc<Inventory>, cx: &mut Cx<'_>) {
        let Some(visibility) = &mut self.visibility else { return };
        visibility.inventories.insert(from, inventory);
        visibility.release(cx);
        if visibility.held.is_empty() {
            visibility.is_checking = false;
            cx.cancel_timer(Timer::DepCheck.into());
        }
        self.serve_parked(cx);
    }
}

impl Visibility {
    pub(super) fn new(empty: LatticeKVSCore) -> Self {
        Self {
            visible: empty,
            held: Vec::new(),
            inventories: SortedMap::new(),
            is_checking: false,
        }
    }

    pub(crate) fn visible(&self) -> &LatticeKVSCore {
        &self.visible
    }

    pub(super) fn as_storage(&self) -> StorageRef<'_> {
        StorageRef::Lattice(&self.visible)
    }

    pub(crate) fn held(&self) -> &[(Key, StoredCrdt)] {
        &self.held
    }

    /// Returns the values that a session may read, given what it has `seen`. These include versions that are hidden
    /// from others but that the session has already seen, such as its own writes. That is safe, because the session
    /// already tracks their dependencies.
    pub(super) fn shown_to(&self, seen: &Seen) -> LatticeKVSCore {
        let mut shown = self.visible.clone();
        for (key, stored) in &self.held {
            let has_seen = seen
                .versions
                .as_ref()
                .is_some_and(|versions| versions.0.get(key).copied() == stored.version());
            if has_seen {
                shown.merge(key, stored);
            }
        }
        shown
    }

    /// Lists the visible and the held versions, for the other servers of the site.
    pub(super) fn inventory(&self) -> Inventory {
        let mut inventory = Inventory::default();
        for (key, stored) in self.visible.iter() {
            inventory
                .visible
                .0
                .insert(key.clone(), stored.version().unwrap_or_default());
        }
        for (key, stored) in &self.held {
            if let Some(value) = stored.get::<Causal>() {
                inventory.held.push(HeldVersion {
                    key: key.clone(),
                    version: value.version,
                    dependencies: value.dependencies.clone(),
                });
            }
        }
        inventory
    }

    /// Returns the versions in the store that are neither visible nor held.
    fn new_versions_in(&self, store: &LatticeKVSCore) -> Vec<(Key, StoredCrdt)> {
        let mut new = Vec::new();
        for (key, stored) in store.iter() {
            let is_newer = self.visible.get(key).and_then(StoredCrdt::version) < stored.version();
            if is_newer && !self.is_held(key, stored) {
                new.push((key.clone(), stored.clone()));
            }
        }
        new
    }

    fn is_held(&self, key: &Key, stored: &StoredCrdt) -> bool {
        self.held
            .iter()
            .any(|(other, held)| other == key && held.version() == stored.version())
    }

    /// Makes held-back versions visible to readers if all of their dependencies have reached this site (data center).
    fn release(&mut self, cx: &mut Cx<'_>) {
        let mut site = self.inventory();
        for other in self.inventories.values() {
            site.visible.merge(&other.visible);
            site.held.extend_from_slice(&other.held);
        }

        let complete = complete_versions(site);
        for (key, stored) in &self.held {
            let is_complete = complete
                .iter()
                .any(|held| held.key == *key && Some(held.version) == stored.version());
            let must_wait = cx.rule(ServerRule::CheckDependencies, !is_complete);
            if !must_wait {
                self.visible.merge(key, stored);
            }
        }
        // Remove from `held` the versions that are now visible, and any that a newer visible version has superseded.
        self.held
            .retain(|(key, held)| self.visible.get(key).and_then(StoredCrdt::version) < held.version());
    }
}

/// Returns the held-back versions that can be made visible together, because each of their dependencies is either
/// visible already or satisfied by another version in the result.
///
/// This starts with all held-back versions, and repeatedly removes those with a missing dependency. That way, versions
/// that depend on each other stay in the result.
fn complete_versions(Inventory { visible, mut held }: Inventory) -> Vec<HeldVersion> {
    loop {
        let mut available = visible.clone();
        for HeldVersion { key, version, .. } in &held {
            available.merge(&Dependencies::on(key, *version));
        }
        let count = held.len();
        held.retain(|held| {
            held.dependencies
                .0
                .iter()
                .all(|(key, version)| available.0.get(key) >= Some(version))
        });
        if held.len() == count {
            return held;
        }
    }
}
