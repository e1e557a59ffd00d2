//! Invariants of the [versioned store](super), in which each put names the version that it replaces. A put is
//! *confirmed* once it is reported as successful, by the server in its reply or by the client library to its caller.
//!
//! - **consecutive versions**: the versions of a key go 1, 2, 3, … without gaps between two crashes, and no key
//!   disappears.
//! - **one put per version**: if several puts expect the same version of a key, at most one is confirmed. This holds
//!   both for the server's replies and for the outcomes that clients report.
//! - **versions count puts** (when quiet): a key's version number equals the number of its confirmed puts, plus at most
//!   the number of puts with an unknown outcome.
//! - **confirmed puts on disk** (with an engine on disk): a confirmed put is on disk.
//! - **durable versions** (with an engine on disk): the writes that survive a crash are a prefix of all writes, and
//!   include every write that a client has seen.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{
    KVSOperation, KVSResponse, KVStoreError, Key, Outcome, Request, Response, Version, Versioned,
};
use kvs_process::process::{NodeId, Server};
use kvs_process::status::StorageRef;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, RunFacts, WorldEvent, check, violated, violated_at,
};

use crate::stores::shared_invariants::{after_power_loss, format_entries};
use crate::stores::versioned::VersionedOptions;
use crate::stores::versioned::storage::KeyValueServer;

type VersionMap = SortedMap<Key, Versioned>;

/// Checks the invariants of one server. In a sharded store, each server has its own instance.
#[derive(Clone)]
pub(super) struct VersionedInvariants {
    server: NodeId,
    options: VersionedOptions,
    /// The server's data after the last step.
    stored: VersionMap,
    /// Every write that took effect and was not lost since, oldest first.
    writes: Vec<(Key, Versioned)>,
    /// How many of the first `writes` must survive a crash, because the server has sent replies that depend on them.
    required_writes: usize,
    /// The number of crashes so far.
    crashes: u32,
    /// Whether the server has crashed, and its recovered state has yet to be checked.
    is_recovering: bool,
    /// The versions that replies have revealed in the current step.
    revealed: Vec<RevealedVersion>,
    /// How many puts the server has confirmed for each replaced version.
    confirmed_by_server: SortedMap<ReplacedVersion, u32>,
    /// How many puts clients have reported as successful for each replaced version.
    confirmed_to_clients: SortedMap<(Key, Version), u32>,
    /// The number of puts of each key that clients know to have succeeded.
    successful_puts: SortedMap<Key, u64>,
    /// The number of puts of each key whose outcome is unknown to their clients.
    uncertain_puts: SortedMap<Key, u64>,
}

/// A version that the server has mentioned in a reply, so that a client may know of it.
#[derive(Clone)]
struct RevealedVersion {
    key: Key,
    version: Version,
    /// Whether the reply confirms the put that created this version.
    confirms_put: bool,
}

/// The version that a successful put has replaced.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct ReplacedVersion {
    /// How many crashes had wiped the store before. Versions start over after each of them.
    resets: u32,
    key: Key,
    version: Version,
}

impl Invariant for VersionedInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::Crashed { .. } => {
                self.crashes += 1;
                self.is_recovering = true;
                self.revealed.clear();
                Ok(())
            }
            WorldEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } => match facts.requests.get(&returned.id) {
                Some(request) => self.check_outcome(request, &returned.outcome),
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }

    fn on_reply(&mut self, _server: NodeId, request: &Request, response: &Arc<Response>) -> InvariantResult {
        self.check_reply(request, &response.result)
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        self.check_store(cluster).map_err(|violated| violated.at(self.server))
    }

    fn when_quiet(&self, _cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        self.check_put_counts()
    }
}

impl VersionedInvariants {
    pub(super) fn new(server: NodeId, options: VersionedOptions) -> Self {
        Self {
            server,
            options,
            stored: VersionMap::new(),
            writes: Vec::new(),
            required_writes: 0,
            crashes: 0,
            is_recovering: false,
            revealed: Vec::new(),
            confirmed_by_server: SortedMap::new(),
            confirmed_to_clients: SortedMap::new(),
            successful_puts: SortedMap::new(),
            uncertain_puts: SortedMap::new(),
        }
    }

    fn is_durable(&self) -> bool {
        self.options.is_persistent()
    }

    /// Whether a crash has reset the versions, so that they no longer count all puts.
    fn has_reset_versions(&self) -> bool {
        self.crashes > 0 && !self.is_durable()
    }

    /// Records the version that a reply reveals, and checks that the server confirms only one put per version.
    fn check_reply(&mut self, request: &Request, result: &KVSResponse) -> InvariantResult {
        let Some(key) = request.op.key() else { return Ok(()) };
        match (&request.op, result) {
            (KVSOperation::PutIf(_, _, named), KVSResponse::PutAt(version)) => {
                self.revealed.push(RevealedVersion {
                    key: key.clone(),
                    version: *version,
                    confirms_put: true,
                });
                let resets = if self.is_durable() { 0 } else { self.crashes };
                let replaced = ReplacedVersion {
                    resets,
                    key: key.clone(),
                    version: *named,
                };
                let puts = self.confirmed_by_server.entry(replaced).or_default();
                *puts += 1;
                if *puts > 1 {
                    return violated(
                        "one put per version",
                        format!(
                            "{} is confirmed, but another put of v{named} was already confirmed",
                            request.op
                        ),
                    );
                }
            }
            (
                _,
                KVSResponse::GetAt(Versioned { version, .. })
                | KVSResponse::Refused(KVStoreError::VersionMismatch { actual: version, .. }),
            ) => {
                self.revealed.push(RevealedVersion {
                    key: key.clone(),
                    version: *version,
                    confirms_put: false,
                });
            }
            _ => {}
        }
        Ok(())
    }

    /// Counts the outcome that a client reports, and checks that only one put per version is reported as successful.
    fn check_outcome(&mut self, request: &Request, outcome: &Outcome) -> InvariantResult {
        let KVSOperation::PutIf(key, _, named) = &request.op else {
            return Ok(());
        };
        match outcome {
            // Skip keys for which this server has never confirmed a put: they may belong to another shard.
            Outcome::Ok(_) if !self.confirmed_by_server.keys().any(|replaced| replaced.key == *key) => {}
            Outcome::Ok(KVSResponse::PutAt(_)) => {
                *self.successful_puts.entry(key.clone()).or_default() += 1;
                let puts = self.confirmed_to_clients.entry((key.clone(), *named)).or_default();
                *puts += 1;
                check(*puts <= 1 || self.has_reset_versions(), "one put per version", || {
                    format!(
                        "a client got a confirmation of {}, but another put of v{named} was already confirmed",
                        request.op
                    )
                })?;
            }
            Outcome::Maybe | Outcome::MaybeClosed => *self.uncertain_puts.entry(key.clone()).or_default() += 1,
            Outcome::Ok(_) | Outcome::Unavailable => {}
        }
        Ok(())
    }

    fn check_store(&mut self, cluster: &dyn ClusterView) -> InvariantResult {
        if cluster.is_up(self.server)
            && let Some(StorageRef::Versioned(store)) = cluster.server(self.server).map(Server::storage)
        {
            if self.is_recovering {
                self.is_recovering = false;
                self.on_recovery(store)?;
            }
            self.check_versions(store)?;
        }
        // Check the replies last, because one can mention a write that `check_versions` has only just recorded.
        self.check_revealed(cluster)
    }

    /// Records which writes the replies of this step depend on, and checks that the confirmed puts are on disk.
    fn check_revealed(&mut self, cluster: &dyn ClusterView) -> InvariantResult {
        for RevealedVersion {
            key,
            version,
            confirms_put,
        } in core::mem::take(&mut self.revealed)
        {
            // Once a client may have seen a version, that write and all earlier ones must survive a crash.
            let index = self
                .writes
                .iter()
                .rposition(|(written, value)| *written == key && value.version == version);
            if let Some(index) = index {
                self.required_writes = self.required_writes.max(index + 1);
            }
            if confirms_put && self.is_durable() && !self.is_on_disk(cluster, &key, version) {
                return violated(
                    "confirmed puts on disk",
                    format!("{key} v{version} is confirmed, but not on disk"),
                );
            }
        }
        Ok(())
    }

    /// Whether the server would have this version or a newer one if it crashed now.
    fn is_on_disk(&self, cluster: &dyn ClusterView, key: &Key, version: Version) -> bool {
        let mut disk = after_power_loss(cluster.disk(self.server));
        match KeyValueServer::open(&self.options, &mut disk, self.crashes + 1) {
            Ok(store) => store
                .values()
                .get(key)
                .is_some_and(|versioned| versioned.version >= version),
            // Failing to open is only acceptable if the simulator has damaged the disk.
            Err(_) => disk.has_rotted(),
        }
    }

    /// Checks that the versions of each key count 1, 2, 3, …, and records each new version as a write.
    fn check_versions(&mut self, store: &VersionMap) -> InvariantResult {
        if *store == self.stored {
            return Ok(());
        }

        for (key, now) in store {
            let before = self.stored.get(key);
            if before == Some(now) {
                continue;
            }
            let is_next = match before {
                Some(before) => now.version == before.version.next(),
                None => now.version.number == 1,
            };
            if !is_next {
                let before = before.map_or_else(|| String::from("nothing"), |before| format!("{before}"));
                return violated("consecutive versions", format!("{key} was {before}, and is now {now}"));
            }
            self.writes.push((key.clone(), now.clone()));
        }

        if let Some(gone) = self.stored.keys().find(|key| !store.contains_key(*key)) {
            return violated(
                "consecutive versions",
                format!("{gone} is gone, although no client can delete keys"),
            );
        }
        self.stored = store.clone();
        Ok(())
    }

    /// Checks the state that the server has recovered after a crash, and stops tracking the lost writes. With an engine
    /// on disk, the surviving writes must be a prefix of all writes, and include every write that a reply has
    /// mentioned.
    fn on_recovery(&mut self, store: &VersionMap) -> InvariantResult {
        let kept = if self.is_durable() {
            self.surviving_writes(store)
        } else {
            Some(0)
        };
        let Some(kept) = kept else {
            let what = format!(
                "after a crash, the server holds {}, not the result of its first {} to {} writes",
                format_entries(store),
                self.required_writes,
                self.writes.len()
            );
            return violated("durable versions", what);
        };

        self.writes.truncate(kept);
        self.required_writes = self.required_writes.min(kept);
        self.stored = store.clone();
        Ok(())
    }

    /// Returns how many writes survived a crash: the length of the longest prefix of `writes` that results in `store`.
    /// Returns `None` if there is no such prefix, or if it is shorter than `required_writes`.
    fn surviving_writes(&self, store: &VersionMap) -> Option<usize> {
        let mut map = VersionMap::new();
        let mut longest = store.is_empty().then_some(0);
        for (length, (key, versioned)) in (1..).zip(&self.writes) {
            map.insert(key.clone(), versioned.clone());
            if map == *store {
                longest = Some(length);
            }
        }
        longest.filter(|length| *length >= self.required_writes)
    }

    /// Checks that each key's version lies between the number of puts that certainly succeeded and the number that may
    /// have succeeded.
    fn check_put_counts(&self) -> InvariantResult {
        if self.has_reset_versions() {
            return Ok(());
        }
        let count = |counts: &SortedMap<Key, u64>, key: &Key| counts.get(key).copied().unwrap_or(0);
        for key in self.stored.keys().chain(self.successful_puts.keys()) {
            let version = self.stored.get(key).map_or(0, |versioned| versioned.version.number);
            let succeeded = count(&self.successful_puts, key);
            let unknown = count(&self.uncertain_puts, key);
            if version < succeeded || version > succeeded + unknown {
                let what = format!(
                    "{key} is v{version}, after {succeeded} puts that succeeded and {unknown} that may have succeeded"
                );
                return violated_at("versions count puts", self.server, what);
            }
        }
        Ok(())
    }
}
