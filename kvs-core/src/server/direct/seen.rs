//! Session guarantees: a request waits until the [`DirectServer`] has everything that its client has already seen.
//!
//! Each response includes a [`Seen`], which describes the writes that the client now knows about. The client merges
//! these and sends the result with its later requests.
//!
//! With causal delivery, `Seen` holds a vector clock, and every request waits for the updates that the clock covers. In
//! stores that track dependencies, it holds a version for each key, and only reads wait. Thanks to [dependency
//! checks](super::visibility), such a read normally waits for another site (data center) only if its client has changed
//! sites.

use alloc::sync::Arc;

use kvs_process::model::{
    CausalVersion, Dependencies, HybridTimestamp, KVSOperation, Key, Merge, Request, Seen, StoredCrdt, VectorClock,
};
use kvs_process::process::Context;
use kvs_process::store::component::server::ServerRule;

use super::DirectServer;
use crate::gossip;
use crate::sharding::Ownership;
use crate::storage::{Entries, LatticeKVSCore};

impl DirectServer {
    pub(super) fn updates(&self) -> Option<&gossip::Updates> {
        self.gossip.as_ref()?.updates()
    }

    /// Returns a vector clock that covers the existing versions of the key that the write in `request` replaces.
    pub(super) fn write_context(&self, request: &Request) -> VectorClock {
        let mut context = request.context.clone();
        if let Some(updates) = self.updates()
            && let Some(key) = request.op.written()
        {
            // With causal delivery, the write also replaces every update of this key that the session's clock covers.
            // The request's own context is still needed, because it includes reads from the client's earlier sessions.
            context.merge(&updates.context_of(key, &request.seen.updates));
        }
        context
    }

    /// Whether this server has all updates that the request's session has seen.
    pub(super) fn has_seen_updates(&self, request: &Request, cx: &mut Context<'_, Self>) -> bool {
        if let Some(gossip) = &self.gossip
            && let Some(updates) = gossip.updates()
        {
            // Updates of other shards never arrive here, so don't wait for them.
            let needed = request.seen.updates.only(|replica| gossip.has_replica(replica.node));
            if !updates.applied().has_seen(&needed) {
                return false;
            }
        }
        self.has_dependencies(request, cx)
    }

    /// Whether this server can answer a read with versions at least as new as those that its client has seen. Always
    /// true for a write.
    fn has_dependencies(&self, request: &Request, cx: &mut Context<'_, Self>) -> bool {
        let Entries::Lattice(store) = &*self.entries_for(request) else {
            return true;
        };
        let seen = request.seen.versions.as_deref();
        let is_behind = match &request.op {
            KVSOperation::Get(_) | KVSOperation::MGet(_) => request.op.keys().iter().any(|key| {
                let seen_version = seen.and_then(|seen| seen.0.get(key));
                seen_version.is_some_and(|version| !has_version(store, key, *version))
            }),
            KVSOperation::GetAll => {
                // `GetAll` returns all values at once, so the store needs the versions that those values depend on, as
                // well as those that the client has seen.
                let value_dependencies = store.iter().filter_map(|(_, stored)| stored.dependencies());
                seen.into_iter()
                    .chain(value_dependencies)
                    .any(|needed| self.lacks_any(store, needed))
            }
            _ => false,
        };
        let must_wait = cx.rule(ServerRule::WaitForCauses, is_behind);
        !must_wait
    }

    /// Whether `store` lacks any of the `needed` versions. Keys of other shards are ignored.
    fn lacks_any(&self, store: &LatticeKVSCore, needed: &Dependencies) -> bool {
        needed.0.iter().any(|(key, version)| {
            let owns_key = self
                .sharding
                .as_ref()
                .is_none_or(|sharding| sharding.ownership(key) != Ownership::Elsewhere);
            owns_key && !has_version(store, key, *version)
        })
    }

    /// Returns what the client will have seen once it gets the response to `request`.
    pub(super) fn seen_in_response(&self, request: &Request, cx: &mut Context<'_, Self>) -> Seen {
        let updates = self
            .updates()
            .map(|updates| updates.applied().clone())
            .unwrap_or_default();
        let time = match &self.entries {
            Entries::Lattice(store) => store.client_timestamp(),
            Entries::Core(_) => HybridTimestamp::default(),
        };
        Seen {
            updates,
            versions: self.dependencies_of(request, cx),
            time,
        }
    }

    /// Returns the versions that the client comes to depend on through `request`: the version that it wrote, or the
    /// versions that it read together with their own dependencies.
    fn dependencies_of(&self, request: &Request, cx: &mut Context<'_, Self>) -> Option<Arc<Dependencies>> {
        let Entries::Lattice(store) = &*self.entries_for(request) else {
            return None;
        };
        let op = &request.op;
        let mut dependencies = Dependencies::default();
        let mut depend_on = |key: &Key, stored: &StoredCrdt| {
            let Some(version) = stored.version() else { return };
            let Some(causes) = stored.dependencies() else { return };
            // A client that finds a key deleted has seen the deletion, and must not get the old value later. So the
            // deletion counts as a dependency, unless the rule `NameDeletions` is switched off.
            let reads_deletion = !op.is_write() && stored.values().is_empty();
            if reads_deletion && !cx.rule(ServerRule::NameDeletions, true) {
                return;
            }
            dependencies.merge(&Dependencies::on(key, version));
            if !op.is_write() {
                dependencies.merge(causes);
            }
        };

        for key in op.keys() {
            if let Some(stored) = store.get(key) {
                depend_on(key, stored);
            }
        }
        if *op == KVSOperation::GetAll {
            // This includes deleted keys, because the response shows that they are gone.
            for (key, stored) in store.iter() {
                depend_on(key, stored);
            }
        }
        if dependencies.0.is_empty() {
            None
        } else {
            Some(dependencies.into())
        }
    }
}

/// Whether `store` has this version of `key`, or a newer one.
fn has_version(store: &LatticeKVSCore, key: &Key, version: CausalVersion) -> bool {
    store.get(key).and_then(StoredCrdt::version) >= Some(version)
}
