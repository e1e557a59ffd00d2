//! The part of the [`LiveCheck`](super::LiveCheck) that checks each key separately.
//!
//! [`KeyCheck`] splits every operation into its [`Access`]es to single keys, and passes them to the [`WatchedKey`] of
//! each key. An operation's `index` is its position among all calls of the run.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Bound;

use kvs_check::model::{Access, Modification, Observed, StoreOp};
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::{BatchOperation, ClientId, KVSOperation, Key, Outcome, Request, RequestId};
use kvs_process::store::{ClusterConfig, ConflictResolution, Guarantee};
use kvs_process::time::Time;

use super::key_history::KeyContradiction;
use super::watched_key::{LastWrite, WatchedKey, WriteOrder};
use crate::check::translation::{id, translate_call, translate_reply};
use crate::check::{Anomaly, AnomalyKind, CheckedRun, replicas};

/// Finds wrong reads and lost writes of single keys.
#[derive(Clone)]
pub(super) struct KeyCheck {
    claims: Arc<[Guarantee]>,
    /// Whether the store may evict values to make room.
    evicts: bool,
    /// Whether the values are a user's CRDT, which decides for itself what a put means and what a read returns.
    has_custom_values: bool,
    write_order: WriteOrder,

    /// The number of calls so far, which is also the index of the next operation.
    calls: usize,
    open_operations: SortedMap<RequestId, OpenOperation>,
    keys: SortedMap<Key, Arc<WatchedKey>>,
    pending_clears: Vec<PendingClear>,
    /// The key that was most recently checked for a lost write.
    last_checked_key: Option<Key>,
}

#[derive(Clone)]
struct OpenOperation {
    index: usize,
    request: Arc<Request>,
}

/// An operation that deletes all keys and may still take effect.
#[derive(Clone)]
struct PendingClear {
    index: usize,
    client: ClientId,
}

impl KeyCheck {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        Self {
            claims: config.claims().iter().map(|claim| claim.guarantee).collect(),
            evicts: config.values.evicts(),
            has_custom_values: config.has_custom_crdt(),
            write_order: match config.conflict_resolution() {
                Some(ConflictResolution::LogicalOrder) => WriteOrder::Causal,
                _ => WriteOrder::RealTime,
            },
            calls: 0,
            open_operations: SortedMap::new(),
            keys: SortedMap::new(),
            pending_clears: Vec::new(),
            last_checked_key: None,
        }
    }

    pub(super) fn on_call(&mut self, request: &Arc<Request>) {
        let index = self.calls;
        let client = request.id.client;
        self.calls += 1;
        self.open_operations.insert(
            request.id,
            OpenOperation {
                index,
                request: request.clone(),
            },
        );
        if clears_all(&request.op) {
            self.pending_clears.push(PendingClear { index, client });
        }

        let op = translate_call(&request.op);
        let has_single_key = request.op.key().is_some();
        let put = if has_single_key {
            request.op.puts().first().map(|(_, value)| *value)
        } else {
            None
        };
        let write_order = self.write_order;
        for key in self.keys_of(&request.op) {
            let access = simplified(op.access_to(id(key.as_str())));
            self.watch(&key).on_call(index, client, access, put, write_order);
        }
    }

    /// Records the end of an operation. Returns an anomaly if it is a read with a wrong answer.
    pub(super) fn on_return(&mut self, request: RequestId, outcome: &Outcome, now: Time) -> Option<Anomaly> {
        let OpenOperation { index, request } = self.open_operations.remove(&request)?;
        let anomaly = if request.op.is_write() {
            for key in self.keys_of(&request.op) {
                self.watch(&key).on_write_return(index, outcome);
            }
            None
        } else {
            self.check_read(index, &request.op, outcome, now)
        };
        if *outcome != Outcome::Maybe {
            self.pending_clears.retain(|clear| clear.index != index);
        }
        anomaly
    }

    /// Looks for lost writes among the next `count` keys, and returns the last loss that it finds.
    pub(super) fn check_next_keys(&mut self, count: usize, run: &CheckedRun<'_>) -> Option<Anomaly> {
        // A store that evicts values is allowed to lose them.
        if self.evicts {
            return None;
        }

        let mut anomaly = None;
        for _ in 0..count.min(self.keys.len()) {
            let Some((key, watched)) = self.next_key_to_check() else {
                break;
            };
            let key = key.clone();
            if let Some((index, value)) = watched.last_write.acknowledged()
                && replicas::is_value_lost(run, &key, value)
            {
                // Forget the write, so that its loss is reported only once.
                self.watch(&key).last_write = LastWrite::default();
                anomaly = Some(Anomaly {
                    kind: AnomalyKind::LostWrite,
                    operations: vec![index],
                    subject: index,
                    guarantee: Guarantee::Durability,
                    at: run.world.now(),
                });
            }
            self.last_checked_key = Some(key);
        }
        anomaly
    }

    /// Returns the key after the one that was checked last, wrapping around at the end.
    fn next_key_to_check(&self) -> Option<(&Key, &Arc<WatchedKey>)> {
        let after = self.last_checked_key.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        let mut later_keys = self.keys.range((after, Bound::Unbounded));
        later_keys.next().or_else(|| self.keys.first_key_value())
    }

    /// Returns the state of a key, and starts watching the key if it is new.
    fn watch(&mut self, key: &Key) -> &mut WatchedKey {
        let watched = self.keys.entry(key.clone()).or_insert_with(|| {
            // A `Clear` that is still pending can also delete this new key, so add each one to the key's history as a
            // delete.
            let mut watched = WatchedKey::default();
            let delete = Access {
                key: id(key.as_str()),
                found: Observed::Anything,
                change: Modification::Delete,
            };
            for clear in &self.pending_clears {
                watched.on_call(clear.index, clear.client, delete, None, self.write_order);
            }
            watched.into()
        });
        Arc::make_mut(watched)
    }

    /// Returns the keys that an operation reads or may change. This check ignores `Exists`, the reads in a batch, and
    /// all operations on custom values.
    fn keys_of(&self, op: &KVSOperation) -> SortedSet<Key> {
        let mut keys = SortedSet::new();
        if self.has_custom_values {
            return keys;
        }
        if clears_all(op) {
            keys.extend(self.keys.keys().cloned());
        }
        match op {
            KVSOperation::Exists(_) => {}
            KVSOperation::Batch(commands) => keys.extend(commands.iter().filter_map(BatchOperation::written).cloned()),
            _ => keys.extend(op.keys().iter().cloned()),
        }
        keys
    }

    fn check_read(&mut self, index: usize, op: &KVSOperation, outcome: &Outcome, now: Time) -> Option<Anomaly> {
        let answer = match outcome {
            Outcome::Ok(response) => translate_reply(op, response),
            _ => StoreOp::nothing(),
        };
        let mut anomaly = None;
        for key in self.keys_of(op) {
            let found = simplified(answer.access_to(id(key.as_str()))).found;
            let may_be_evicted = self.evicts && found == Observed::Nothing;
            let history = &mut self.watch(&key).history;
            if !outcome.is_success() || may_be_evicted {
                history.end_without_effect(index);
                continue;
            }

            let Some(contradiction) = history.end_read(index, found) else {
                continue;
            };
            anomaly = Some(Anomaly {
                kind: AnomalyKind::WrongAnswer,
                guarantee: self.guarantee_to_report(&contradiction),
                operations: contradiction.operations,
                subject: index,
                at: now,
            });
        }
        anomaly
    }

    /// Returns the strongest broken guarantee that the store claims, or else the weakest broken guarantee.
    fn guarantee_to_report(&self, contradiction: &KeyContradiction) -> Guarantee {
        let mut broken = Vec::new();
        if contradiction.has_own_write {
            broken.push(Guarantee::ReadYourWrites);
        }
        if contradiction.has_own_read {
            broken.push(Guarantee::MonotonicReads);
        }
        broken.push(Guarantee::Linearizability);

        *broken
            .iter()
            .rfind(|guarantee| self.claims.contains(guarantee))
            .unwrap_or(&broken[0])
    }
}

fn clears_all(op: &KVSOperation) -> bool {
    match op {
        KVSOperation::Clear => true,
        KVSOperation::Batch(commands) => commands.contains(&BatchOperation::Clear),
        _ => false,
    }
}

/// Strips version numbers from an access, and makes a conditional write unconditional. The live check can't judge
/// versions or conditions, because they may depend on operations that it has already forgotten.
fn simplified(mut access: Access) -> Access {
    if access.change != Modification::None {
        access.found = Observed::Anything;
    }
    if let Observed::ValueAt(value, _) = access.found {
        access.found = Observed::Value(value);
    }
    if let Modification::PutAt(value, _) = access.change {
        access.change = Modification::Put(value);
    }
    access
}

#[cfg(test)]
mod tests {
    use crate::check::LiveCheck;
    use crate::schedule::Schedule;

    #[test]
    fn keeps_only_relevant_operations() {
        for text in [
            "zoo local\ntraffic every 20ms keys 3\nrun 100s",
            "zoo replicated\ntraffic every 20ms keys 3\nrun 60s",
        ] {
            let schedule = Schedule::parse(text, &kvs_core::catalog::built_in()).expect("a schedule");
            let mut live = LiveCheck::new(&schedule.config);
            let outcome = schedule.run(&mut live);
            assert!(outcome.history.operations().len() > 1_000, "{text}");
            let kept: usize = live.key_check.keys.values().map(|watched| watched.history.len()).sum();
            assert!((3..30).contains(&kept), "{text}: {kept}");
        }
    }
}
