//! Death certificates (tombstones): how long replicas keep the markers of deleted keys. Demers et al. 1987, section 2.
//!
//! A deletion spreads like any other change. Every replica keeps its death certificate for some time. Then all replicas
//! drop it except a few, its retention sites, which keep it *dormant*. If an older value reaches a retention site, the
//! certificate awakens: it spreads again as if it were new. It keeps its old timestamp, so writes made after the
//! deletion survive.
//!
//! Limitation: a replica that stays disconnected until even the dormant copies have expired can resurrect a deleted
//! value.
//!
//! This file has the options for expiry, and the methods of [`EpidemicGossip`] that implement it.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{Key, StoredCrdt};
use kvs_process::options::{Condition, GOSSIP, SAFETY, choices, options};
use kvs_process::process::{Context, Mark, NodeId, Protocol, StoreContext};
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use super::message::{Item, RumorId, Timer};
use super::{Cx, EpidemicGossip};
use crate::crdt::{DeathCertificate, LastWriteWins, LwwContent, certificate_of};
use crate::storage::LatticeKVSCore;

const LIMITED: &[Condition] = &[Condition::Is("certificates", "limited")];

options! {
    /// How long death certificates are kept.
    pub struct Certificates {
        /// How long replicas keep a tombstone, which marks a deleted key: forever, or until it expires. Tombstones can
        /// expire only with last-write-wins timestamps (values=lww).
        #[option(GOSSIP.named("certificates", "Tombstones"))]
        pub kept: Retention = Retention::Forever,
        /// How long every replica keeps a tombstone before it expires.
        // Demers et al. call this period τ1.
        #[option(GOSSIP.named("certificate-age", "Tombstone lifetime").between(1, 3_600_000).only_with(LIMITED))]
        pub age: Span = Span::from_secs(10),
        /// How long a few replicas keep a dormant copy of a tombstone after it expires.
        // Demers et al. call this period τ2.
        #[option(GOSSIP.named("dormant-age", "Dormant tombstone lifetime").between(1, 3_600_000).only_with(LIMITED))]
        pub dormant_age: Span = Span::from_secs(300),
        /// How many replicas keep a dormant copy of an expired tombstone. With 0, a replica that was away can bring
        /// deleted values back.
        #[option(SAFETY.named("retention-sites", "Dormant tombstone copies").between(0, 16).only_with(LIMITED))]
        pub retention_sites: u32 = 2,
    }
}

choices! {
    /// Whether death certificates expire.
    pub enum Retention {
        /// They never expire.
        Forever = ("kept", "Keep forever"),
        /// They expire in two steps.
        Limited = ("limited", "Expire"),
    }
}

impl Certificates {
    /// Whether certificates expire.
    pub fn is_limited(&self) -> bool {
        self.kept == Retention::Limited
    }

    /// Returns the interval between two checks for expired certificates: a quarter of `age`, but at least 1 ms.
    pub(super) fn sweep_interval(&self) -> Span {
        const SWEEPS_PER_AGE: u64 = 4;
        const INTERVAL_MIN: Span = Span::from_ms(1);
        Span::from_us(self.age.as_us() / SWEEPS_PER_AGE).max(INTERVAL_MIN)
    }

    /// Returns how long a certificate survives after its last activation, including the time that it is kept dormant.
    pub fn lifetime(&self) -> Span {
        self.age + self.dormant_age
    }
}

/// Logged when a death certificate expires, and is either dropped or kept as a dormant copy.
pub const DROPPED: Mark = Mark("lets a tombstone expire");
/// Logged when an old value of a deleted key arrives, which makes the key's dormant death certificate spread again.
pub const AWAKENED: Mark = Mark("revives its tombstone, because an older write has turned up");

/// The expired death certificates that a replica still keeps in case an old value of a deleted key shows up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Dormant(SortedMap<Key, LastWriteWins>);

impl Dormant {
    /// Returns the deleted keys.
    pub fn keys(&self) -> impl Iterator<Item = &Key> {
        self.0.keys()
    }

    /// Returns the certificate of a key.
    pub fn get(&self, key: &Key) -> Option<&DeathCertificate> {
        self.0.get(key)?.certificate()
    }
}

impl EpidemicGossip {
    pub(crate) fn dormant(&self) -> &Dormant {
        &self.dormant
    }

    pub(crate) fn restore_dormant(&mut self, dormant: Dormant) {
        self.dormant = dormant;
    }

    /// Chooses the replicas that will keep a dormant copy of a new death certificate after it expires. These are this
    /// replica, which is sure to have the certificate, and randomly chosen others. Returns None if certificates never
    /// expire.
    pub fn draw_retention_sites(&self, cx: &mut Cx<'_>) -> Option<Vec<NodeId>> {
        if !self.config.certificates.is_limited() {
            return None;
        }

        let count = self.config.certificates.retention_sites as usize;
        let mut others: Vec<NodeId> = self.peers.iter().collect();
        let mut sites = if count > 0 { vec![cx.me()] } else { Vec::new() };
        while sites.len() < count && !others.is_empty() {
            let left = u32::try_from(others.len()).unwrap_or(u32::MAX);
            let index = cx.random_below(left) as usize;
            sites.push(others.swap_remove(index));
        }
        sites.sort_unstable();
        Some(sites)
    }

    /// Reactivates a key's dormant death certificate if `item` is older than the deletion, which shows that some
    /// replica has missed the deletion. Returns true in that case, and the caller must then not merge the item.
    pub(super) fn awaken_against<R: Protocol>(
        &mut self,
        item: &Item,
        store: &mut LatticeKVSCore,
        cx: &mut Context<'_, R>,
    ) -> bool {
        let Some(incoming) = item.value.get::<LastWriteWins>() else {
            return false;
        };
        let key = &item.id.key;
        // If the key is in the store, an ordinary merge decides which value wins.
        if store.get(key).is_some() {
            return false;
        }

        if let Some(dormant) = self.dormant.0.get(key)
            && incoming.rank() < dormant.rank()
        {
            let mut certificate = dormant.clone();
            if let LwwContent::Deleted(DeathCertificate { activated, .. }) = &mut certificate.value {
                *activated = cx.wall_clock();
            }
            self.dormant.0.remove(key);
            store.merge(key, &StoredCrdt::new(certificate));
            cx.mark(AWAKENED, 0);
            self.start_rumor(&item.id);
            return true;
        }
        false
    }

    /// Whether `item` is an expired certificate for a key that isn't stored here. It has no value left to delete, so
    /// merging it would only make it spread again.
    pub(super) fn is_obsolete_certificate<R: Protocol>(
        &self,
        item: &Item,
        store: &LatticeKVSCore,
        cx: &Context<'_, R>,
    ) -> bool {
        let Some(certificate) = certificate_of(&item.value) else {
            return false;
        };
        store.get(&item.id.key).is_none() && self.has_expired(certificate, cx.wall_clock())
    }

    /// Moves the dormant certificates of some keys back into the store, so that they can be handed over to another
    /// shard.
    pub(crate) fn awaken_if(&mut self, is_wanted: impl Fn(&Key) -> bool, store: &mut LatticeKVSCore) {
        self.dormant.0.retain(|key, certificate| {
            let stays = !is_wanted(key);
            if !stays {
                store.merge(key, &StoredCrdt::new(certificate.clone()));
            }
            stays
        });
    }

    /// Prepares a value that another shard has handed over. If it is a death certificate that can expire, its lifetime
    /// restarts, and all replicas of this shard are assigned to keep a dormant copy afterward. Other values are
    /// returned unchanged.
    pub(crate) fn renew_certificate<R: Protocol>(&self, stored: StoredCrdt, cx: &Context<'_, R>) -> StoredCrdt {
        let Some(lww) = stored.get::<LastWriteWins>() else {
            return stored;
        };
        let can_expire = lww
            .certificate()
            .is_some_and(|certificate| certificate.retained_by.is_some());
        if !can_expire {
            return stored;
        }

        let mut sites: Vec<NodeId> = self.peers.iter().chain([cx.me()]).collect();
        sites.sort_unstable();
        let certificate = DeathCertificate {
            activated: cx.wall_clock(),
            retained_by: Some(sites.into()),
        };
        StoredCrdt::new(LastWriteWins {
            value: LwwContent::Deleted(certificate),
            ..*lww
        })
    }

    /// Whether a certificate has expired. Its activation time comes from the wall clock of the replica that deleted the
    /// key or last awakened the certificate. A wrong clock drops certificates too early or too late, but delays no
    /// request.
    fn has_expired(&self, certificate: &DeathCertificate, now: Time) -> bool {
        certificate.retained_by.is_some() && now.since(certificate.activated) >= self.config.certificates.age
    }

    /// Removes expired death certificates from the store. If this replica is one of a certificate's retention sites, it
    /// keeps a dormant copy until `dormant_age` has passed too.
    pub(super) fn on_certificate_sweep(&mut self, store: &mut LatticeKVSCore, cx: &mut Cx<'_>) {
        cx.set_timer(Timer::DcSweep, self.config.certificates.sweep_interval());
        let now = cx.wall_clock();

        let expired: Vec<Key> = store
            .iter()
            .filter(|(_, stored)| certificate_of(stored).is_some_and(|certificate| self.has_expired(certificate, now)))
            .map(|(key, _)| key.clone())
            .collect();
        for key in expired {
            self.changes.stop_rumor(&RumorId::of_key(&key));
            let Some(stored) = store.forget(&key) else { continue };
            if let Some(lww) = stored.get::<LastWriteWins>()
                && let Some(certificate) = lww.certificate()
            {
                let sites = certificate.retained_by.as_deref().unwrap_or_default();
                if sites.contains(&cx.me()) {
                    self.dormant.0.insert(key, lww.clone());
                }
                cx.mark(DROPPED, 0);
            }
        }

        let lifetime = self.config.certificates.lifetime();
        self.dormant.0.retain(|_, lww| {
            lww.certificate()
                .is_some_and(|certificate| now.since(certificate.activated) < lifetime)
        });
    }
}
