//! Models of sequential stores, which define the answers of a single copy that executes one operation at a time.
//!
//! A checker searches for an order of a history's operations in which a [`Model`] gives the recorded answers.
//!
//! | model | operations | what is checked separately |
//! |---|---|---|
//! | [`StoreModel`] | read, write and delete, with conditions; size, list, clear, batches | each group of keys |
//! | [`TextModel`] | get, put, append, delete | each key |
//! | [`Counter`] | add, read | each key |
//!
//! A new model also needs a `ModelName`, and its brute force in `tests/models`. The help in
//! `kvs-cli/src/command/check.rs` and a message in `foreign/error.rs` list the models by hand.

mod counter;
mod store;
mod text;
mod version;

use core::hash::Hash;

pub use counter::{Counter, CounterOp};
pub use store::{Access, ModelEntry, ModelState, Modification, Observed, StoreModel, StoreOp};
pub use text::{ObservedText, TextFingerprint, TextModel, TextOp};
pub use version::Version;

/// Identifies a key or a value. Equal keys or values have equal IDs.
pub type Id = u64;

/// The call or return of an operation that the search has not yet placed in its order.
#[derive(Clone, Copy, Debug)]
pub enum FutureEvent<'a, Op> {
    /// The call of an operation that has returned, so its outcome is known.
    Called(&'a Op),
    /// The call of an operation that has not returned.
    Open(&'a Op),
    /// A return: the operation must have taken effect by now.
    Returned(&'a Op),
}

/// The result of checking a state against the rest of the history. See [`Model::look_ahead`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lookahead<State> {
    /// The state can't be ruled out, and a later operation may observe it.
    Possible(State),
    /// The state will be overwritten before any operation can see it. The contained state is a placeholder for all such
    /// states, so that the search treats them as equal.
    Unseen(State),
    /// No order of the remaining operations can begin with this state.
    DeadEnd,
}

/// A model of a sequential store.
pub trait Model: Clone {
    /// The content of the store.
    type State: Clone + Eq + Hash;
    /// An operation together with its outcome, as far as it is known.
    type Op: Clone + Hash;

    /// Returns the state at the beginning.
    fn initial(&self) -> Self::State;

    /// Returns the state after an operation. None if the operation can't have this outcome in this state.
    fn step(&self, state: &Self::State, op: &Self::Op) -> Option<Self::State>;

    /// Whether the operation, with its outcome, leaves every state unchanged.
    fn is_read(&self, op: &Self::Op) -> bool;

    /// Whether `op` has the same outcome and leads to the same state regardless of whether `before` directly precedes
    /// it. For example, a put absorbs an earlier put to the same key.
    ///
    /// Returning false is always correct, but makes the search slower.
    fn absorbs(&self, op: &Self::Op, before: &Self::Op) -> bool {
        let _ = (op, before);
        false
    }

    /// Whether the state after the operation is independent of the state before it.
    ///
    /// Returning false is always correct, but makes the search slower.
    fn determines_state(&self, op: &Self::Op) -> bool {
        let _ = op;
        false
    }

    /// Compares a state with the `remaining` events of the history, so that the search can skip dead ends early.
    ///
    /// An implementation doesn't need to anticipate the outcomes of operations that haven't returned. The search calls
    /// this method again when they do.
    fn look_ahead<'a>(
        &self,
        state: Self::State,
        remaining: impl Iterator<Item = FutureEvent<'a, Self::Op>>,
    ) -> Lookahead<Self::State>
    where
        Self::Op: 'a,
    {
        let _ = remaining;
        Lookahead::Possible(state)
    }

    /// Whether executing `helper` before `op` could help to explain the outcome of `op`, as a put of 3 explains a read
    /// of 3. Operations that can't help are ignored while a proof is shrunk.
    ///
    /// Returning true is always correct, but makes the search slower.
    fn helps(&self, helper: &Self::Op, op: &Self::Op) -> bool {
        let _ = (helper, op);
        true
    }
}
