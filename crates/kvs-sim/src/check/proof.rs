//! The evidence that a run breaks a guarantee.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_check::linearizable::NotLinearizable;

/// Why a guarantee is broken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proof {
    /// The operations that prove it, as indices into the history, in no fixed order.
    pub operations: Vec<usize>,
    /// The reason, in one sentence.
    pub what: String,
}

impl Proof {
    /// Creates a proof from the result of a checker that has its own numbers for operations. `history_indices` maps
    /// each of the `numbers` to an index into the history.
    pub(super) fn new(history_indices: &[usize], numbers: &[u32], what: &str) -> Self {
        let operations = numbers
            .iter()
            .filter_map(|number| history_indices.get(*number as usize).copied())
            .collect();
        Self {
            operations,
            what: what.into(),
        }
    }

    /// Creates a proof that a history is not linearizable. The operation numbers in `failure` must be indices into the
    /// history.
    pub(super) fn not_linearizable(failure: &NotLinearizable) -> Self {
        let replies = if failure.operations.len() == 1 {
            "this reply"
        } else {
            "these replies"
        };
        let caveat = if failure.is_minimal {
            ""
        } else {
            " (the check stopped early: some of them may not be needed)"
        };
        Self {
            operations: failure.operations.iter().map(|index| *index as usize).collect(),
            what: format!("no order of the operations explains {replies}{caveat}"),
        }
    }
}
