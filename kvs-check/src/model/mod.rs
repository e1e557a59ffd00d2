//! Models of sequential stores: the answers of a single copy that executes one operation at a time.
//!
//! | model | operations | what is checked separately |
//! |---|---|---|
//! | [`StoreModel`] | read, write and delete, with conditions; size, list, clear, batches | each group of keys that operations use together |
//! | [`TextModel`] | get, put, append, delete | each key |
//! | [`Counter`] | add, read | each key |

mod counter;
mod store;
mod text;
mod version;

use core::hash::Hash;

pub use counter::{Counter, CounterOp};
pub use store::{Access, ModelEntry, ModelState, Modification, Observed, StoreModel, StoreOp};
pub use text::{TextModel, TextOp, TextSeen, TextState};
pub use version::Version;

/// Stands for a key or a value. Equal ones have equal IDs.
pub type Id = u64;

/// An event in the rest of a history, while the search looks for an order.
#[derive(Clone, Copy, Debug)]
pub enum FutureEvent<'a, Op> {
    /// The call of an operation that has returned, so its outcome is known.
    Called(&'a Op),
    /// The call of an operation that has not returned.
    Open(&'a Op),
    /// A return: the operation must have taken effect by now.
    Returned(&'a Op),
}

/// The prospects of a state, given the rest of the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lookahead<State> {
    /// The state is possible, and its value matters.
    Open(State),
    /// The state will be replaced before an operation can see it. The contained state represents all states of this
    /// kind.
    Unseen(State),
    /// No order of the remaining operations can begin with this state.
    Doomed,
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

    /// Whether `op` leads to the same state and has the same outcome with and without `before` right in front of it.
    /// Returning false is always correct, but makes the search slower.
    fn absorbs(&self, op: &Self::Op, before: &Self::Op) -> bool {
        let _ = (op, before);
        false
    }

    /// Whether the operation leads to one and the same state from every state in which it is possible. Returning false
    /// is always correct, but makes the search slower.
    fn settles(&self, op: &Self::Op) -> bool {
        let _ = op;
        false
    }

    /// Predicts cheaply what can become of a state.
    ///
    /// `left` contains the remaining events in order. The search asks again when an operation returns that is open now.
    fn outlook<'a>(
        &self,
        state: Self::State,
        left: impl Iterator<Item = FutureEvent<'a, Self::Op>>,
    ) -> Lookahead<Self::State>
    where
        Self::Op: 'a,
    {
        let _ = left;
        Lookahead::Open(state)
    }

    /// Whether `helper`, which may be left out, can affect the outcome of `op`. Returning true is always correct, but
    /// makes the search slower.
    fn helps(&self, helper: &Self::Op, op: &Self::Op) -> bool {
        let _ = (helper, op);
        true
    }
}
