//! Interns the states of a reader's lattice, and caches the results of its operations.
//!
//! The exhaustive search reaches the same few states over and over, and interpreting code is slow. With a
//! [`StateTable`], it compares [`StateId`]s instead of values, and interprets each successful update or merge only
//! once.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_interpreter::{Error, Lattice, LatticeOp, LatticeValue, LineValues};
use kvs_process::store::Names;

/// The total [work](Lattice::work) after which a search stops with what it has found. It amounts to a few seconds.
const SEARCH_WORK: u64 = 30_000_000;
/// The total work after which the code is rejected as too slow. This leaves room to finish after a search has stopped.
const WORK_MAX: u64 = 3 * SEARCH_WORK;

/// Identifies a state in a [`StateTable`]. Equal states have the same ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StateId(usize);

impl StateId {
    /// The lattice's default value, with which every replica starts.
    pub(super) const BOTTOM: Self = Self(0);
}

/// A [`Lattice`], with all states that it has produced so far.
pub(super) struct StateTable {
    pub(super) code: Arc<Lattice>,
    /// The states, indexed by ID.
    states: Vec<LatticeValue>,
    /// The ID of each state, by its encoded bytes.
    ids: BTreeMap<Arc<[u8]>, StateId>,
    /// The cached results of [`apply`](Self::apply).
    results: BTreeMap<LatticeOp<StateId>, (StateId, bool)>,
}

impl StateTable {
    pub(super) fn new(code: Lattice) -> Result<Self, Error> {
        let bottom = code.bottom()?;
        let mut table = Self {
            code: code.into(),
            states: Vec::new(),
            ids: BTreeMap::new(),
            results: BTreeMap::new(),
        };
        table.intern(bottom);
        Ok(table)
    }

    /// Applies an update or a merge. Returns the new state, and whether `merge` has reported a change.
    pub(super) fn apply(&mut self, operation: LatticeOp<StateId>) -> Result<(StateId, bool), Error> {
        if let Some(known) = self.results.get(&operation) {
            return Ok(*known);
        }

        let (state, has_changed) = self.within_limits()?.apply(self.resolve(operation))?;
        let result = (self.intern(state), has_changed);
        self.results.insert(operation, result);
        Ok(result)
    }

    /// Returns the lattice's own short description of a state.
    pub(super) fn label(&self, state: StateId) -> Result<String, Error> {
        self.within_limits()?.label(self.value(state))
    }

    /// Calls the lattice's `answer` method on `state`. `None` means that a replica in this state can't answer yet.
    pub(super) fn answer(&self, state: StateId) -> Result<Option<String>, Error> {
        self.within_limits()?.answer(self.value(state))
    }

    /// Calls the lattice's `method` to check `state`, and returns its message if the check fails. `all` has the indexes
    /// of the updates that led to the state. `latest` has only those that no other update in `all` causally follows.
    pub(super) fn run_check(
        &self,
        method: &str,
        state: StateId,
        all: &[usize],
        latest: &[usize],
    ) -> Result<Option<String>, Error> {
        self.within_limits()?.run_check(method, self.value(state), all, latest)
    }

    /// Formats all fields of a state, such as `({B: 1}, {tea})`.
    pub(super) fn contents(&self, state: StateId, names: &Names) -> String {
        self.code.contents(self.value(state), names)
    }

    /// Returns the intermediate values that the editor shows beside each line of the reader's code.
    ///
    /// They are recorded while performing `operation` (an update or a merge), and while calling the lattice's `answer`
    /// and `label` methods on `queried_state`. Either part is skipped if its argument is `None`.
    pub(super) fn line_values(
        &self,
        operation: Option<LatticeOp<StateId>>,
        queried_state: Option<StateId>,
        names: &Names,
    ) -> Vec<LineValues> {
        let operation = operation.map(|operation| self.resolve(operation));
        self.code
            .line_values(operation, queried_state.map(|state| self.value(state)), names)
    }

    /// Whether the code has done so much work that no further run should be tried.
    pub(super) fn is_budget_spent(&self) -> bool {
        self.code.work() > SEARCH_WORK
    }

    /// Returns the code, or an error once it has hit a limit of the interpreter or exceeded [`WORK_MAX`].
    fn within_limits(&self) -> Result<&Lattice, Error> {
        if let Some(error) = self.code.limit_error() {
            return Err(error.clone());
        }
        if self.code.work() > WORK_MAX {
            return Err(self.code.too_slow_error());
        }
        Ok(&self.code)
    }

    fn value(&self, state: StateId) -> &LatticeValue {
        &self.states[state.0]
    }

    /// Replaces the IDs in an operation with the states that they identify.
    fn resolve(&self, operation: LatticeOp<StateId>) -> LatticeOp<&LatticeValue> {
        match operation {
            LatticeOp::Update { state, update, replica } => LatticeOp::Update {
                state: self.value(state),
                update,
                replica,
            },
            LatticeOp::Merge(mine, theirs) => LatticeOp::Merge(self.value(mine), self.value(theirs)),
        }
    }

    /// Returns the ID of a state, and adds the state to the table if it is new.
    fn intern(&mut self, state: LatticeValue) -> StateId {
        *self.ids.entry(state.bytes().clone()).or_insert_with(|| {
            self.states.push(state);
            StateId(self.states.len() - 1)
        })
    }
}
