//! Checks deletions and their death certificates (tombstones).
//!
//! If certificates are set to expire, every replica first keeps a certificate until it reaches a minimum age. After
//! that, only a few replicas, its *retention sites*, keep a *dormant* copy, which becomes active again if an older
//! value shows up. The checks make sure that no certificate is dropped early, and that no deleted value returns while a
//! certificate should exist.

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::disk::{Disk, WriteNumber};
use kvs_process::model::{HybridTimestamp, Key, ReplicaId, RequestId, StoredCrdt};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{InvariantResult, ObservedStep, check, violated, violated_at};
use kvs_process::time::Time;

use super::replica::{ReplicaState, gossip, has_moved_away, lattice_of};
use crate::crdt::{DeathCertificate, LastWriteWins, certificate_of};
use crate::gossip::{Certificates, Dormant, EpidemicGossip, GossipConfig};
use crate::server::DirectServer;
use crate::sharding::Ownership;
use crate::storage::LatticeKVSCore;
use crate::stores::shared_invariants::sharding;

/// Orders the writes of a last-write-wins register: the greater rank wins.
type WriteRank = (HybridTimestamp, ReplicaId);

#[derive(Clone, Default)]
pub(super) struct CertificateChecks {
    /// How long certificates must be kept. `None` turns off the checks that concern expiry.
    retention: Option<Certificates>,
    /// Whether a server executes each request only once between two crashes.
    has_dedupe: bool,
    has_journal: bool,
    /// The latest deletion of each key.
    deleted: SortedMap<Key, LatestDeletion>,
    /// The deletions whose death certificates are gone, because every replica that was to keep a copy has lost it in a
    /// crash.
    forgotten: SortedMap<Key, WriteRank>,
    /// The delete requests that each server has received for each key. Each is paired with the server's number of
    /// crashes, because a restarted server may execute a request again.
    delete_requests: SortedMap<(NodeId, Key), SortedSet<(RequestId, u32)>>,
    /// The timestamps that each server has given to deletions of each key.
    deletion_timestamps: SortedMap<(NodeId, Key), SortedSet<WriteRank>>,
    crash_counts: SortedMap<NodeId, u32>,
    /// The certificates that each retention site has written to its journal.
    journaled: SortedMap<(NodeId, Key), JournaledCertificate>,
    /// The last disk write of each server that survived its latest crash.
    last_durable_write: SortedMap<NodeId, WriteNumber>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct LatestDeletion {
    rank: WriteRank,
    /// When the dormant certificate expires, after which older values may return.
    expires_at: Time,
}

#[derive(Clone)]
struct JournaledCertificate {
    /// The disk write that stored the certificate. The certificate survives a crash if this write does.
    write: WriteNumber,
    expires_at: Time,
}

impl CertificateChecks {
    pub(super) fn new(gossip: &GossipConfig, config: &ClusterConfig) -> Self {
        // Without anti-entropy, replicas may never notice that a deleted value has reappeared.
        let checks_expiry = gossip.anti_entropy && gossip.certificates.is_limited();
        Self {
            retention: checks_expiry.then(|| gossip.certificates.clone()),
            has_dedupe: config.server.dedupe,
            has_journal: config.server.journal,
            ..Self::default()
        }
    }

    /// Returns the rank of a key's latest deletion. Deletions are only tracked if certificates expire.
    pub(super) fn latest_deletion(&self, key: &Key) -> Option<WriteRank> {
        self.deleted.get(key).map(|deletion| deletion.rank)
    }

    pub(super) fn count_crash(&mut self, node: NodeId) {
        *self.crash_counts.entry(node).or_default() += 1;
    }

    pub(super) fn record_delete_request(&mut self, server: NodeId, key: &Key, id: RequestId) {
        let crashes = self.crash_counts.get(&server).copied().unwrap_or(0);
        self.delete_requests
            .entry((server, key.clone()))
            .or_default()
            .insert((id, crashes));
    }

    /// Updates the latest deletion of `key` if its new value is a death certificate.
    pub(super) fn record_deletion(&mut self, key: &Key, new: &StoredCrdt) {
        if let Some(retention) = &self.retention
            && let Some(lww) = new.get::<LastWriteWins>()
            && let Some(certificate) = certificate_of(new)
        {
            let deletion = LatestDeletion {
                rank: lww.rank(),
                expires_at: certificate.activated + retention.lifetime(),
            };
            let latest = self.deleted.entry(key.clone()).or_insert(deletion);
            *latest = deletion.max(*latest);
        }
    }

    /// Records which deletions have lost their last death certificate in the crash of `node`. `before` is the node's
    /// state before the crash, and `survivors` are the servers that are still up.
    pub(super) fn record_losses(
        &mut self,
        node: NodeId,
        before: Option<&ReplicaState>,
        disk: &Disk,
        survivors: &[(NodeId, &Server)],
    ) {
        self.last_durable_write.insert(node, disk.last_write());
        for (key, deletion) in &self.deleted {
            if survivors
                .iter()
                .any(|(other, server)| retains_certificate(*other, server, key))
            {
                continue;
            }
            let will_recover = self.has_journal
                && before.is_some_and(|before| DirectServer::retains_tombstone_on_disk(&before.store, disk, key, node));
            if !will_recover {
                self.forgotten.insert(key.clone(), deletion.rank);
            }
        }
    }

    /// Checks that a server creates no more deletion timestamps than it has received delete requests. This catches a
    /// server that gives an old death certificate a new timestamp, which would wrongly delete the writes made in
    /// between.
    pub(super) fn check_timestamp(&mut self, key: &Key, new: &StoredCrdt) -> InvariantResult {
        let Some(lww) = new.get::<LastWriteWins>() else {
            return Ok(());
        };
        // Without deduplication, each retry of a delete rightly gets a timestamp of its own.
        if certificate_of(new).is_none() || !self.has_dedupe {
            return Ok(());
        }

        let origin = (lww.replica.node, key.clone());
        let deletes = self.delete_requests.get(&origin).map_or(0, SortedSet::len);
        let timestamps = self.deletion_timestamps.entry(origin).or_default();
        timestamps.insert(lww.rank());

        let count = timestamps.len();
        check(count <= deletes, "deletion timestamps", || {
            let time = lww.time;
            format!(
                "clients deleted {key} {deletes} times at one server, which made {count} timestamps, such as {time}"
            )
        })
    }

    /// Checks that a certificate that a replica has removed from its store had reached the minimum age.
    pub(super) fn check_expired(&self, key: &Key, certificate: &DeathCertificate, now: Time) -> InvariantResult {
        let Some(retention) = &self.retention else {
            return Ok(());
        };
        let age = now.since(certificate.activated);
        check(age >= retention.age, "certificate retention", || {
            format!(
                "the death certificate of {key} was dropped after {age}, not {}",
                retention.age
            )
        })
    }

    /// Checks that a retention site keeps each certificate dormant until it expires, awakens, or moves to another
    /// shard.
    pub(super) fn check_dormant(
        &self,
        node: NodeId,
        before: &ReplicaState,
        server: &Server,
        store: &LatticeKVSCore,
        now: Time,
    ) -> InvariantResult {
        let Some(retention) = &self.retention else {
            return Ok(());
        };
        let Some(dormant) = gossip(server).map(EpidemicGossip::dormant) else {
            return Ok(());
        };
        if before.store == *store && before.dormant == *dormant {
            return Ok(());
        }

        check_awakened(&before.dormant, dormant, store, retention, now)?;

        let retained = active_certificates(&before.store)
            .filter(|(_, certificate)| is_retention_site(certificate, node))
            .chain(dormant_certificates(&before.dormant));
        for (key, certificate) in retained {
            if knows_key(store, dormant, key) || has_moved_away(server, key) {
                continue;
            }
            let age = now.since(certificate.activated);
            check(age >= retention.lifetime(), "certificate retention", || {
                format!(
                    "the dormant death certificate of {key} was dropped after {age}, not {}",
                    retention.lifetime()
                )
            })?;
        }
        Ok(())
    }

    /// Tracks the certificates in a retention site's journal, and checks that it recovers them after a crash.
    pub(super) fn check_journal(
        &mut self,
        step: &ObservedStep<'_>,
        server: &Server,
        store: &LatticeKVSCore,
        now: Time,
    ) -> InvariantResult {
        if !self.has_journal {
            return Ok(());
        }
        let Some(retention) = &self.retention else {
            return Ok(());
        };
        let Some(dormant) = gossip(server).map(EpidemicGossip::dormant) else {
            return Ok(());
        };
        let node = step.node;

        if step.has_started {
            self.check_recovered(step, server, store, dormant, now)?;
            // The crash may have undone some of the recorded writes, so start over from what the server has now.
            self.journaled.retain(|(site, _), _| *site != node);
        } else {
            self.journaled
                .retain(|(site, key), _| *site != node || knows_key(store, dormant, key));
        }

        let write = step.cluster.disk(node).last_write();
        for (key, certificate) in active_certificates(store).chain(dormant_certificates(dormant)) {
            if is_retention_site(certificate, node) {
                let expires_at = certificate.activated + retention.lifetime();
                self.journaled
                    .entry((node, key.clone()))
                    .or_insert(JournaledCertificate { write, expires_at });
            }
        }
        Ok(())
    }

    /// Checks that a restarted server still has the unexpired certificates that had reached its disk before the crash.
    fn check_recovered(
        &self,
        step: &ObservedStep<'_>,
        server: &Server,
        store: &LatticeKVSCore,
        dormant: &Dormant,
        now: Time,
    ) -> InvariantResult {
        let durable = self.last_durable_write.get(&step.node).copied().unwrap_or_default();
        // If the write numbers have started over, the disk was replaced while the server was down.
        if step.cluster.disk(step.node).last_write() < durable {
            return Ok(());
        }

        for ((_, key), certificate) in self.journaled.iter().filter(|((site, _), _)| *site == step.node) {
            let owns_key = sharding(server).is_none_or(|sharding| sharding.ownership(key) == Ownership::Here);
            let must_exist = owns_key && certificate.write <= durable && now < certificate.expires_at;
            if must_exist && !knows_key(store, dormant, key) {
                return violated(
                    "certificate retention",
                    format!("the death certificate of {key} was on its disk, and is gone after a crash"),
                );
            }
        }
        Ok(())
    }

    /// Checks that no deleted value has reappeared while a certificate should prevent it.
    pub(super) fn check_no_resurrection(&self, store: &LatticeKVSCore, now: Time) -> InvariantResult {
        for (key, deletion) in &self.deleted {
            let is_forgotten = self
                .forgotten
                .get(key)
                .is_some_and(|forgotten| *forgotten >= deletion.rank);
            if is_forgotten || now >= deletion.expires_at {
                continue;
            }
            let Some(lww) = store.get(key).and_then(StoredCrdt::get::<LastWriteWins>) else {
                continue;
            };
            if lww.certificate().is_none() && lww.rank() < deletion.rank {
                let (time, _) = deletion.rank;
                let what = format!("{key} was deleted at {time}, but an older value has reappeared");
                return violated_at("no resurrection", NodeId(0), what);
            }
        }
        Ok(())
    }
}

/// Checks that a dormant death certificate has its age reset when it moves back into the `store`. Otherwise it would
/// expire again before it could spread.
fn check_awakened(
    before: &Dormant,
    after: &Dormant,
    store: &LatticeKVSCore,
    retention: &Certificates,
    now: Time,
) -> InvariantResult {
    for key in before.keys().filter(|key| after.get(key).is_none()) {
        let Some(awakened) = store.get(key).and_then(certificate_of) else {
            continue;
        };
        check(
            now.since(awakened.activated) < retention.age,
            "certificate retention",
            || format!("the death certificate of {key} has awakened, but it would expire at once"),
        )?;
    }
    Ok(())
}

/// Whether a server has a dormant certificate for `key`, or an active one that it will keep dormant later.
fn retains_certificate(node: NodeId, server: &Server, key: &Key) -> bool {
    let Some(store) = lattice_of(server) else { return false };
    let is_dormant = gossip(server).is_some_and(|gossip| gossip.dormant().keys().any(|other| other == key));
    let active = store.get(key).and_then(certificate_of);
    is_dormant || active.is_some_and(|certificate| is_retention_site(certificate, node))
}

/// Whether a replica keeps a death certificate dormant after all others have dropped it.
fn is_retention_site(certificate: &DeathCertificate, node: NodeId) -> bool {
    certificate
        .retained_by
        .as_deref()
        .is_some_and(|sites| sites.contains(&node))
}

/// Whether a replica has a value, an active certificate or a dormant certificate for `key`.
fn knows_key(store: &LatticeKVSCore, dormant: &Dormant, key: &Key) -> bool {
    store.get(key).is_some() || dormant.get(key).is_some()
}

fn active_certificates(store: &LatticeKVSCore) -> impl Iterator<Item = (&Key, &DeathCertificate)> {
    store
        .iter()
        .filter_map(|(key, stored)| Some((key, certificate_of(stored)?)))
}

fn dormant_certificates(dormant: &Dormant) -> impl Iterator<Item = (&Key, &DeathCertificate)> {
    dormant.keys().filter_map(|key| Some((key, dormant.get(key)?)))
}
