//! A linearizability check that keeps the whole history.

use std::collections::BTreeMap;

use kvs_check::Budget;
use kvs_check::linearizable::Linearizability;
use kvs_check::model::{Access, Modification, Observed, StoreModel, StoreOp};
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, Value};
use kvs_sim::{History, HistoryEvent, Operation};

/// Each key is checked in a model of its own, in which it has this number.
const ONLY_KEY: u64 = 0;

/// Numbers distinct items in the order of their first appearance.
fn number_of<T: Ord + Clone>(item: &T, numbers: &mut BTreeMap<T, u32>) -> u32 {
    let next = u32::try_from(numbers.len()).expect("few items");
    *numbers.entry(item.clone()).or_insert(next)
}

/// Translates a put or a delete for the model.
fn as_write(operation: &Operation, values: &mut BTreeMap<Value, u32>) -> Option<StoreOp> {
    match operation.op() {
        KVSOperation::Put(_, value) => Some(StoreOp::write(ONLY_KEY, Some(number_of(value, values).into()))),
        KVSOperation::Delete(_) => Some(StoreOp::write(ONLY_KEY, None)),
        _ => None,
    }
}

/// Translates the response to a read for the model.
fn as_read(response: &KVSResponse, values: &mut BTreeMap<Value, u32>) -> StoreOp {
    let found = match response.values() {
        Some([]) => Observed::Nothing,
        Some([value]) => Observed::Value(number_of(value, values).into()),
        _ => Observed::Impossible,
    };
    StoreOp::One(Access {
        key: ONLY_KEY,
        found,
        change: Modification::None,
    })
}

/// The reference: returns the index of the first operation after whose reply the history isn't linearizable.
pub(super) fn first_wrong_reply(history: &History) -> Option<usize> {
    let mut checker = Linearizability::new(StoreModel { has_one_key: true });
    let mut keys = BTreeMap::new();
    let mut values = BTreeMap::new();
    let mut calls = BTreeMap::new();
    for event in history.events() {
        let (HistoryEvent::Called(index) | HistoryEvent::Returned(index)) = *event;
        let operation = &history.operations()[index];
        // Reads of several keys are tested elsewhere.
        let Some(key) = operation.op().key() else { continue };
        let outcome = operation.ended.as_ref().map(|ended| &ended.outcome);
        // A write that ends as unavailable was never sent.
        let write = as_write(operation, &mut values).filter(|_| outcome != Some(&Outcome::Unavailable));

        if let HistoryEvent::Called(_) = event {
            let op = write.unwrap_or_else(StoreOp::nothing);
            calls.insert(index, checker.call(number_of(key, &mut keys), op));
        } else if let Some(Outcome::Ok(response)) = outcome {
            let op = write.unwrap_or_else(|| as_read(response, &mut values));
            checker.returned(calls[&index], op);
            if checker.judge(Budget::LIVE).is_broken() {
                return Some(index);
            }
        }
    }
    None
}
