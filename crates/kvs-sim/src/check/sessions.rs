//! Checks the guarantees that don't depend on real time: sequential consistency, causal consistency, and the session
//! guarantees such as "read your writes".
//!
//! A session is the sequence of operations of one client. The checkers in [`kvs_check`] work on plain numbers, so this
//! module numbers the sessions, keys and values of a run, and maps the checkers' proofs back to the run's history.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_check::causal::{BadPattern, CausalHistory, CausalNotion, SessionGuarantee};
use kvs_check::model::{StoreModel, StoreOp};
use kvs_check::numbers::{Numbering, number};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};
use kvs_process::data::SortedMap;
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, OperationKind, Outcome, Value};
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{CausalityTracking, ClusterConfig};

use super::proof::Proof;
use super::translation::{translate_call, translate_reply};
use crate::world::Moment;
use crate::{Input, Operation};

/// The epoch of the view with which a cluster starts.
const FIRST_EPOCH: u32 = 1;

/// The sessions of all clients, and the checks of what they saw.
#[derive(Clone)]
pub(super) struct SessionChecks {
    /// Whether the checkers can model every operation so far. They support puts, gets and deletes of single keys, and
    /// non-atomic reads of several keys. Once this is false, no more operations are recorded.
    pub(super) supports_all_operations: bool,
    /// Whether the store executes operations on several keys atomically, which these checkers can't model.
    is_atomic: bool,
    /// Whether a delete removes only values that its client had read or written.
    deletes_only_known_values: bool,
    /// Whether a read of several keys must be causally consistent as a whole: if it returns a write, it must also
    /// reflect the writes that this write depends on.
    has_causally_closed_reads: bool,
    keys: Numbering<Key>,
    values: Numbering<Value>,
    sessions: Numbering<ClientId>,
    causal: CausalHistory,
    sequential: SequentialConsistency<StoreModel>,
    /// The cached verdict of `sequential`. Each call and each return clears it.
    sequential_verdict: Option<Verdict<Vec<u32>>>,
    /// For each operation in `causal`, its index in the run's history.
    causal_indices: Vec<usize>,
    /// For each operation in `sequential`, its index in the run's history.
    sequential_indices: Vec<usize>,
    /// The shard map of each epoch, which says which keys a shard's reply to `GetAll` should contain.
    maps: SortedMap<u32, Arc<ShardMap>>,
}

impl SessionChecks {
    pub(super) fn new(config: &ClusterConfig, initial_map: Arc<ShardMap>) -> Self {
        let may_evict = config.values.evicts();
        Self {
            supports_all_operations: !may_evict && !config.supports(OperationKind::ConditionalPut),
            is_atomic: config.supports(OperationKind::Command),
            deletes_only_known_values: config.causality_tracking() == Some(CausalityTracking::Dots),
            has_causally_closed_reads: config.causality_tracking() == Some(CausalityTracking::Dependencies),
            keys: Numbering::new(),
            values: Numbering::new(),
            sessions: Numbering::new(),
            causal: CausalHistory::default(),
            sequential: SequentialConsistency::new(StoreModel { has_one_key: true }),
            sequential_verdict: None,
            causal_indices: Vec::new(),
            sequential_indices: Vec::new(),
            maps: SortedMap::from([(FIRST_EPOCH, initial_map)]),
        }
    }

    /// Records the shard map of each view that `inputs` announce.
    pub(super) fn learn_views(&mut self, initial_map: &ShardMap, inputs: &[(Moment, Input)]) {
        for (_, input) in inputs {
            if let Input::View { view, .. } = input
                && self.maps.get(&view.epoch).is_none_or(|known| **known.view() != *view)
            {
                self.maps
                    .insert(view.epoch, initial_map.with_view(Arc::new(view.clone())).into());
            }
        }
    }

    /// Runs a partial check of causal consistency that is fast enough to run after every reply. It misses violations
    /// that can only be shown by working out which of several deletes a read has seen.
    pub(super) fn find_causal_violation(&self, notion: CausalNotion, budget: Budget) -> Verdict<Proof> {
        self.with_proof(self.causal.find_patterns(notion, budget))
    }

    /// Runs the full check of causal consistency, which also finds the violations that [`Self::find_causal_violation`]
    /// misses. It is too slow to run after every reply.
    pub(super) fn judge_causal(&self, notion: CausalNotion, budget: Budget) -> Verdict<Proof> {
        self.with_proof(self.causal.judge(notion, budget))
    }

    fn with_proof(&self, verdict: Verdict<BadPattern>) -> Verdict<Proof> {
        verdict.map(|found| Proof::new(&self.causal_indices, &found.operations, found.pattern.meaning()))
    }

    pub(super) fn judge_session(&self, guarantee: SessionGuarantee) -> Verdict<Proof> {
        let what = match guarantee {
            SessionGuarantee::ReadYourWrites => {
                "a client wrote a key and then read the value that its write had replaced"
            }
            SessionGuarantee::MonotonicReads => "a client read a value and then an older one",
            SessionGuarantee::MonotonicWrites => "a client saw two writes of another client in the wrong order",
            SessionGuarantee::WritesFollowReads => "a client saw a write, but not what its writer had read before",
        };
        self.causal
            .judge_sessions(guarantee)
            .map(|found| Proof::new(&self.causal_indices, &found, what))
    }

    /// Searches for one order of all operations that keeps the order of each session.
    pub(super) fn judge_sequential(&mut self, budget: Budget) -> Verdict<Proof> {
        let verdict = self
            .sequential_verdict
            .take()
            .unwrap_or_else(|| self.sequential.judge(budget));
        // Don't cache an undecided verdict, because the next call may have a larger budget.
        if !matches!(verdict, Verdict::Undecided(_)) {
            self.sequential_verdict = Some(verdict.clone());
        }
        let what = "no order explains these replies, even if real time doesn't count";
        verdict.map(|found| Proof::new(&self.sequential_indices, &found, what))
    }

    /// Records the call of the operation with this index in the history.
    pub(super) fn on_call(&mut self, index: usize, operation: &Operation) {
        self.supports_all_operations &= match operation.op() {
            KVSOperation::Put(..) | KVSOperation::Get(_) | KVSOperation::Delete(_) => true,
            KVSOperation::Cas(..) => false,
            _ => !self.is_atomic,
        };
        if !self.supports_all_operations {
            return;
        }

        self.sequential_verdict = None;
        let session = number(&mut self.sessions, &operation.id.client);
        // Assign a number to every key, even if this operation is skipped below, because `shard_contents` only
        // considers keys that have a number.
        let keys: Vec<u32> = operation
            .op()
            .keys()
            .iter()
            .map(|key| number(&mut self.keys, key))
            .collect();
        // Reads of several keys are left out of the sequential check. They may still be added to the causal history
        // later, in `on_return`.
        if operation.op().key().is_none() {
            return;
        }
        let [key] = &keys[..] else { return };

        self.sequential.call(session, *key, translate_call(operation.op()));
        self.sequential_indices.push(index);

        // Writes enter the causal history when they are called, and reads when they return.
        match operation.op() {
            KVSOperation::Put(_, value) => {
                self.causal.write(session, *key, Some(number(&mut self.values, value)));
            }
            KVSOperation::Delete(_) if self.deletes_only_known_values => {
                self.causal.delete_known(session, *key);
            }
            KVSOperation::Delete(_) => {
                self.causal.write(session, *key, None);
            }
            _ => return,
        }
        self.causal_indices.push(index);
    }

    /// Records the return of the operation with this index in the history.
    pub(super) fn on_return(&mut self, index: usize, operation: &Operation) {
        let response = match operation.ended.as_ref().map(|ended| &ended.outcome) {
            Some(Outcome::Ok(response)) if response.refusal().is_none() => Some(response),
            Some(Outcome::Ok(_) | Outcome::Unavailable) => None,
            // An operation with an unknown outcome stays open.
            Some(Outcome::Maybe | Outcome::MaybeClosed) | None => return,
        };
        if response.is_none() && operation.op().is_write() {
            // The write had no effect, but `on_call` has already added it to the causal history, which can't remove it.
            // So give up on these checks for this run.
            self.supports_all_operations = false;
        }
        if !self.supports_all_operations {
            return;
        }

        self.sequential_verdict = None;
        if let Ok(number) = self.sequential_indices.binary_search(&index) {
            let op = response.map_or_else(StoreOp::nothing, |response| translate_reply(operation.op(), response));
            self.sequential.returned(u32::try_from(number).unwrap_or(u32::MAX), op);
        }
        if let Some(response) = response {
            self.add_causal_reads(index, operation, response);
        }
    }

    /// Adds a read to the causal history for each key in a response.
    ///
    /// If several keys are read together, each value must reflect the dependencies of all the others. To check that,
    /// the whole sequence of reads is added twice (x, y, x, y), so that each key is read after every other key.
    fn add_causal_reads(&mut self, index: usize, operation: &Operation, response: &KVSResponse) {
        match (operation.op(), response) {
            (KVSOperation::Get(key), KVSResponse::GetResult { values, .. }) => {
                self.add_causal_read(index, operation, key, values);
            }
            // An `MGet` is only checked if the client tracks dependencies. Otherwise its values need not be consistent
            // with each other, because shards answer at different moments.
            (KVSOperation::MGet(_), _) if self.has_causally_closed_reads => {
                for item in response.items().iter().chain(response.items()) {
                    self.add_causal_read(index, operation, &item.key, &item.values);
                }
            }
            (KVSOperation::GetAll, _) => {
                let contents = self.shard_contents(response);
                for (key, values) in contents.iter().chain(&contents) {
                    self.add_causal_read(index, operation, key, values);
                }
            }
            _ => {}
        }
    }

    fn add_causal_read(&mut self, index: usize, operation: &Operation, key: &Key, values: &[Value]) {
        let session = number(&mut self.sessions, &operation.id.client);
        let key = number(&mut self.keys, key);
        let values: Vec<u32> = values.iter().map(|value| number(&mut self.values, value)).collect();
        self.causal.read(session, key, values);
        self.causal_indices.push(index);
    }

    /// Returns the values that a `GetAll` found for each known key of its shard. A key that is missing from the
    /// response counts as read without a value.
    fn shard_contents(&self, response: &KVSResponse) -> Vec<(Key, Vec<Value>)> {
        let KVSResponse::All { shard, epoch, items } = response else {
            return Vec::new();
        };
        let Some(map) = self.maps.get(epoch) else {
            return Vec::new();
        };

        self.keys
            .keys()
            .filter(|key| map.shard_of(key).name.as_str() == &**shard)
            .map(|key| {
                let item = items.iter().find(|item| item.key == *key);
                let values = item.map(|item| item.values.clone()).unwrap_or_default();
                (key.clone(), values)
            })
            .collect()
    }
}
