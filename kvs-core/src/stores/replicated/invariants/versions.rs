//! Checks the versions that puts create: each version has one value, never returns to a replica that has replaced it,
//! and depends on everything that its client had seen.

use alloc::sync::Arc;
use core::fmt;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::{
    CausalVersion, Dependencies, Dot, HybridTimestamp, Key, ReplicaId, Request, StoredCrdt, Value,
};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{InvariantResult, check, violated};

use crate::crdt::{Causal, LastWriteWins, Siblings};

/// Remembers every version that any replica has stored.
#[derive(Clone, Default)]
pub(super) struct VersionChecks {
    /// The value that each version had at the first replica that stored it.
    values: SortedMap<(Key, VersionId), Value>,
    /// The versions that each replica has replaced since its last crash.
    replaced: SortedMap<NodeId, SortedSet<(Key, VersionId)>>,
    /// The dependencies of each version of a [`Causal`] value.
    causes: SortedMap<(Key, CausalVersion), Arc<Dependencies>>,
}

impl VersionChecks {
    /// Checks that each version in `new` has the same value as on other replicas, and wasn't replaced here before.
    pub(super) fn check_change(
        &mut self,
        node: NodeId,
        key: &Key,
        old: Option<&StoredCrdt>,
        new: &StoredCrdt,
    ) -> InvariantResult {
        let versions = versions_in(new);
        for (version, value) in &versions {
            let known = self
                .values
                .entry((key.clone(), version.clone()))
                .or_insert_with(|| value.clone());
            check(known == value, "unique versions", || {
                format!("{key} = {known} and {key} = {value} have the same version ({version})")
            })?;
        }

        let replaced = self.replaced.entry(node).or_default();
        if let Some(back) = versions
            .keys()
            .find(|version| replaced.contains(&(key.clone(), (*version).clone())))
        {
            return violated(
                "replaced versions stay gone",
                format!("{key}: {back} was replaced here, but has reappeared"),
            );
        }

        let old_versions = old.map(versions_in).unwrap_or_default();
        for version in old_versions
            .into_keys()
            .filter(|version| !versions.contains_key(version))
        {
            replaced.insert((key.clone(), version));
        }
        Ok(())
    }

    /// Records the dependencies of a [`Causal`] value, and checks that its version is newer than all of them.
    pub(super) fn check_causal_order(&mut self, key: &Key, new: &StoredCrdt) -> InvariantResult {
        let Some(causal) = new.get::<Causal>() else {
            return Ok(());
        };
        self.causes
            .entry((key.clone(), causal.version))
            .or_insert_with(|| causal.dependencies.clone());

        for (cause, version) in &causal.dependencies.0 {
            check(version.lamport < causal.version.lamport, "causal version order", || {
                format!(
                    "{key}: version {} is not newer than its dependency {cause}",
                    causal.version
                )
            })?;
        }
        Ok(())
    }

    /// Checks that the versions that a write has created depend on everything that its client had seen. This includes
    /// deletions, because a client that sees a deletion must also see its causes.
    pub(super) fn check_dependencies(&self, request: &Request, created: &Dependencies) -> InvariantResult {
        let Some(seen) = request.seen.versions.as_deref() else {
            return Ok(());
        };
        for (key, version) in &created.0 {
            let Some(causes) = self.causes.get(&(key.clone(), *version)) else {
                continue;
            };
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

    /// Returns the versions in which `key` has had this value.
    pub(super) fn with_value(&self, key: &Key, value: &Value) -> impl Iterator<Item = &VersionId> {
        self.values
            .iter()
            .filter(move |((other, _), written)| other == key && *written == value)
            .map(|((_, version), _)| version)
    }

    /// Allows all replaced versions to reappear at a replica, because it has crashed.
    pub(super) fn forget_replica(&mut self, node: NodeId) {
        self.replaced.remove(&node);
    }

    /// Allows the replaced versions of a key to reappear at a replica, because it no longer stores the key.
    pub(super) fn forget_key(&mut self, node: NodeId, key: &Key) {
        if let Some(replaced) = self.replaced.get_mut(&node) {
            replaced.retain(|(other, _)| other != key);
        }
    }
}

/// Identifies a version of a key. Each type of register has its own way to do that.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum VersionId {
    /// In [`Siblings`]: the replica that took the write, and its count of writes.
    Dot(Dot),
    /// In [`LastWriteWins`]: the timestamp, with the replica to break ties.
    Stamp(HybridTimestamp, ReplicaId),
    /// In [`Causal`]: the version that other writes name as their dependency.
    Causal(CausalVersion),
    /// In types without versions: the value itself.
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

/// Returns the versions that a stored value contains.
fn versions_in(stored: &StoredCrdt) -> SortedMap<VersionId, Value> {
    if let Some(register) = stored.get::<Siblings>() {
        return register
            .versions()
            .map(|(dot, value)| (VersionId::Dot(dot), value.clone()))
            .collect();
    }
    let id = |value: &Value| match (stored.get::<LastWriteWins>(), stored.version()) {
        (Some(lww), _) => VersionId::Stamp(lww.time, lww.replica),
        (_, Some(version)) => VersionId::Causal(version),
        _ => VersionId::Value(value.clone()),
    };
    stored.values().into_iter().map(|value| (id(&value), value)).collect()
}
