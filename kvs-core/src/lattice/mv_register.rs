//! A register that keeps concurrent writes side by side, and leaves the choice between them to the client.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{RequestId, Sender};
use serde::{Deserialize, Serialize};

use super::{Dot, MapUnion, Max, Merge, ReplicaId, VectorClock};

/// A multi-value register: it keeps all values that no other write has replaced.
///
/// A write replaces only the values that its client had read or written. Concurrent writes are kept side by side
/// (siblings). The context remembers every write seen, so that a replaced or deleted value never comes back. This
/// combines the optimized observed-remove set of Bieniusa et al. 2012 with the dotted version vectors of Preguiça et
/// al. 2010.
///
/// The register also tracks request IDs, so that each write replaces all earlier writes of the same client, on any
/// replica. (A client runs one operation at a time, so its writes are never concurrent.) A vector clock can't express
/// this: a clock that covers a replica's second write also covers its first, which may be another client's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MvRegister<T> {
    /// The current values, by the ID that the writing replica assigned.
    versions: SortedMap<Dot, Sibling<T>>,
    /// All writes seen so far. A write that is covered here but is missing from `versions` has been replaced.
    context: VectorClock,
    /// For each client, the ID of its oldest request whose write may still be current. All of that client's earlier
    /// writes have been replaced.
    standing: MapUnion<Sender, Max<RequestId>>,
}

/// One of the concurrent values of a register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Sibling<T> {
    value: T,
    /// The client request that wrote the value, if known.
    by: Option<RequestId>,
}

impl<T> Default for MvRegister<T> {
    fn default() -> Self {
        Self {
            versions: SortedMap::new(),
            context: VectorClock::default(),
            standing: MapUnion::default(),
        }
    }
}

impl<T: Clone> MvRegister<T> {
    /// Writes a value. Replaces the values that the writer had read and, if `by` is given, all earlier values of the
    /// same client.
    ///
    /// `by` is the client's request. If the register has already seen a write of that request, a retry doesn't add the
    /// value a second time.
    pub fn put(&mut self, replica: ReplicaId, value: T, read: &VectorClock, by: Option<RequestId>) {
        self.delete(read, by);

        let is_stored = |id| self.versions.values().any(|version| version.by == Some(id));
        if by.is_some_and(|id| self.has_replaced(id) || is_stored(id)) {
            return;
        }

        let count = self.context.bump(replica);
        self.versions.insert(Dot { replica, count }, Sibling { value, by });
    }

    /// Removes the values that the writer had read and, if `by` is given, all earlier values of the same client.
    pub fn delete(&mut self, read: &VectorClock, by: Option<RequestId>) {
        let removed: Vec<_> = self.versions.extract_if(|dot, _| read.covers(*dot)).collect();
        for (_, sibling) in &removed {
            // Another replica may have executed a retry of the same request as a separate write, for example after a
            // crash. Mark the request itself as replaced, so that the retry's value is removed, too.
            if let Some(id) = sibling.by {
                self.replace_writes_before(RequestId {
                    sequence: id.sequence.saturating_add(1),
                    ..id
                });
            }
        }
        if let Some(id) = by {
            self.replace_writes_before(id);
        }

        self.context.merge(read);
        self.drop_replaced();
    }

    /// Returns the values, each with the ID of its write.
    pub fn versions(&self) -> impl Iterator<Item = (Dot, &T)> {
        self.versions.iter().map(|(dot, version)| (*dot, &version.value))
    }

    /// Returns the request that has written a current value, if it is known.
    pub(crate) fn request_of(&self, dot: Dot) -> Option<RequestId> {
        self.versions.get(&dot)?.by
    }

    /// Returns the clock of all writes seen.
    pub fn context(&self) -> &VectorClock {
        &self.context
    }

    /// Marks as replaced every write that the same client made before the request `id`.
    fn replace_writes_before(&mut self, id: RequestId) {
        let first_valid = self.standing.0.entry(id.client.sender()).or_insert(Max(id));
        first_valid.merge(&Max(id));
    }

    fn has_replaced(&self, id: RequestId) -> bool {
        self.standing
            .0
            .get(&id.client.sender())
            .is_some_and(|Max(first)| id < *first)
    }

    fn drop_replaced(&mut self) {
        let mut versions = core::mem::take(&mut self.versions);
        versions.retain(|_, version| !version.by.is_some_and(|id| self.has_replaced(id)));
        self.versions = versions;
    }
}

impl<T: Clone + PartialEq> Merge for MvRegister<T> {
    fn merge(&mut self, other: &Self) -> bool {
        let old_len = self.versions.len();

        let is_replaced_by_other = |dot: Dot| other.context.covers(dot) && !other.versions.contains_key(&dot);
        self.versions.retain(|dot, _| !is_replaced_by_other(*dot));
        for (dot, version) in &other.versions {
            if !self.context.covers(*dot) {
                self.versions.insert(*dot, version.clone());
            }
        }

        let context_changed = self.context.merge(&other.context);
        let standing_changed = self.standing.merge(&other.standing);
        self.drop_replaced();

        // There is no need to compare the values themselves. Adding a value always changes the context, and if none was
        // added, any removal changes their count.
        context_changed || standing_changed || self.versions.len() != old_len
    }
}

#[cfg(test)]
mod tests {
    use kvs_process::model::ClientId;
    use kvs_process::process::NodeId;

    use super::*;

    fn replica(node: u32, incarnation: u32) -> ReplicaId {
        ReplicaId {
            node: NodeId(node),
            incarnation,
            epoch: 0,
        }
    }

    fn values<T: Clone>(register: &MvRegister<T>) -> Vec<T> {
        register.versions().map(|(_, value)| value.clone()).collect()
    }

    #[test]
    fn replaced_values_never_reappear_in_any_merge_order() {
        let a = replica(0, 0);
        let b = replica(1, 0);
        let mut x = MvRegister::default();
        let mut y = MvRegister::default();

        x.put(a, 'x', &VectorClock::default(), None);
        y.put(b, 'y', &VectorClock::default(), None);
        let mut z = x.clone();
        z.put(a, 'z', x.context(), None);

        for order in [[&x, &y, &z], [&x, &z, &y], [&z, &x, &y]] {
            let mut register = MvRegister::default();
            for state in order {
                register.merge(state);
            }
            assert_eq!(values(&register), ['z', 'y']);
        }
    }

    #[test]
    fn blind_writes_add_siblings_and_informed_writes_replace_them() {
        let a = replica(0, 0);
        let mut register = MvRegister::default();
        register.put(a, 1, &VectorClock::default(), None);
        register.put(a, 2, &VectorClock::default(), None);
        assert_eq!(values(&register), [1, 2]);
        let read = register.context().clone();
        register.put(a, 3, &read, None);
        assert_eq!(values(&register), [3]);
        let read = register.context().clone();
        register.delete(&read, None);
        assert!(values(&register).is_empty());
        assert!(!register.context().is_empty());
    }

    /// Returns the given request of a client. The client starts a new session after its second request.
    fn request(client: u32, number: u32) -> Option<RequestId> {
        let (session, sequence) = if number > 2 { (1, number - 2) } else { (0, number) };
        Some(RequestId {
            client: ClientId {
                node: NodeId(client),
                session,
            },
            sequence,
        })
    }

    fn merged<T: Clone + PartialEq>(states: &[&MvRegister<T>]) -> Vec<T> {
        let mut register = MvRegister::default();
        for state in states {
            register.merge(state);
        }
        values(&register)
    }

    #[test]
    fn clients_replace_only_their_own_writes_at_any_replica() {
        let a = replica(0, 0);
        let b = replica(1, 0);
        let nothing = VectorClock::default();
        let mut x = MvRegister::default();
        let mut y = MvRegister::default();

        // Another client writes first on the same replica, so a context that covers the second write would also cover
        // the first.
        x.put(a, "other", &nothing, request(8, 1));
        x.put(a, "first", &nothing, request(9, 1));
        y.put(b, "second", &nothing, request(9, 2));
        assert_eq!(merged(&[&x, &y]), vec!["other", "second"]);
        assert_eq!(merged(&[&y, &x]), vec!["other", "second"]);

        y.delete(&nothing, request(9, 3));
        assert_eq!(merged(&[&x, &y]), vec!["other"]);
        assert_eq!(merged(&[&y, &x]), vec!["other"]);
    }

    #[test]
    fn duplicate_requests_count_as_one_write() {
        let a = replica(0, 0);
        let a_again = replica(0, 1);
        let b = replica(1, 0);
        let nothing = VectorClock::default();
        let mut before = MvRegister::default();
        let mut after = MvRegister::default();

        before.put(a, 1, &nothing, request(9, 1));
        let mut copy = before.clone();
        copy.put(b, 1, &nothing, request(9, 1));
        assert_eq!(copy, before);

        // The replica crashes. Then the retry arrives.
        after.put(a_again, 1, &nothing, request(9, 1));

        // Another client reads and deletes the value. The first copy must not come back.
        let read = after.context().clone();
        after.delete(&read, request(8, 1));
        assert!(merged(&[&before, &after]).is_empty());
        assert!(merged(&[&after, &before]).is_empty());

        after.put(b, 1, &nothing, request(9, 1));
        assert!(values(&after).is_empty());
    }
}
