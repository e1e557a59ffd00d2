//! Invariants of gossip.
//!
//! - **reads return written values**: a replica answers a read with what it stores.
//! - **lattice laws**: merging the states that were reached is commutative, associative and idempotent.
//! - **monotonic state**: the state of a replica only grows (in its lattice) within one incarnation.
//! - **replica convergence** (when quiet): all replicas have equal data, which reflects every acknowledged write that
//!   no crash has taken.
//! - **replaced versions stay gone**: a version that a replica has replaced never reappears there within one
//!   incarnation.
//! - **unique versions**: a version identifies one value, on all replicas.
//! - **removed rumors stay removed**: a removed rumor stays removed; only a newer version of the key becomes infective
//!   again.
//! - **causal delivery** (with causal delivery): a replica applies an update only after all its dependencies.
//! - **causal version order** (with causal values): a version is greater than all versions that it depends on.
//! - **complete dependencies** (with causal values): a version, even that of a deletion, depends on everything that its
//!   client had seen.
//! - **no resurrection** (when quiet): a deleted key stays deleted as long as some server should have its dormant death
//!   certificate.
//! - **deletion timestamps**: a deletion gets its timestamp from a client's delete, and from nothing else.
//! - **certificate retention**: a death certificate is kept, and then kept dormant, until it is as old as the options
//!   say.

use alloc::string::ToString;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::disk::WriteNumber;
use kvs_process::message::Message;
use kvs_process::message::sharding::Message as ShardingMessage;
use kvs_process::model::{
    CausalVersion, Dependencies, Dot, HybridTimestamp, KVSOperation, KVSResponse, Key, ReplicaId, Request, RequestId,
    Response, Stored, Value, VectorClock, check_laws, is_at_most,
};
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::view::Shard;
use kvs_process::status::{MergedValues as _, StorageRef};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    Checked, ClusterView, Facts, Invariant, PreviousStates, Step, WorldEvent, check, violated, violated_at,
};
use kvs_process::time::Time;

use crate::crdt::{Causal, DeathCertificate, LastWriteWins, Siblings, certificate_of};
use crate::gossip::{Certificates, Delivery, Dormant, EpidemicGossip, GossipConfig, Rumors};
use crate::lattice::SetUnion;
use crate::server::DirectServer;
use crate::sharding::Ownership;
use crate::storage::LatticeKVSCore;
use crate::stores::shared_invariants::sharding;

/// Identifies a version: by replica and count, by timestamp, or, if values have neither, by the value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum VersionId {
    Dot(Dot),
    Stamp(HybridTimestamp, ReplicaId),
    Causal(CausalVersion),
    Value(Value),
}

impl fmt::Display for VersionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Dot(Dot { replica, count }) => write!(f, "write {count} of {replica}"),
            Self::Stamp(time, replica) => write!(f, "the write of {time} at {replica}"),
            Self::Causal(version) => version.fmt(f),
            Self::Value(value) => value.fmt(f),
        }
    }
}

/// The maximum number of states per key that the lattice laws are checked with.
const STATES_MAX: usize = 7;

/// A replica after a step. The copies share their entries with the replica.
#[derive(Clone)]
struct ReplicaState {
    store: LatticeKVSCore,
    rumors: Option<Rumors>,
    dormant: Dormant,
    /// With causal delivery: how many updates of each origin are applied.
    applied: Option<VectorClock>,
}

impl ReplicaState {
    fn of(server: &Server, store: &LatticeKVSCore) -> Self {
        let gossip = gossip(server);
        Self {
            store: store.clone(),
            rumors: gossip.map(|gossip| gossip.rumors().clone()),
            dormant: gossip.map(|gossip| gossip.dormant().clone()).unwrap_or_default(),
            applied: gossip.and_then(EpidemicGossip::updates).map(|updates| updates.applied().clone()),
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct GossipInvariants {
    past: PreviousStates<ReplicaState>,
    values: SortedMap<(Key, VersionId), Value>,
    /// By replica: versions that it has replaced in this incarnation.
    gone: SortedMap<NodeId, SortedSet<(Key, VersionId)>>,
    /// Different states of a key that were reached, for the lattice laws.
    states: SortedMap<Key, Vec<Stored>>,
    /// The writes that have reached a server, and those of them that may be lost, because every server that had them
    /// has crashed since.
    reached: SortedSet<RequestId>,
    lost: SortedSet<RequestId>,
    /// The options for death certificates, if these expire.
    certificates: Option<Certificates>,
    /// The latest deletion of each key, and the time until which its certificate prevents the old value from returning.
    deleted: SortedMap<Key, ((HybridTimestamp, ReplicaId), Time)>,
    /// Deletions whose certificates were lost in crashes on all servers that should keep them.
    forgotten: SortedMap<Key, (HybridTimestamp, ReplicaId)>,
    /// By server and key: the deletes that clients have requested, with the server's incarnation, and the timestamps of
    /// its deletions.
    deletes: SortedMap<(NodeId, Key), SortedSet<(RequestId, u32)>>,
    stamped: SortedMap<(NodeId, Key), SortedSet<(HybridTimestamp, ReplicaId)>>,
    /// The number of crashes of each server, and the servers that have crashed in the present step.
    crashes: SortedMap<NodeId, u32>,
    crashed: Vec<NodeId>,
    /// Whether a request takes effect only once per incarnation.
    has_dedupe: bool,
    has_causal_delivery: bool,
    /// Whether the values are registers, in which each put makes a version. Other values can return to an earlier
    /// reading, as the sum of a counter does.
    has_versions: bool,
    /// The dependencies of each version, if versions have dependencies.
    causes: SortedMap<(Key, CausalVersion), Arc<Dependencies>>,
    /// The answers of the present step: to reads, if they leave at once, and to writes, if versions have dependencies.
    reads: Vec<(NodeId, Key, Arc<Response>)>,
    writes: Vec<(NodeId, Arc<Response>)>,
    /// With a journal, by retention site and key: the write after which its disk has the death certificate, and when
    /// the certificate expires.
    on_disk: SortedMap<(NodeId, Key), (WriteNumber, Time)>,
    /// The last write that each server still had after its last crash.
    durable: SortedMap<NodeId, WriteNumber>,
    /// Whether servers have a journal. Then answers leave later than the server computes them, and by then its store
    /// may have changed.
    has_journal: bool,
}

impl Invariant for GossipInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Delivered {
                to,
                message: Message::Request(request) | Message::Sharding(ShardingMessage::Proxy(request)),
                ..
            } => self.asked(*to, request),
            WorldEvent::Crashed { node } => {
                *self.crashes.entry(*node).or_default() += 1;
                self.gone.remove(node);
                self.crashed.push(*node);
            }
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> Checked {
        if request.op.is_write() {
            // A step can serve several waiting requests. This write may have replaced what an earlier read of the step
            // returned. If it has a version, it may also have released writes of other keys that were held back.
            let may_change = |key: &Key| Some(key) == request.op.key() || response.seen.versions.is_some();
            self.reads.retain(|(at, key, _)| *at != server || !may_change(key));
            self.writes.push((server, response.clone()));
        } else if !self.has_journal
            && let Some(key) = request.op.key()
        {
            self.reads.push((server, key.clone(), response.clone()));
        }
        Ok(())
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(store) = lattice_of(server) else { return Ok(()) };
        let before = self.past.replace(step, ReplicaState::of(server, store));
        let old_store = before.as_ref().map(|before| &before.store);
        let now = step.cluster.now().shifted(step.cluster.clock_offset_us(step.node));
        // This comparison is quick if nothing has changed, because then both share their entries.
        if old_store != Some(store) {
            self.check_store(step.node, old_store, server, store, now)?;
        }
        if let (Some(before), Some(certificates), Some(gossip)) = (&before, &self.certificates, gossip(server))
            && (before.store != *store || before.dormant != *gossip.dormant())
        {
            check_dormant(step.node, before, server, store, certificates, now)?;
        }
        if self.has_journal && self.certificates.is_some() {
            self.check_recovered(step, server, store, now)?;
        }
        causes(before.as_ref(), server)?;
        rumors(before.as_ref(), server)
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, facts: &Facts) -> Checked {
        for node in core::mem::take(&mut self.crashed) {
            self.on_crash(node, cluster, facts);
        }
        for (node, key, response) in core::mem::take(&mut self.reads) {
            if let Some(server) = cluster.server(node) {
                returns_what_is_stored(&key, &response, server).map_err(|violated| violated.at(node))?;
            }
        }
        for (node, response) in core::mem::take(&mut self.writes) {
            if let (Some(request), Some(made)) = (facts.requests.get(&response.id), &response.seen.versions) {
                self.check_dependencies(request, made).map_err(|violated| violated.at(node))?;
            }
        }
        Ok(())
    }

    fn when_quiet(&self, cluster: &dyn ClusterView, facts: &Facts) -> Checked {
        for (key, states) in &self.states {
            if let Err(law) = check_laws(states) {
                return violated_at("lattice laws", NodeId(0), format!("{key}: {law}"));
            }
        }
        let acknowledged: Vec<&Arc<Request>> =
            facts.acknowledged.iter().filter_map(|id| facts.requests.get(id)).collect();
        for group in shards(cluster) {
            self.check_shard_when_quiet(cluster, &group, &acknowledged)?;
        }
        Ok(())
    }

    fn is_quiet(&self, _cluster: &dyn ClusterView, _facts: &Facts) -> bool {
        // Equal replicas are enough, and the check above takes long.
        true
    }
}

impl GossipInvariants {
    pub(super) fn new(gossip: &GossipConfig, config: &ClusterConfig) -> Self {
        // Without anti-entropy, replicas may never notice that a deleted value has reappeared.
        let has_certificates = gossip.anti_entropy && gossip.certificates.is_limited();
        Self {
            certificates: has_certificates.then(|| gossip.certificates.clone()),
            has_dedupe: config.server.dedupe,
            has_causal_delivery: gossip.delivery == Delivery::Causal,
            has_versions: config.workload().has_keys() && !config.has_custom_crdt(),
            has_journal: config.server.journal,
            ..Self::default()
        }
    }

    /// Handles a crash. Writes that no other server has seen may be lost, so convergence no longer needs them.
    fn on_crash(&mut self, node: NodeId, cluster: &dyn ClusterView, facts: &Facts) {
        self.durable.insert(node, cluster.disk(node).last_write());
        let others = cluster.node_ids().filter(|other| *other != node && cluster.is_up(*other));
        let others: Vec<(NodeId, &Server)> = others.filter_map(|other| Some((other, cluster.server(other)?))).collect();
        let requests = facts.requests.values().filter(|request| request.op.is_write());
        let is_elsewhere = |request: &Request| others.iter().any(|(_, server)| self.has_seen(request, server));
        let may_be_lost = |request: &&Arc<Request>| self.reached.contains(&request.id) && !is_elsewhere(request);
        let lost: Vec<RequestId> = requests.filter(may_be_lost).map(|request| request.id).collect();
        self.lost.extend(lost);
        // A deletion is forgotten unless another server keeps its certificate dormant or is named in it as a retention
        // site.
        let keeps = |key: &Key, (other, server): &(NodeId, &Server)| {
            let Some(store) = lattice_of(server) else { return false };
            let is_asleep = gossip(server).is_some_and(|gossip| gossip.dormant().keys().any(|it| it == key));
            let certificate = store.get(key).and_then(certificate_of);
            let sites = certificate.and_then(|certificate| certificate.retained_by.as_deref());
            is_asleep || sites.is_some_and(|sites| sites.contains(other))
        };
        let recovers = |key: &Key| {
            let before = self.past.get(node).filter(|_| self.has_journal);
            before.is_some_and(|before| DirectServer::replays_certificate(&before.store, cluster.disk(node), key, node))
        };
        let is_kept = |key: &Key| others.iter().any(|other| keeps(key, other)) || recovers(key);
        let deleted = self.deleted.iter().filter(|(key, _)| !is_kept(key));
        self.forgotten.extend(deleted.map(|(key, (rank, _))| (key.clone(), *rank)));
    }

    /// Checks that a retention site still has the death certificates that were on its disk when it crashed.
    fn check_recovered(&mut self, step: &Step<'_>, server: &Server, store: &LatticeKVSCore, now: Time) -> Checked {
        let (Some(gossip), Some(certificates)) = (gossip(server), &self.certificates) else { return Ok(()) };
        let (node, dormant) = (step.node, gossip.dormant());
        let is_kept = |key: &Key| store.get(key).is_some() || dormant.get(key).is_some();
        if step.has_started {
            let durable = self.durable.get(&node).copied().unwrap_or_default();
            let of_site = self.on_disk.iter().filter(|((site, _), _)| *site == node);
            // The numbers of writes begin again if the disk was replaced while the server was down. A key can have
            // moved to another shard.
            let is_same_disk = step.cluster.disk(node).last_write() >= durable;
            let is_here =
                |key: &Key| sharding(server).is_none_or(|sharding| sharding.ownership(key) == Ownership::Here);
            let mut must_exist = of_site
                .filter(|((_, key), (write, until))| is_same_disk && is_here(key) && *write <= durable && now < *until);
            if let Some(((_, key), _)) = must_exist.find(|((_, key), _)| !is_kept(key)) {
                return violated(
                    "certificate retention",
                    format!("the death certificate of {key} was on its disk, and is gone after a crash"),
                );
            }
        }
        self.on_disk.retain(|(site, key), _| *site != node || !step.has_started && is_kept(key));
        let active = store.iter().filter_map(|(key, stored)| Some((key, certificate_of(stored)?)));
        let asleep = dormant.keys().filter_map(|key| Some((key, dormant.get(key)?)));
        let last_write = step.cluster.disk(node).last_write();
        for (key, certificate) in active.chain(asleep).filter(|(_, certificate)| is_site(certificate, node)) {
            let until = certificate.activated + certificates.lifetime();
            self.on_disk.entry((node, key.clone())).or_insert((last_write, until));
        }
        Ok(())
    }

    /// Whether a server has the result of a write, or a value that replaced it causally.
    fn has_seen(&self, request: &Request, server: &Server) -> bool {
        let Some(store) = lattice_of(server) else { return false };
        if let Some((_, argument)) = request.op.as_update() {
            let stored = store.only_key().and_then(|key| store.get(&key));
            // Only a set that grows shows each update.
            return stored.is_some_and(|all| all.get::<SetUnion<Value>>().is_none_or(|set| set.0.contains(argument)));
        }
        let Some(stored) = request.op.written().and_then(|key| store.get(key)) else { return false };
        let has_replaced = match stored.get::<Siblings>() {
            Some(register) => {
                let is_read = |(dot, _): (Dot, &Value)| request.context.covers(dot);
                register.context().has_seen(&request.context) && !register.versions().any(is_read)
            }
            None => true,
        };
        has_replaced
            && match &request.op {
                KVSOperation::Put(key, value) => self.is_reflected(key, value, store),
                _ => true,
            }
    }

    fn asked(&mut self, server: NodeId, request: &Request) {
        if request.op.is_write() {
            self.reached.insert(request.id);
        }
        if let KVSOperation::Delete(key) = &request.op {
            let incarnation = self.crashes.get(&server).copied().unwrap_or(0);
            self.deletes.entry((server, key.clone())).or_default().insert((request.id, incarnation));
        }
    }

    /// A write was answered: the version that it made must depend on everything that its client had seen. That
    /// includes deletions: a client that sees the deletion must also see its causes.
    fn check_dependencies(&self, request: &Request, made: &Dependencies) -> Checked {
        let Some(seen) = request.seen.versions.as_deref() else { return Ok(()) };
        for (key, version) in &made.0 {
            let Some(causes) = self.causes.get(&(key.clone(), *version)) else { continue };
            let is_missing = |(cause, needed): &(&Key, &CausalVersion)| causes.0.get(*cause) < Some(*needed);
            if let Some((cause, _)) = seen.0.iter().find(is_missing) {
                let what = format!(
                    "{} has made {version}, which does not depend on what its client had seen of {cause}",
                    request.op
                );
                return violated("complete dependencies", what);
            }
        }
        Ok(())
    }

    fn check_store(
        &mut self,
        node: NodeId,
        old_store: Option<&LatticeKVSCore>,
        server: &Server,
        store: &LatticeKVSCore,
        now: Time,
    ) -> Checked {
        for (key, stored) in store.iter() {
            let old = old_store.and_then(|store| store.get(key));
            if !old.is_some_and(|old| old.is_same(stored)) {
                self.check_key(node, key, old, stored)?;
            }
        }
        let old_entries = old_store.into_iter().flat_map(LatticeKVSCore::iter);
        for (key, stored) in old_entries.filter(|(key, _)| store.get(key).is_none()) {
            let has_moved = sharding(server).is_some_and(|sharding| sharding.ownership(key) == Ownership::Elsewhere);
            check(certificate_of(stored).is_some() || has_moved, "monotonic state", || format!("{key} is gone"))?;
            if let (Some(certificate), Some(certificates)) = (certificate_of(stored), &self.certificates)
                && !has_moved
                && now.since(certificate.activated) < certificates.age
            {
                let (age, least) = (now.since(certificate.activated), certificates.age);
                return violated(
                    "certificate retention",
                    format!("the death certificate of {key} was dropped after {age}, not {least}"),
                );
            }
            // The key has moved away, or its certificate has expired. Replaced versions may now reappear until a
            // dormant certificate awakens.
            if let Some(gone) = self.gone.get_mut(&node) {
                gone.retain(|(other, _)| other != key);
            }
        }
        Ok(())
    }

    fn check_key(&mut self, node: NodeId, key: &Key, old: Option<&Stored>, new: &Stored) -> Checked {
        let states = self.states.entry(key.clone()).or_default();
        if states.len() < STATES_MAX && !states.contains(new) {
            states.push(new.clone());
        }
        if let Some(old) = old
            && !is_at_most(old, new)
        {
            return violated("monotonic state", format!("the new value of {key} has lost a part of the old one"));
        }
        if let Some(wrapper) = new.get::<Causal>() {
            self.causes.entry((key.clone(), wrapper.version)).or_insert_with(|| wrapper.dependencies.clone());
        }
        self.check_deletion(key, new)?;
        if let Some(wrapper) = new.get::<Causal>()
            && let Some((cause, _)) =
                wrapper.dependencies.0.iter().find(|(_, version)| version.lamport >= wrapper.version.lamport)
        {
            return violated(
                "causal version order",
                format!("{key}: version {} is not newer than its dependency {cause}", wrapper.version),
            );
        }
        if let (Some(certificates), Some(lww), Some(certificate)) =
            (&self.certificates, new.get::<LastWriteWins>(), certificate_of(new))
        {
            let latest = (lww.rank(), certificate.activated + certificates.lifetime());
            let known = self.deleted.entry(key.clone()).or_insert(latest);
            *known = latest.max(*known);
        }
        if self.has_versions { self.check_versions(node, key, old, new) } else { Ok(()) }
    }

    /// A version means one value, and doesn't return to a replica that has replaced it.
    fn check_versions(&mut self, node: NodeId, key: &Key, old: Option<&Stored>, new: &Stored) -> Checked {
        let versions = versions(new);
        for (version, value) in &versions {
            let name = (key.clone(), version.clone());
            let known = self.values.entry(name).or_insert_with(|| value.clone());
            check(known == value, "unique versions", || {
                format!("{key}: version {version} means both {known} and {value}")
            })?;
        }
        let gone = self.gone.entry(node).or_default();
        if let Some(back) = versions.keys().find(|version| gone.contains(&(key.clone(), (*version).clone()))) {
            return violated(
                "replaced versions stay gone",
                format!("{key}: {back} was replaced here, but has reappeared"),
            );
        }
        let replaced = old.map(self::versions).unwrap_or_default();
        gone.extend(
            replaced
                .into_keys()
                .filter(|version| !versions.contains_key(version))
                .map(|version| (key.clone(), version)),
        );
        Ok(())
    }

    /// A deletion gets its timestamp when a client requests it, and keeps it. A new timestamp would also delete
    /// later writes.
    fn check_deletion(&mut self, key: &Key, new: &Stored) -> Checked {
        let Some(lww) = new.get::<LastWriteWins>() else { return Ok(()) };
        if certificate_of(new).is_none() || !self.has_dedupe {
            return Ok(());
        }
        let author = (lww.replica.node, key.clone());
        let asked = self.deletes.get(&author).map_or(0, SortedSet::len);
        let stamped = self.stamped.entry(author).or_default();
        stamped.insert(lww.rank());
        if stamped.len() <= asked {
            return Ok(());
        }
        let (count, time) = (stamped.len(), lww.time);
        violated(
            "deletion timestamps",
            format!("clients deleted {key} {asked} times at one server, which made {count} timestamps, such as {time}"),
        )
    }

    /// Checks the replicas of one shard.
    fn check_shard_when_quiet(
        &self,
        cluster: &dyn ClusterView,
        group: &[NodeId],
        acknowledged: &[&Arc<Request>],
    ) -> Checked {
        let stores = group.iter().filter_map(|node| Some((*node, lattice_of(cluster.server(*node)?)?)));
        let stores: Vec<(NodeId, &LatticeKVSCore)> = stores.collect();
        let Some((one, first)) = stores.first().copied() else { return Ok(()) };
        let sharding = cluster.server(one).and_then(sharding);
        let is_theirs = |key: &Key| sharding.is_none_or(|sharding| sharding.ownership(key) != Ownership::Elsewhere);
        self.check_deletions(cluster, first)?;
        for (node, store) in stores.iter().copied() {
            if !first.visible().eq(store.visible()) {
                return violated_at(
                    "replica convergence",
                    node,
                    "its data differs from the first replica's, and no update is in flight".to_string(),
                );
            }
        }
        // A crash erases writes that only that replica had.
        let must_exist = |request: &&&Arc<Request>| !self.lost.contains(&request.id);
        let of_group = |request: &&&Arc<Request>| request.op.written().is_some_and(is_theirs);
        for request in acknowledged.iter().filter(of_group).filter(must_exist) {
            let held = request.op.written().and_then(|key| first.get(key));
            if let Some(register) = held.and_then(Stored::get::<Siblings>)
                && let Some((_, value)) = register.versions().find(|(dot, _)| request.context.covers(*dot))
            {
                let what = format!("{} was acknowledged, but has not replaced {value}, which it had seen", request.op);
                return violated_at("replica convergence", NodeId(0), what);
            }
            if let KVSOperation::Put(key, value) = &request.op
                // Replicas that agree that a key is deleted can have death certificates of different deletions.
                && !stores.iter().any(|(_, store)| self.is_reflected(key, value, store))
            {
                return violated_at(
                    "replica convergence",
                    NodeId(0),
                    format!("put {key}={value} was acknowledged, but no replica has received it"),
                );
            }
        }
        Ok(())
    }

    /// Checks that no deleted value has reappeared while a certificate should prevent it.
    fn check_deletions(&self, cluster: &dyn ClusterView, store: &LatticeKVSCore) -> Checked {
        let back = self.deleted.iter().find(|(key, (rank, until))| {
            let is_older = |stored: &Stored| {
                stored.get::<LastWriteWins>().is_some_and(|lww| lww.certificate().is_none() && lww.rank() < *rank)
            };
            let is_forgotten = self.forgotten.get(key).is_some_and(|forgotten| forgotten >= rank);
            cluster.now() < *until && !is_forgotten && store.get(key).is_some_and(is_older)
        });
        match back {
            Some((key, ((time, _), _))) => violated_at(
                "no resurrection",
                NodeId(0),
                format!("{key} was deleted at {time}, but an older value has reappeared"),
            ),
            None => Ok(()),
        }
    }

    /// Whether a store contains a write or one that has replaced it.
    fn is_reflected(&self, key: &Key, value: &Value, store: &LatticeKVSCore) -> bool {
        let Some(stored) = store.get(key) else {
            // The key was deleted, and its death certificate has expired.
            return self.deleted.contains_key(key);
        };
        let mut names = self
            .values
            .iter()
            .filter(|((known, _), written)| known == key && *written == value)
            .map(|((_, version), _)| version);
        let lww = stored.get::<LastWriteWins>();
        // A write that lost at once has never had a version. Nor has one that waited for its causes, if the same step
        // then executed another one of its key.
        let may_lose_at_once = lww.is_some() || (self.has_causal_delivery && stored.version().is_some());
        if may_lose_at_once && names.clone().next().is_none() {
            return true;
        }
        names.any(|version| match version {
            VersionId::Dot(dot) => stored.get::<Siblings>().is_some_and(|register| register.context().covers(*dot)),
            // Once the certificate of a later deletion has expired, an even older value may come back.
            VersionId::Stamp(time, replica) => {
                let deletion = self.deleted.get(key).map(|(rank, _)| *rank);
                Some((*time, *replica)) <= lww.map(LastWriteWins::rank).max(deletion)
            }
            VersionId::Causal(version) => Some(*version) <= stored.version(),
            // These types of values don't guarantee that a newer write wins.
            VersionId::Value(_) => true,
        })
    }
}

fn gossip(server: &Server) -> Option<&EpidemicGossip> {
    server.get().and_then(DirectServer::gossip)
}

/// Returns the replicas that are up, by their shard in the newest shard map.
fn shards(cluster: &dyn ClusterView) -> Vec<Vec<NodeId>> {
    let is_replica = |node: &NodeId| cluster.is_up(*node) && cluster.server(*node).is_some();
    let views = cluster.node_ids().filter_map(|node| Some(sharding(cluster.server(node)?)?.map().view()));
    let replicas: Vec<NodeId> = cluster.node_ids().filter(is_replica).collect();
    let Some(view) = views.max_by_key(|view| view.epoch) else { return vec![replicas] };
    let members = |shard: &Shard| replicas.iter().copied().filter(|node| shard.nodes.contains(node)).collect();
    view.shards.iter().map(members).collect()
}

/// Checks that a replica answers a read with what it stores. Reads the store directly, since the server's own read
/// path is what this checks.
fn returns_what_is_stored(key: &Key, response: &Response, server: &Server) -> Checked {
    // A user's value is returned whole, and only its own type can read it.
    let is_custom = matches!(response.result, KVSResponse::Custom(_));
    let Some(store) = lattice_of(server).filter(|_| !is_custom) else { return Ok(()) };
    let visibility = server.get().and_then(DirectServer::visibility);
    // A session reads a version that is held back if it has seen that version.
    if let Some(visibility) = visibility
        && visibility.held().iter().any(|(other, stored)| other == key && stored.read() == response.result)
    {
        return Ok(());
    }
    let held = visibility.map_or(store, |visibility| visibility.visible()).get(key);
    let values = held.map(Stored::values).unwrap_or_default();
    let context = held.map(Stored::context).unwrap_or_default();
    let held = KVSResponse::GetResult { values, context };
    check(held == response.result, "reads return written values", || {
        format!("a read of {key} was answered {}, but the store has {held}", response.result)
    })
}

/// Returns the versions that a stored value contains.
fn versions(stored: &Stored) -> SortedMap<VersionId, Value> {
    if let Some(register) = stored.get::<Siblings>() {
        return register.versions().map(|(dot, value)| (VersionId::Dot(dot), value.clone())).collect();
    }
    let id = |value: &Value| match (stored.get::<LastWriteWins>(), stored.version()) {
        (Some(lww), _) => VersionId::Stamp(lww.time, lww.replica),
        (_, Some(version)) => VersionId::Causal(version),
        _ => VersionId::Value(value.clone()),
    };
    stored.values().into_iter().map(|value| (id(&value), value)).collect()
}

/// Whether a replica keeps a death certificate dormant after all others have dropped it.
fn is_site(certificate: &DeathCertificate, node: NodeId) -> bool {
    certificate.retained_by.as_deref().is_some_and(|sites| sites.contains(&node))
}

/// Checks that a retention site keeps each death certificate dormant until it has expired, awakens, or moves to another
/// shard.
fn check_dormant(
    node: NodeId,
    before: &ReplicaState,
    server: &Server,
    store: &LatticeKVSCore,
    certificates: &Certificates,
    now: Time,
) -> Checked {
    let Some(dormant) = gossip(server).map(EpidemicGossip::dormant) else { return Ok(()) };
    let active = before.store.iter().filter_map(|(key, stored)| Some((key, certificate_of(stored)?)));
    let asleep = before.dormant.keys().filter_map(|key| Some((key, before.dormant.get(key)?)));
    let awakened = before.dormant.keys().filter(|key| dormant.get(key).is_none());
    let mut awakened = awakened.filter_map(|key| Some((key, certificate_of(store.get(key)?)?)));
    if let Some((key, _)) = awakened.find(|(_, certificate)| now.since(certificate.activated) >= certificates.age) {
        return violated(
            "certificate retention",
            format!("the death certificate of {key} has awakened, but it would expire at once"),
        );
    }
    let mut known = active.filter(|(_, certificate)| is_site(certificate, node)).chain(asleep);
    let is_lost = |(key, certificate): &(&Key, &DeathCertificate)| {
        let has_moved = sharding(server).is_some_and(|sharding| sharding.ownership(key) == Ownership::Elsewhere);
        let is_kept = store.get(key).is_some() || dormant.get(key).is_some() || has_moved;
        !is_kept && now.since(certificate.activated) < certificates.lifetime()
    };
    match known.find(is_lost) {
        None => Ok(()),
        Some((key, certificate)) => {
            let (age, least) = (now.since(certificate.activated), certificates.lifetime());
            violated(
                "certificate retention",
                format!("the dormant death certificate of {key} was dropped after {age}, not {least}"),
            )
        }
    }
}

/// Checks that newly applied updates came after all their dependencies.
fn causes(before: Option<&ReplicaState>, server: &Server) -> Checked {
    let Some(now) = gossip(server).and_then(EpidemicGossip::updates) else { return Ok(()) };
    let before = before.and_then(|before| before.applied.as_ref());
    for (replica, count) in now.applied().iter() {
        for count in before.map_or(0, |before| before.get(replica)) + 1..=count {
            let item = now.get(Dot { replica, count });
            check(
                item.is_some_and(|item| item.deps.as_ref().is_some_and(|deps| now.applied().has_seen(deps))),
                "causal delivery",
                || format!("update {count} of {replica} was applied before its dependencies"),
            )?;
        }
    }
    Ok(())
}

/// Checks that rumors stay removed until their key changes.
fn rumors(before: Option<&ReplicaState>, server: &Server) -> Checked {
    let old = before.and_then(|before| before.rumors.as_ref());
    let (Some(old), Some(new)) = (old, gossip(server).map(EpidemicGossip::rumors)) else { return Ok(()) };
    if old == new {
        return Ok(());
    }
    for key in old.keys() {
        check(new.get(key) >= old.get(key), "removed rumors stay removed", || {
            format!("the rumor of {key} is gone, or is older than before")
        })?;
    }
    Ok(())
}

/// Returns the values of a server, if it merges them.
fn lattice_of(server: &Server) -> Option<&LatticeKVSCore> {
    let StorageRef::Lattice(store) = server.storage() else { return None };
    (store as &dyn Any).downcast_ref()
}
