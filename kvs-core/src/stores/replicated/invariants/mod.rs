//! Invariants of replicas that gossip.
//!
//! [`GossipInvariants`] compares each replica with its state after its previous step, and passes the changes to the
//! checks in `versions` and `certificates` (death certificates are the tombstones of deleted keys). `convergence`
//! checks the replicas once the run is quiet. An *incarnation* is the time between two crashes of a server.
//!
//! - **reads return written values**: a replica answers a read with what it stores.
//! - **lattice laws**: merging is commutative, associative and idempotent for states that occur in the run.
//! - **monotonic state**: the state of a replica only grows (in its lattice) within one incarnation.
//! - **replica convergence** (when quiet): all replicas have equal data, which reflects every acknowledged write that
//!   no crash has erased.
//! - **replaced versions stay gone**: a version that a replica has replaced never reappears there within one
//!   incarnation.
//! - **unique versions**: a version identifies one value, on all replicas.
//! - **removed rumors stay removed**: a replica that has stopped spreading a rumor only starts again for a newer
//!   version of the key.
//! - **causal delivery** (with causal delivery): a replica applies an update only after all its dependencies.
//! - **causal version order** (with causal values): a version is greater than all versions that it depends on.
//! - **complete dependencies** (with causal values): a version, even that of a deletion, depends on everything that its
//!   client had seen.
//! - **no resurrection** (when quiet): a deleted key stays deleted as long as some server should have its dormant death
//!   certificate.
//! - **deletion timestamps**: a deletion gets its timestamp from a client's delete, and from nothing else.
//! - **certificate retention**: a death certificate is kept, and then kept dormant, until it is as old as the options
//!   say.

mod certificates;
mod convergence;
mod replica;
mod versions;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::message::sharding::Message as ShardingMessage;
use kvs_process::model::{
    Dot, KVSOperation, KVSResponse, Key, Request, RequestId, Response, StoredCrdt, check_laws, is_at_most,
};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, check, violated,
    violated_at,
};
use kvs_process::time::Time;

use self::certificates::CertificateChecks;
use self::replica::{ReplicaState, gossip, has_moved_away, lattice_of};
use self::versions::VersionChecks;
use crate::crdt::certificate_of;
use crate::gossip::{Delivery, EpidemicGossip, GossipConfig};
use crate::server::DirectServer;
use crate::storage::LatticeKVSCore;

/// The maximum number of states per key that the lattice laws are checked with.
const LATTICE_SAMPLES_MAX: usize = 7;

#[derive(Clone, Default)]
pub(super) struct GossipInvariants {
    previous: PreviousStates<ReplicaState>,
    versions: VersionChecks,
    certificates: CertificateChecks,
    /// The first few distinct states of each key, as samples for checking the lattice laws.
    lattice_samples: SortedMap<Key, Vec<StoredCrdt>>,
    /// The writes that have reached a server.
    delivered_writes: SortedSet<RequestId>,
    /// The writes that may be lost, because every server that had them has crashed since.
    lost_writes: SortedSet<RequestId>,
    /// The servers that have crashed in the current step.
    crashed: Vec<NodeId>,
    /// The replies to reads in the current step, to be compared with what their servers store.
    answered_reads: Vec<AnsweredRead>,
    /// The replies to writes in the current step, each with its server.
    answered_writes: Vec<(NodeId, Arc<Response>)>,
    has_causal_delivery: bool,
    /// Whether the values are registers, in which each put creates a new version. Other types, such as counters, may
    /// return to an earlier value.
    has_versions: bool,
    /// Whether servers have a journal. If so, reads can't be checked: a reply waits for the disk, and the store may
    /// have changed by the time it leaves.
    has_journal: bool,
}

#[derive(Clone)]
struct AnsweredRead {
    server: NodeId,
    key: Key,
    response: Arc<Response>,
}

impl Invariant for GossipInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::Delivered {
                to,
                message: Message::Request(request) | Message::Sharding(ShardingMessage::Proxy(request)),
                ..
            } => self.on_request(*to, request),
            WorldEvent::Crashed { node } => {
                self.certificates.count_crash(*node);
                self.versions.forget_replica(*node);
                self.crashed.push(*node);
            }
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> InvariantResult {
        if request.op.is_write() {
            // Reads are only compared with the store at the end of the step. So drop this step's earlier reads if this
            // write may have changed their result. Normally that only affects reads of the same key. But a write with a
            // causal version can make hidden writes of any key visible.
            let may_change = |key: &Key| Some(key) == request.op.key() || response.seen.versions.is_some();
            self.answered_reads
                .retain(|read| read.server != server || !may_change(&read.key));
            self.answered_writes.push((server, response.clone()));
        } else if !self.has_journal
            && let Some(key) = request.op.key()
        {
            self.answered_reads.push(AnsweredRead {
                server,
                key: key.clone(),
                response: response.clone(),
            });
        }
        Ok(())
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(store) = lattice_of(server) else { return Ok(()) };
        let before = self.previous.replace(step, ReplicaState::new(server, store));
        let old_store = before.as_ref().map(|before| &before.store);
        let now = step.cluster.now().shifted(step.cluster.clock_offset_us(step.node));

        // Comparing is cheap if nothing has changed, because the saved clone then shares the replica's entries.
        if old_store != Some(store) {
            self.check_store(step.node, old_store, server, store, now)?;
        }
        if let Some(before) = &before {
            self.certificates.check_dormant(step.node, before, server, store, now)?;
        }
        self.certificates.check_journal(step, server, store, now)?;
        check_causal_delivery(before.as_ref(), server)?;
        check_rumors(before.as_ref(), server)
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, facts: &RunFacts) -> InvariantResult {
        for node in core::mem::take(&mut self.crashed) {
            self.on_crash(node, cluster, facts);
        }
        for read in core::mem::take(&mut self.answered_reads) {
            if let Some(server) = cluster.server(read.server) {
                check_read(&read.key, &read.response, server).map_err(|violated| violated.at(read.server))?;
            }
        }
        for (node, response) in core::mem::take(&mut self.answered_writes) {
            if let Some(request) = facts.requests.get(&response.id)
                && let Some(created) = &response.seen.versions
            {
                self.versions
                    .check_dependencies(request, created)
                    .map_err(|violated| violated.at(node))?;
            }
        }
        Ok(())
    }

    fn when_quiet(&self, cluster: &dyn ClusterView, facts: &RunFacts) -> InvariantResult {
        for (key, states) in &self.lattice_samples {
            if let Err(law) = check_laws(states) {
                return violated_at("lattice laws", NodeId(0), format!("{key}: {law}"));
            }
        }
        self.check_convergence(cluster, facts)
    }

    fn is_quiet(&self, _cluster: &dyn ClusterView, _facts: &RunFacts) -> bool {
        // Always report quiet, so that the run can end as soon as the replicas are equal. The default implementation
        // would call `when_quiet` each time, which is slow.
        true
    }
}

impl GossipInvariants {
    pub(super) fn new(gossip: &GossipConfig, config: &ClusterConfig) -> Self {
        Self {
            certificates: CertificateChecks::new(gossip, config),
            has_causal_delivery: gossip.delivery == Delivery::Causal,
            has_versions: config.workload().has_keys() && !config.has_custom_crdt(),
            has_journal: config.server.journal,
            ..Self::default()
        }
    }

    fn on_request(&mut self, server: NodeId, request: &Request) {
        if request.op.is_write() {
            self.delivered_writes.insert(request.id);
        }
        if let KVSOperation::Delete(key) = &request.op {
            self.certificates.record_delete_request(server, key, request.id);
        }
    }

    /// Works out which writes and deletions may have been lost with a crashed server.
    fn on_crash(&mut self, node: NodeId, cluster: &dyn ClusterView, facts: &RunFacts) {
        let survivors: Vec<(NodeId, &Server)> = cluster
            .node_ids()
            .filter(|other| *other != node && cluster.is_up(*other))
            .filter_map(|other| Some((other, cluster.server(other)?)))
            .collect();
        self.record_lost_writes(&survivors, facts);
        self.certificates
            .record_losses(node, self.previous.get(node), cluster.disk(node), &survivors);
    }

    /// Checks the keys that a step has changed or removed. `now` is the server's wall clock.
    fn check_store(
        &mut self,
        node: NodeId,
        old_store: Option<&LatticeKVSCore>,
        server: &Server,
        store: &LatticeKVSCore,
        now: Time,
    ) -> InvariantResult {
        // Both stores are in key order, so one pass pairs their entries.
        let mut old_entries = old_store.into_iter().flat_map(LatticeKVSCore::iter).peekable();
        let mut removed = Vec::new();
        for (key, stored) in store.iter() {
            while let Some(entry) = old_entries.next_if(|(old_key, _)| *old_key < key) {
                removed.push(entry);
            }
            let old = old_entries.next_if(|(old_key, _)| *old_key == key).map(|(_, old)| old);
            if !old.is_some_and(|old| old.is_same(stored)) {
                self.check_key(node, key, old, stored)?;
            }
        }

        for (key, stored) in removed.into_iter().chain(old_entries) {
            // A key may only disappear if it has moved to another shard, or if its death certificate has expired.
            if !has_moved_away(server, key) {
                let Some(certificate) = certificate_of(stored) else {
                    return violated("monotonic state", format!("{key} is gone"));
                };
                self.certificates.check_expired(key, certificate, now)?;
            }
            // A replica that no longer stores the key can't recognize outdated versions of it, so allow them to
            // reappear.
            self.versions.forget_key(node, key);
        }
        Ok(())
    }

    /// Records the new value of a key at a replica, and checks it against the old one.
    fn check_key(&mut self, node: NodeId, key: &Key, old: Option<&StoredCrdt>, new: &StoredCrdt) -> InvariantResult {
        let states = self.lattice_samples.entry(key.clone()).or_default();
        if states.len() < LATTICE_SAMPLES_MAX && !states.contains(new) {
            states.push(new.clone());
        }
        if let Some(old) = old
            && !is_at_most(old, new)
        {
            return violated(
                "monotonic state",
                format!("the new value of {key} has lost a part of the old one"),
            );
        }

        self.certificates.check_timestamp(key, new)?;
        self.versions.check_causal_order(key, new)?;
        self.certificates.record_deletion(key, new);
        if self.has_versions {
            self.versions.check_change(node, key, old, new)?;
        }
        Ok(())
    }
}

/// Checks that a replica answers a read with what it stores. Reads the store directly, since the server's own read
/// path is what this checks.
fn check_read(key: &Key, response: &Response, server: &Server) -> InvariantResult {
    // The reply for a user-defined value type is opaque, so there is nothing to compare.
    if matches!(response.result, KVSResponse::Custom(_)) {
        return Ok(());
    }
    let Some(store) = lattice_of(server) else { return Ok(()) };

    let visibility = server.get().and_then(DirectServer::visibility);
    // A version that is still hidden from other clients may be returned to a client that has already seen it.
    if let Some(visibility) = visibility
        && visibility
            .held()
            .iter()
            .any(|(other, stored)| other == key && stored.read() == response.result)
    {
        return Ok(());
    }

    let stored = visibility.map_or(store, |visibility| visibility.visible()).get(key);
    let values = stored.map(StoredCrdt::values).unwrap_or_default();
    let context = stored.map(StoredCrdt::context).unwrap_or_default();
    let expected = KVSResponse::GetResult { values, context };
    check(expected == response.result, "reads return written values", || {
        format!(
            "a read of {key} was answered {}, but the store has {expected}",
            response.result
        )
    })
}

/// Checks that newly applied updates came after all their dependencies.
fn check_causal_delivery(before: Option<&ReplicaState>, server: &Server) -> InvariantResult {
    let Some(updates) = gossip(server).and_then(EpidemicGossip::updates) else {
        return Ok(());
    };
    let applied_before = before.and_then(|before| before.applied.as_ref());
    for (replica, last) in updates.applied().iter() {
        let first_new = applied_before.map_or(0, |applied| applied.get(replica)) + 1;
        for count in first_new..=last {
            let dependencies = updates.get(Dot { replica, count }).and_then(|item| item.deps.as_ref());
            let has_dependencies = dependencies.is_some_and(|dependencies| updates.applied().has_seen(dependencies));
            check(has_dependencies, "causal delivery", || {
                format!("update {count} of {replica} was applied before its dependencies")
            })?;
        }
    }
    Ok(())
}

/// Checks that a replica that has stopped spreading a rumor only starts again for a newer version of the key.
fn check_rumors(before: Option<&ReplicaState>, server: &Server) -> InvariantResult {
    let Some(old) = before.and_then(|before| before.rumors.as_ref()) else {
        return Ok(());
    };
    let Some(new) = gossip(server).and_then(EpidemicGossip::rumors) else {
        return Ok(());
    };
    if old == new {
        return Ok(());
    }
    for key in old.keys_that_may_differ(new) {
        check(new.get(key) >= old.get(key), "removed rumors stay removed", || {
            format!("the rumor of {key} is gone, or is older than before")
        })?;
    }
    Ok(())
}
