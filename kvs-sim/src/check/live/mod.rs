//! Finds anomalies while a run goes on, in bounded time per event.
//!
//! [`Judge`](super::Judge) looks at whole histories, and takes longer for longer ones. [`LiveCheck`] keeps for each key
//! only the operations that can still matter, so its memory and its work per operation are bounded. In return, it
//! checks each key separately, and misses anomalies that only show across several keys or in versions.
//!
//! Transactions, sets and counters are exceptions. A reply to them can depend on any earlier request, so the check
//! keeps their whole history.

mod key_history;
mod watched_key;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Bound;

use kvs_check::model::{Access, Modification, Observed, StoreOp};
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::model::{BatchOperation, ClientId, KVSOperation, Key, Outcome, Request, RequestId, Workload};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, ConflictResolution, Guarantee, Names};
use kvs_process::time::Time;

use self::key_history::KeyContradiction;
use self::watched_key::{LastWrite, WatchedKey, WriteOrder};
use super::anomaly::{Anomaly, AnomalyKind};
use super::replies::WrongRead;
use super::run::CheckedRun;
use super::translation::{id, translate_call, translate_reply};
use super::{isolation, replicas};
use crate::world::{Moment, Observer, World};
use crate::{History, HistoryEvent, Input};

/// The number of operations after which transactions are no longer checked, because each check reads the whole history.
const TRANSACTION_OPERATIONS_MAX: usize = 500;

/// Watches a run and reports wrong answers and lost writes as soon as they happen.
#[derive(Clone)]
pub struct LiveCheck {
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
    /// The time of the last call or return.
    last_event: Time,

    /// Set if the store has transactions. Keys are then not checked separately.
    transactions: Option<TransactionCheck>,
    /// Set if the store holds a single object, such as a set or a counter, instead of keys.
    keyless: Option<KeylessCheck>,
    /// An outdated read that becomes an anomaly unless [`Self::look_for_missing_values`] finds a fault to excuse it.
    suspect: Option<WrongRead>,

    found: Option<Anomaly>,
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

#[derive(Clone)]
struct TransactionCheck {
    names: Arc<Names>,
    history: History,
    /// Whether an anomaly was reported. Later checks would only find the same anomaly again.
    has_reported: bool,
}

#[derive(Clone)]
struct KeylessCheck {
    workload: Workload,
    history: History,
}

impl LiveCheck {
    /// Starts watching a run of this store from its beginning.
    pub fn new(config: &ClusterConfig) -> Self {
        let workload = config.workload();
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
            last_event: Time::ZERO,
            transactions: config.has_transactions().then(|| TransactionCheck {
                names: Names::new(config).into(),
                history: History::default(),
                has_reported: false,
            }),
            keyless: if workload.has_keys() {
                None
            } else {
                Some(KeylessCheck {
                    workload,
                    history: History::default(),
                })
            },
            suspect: None,
            found: None,
        }
    }

    /// Returns the anomaly that was found since the last call, if any.
    pub fn take(&mut self) -> Option<Anomaly> {
        self.found.take()
    }

    /// Checks whether the store still has the last acknowledged write of each of the next `keys` keys. Each call
    /// continues after the previous one, so its time doesn't depend on the number of keys in the store. `last_input` is
    /// when the user last changed the world.
    pub fn look_for_lost_writes(&mut self, keys: usize, config: &ClusterConfig, world: &World, last_input: Time) {
        if self.evicts {
            return;
        }

        // The search for a value looks only at the world, so it needs no history.
        let history = History::default();
        let quiet_since = self.last_event.max(last_input);
        let run = CheckedRun {
            config,
            world,
            history: &history,
            events: 0,
            inputs: &[],
            quiet_since,
        };

        for _ in 0..keys.min(self.keys.len()) {
            let after = self.last_checked_key.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
            let next = self
                .keys
                .range((after, Bound::Unbounded))
                .next()
                .or_else(|| self.keys.first_key_value());
            let Some((key, watched)) = next else { return };
            let key = key.clone();
            if let Some((index, value)) = watched.last_write.acknowledged()
                && replicas::is_value_lost(&run, &key, value)
            {
                // Report each loss only once.
                self.watched(&key).last_write = LastWrite::default();
                self.found = Some(Anomaly {
                    kind: AnomalyKind::LostWrite,
                    operations: vec![index],
                    subject: index,
                    guarantee: Guarantee::Durability,
                    at: world.now(),
                });
            }
            self.last_checked_key = Some(key);
        }
    }

    /// Reports the last read of a set or a counter if it lacks an old update, and no fault has delayed that update.
    ///
    /// Must be called after each step, with all inputs so far.
    pub fn look_for_missing_values(&mut self, world: &World, inputs: &[(Moment, Input)]) {
        let Some(wrong_read) = self.suspect.take() else { return };
        if !wrong_read.is_excused(world, inputs) {
            self.found = Some(keyless_anomaly(&wrong_read, world.now()));
        }
    }

    fn check_keyless_reply(&mut self, now: Time) {
        let Some(KeylessCheck { workload, history }) = &self.keyless else {
            return;
        };
        let Some(HistoryEvent::Returned(index)) = history.events().last() else {
            return;
        };
        let Some(wrong_read) = WrongRead::detect(*workload, history.operations(), *index) else {
            return;
        };
        if wrong_read.excused_after.is_some() {
            self.suspect = Some(wrong_read);
        } else {
            self.found = Some(keyless_anomaly(&wrong_read, now));
        }
    }

    /// Returns the state of a key, and starts watching the key if it is new.
    fn watched(&mut self, key: &Key) -> &mut WatchedKey {
        let watched = self.keys.entry(key.clone()).or_insert_with(|| {
            // A pending clear can delete this key, too, although it was called before the key was first used.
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

    /// Returns the keys that an operation reads or may change. Leaves out the accesses that this check ignores.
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

    fn on_call(&mut self, request: &Arc<Request>) {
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
            self.watched(&key).on_call(index, client, access, put, write_order);
        }
    }

    fn on_return(&mut self, request: RequestId, outcome: &Outcome, now: Time) {
        let Some(OpenOperation { index, request }) = self.open_operations.remove(&request) else {
            return;
        };
        if request.op.is_write() {
            for key in self.keys_of(&request.op) {
                self.watched(&key).on_write_return(index, outcome);
            }
        } else {
            self.check_read(index, &request.op, outcome, now);
        }
        if *outcome != Outcome::Maybe {
            self.pending_clears.retain(|clear| clear.index != index);
        }
    }

    fn check_read(&mut self, index: usize, op: &KVSOperation, outcome: &Outcome, now: Time) {
        let answer = match outcome {
            Outcome::Ok(response) => translate_reply(op, response),
            _ => StoreOp::nothing(),
        };
        for key in self.keys_of(op) {
            let found = simplified(answer.access_to(id(key.as_str()))).found;
            let may_be_evicted = self.evicts && found == Observed::Nothing;
            let history = &mut self.watched(&key).history;
            if !outcome.is_success() || may_be_evicted {
                history.end_without_effect(index);
                continue;
            }

            let Some(contradiction) = history.end_read(index, found) else {
                continue;
            };
            self.found = Some(Anomaly {
                kind: AnomalyKind::WrongAnswer,
                guarantee: self.guarantee_to_report(&contradiction),
                operations: contradiction.operations,
                subject: index,
                at: now,
            });
        }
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

impl Observer for LiveCheck {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        let WorldEvent::ToOutside { message, .. } = event else {
            return;
        };
        if let Some(keyless) = &mut self.keyless {
            keyless.history.on_event(now, event);
        }
        if let Some(transactions) = &mut self.transactions {
            transactions.history.on_event(now, event);
            if matches!(message, Message::Returned(_)) && self.found.is_none() {
                self.found = transactions.check_last_reply(now);
            }
            return;
        }

        match message {
            Message::Called(request) => self.on_call(request),
            Message::Returned(returned) => {
                self.on_return(returned.id, &returned.outcome, now);
                self.check_keyless_reply(now);
            }
            _ => return,
        }
        self.last_event = now;
    }
}

impl TransactionCheck {
    fn check_last_reply(&mut self, now: Time) -> Option<Anomaly> {
        if self.has_reported || self.history.operations().len() > TRANSACTION_OPERATIONS_MAX {
            return None;
        }
        let (guarantee, failure) = isolation::weakest_broken_level(&self.history, usize::MAX, &self.names)?;
        let HistoryEvent::Returned(subject) = *self.history.events().last()? else {
            return None;
        };
        self.has_reported = true;

        // Add the last reply to the proof, because it can be the only sign that an unanswered commit has succeeded.
        let mut operations = failure.proof.operations;
        operations.push(subject);
        operations.sort_unstable();
        operations.dedup();
        Some(Anomaly {
            kind: AnomalyKind::WrongAnswer,
            operations,
            subject,
            guarantee,
            at: now,
        })
    }
}

fn keyless_anomaly(wrong_read: &WrongRead, at: Time) -> Anomaly {
    Anomaly {
        kind: AnomalyKind::WrongAnswer,
        operations: wrong_read.operations(),
        subject: wrong_read.read,
        guarantee: Guarantee::Replies,
        at,
    }
}

fn clears_all(op: &KVSOperation) -> bool {
    match op {
        KVSOperation::Clear => true,
        KVSOperation::Batch(commands) => commands.contains(&BatchOperation::Clear),
        _ => false,
    }
}

/// Removes versions and the conditions of writes from an access. This check can't judge them, because they may depend
/// on operations that it has forgotten.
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
    use super::*;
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
            let kept: usize = live.keys.values().map(|watched| watched.history.len()).sum();
            assert!((3..30).contains(&kept), "{text}: {kept}");
        }
    }
}
