//! Decides sequential consistency by trying every order of the operations.

use kvs_check::model::{Model, ModelState, StoreModel};

use super::Operation;

/// Whether all operations of `left`, and any of `open`, can follow `state` in the order of their processes.
pub(super) fn has_order(state: &ModelState, left: &[Operation], open: &[Operation]) -> bool {
    if left.is_empty() {
        return true;
    }
    for (at, next) in left.iter().enumerate() {
        if let Some(state) = step(state, next, &left[..at])
            && has_order(&state, &without(left, at), open)
        {
            return true;
        }
    }
    // An open operation is the last of its process, so all others of that process must have happened.
    open.iter()
        .enumerate()
        .any(|(at, next)| step(state, next, left).is_some_and(|state| has_order(&state, left, &without(open, at))))
}

/// Applies `next`, unless the model forbids it or its process has an operation in `earlier`.
fn step(state: &ModelState, next: &Operation, earlier: &[Operation]) -> Option<ModelState> {
    if earlier.iter().any(|other| other.process == next.process) {
        return None;
    }
    StoreModel::default().step(state, &next.op)
}

fn without(operations: &[Operation], at: usize) -> Vec<Operation> {
    [&operations[..at], &operations[at + 1..]].concat()
}

/// Whether the operations of `proof` have no order, even if the others happen at any time or never.
pub(super) fn is_valid_proof(proof: &[u32], finished: &[Operation], open: &[Operation]) -> bool {
    const FIRST_UNUSED_PROCESS: u32 = 100;
    let mut required = Vec::new();
    let mut optional = Vec::new();
    for (number, operation) in (0..).zip(finished.iter().chain(open)) {
        let is_open = number as usize >= finished.len();
        let is_in_proof = proof.contains(&number);
        if is_in_proof && is_open {
            optional.push(operation.clone());
        } else if is_in_proof {
            required.push(operation.clone());
        } else if is_open || !StoreModel::default().is_read(&operation.op) {
            // In a process of its own, it can happen at any time.
            optional.push(Operation {
                process: FIRST_UNUSED_PROCESS + number,
                ..operation.clone()
            });
        }
    }
    !has_order(&StoreModel::default().initial(), &required, &optional)
}
