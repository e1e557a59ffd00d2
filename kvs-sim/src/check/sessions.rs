//! The operations of a run as sessions of clients, for the guarantees that don't depend on real time.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_check::causal::{BadPattern, CausalHistory, Notion, SessionGuarantee};
use kvs_check::model::{StoreModel, StoreOp};
use kvs_check::numbers::{Numbers, number};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};
use kvs_process::data::SortedMap;
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, OperationKind, Outcome, Value};
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{CausalityTracking, ClusterConfig};

use super::proof::Proof;
use super::translation::{answered, called};
use crate::world::Moment;
use crate::{Input, Operation};

/// The sessions of all clients, and the checks of what they saw.
#[derive(Clone)]
pub(super) struct SessionChecks {
    /// Whether these checks understand all operations so far: puts, gets and deletes of single keys, and reads of
    /// several that aren't atomic.
    pub(super) is_plain: bool,
    /// Whether all operations are atomic.
    is_atomic: bool,
    /// Whether a delete removes only values that its client had read or written.
    deletes_what_it_knew: bool,
    /// Whether a read of several keys must include the dependencies of everything that it returns.
    reads_are_closed: bool,
    keys: Numbers<Key>,
    values: Numbers<Value>,
    sessions: Numbers<ClientId>,
    causal: CausalHistory,
    sequential: SequentialConsistency<StoreModel>,
    /// The verdict of `sequential`, if nothing has happened since.
    sequential_verdict: Option<Verdict<Vec<u32>>>,
    /// Map operation numbers of `causal` and `sequential` to indices into the history.
    indices: Vec<usize>,
    ordered: Vec<usize>,
    /// The shard map of each view by epoch.
    maps: SortedMap<u32, Arc<ShardMap>>,
}

impl SessionChecks {
    /// `first` is the shard map at the start.
    pub(super) fn new(config: &ClusterConfig, first: Arc<ShardMap>) -> Self {
        let may_evict = config.values.evicts();
        Self {
            is_plain: !may_evict && !config.takes(OperationKind::ConditionalPut),
            is_atomic: config.takes(OperationKind::Command),
            deletes_what_it_knew: config.causality_tracking() == Some(CausalityTracking::Dots),
            reads_are_closed: config.causality_tracking() == Some(CausalityTracking::Dependencies),
            keys: Numbers::new(),
            values: Numbers::new(),
            sessions: Numbers::new(),
            causal: CausalHistory::default(),
            sequential: SequentialConsistency::new(StoreModel { has_one_key: true }),
            sequential_verdict: None,
            indices: Vec::new(),
            ordered: Vec::new(),
            maps: SortedMap::from([(1, first)]),
        }
    }

    /// Learns the shard maps of the announced views. `first` is the one at the start.
    pub(super) fn learn_views(&mut self, first: &ShardMap, inputs: &[(Moment, Input)]) {
        for (_, input) in inputs {
            if let Input::View { view, .. } = input
                && self.maps.get(&view.epoch).is_none_or(|known| **known.view() != *view)
            {
                self.maps.insert(view.epoch, first.of(Arc::new(view.clone())).into());
            }
        }
    }

    /// Looks for violations of a variant of causal consistency, without deciding which delete a read saw.
    pub(super) fn judge_causes(&self, notion: Notion, budget: Budget) -> Verdict<Proof> {
        self.proven(self.causal.find_patterns(notion, budget))
    }

    /// Also decides that, which is too slow to do after every reply.
    pub(super) fn confirm_causes(&self, notion: Notion, budget: Budget) -> Verdict<Proof> {
        self.proven(self.causal.judge(notion, budget))
    }

    fn proven(&self, found: Verdict<BadPattern>) -> Verdict<Proof> {
        found.map(|found| Proof::new(&self.indices, &found.operations, found.pattern.meaning()))
    }

    pub(super) fn judge_session(&self, which: SessionGuarantee) -> Verdict<Proof> {
        let what = match which {
            SessionGuarantee::ReadYourWrites => {
                "a client wrote a key and then read the value that its write had replaced"
            }
            SessionGuarantee::MonotonicReads => "a client read a value and then an older one",
            SessionGuarantee::MonotonicWrites => "a client saw two writes of another client in the wrong order",
            SessionGuarantee::WritesFollowReads => "a client saw a write, but not what its writer had read before",
        };
        self.causal.judge_sessions(which).map(|found| Proof::new(&self.indices, &found, what))
    }

    /// Searches for one order of all operations that keeps the order of each session.
    pub(super) fn judge_order(&mut self, budget: Budget) -> Verdict<Proof> {
        let verdict = self.sequential_verdict.take().unwrap_or_else(|| self.sequential.judge(budget));
        if !matches!(verdict, Verdict::Undecided(_)) {
            self.sequential_verdict = Some(verdict.clone());
        }
        let what = "no order explains these replies, even if real time doesn't count";
        verdict.map(|found| Proof::new(&self.ordered, &found, what))
    }

    pub(super) fn called(&mut self, index: usize, operation: &Operation) {
        self.is_plain &= match operation.op() {
            KVSOperation::Put(..) | KVSOperation::Get(_) | KVSOperation::Delete(_) => true,
            KVSOperation::Cas(..) => false,
            _ => !self.is_atomic,
        };
        if !self.is_plain {
            return;
        }
        self.sequential_verdict = None;
        let session = number(&mut self.sessions, &operation.id.client);
        let keys: Vec<u32> = operation.op().keys().iter().map(|key| number(&mut self.keys, key)).collect();
        let (Some(_), [key]) = (operation.op().key(), &keys[..]) else { return };
        self.sequential.call(session, *key, called(operation.op()));
        self.ordered.push(index);
        match operation.op() {
            KVSOperation::Put(_, value) => {
                self.causal.write(session, *key, Some(number(&mut self.values, value)));
            }
            KVSOperation::Delete(_) if self.deletes_what_it_knew => {
                self.causal.delete_known(session, *key);
            }
            KVSOperation::Delete(_) => {
                self.causal.write(session, *key, None);
            }
            _ => return,
        }
        self.indices.push(index);
    }

    pub(super) fn returned(&mut self, index: usize, operation: &Operation) {
        let response = match operation.ended.as_ref().map(|ended| &ended.outcome) {
            Some(Outcome::Ok(response)) => Some(response).filter(|response| response.refusal().is_none()),
            Some(Outcome::Unavailable) => None,
            // An operation with an unknown outcome stays open.
            Some(Outcome::Maybe | Outcome::MaybeClosed) | None => return,
        };
        // The other checks don't understand that a write had no effect.
        self.is_plain &= response.is_some() || !operation.op().is_write();
        if !self.is_plain {
            return;
        }
        self.sequential_verdict = None;
        if let Ok(number) = self.ordered.binary_search(&index) {
            let op = response.map_or_else(StoreOp::nothing, |response| answered(operation.op(), response));
            self.sequential.returned(u32::try_from(number).unwrap_or(u32::MAX), op);
        }
        match (operation.op(), response) {
            (KVSOperation::Get(key), Some(KVSResponse::GetResult { values, .. })) => {
                self.causally_read(index, operation, key, values);
            }
            // Shards answer at different moments. Their answers say something about causality only if clients make such
            // reads causally closed.
            (KVSOperation::MGet(_), Some(response)) if self.reads_are_closed => {
                for item in response.items().iter().chain(response.items()) {
                    self.causally_read(index, operation, &item.key, &item.values);
                }
            }
            (KVSOperation::GetAll, Some(response)) => {
                let read = self.read_of_all(response);
                // Twice, because all keys are read at one moment: each read must also reflect what the others depend
                // on.
                for (key, values) in read.iter().chain(&read) {
                    self.causally_read(index, operation, key, values);
                }
            }
            _ => {}
        }
    }

    fn causally_read(&mut self, index: usize, operation: &Operation, key: &Key, values: &[Value]) {
        let session = number(&mut self.sessions, &operation.id.client);
        let key = number(&mut self.keys, key);
        let values: Vec<u32> = values.iter().map(|value| number(&mut self.values, value)).collect();
        self.causal.read(session, key, values);
        self.indices.push(index);
    }

    /// Returns what a read of all keys of a shard saw. Known keys that the answer doesn't name had no value.
    fn read_of_all(&self, response: &KVSResponse) -> Vec<(Key, Vec<Value>)> {
        let KVSResponse::All { shard, epoch, items } = response else { return Vec::new() };
        let Some(map) = self.maps.get(epoch) else { return Vec::new() };
        let is_of_shard = |key: &&Key| map.shard_of(key).name.as_str() == &**shard;
        let values = |key: &Key| {
            let item = items.iter().find(|item| item.key == *key);
            item.map(|item| item.values.clone()).unwrap_or_default()
        };
        self.keys.keys().filter(is_of_shard).map(|key| (key.clone(), values(key))).collect()
    }
}
