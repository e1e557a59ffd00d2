//! Numbers the states of a value, so that the exhaustive step compares numbers, and runs no operation twice.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_interpreter::{Error, Lattice, LatticeOp, LineValues};
use kvs_process::store::Names;

/// The [work](Lattice::work) after which all new calls fail: a few seconds.
const WORK_MAX: usize = 60_000_000;

/// The number of a value. Equal values have the same one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct State(usize);

impl State {
    /// The default value.
    pub(super) const BOTTOM: Self = Self(0);
}

/// A [`Lattice`] with the states that it has had. Once a call has reached a limit, all new ones fail.
pub(super) struct Table {
    pub(super) code: Arc<Lattice>,
    states: Vec<kvs_interpreter::LatticeValue>,
    numbers: BTreeMap<Arc<[u8]>, State>,
    results: BTreeMap<LatticeOp<State>, (State, bool)>,
}

impl Table {
    pub(super) fn new(code: Lattice) -> Result<Self, Error> {
        let bottom = code.bottom()?;
        let mut table =
            Self { code: code.into(), states: Vec::new(), numbers: BTreeMap::new(), results: BTreeMap::new() };
        table.number(bottom);
        Ok(table)
    }

    /// Returns the state after an update or a merge, and the result of `merge`.
    pub(super) fn apply(&mut self, operation: LatticeOp<State>) -> Result<(State, bool), Error> {
        if let Some(known) = self.results.get(&operation) {
            return Ok(*known);
        }
        let (state, has_changed) = self.within_limits()?.apply(self.resolve(operation))?;
        let result = (self.number(state), has_changed);
        self.results.insert(operation, result);
        Ok(result)
    }

    pub(super) fn label(&self, state: State) -> Result<String, Error> {
        self.within_limits()?.label(&self.states[state.0])
    }

    pub(super) fn answer(&self, state: State) -> Result<Option<String>, Error> {
        self.within_limits()?.answer(&self.states[state.0])
    }

    pub(super) fn complaint(
        &self,
        check: &str,
        state: State,
        all: &[usize],
        latest: &[usize],
    ) -> Result<Option<String>, Error> {
        self.within_limits()?.complaint(check, &self.states[state.0], all, latest)
    }

    pub(super) fn contents(&self, state: State, names: &Names) -> String {
        self.code.contents(&self.states[state.0], names)
    }

    pub(super) fn values(
        &self,
        operation: Option<LatticeOp<State>>,
        read: Option<State>,
        names: &Names,
    ) -> Vec<LineValues> {
        let operation = operation.map(|operation| self.resolve(operation));
        self.code.values(operation, read.map(|state| &self.states[state.0]), names)
    }

    fn within_limits(&self) -> Result<&Lattice, Error> {
        match self.code.limit() {
            Some(limit) => Err(limit.clone()),
            None if self.code.work() > WORK_MAX => Err(self.code.too_slow()),
            None => Ok(&self.code),
        }
    }

    fn resolve(&self, operation: LatticeOp<State>) -> LatticeOp<&kvs_interpreter::LatticeValue> {
        match operation {
            LatticeOp::Update { state, update, replica } => {
                LatticeOp::Update { state: &self.states[state.0], update, replica }
            }
            LatticeOp::Merge(mine, theirs) => LatticeOp::Merge(&self.states[mine.0], &self.states[theirs.0]),
        }
    }

    fn number(&mut self, state: kvs_interpreter::LatticeValue) -> State {
        *self.numbers.entry(state.bytes().clone()).or_insert_with(|| {
            self.states.push(state);
            State(self.states.len() - 1)
        })
    }
}
