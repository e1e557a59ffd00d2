//! Sessions: a request waits until the server has the updates that its client's session has seen. In stores that track
//! dependencies, only reads wait, and [for another site](super::visibility) only if their client has changed sites.

use alloc::sync::Arc;

use kvs_process::model::{Dependencies, HybridTimestamp, KVSOperation, Key, Merge, Request, Seen, Stored, VectorClock};
use kvs_process::process::Context;
use kvs_process::store::component::server::ServerRule;

use super::DirectServer;
use crate::gossip;
use crate::sharding::Ownership;
use crate::storage::Entries;

impl DirectServer {
    fn updates(&self) -> Option<&gossip::Updates> {
        self.gossip.as_ref()?.updates()
    }

    /// Returns the versions of the written key that a write replaces.
    pub(super) fn context_of(&self, request: &Request) -> VectorClock {
        let mut read = request.context.clone();
        if let Some((updates, key)) = self.updates().zip(request.op.written()) {
            // With causal delivery, a session has seen all updates that its clock covers, so a write replaces this
            // key's values among them. The request's own context still counts: it includes reads of the client's
            // earlier sessions.
            read.merge(&updates.context_of(key, &request.seen.updates));
        }
        read
    }

    /// Whether this server has all updates that the request's session has seen.
    pub(super) fn has_seen_updates(&self, request: &Request, cx: &mut Context<'_, Self>) -> bool {
        let has_applied = self.updates().is_none_or(|updates| {
            // Updates of other shards never arrive here, so don't wait for them.
            let meets = |node| self.gossip.as_ref().is_some_and(|gossip| gossip.meets(node));
            updates.applied().has_seen(&request.seen.updates.only(|replica| meets(replica.node)))
        });
        has_applied && self.has_dependencies(request, cx)
    }

    /// Whether this server has the versions that a read must not miss.
    fn has_dependencies(&self, request: &Request, cx: &mut Context<'_, Self>) -> bool {
        let Entries::Lattice(store) = &*self.entries_for(request) else { return true };
        let has = |key: &Key, version| store.get(key).and_then(Stored::version) >= Some(version);
        let owns =
            |key: &Key| self.sharding.as_ref().is_none_or(|sharding| sharding.ownership(key) != Ownership::Elsewhere);
        let seen = request.seen.versions.as_deref();
        let is_there = |key: &Key| seen.and_then(|seen| seen.0.get(key)).is_none_or(|version| has(key, *version));
        match &request.op {
            KVSOperation::Get(_) | KVSOperation::MGet(_) => {
                !cx.rule(ServerRule::WaitForCauses, !request.op.keys().iter().all(is_there))
            }
            KVSOperation::GetAll => {
                let lacks =
                    |needed: &Dependencies| needed.0.iter().any(|(key, version)| owns(key) && !has(key, *version));
                let mut of_values = store.iter().filter_map(|(_, stored)| stored.dependencies());
                !cx.rule(ServerRule::WaitForCauses, seen.is_some_and(lacks) || of_values.any(lacks))
            }
            _ => true,
        }
    }

    /// Returns what the response to an operation depends on. The client's session has seen this from then on.
    pub(super) fn seen_with(&self, request: &Request, cx: &mut Context<'_, Self>) -> Seen {
        let updates = self.updates().map(|updates| updates.applied().clone()).unwrap_or_default();
        let time = match &self.entries {
            Entries::Lattice(store) => store.client_timestamp(),
            Entries::Core(_) => HybridTimestamp::default(),
        };
        Seen { updates, versions: self.dependencies_of(request, cx), time }
    }

    /// Returns the versions that a response shows or creates, with their dependencies.
    fn dependencies_of(&self, request: &Request, cx: &mut Context<'_, Self>) -> Option<Arc<Dependencies>> {
        let Entries::Lattice(store) = &*self.entries_for(request) else { return None };
        let op = &request.op;
        let mut dependencies = Dependencies::default();
        // A read of all keys also depends on deletions: it shows that these keys are gone.
        let all = store.iter().map(|(key, _)| key).filter(|_| *op == KVSOperation::GetAll);
        let keys = op.keys().iter().chain(all);
        for key in keys {
            let Some(stored) = store.get(key) else { continue };
            let (Some(version), Some(causes)) = (stored.version(), stored.dependencies()) else { continue };
            if !op.is_write() && stored.values().is_empty() && !cx.rule(ServerRule::NameDeletions, true) {
                continue;
            }
            dependencies.merge(&Dependencies::on(key, version));
            if !op.is_write() {
                dependencies.merge(causes);
            }
        }
        if dependencies.0.is_empty() { None } else { Some(dependencies.into()) }
    }
}
