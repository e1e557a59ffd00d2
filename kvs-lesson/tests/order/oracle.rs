//! Decides whether a history keeps a guarantee, by trying each order of its operations.

use std::collections::BTreeMap;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::store::Guarantee;
use kvs_sim::{History, HistoryEvent, Operation};

/// Returns the value that an operation wrote or read.
fn value(operation: &Operation) -> Option<String> {
    match (operation.op(), &operation.ended.as_ref().unwrap().outcome) {
        (KVSOperation::Put(_, value), _) => Some(value.to_string()),
        (_, Outcome::Ok(response)) => response.values().unwrap().first().map(ToString::to_string),
        _ => panic!("no reply"),
    }
}

/// Whether a guarantee requires the operation with the index `first` to come before that with `second`.
fn must_precede(guarantee: Guarantee, history: &History, first: usize, second: usize) -> bool {
    let when = |event| history.events().iter().position(|each| *each == event);
    let one = &history.operations()[first];
    let other = &history.operations()[second];
    let in_session = one.client() == other.client() && first < second;
    match guarantee {
        Guarantee::Linearizability => when(HistoryEvent::Returned(first)) < when(HistoryEvent::Called(second)),
        Guarantee::SequentialConsistency => in_session,
        _ => in_session || (one.op().is_write() && value(one) == value(other)),
    }
}

/// Whether no two operations stand in an order that the guarantee forbids.
pub(super) fn is_allowed(guarantee: Guarantee, history: &History, order: &[usize]) -> bool {
    order.iter().enumerate().all(|(position, &later)| {
        order[..position]
            .iter()
            .all(|&earlier| !must_precede(guarantee, history, later, earlier))
    })
}

/// Whether a single copy gives the same replies in this order: to all clients, or to that of one operation.
pub(super) fn explains(history: &History, order: &[usize], reader: Option<&Operation>) -> bool {
    let mut copy = BTreeMap::new();
    for operation in order.iter().map(|index| &history.operations()[*index]) {
        let held = copy.entry(operation.op().key()).or_insert(None);
        if operation.op().is_write() {
            *held = value(operation);
        } else if reader.is_none_or(|reader| reader.client() == operation.client()) && *held != value(operation) {
            return false;
        }
    }
    true
}

pub(super) fn permutations(count: usize) -> Vec<Vec<usize>> {
    let Some(last) = count.checked_sub(1) else {
        return vec![Vec::new()];
    };
    let mut all = Vec::new();
    for shorter in permutations(last) {
        all.extend((0..count).map(|position| [&shorter[..position], &[last], &shorter[position..]].concat()));
    }
    all
}

pub(super) fn holds_by_brute_force(guarantee: Guarantee, history: &History, orders: &[Vec<usize>]) -> bool {
    let allowed: Vec<_> = orders
        .iter()
        .filter(|order| is_allowed(guarantee, history, order))
        .collect();
    let exists = |reader| allowed.iter().any(|order| explains(history, order, reader));
    match guarantee {
        Guarantee::CausalMemory => history.operations().iter().all(|operation| exists(Some(operation))),
        _ => exists(None),
    }
}
